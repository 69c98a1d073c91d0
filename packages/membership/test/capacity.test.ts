// Each limited table is filled twice. However the first round ends, the second finds the full capacity.

import { memoryNetwork } from '@hearsay/transport'
import { describe, expect, it, vi } from 'vitest'
import { MAX_SWEEP_TARGETS } from '../src/detection/probe-sweep.ts'
import { CarriedPackets, MAX_PROVEN_ADDRESSES } from '../src/io/carried-packets.ts'
import { MAX_COUNTED_PEERS, PeerTally } from '../src/io/metrics.ts'
import { MAX_FAILED_MEMBERS, RepeatedFailures } from '../src/io/repeated-failures.ts'
import { MAX_PENDING_PINGS } from '../src/machine/commands.ts'
import { MAX_ADDRESS_CHANGES } from '../src/status/takeover/address-changes.ts'
import { MAX_NAME_CLAIMS } from '../src/status/takeover/takeovers.ts'
import { MAX_HELD_MERGES } from '../src/sync/held-merges.ts'
import { PeerColumns } from '../src/table/member-table.ts'
import type { Effect } from '../src/types/inputs-effects.ts'
import { MAX_RELAYS } from '../src/types/tuning.ts'
import {
  accusation,
  aliveOf,
  Bench,
  endpoint,
  entryOf,
  indirectPingFor,
  ip,
  pingFor,
  probing,
  range,
  recordOf,
  sentOf,
  stateOf,
  streams,
} from './harness.ts'

const other = endpoint(99)

const ackPings = (bench: Bench, effects: readonly Effect[]): Effect[] =>
  sentOf('ping', effects).flatMap(({ to, seqNo }) => bench.hear(to, { type: 'ack', seqNo, payload: null }))

describe.each<[string, number, (bench: Bench, id: number) => readonly Effect[]]>([
  [
    'application pings',
    MAX_PENDING_PINGS,
    (bench, request) => bench.give({ kind: 'ping', request, node: 'n2', address: other }),
  ],
  ['relayed pings', MAX_RELAYS, (bench, seqNo) => bench.hear(other, indirectPingFor(2, seqNo, seqNo % 2 === 0))],
  [
    'address changes',
    MAX_ADDRESS_CHANGES,
    (bench, host) => {
      bench.known(host, 'left', 1)
      return bench.hear(other, aliveOf(host, 2, { port: 1 }))
    },
  ],
])('the capacity for %s', (_, limit, begin) => {
  it('is free again after acks and timeouts', () => {
    const bench = new Bench()
    const fill = (firstId: number) => range(limit + 1, firstId).flatMap((id) => begin(bench, id))
    ackPings(bench, fill(2).slice(0, limit / 2))
    bench.runTo(probing.probe.timeoutMs)
    expect(sentOf('ping', fill(limit + 3)).length).toBe(limit)
  })
})

it.each([true, false])('the capacity for held merges is free again after the decision %s', (accept) => {
  const bench = new Bench({ hooks: { asksBeforeMerge: true } })
  const message = stateOf([entryOf(2, 1)], true)
  for (const _ of range(2)) {
    const asks = range(MAX_HELD_MERGES + 1, -100)
      .flatMap((exchange) => bench.give({ kind: 'stream-request', exchange, from: other, message }))
      .filter((effect) => effect.kind === 'merge-ask')
    expect(asks).toHaveLength(MAX_HELD_MERGES)
    for (const { ask } of asks) bench.give({ kind: 'merge-answer', ask, accept })
  }
})

describe('fetches of missed refutations', () => {
  function suspects() {
    const bench = new Bench({ tuning: probing })
    for (const host of range(5, 2)) bench.known(host, 'suspect', 1)
    const fetch = () => {
      bench.now += 2000
      bench.runTo(bench.now)
      return streams(ackPings(bench, bench.take()))
    }
    return { bench, fetch }
  }

  it('are limited to four, and resume after failures and replies', () => {
    const { bench, fetch } = suspects()
    for (const { exchange } of fetch())
      if (exchange % 2) bench.give({ kind: 'stream-failed', exchange, contacted: true, reason: 'reset' })
      else bench.give({ kind: 'stream-reply', exchange, message: stateOf([]) })
    expect([fetch().length, fetch().length]).toEqual([4, 0])
  })

  it.each([
    ['alive', 'as alive', {}],
    ['suspect', 'as left', { state: 3 }],
    ['suspect', 'at another address', { port: 1 }],
  ])('leave a member %s that lists itself %s', (status, _, changes) => {
    const { bench, fetch } = suspects()
    const { exchange } = fetch().find(({ to }) => to === endpoint(2))!
    bench.give({ kind: 'stream-reply', exchange, message: stateOf([entryOf(2, 2, changes)]) })
    expect(bench.status('n2')).toBe(status)
  })
})

