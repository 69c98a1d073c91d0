// Each limited table is filled twice. However the first round ends, the second finds the full capacity.
import { describe, expect, it } from 'vitest'
import type { Effect } from '../src/contract/inputs-effects.ts'
import { MAX_RELAYS } from '../src/contract/tuning.ts'
import { MAX_COUNTED_PEERS, PeerTally } from '../src/io/metrics.ts'
import { MAX_FAILED_MEMBERS, RepeatedFailures } from '../src/io/repeated-failures.ts'
import { MAX_PENDING_PINGS } from '../src/machine/commands.ts'
import { MAX_ADDRESS_CHANGES, MAX_NAME_CLAIMS } from '../src/status/name-conflict.ts'
import { MAX_HELD_MERGES } from '../src/sync/held-merges.ts'
import {
  accusation,
  aliveOf,
  Bench,
  endpoint,
  entryOf,
  indirectPingFor,
  probing,
  range,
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
    (bench, host) =>
      bench.hear(other, aliveOf(host, 1), accusation('dead', host, 1, `n${host}`), aliveOf(host, 2, { port: 1 })),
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