it.each(['left', 'were already dead'])('a name conflict is reported after many claims whose holders %s', (end) => {
  const bench = new Bench({ tuning: probing, policy: { verifiedDeaths: false } })
  for (const host of range(MAX_NAME_CLAIMS, 100)) {
    bench.known(host, end === 'left' ? 'alive' : 'dead', 1)
    bench.hear(other, aliveOf(host, 2, { port: 1 }), accusation('dead', host, 1, `n${host}`))
  }
  bench.runTo(end === 'left' ? 10_000 : 600_000)
  bench.known(2, 'alive', 1)
  bench.hear(other, aliveOf(2, 2, { port: 1 }))
  bench.runTo(bench.now + 100)
  expect(ackPings(bench, bench.take())).toContainEqual(expect.objectContaining({ kind: 'name-in-use', name: 'n2' }))
})

it('the drop counts evict the oldest peer at their limit', () => {
  const tally = new PeerTally()
  for (const host of range(MAX_COUNTED_PEERS + 1)) tally.add(endpoint(host), 'empty')
  expect(Object.keys(tally.snapshot())).toEqual(range(MAX_COUNTED_PEERS, 1).map(endpoint))
})

it('the failure counts evict the oldest member at their limit', () => {
  const failures = new RepeatedFailures()
  for (const host of [0, 0, 1, ...range(MAX_FAILED_MEMBERS, 1)]) failures.add(`n${host}`, 0)
  expect([failures.add('n1', 0), failures.add('n0', 0)]).toEqual([true, false])
})

it('the verified addresses are forgotten each time they exceed their limit', () => {
  const carried = new CarriedPackets({ send: () => true }, memoryNetwork().transport(), (to) => to)
  const addresses = range(2 * MAX_PROVEN_ADDRESSES + 1).map(endpoint)
  const packet = new Uint8Array(1)
  const counts = range(3).map((round) => {
    for (const from of addresses.slice(round * MAX_PROVEN_ADDRESSES).slice(0, MAX_PROVEN_ADDRESSES))
      carried.answered(from)
    return addresses.filter((to) => carried.trySend(to, packet, 'probe', true)).length
  })
  expect(counts).toEqual([MAX_PROVEN_ADDRESSES, MAX_PROVEN_ADDRESSES, 1])
})

it('the cache of parsed endpoints starts again each time it exceeds 1,024 entries', () => {
  const table = new PeerColumns(recordOf(1))
  const findAt = vi.spyOn(table, 'findAt')
  // A cache hit shows only in the reuse of the parsed bytes.
  const parseOwn = () => {
    expect(table.findEndpoint(endpoint(1))).toBe(table.selfIndex)
    return findAt.mock.lastCall![0]
  }
  table.findEndpoint(endpoint(2))
  for (const firstHost of [1000, 3000]) {
    const cached = parseOwn()
    for (const host of range(1022, firstHost)) table.findEndpoint(endpoint(host))
    expect(parseOwn()).toBe(cached)
    table.findEndpoint(endpoint(firstHost - 1))
    expect(parseOwn()).not.toBe(cached)
  }
})

it('an address change is sent to 1,024 outdated members, none of them from an abandoned check', () => {
  const bench = new Bench({ initialIncarnation: 100 })
  const report = (hosts: number[]) =>
    hosts.flatMap((host) => bench.hear(endpoint(host), aliveOf(50, 5, { node: 'me' })))
  ackPings(bench, report(range(1025, 1000)))
  bench.give({ kind: 'join', request: 1, addresses: [other] })
  report(range(1025, 3000))
  bench.take()
  bench.runTo(probing.probe.timeoutMs + 1)
  const notified = new Set(sentOf('dead', bench.take()).map(({ to }) => to))
  notified.delete(endpoint(50))
  expect([...notified]).toEqual(range(1024, 3000).map(endpoint))
})

it('the death of each predecessor is sent to the sender of the ping and 64 members', () => {
  const bench = new Bench({ initialIncarnation: 10 })
  const predecessors = [2, 3].map((host) => entryOf(host, 5, { address: ip(1) }))
  const message = stateOf([...range(70, 100).map((host) => entryOf(host, 1)), ...predecessors], true)
  const { exchange } = streams(bench.give({ kind: 'join', request: 1, addresses: [other] }))[0]!
  bench.give({ kind: 'stream-reply', exchange, message })
  for (const { name } of predecessors) expect(sentOf('dead', bench.hear(other, pingFor(name)))).toHaveLength(65)
})

it.each(['acks', 'timeouts'])('the capacity for sweep targets is free again after %s', (end) => {
  const bench = new Bench({ tuning: probing })
  const hosts = range(MAX_SWEEP_TARGETS + 1, 100)
  for (const host of hosts) bench.known(host, 'alive', 1)
  const sweep = () => bench.give({ kind: 'check-members', names: hosts.map((host) => `n${host}`) })
  const [first, concurrent] = [sweep(), sweep()]
  if (end === 'acks') ackPings(bench, first)
  bench.runTo(end === 'acks' ? probing.probe.timeoutMs : 2 * probing.probe.intervalMs)
  const counts = [first, concurrent, sweep()].map((effects) => sentOf('ping', effects).length)
  expect(counts).toEqual([MAX_SWEEP_TARGETS, 0, MAX_SWEEP_TARGETS])
})
