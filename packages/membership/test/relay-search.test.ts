// A probe tries every route before it accuses a member. One state machine runs on virtual time, and the test answers
// for 40 peers, of which only n2 can reach n3 and n4.

import type { IndirectPing, PacketMessage } from '@hearsay/wire'
import { defaultVersions } from '@hearsay/wire/internal'
import { describe, expect, it } from 'vitest'
import { MAX_SEARCHED_RELAYS, RelayRoutes } from '../src/detection/relay-routes.ts'
import { makeContext } from '../src/status/context.ts'
import type { Effect } from '../src/types/inputs-effects.ts'
import { faithful } from '../src/types/policy.ts'
import { lan } from '../src/types/tuning.ts'
import {
  Bench,
  type BenchOptions,
  endpoint,
  HEARSAY,
  ip,
  packets,
  probing,
  range,
  recordOf,
  seeded,
  sentOf,
  streams,
  types,
} from './harness.ts'

const hosts = Array.from({ length: 40 }, (_, index) => index + 2)
const ROUND_MS = 1000 * (hosts.length + 1)

class Zones extends Bench {
  far = ['n3', 'n4']
  bridge: string | undefined = endpoint(2)
  streamsWork = false
  readonly exchanges: string[] = []
  readonly requests: (IndirectPing & { to: string })[] = []

  constructor(options: BenchOptions = {}, goHosts: number[] = []) {
    super({ tuning: probing, initialIncarnation: HEARSAY, ...options })
    for (const host of hosts) this.known(host, 'alive', goHosts.includes(host) ? 1 : HEARSAY)
  }

  /** Returns the member events of that time. */
  run(ms: number, isDone = () => false): string[] {
    this.requests.length = 0
    for (const end = this.now + ms; this.machine.nextDeadline()!.at <= end && !isDone();) {
      this.now = Math.max(this.now, this.machine.nextDeadline()!.at)
      this.answer(this.give({ kind: 'deadline' }))
    }
    return types(this.take())
  }

  answer(effects: readonly Effect[]): void {
    for (const { to, parts } of packets(effects)) for (const { message } of parts) this.#reply(to, message)
    for (const { exchange, message, to } of streams(effects))
      if (message.type === 'push-pull') this.exchanges.push(to)
      else if (this.streamsWork && message.type === 'ping')
        this.give({ kind: 'stream-reply', exchange, message: { type: 'ack', seqNo: message.seqNo, payload: null } })
  }

  /** The members that a search has asked. Only the first relays are asked for a nack. */
  get searched(): string[] {
    return this.requests.filter(({ nack }) => !nack).map(({ to }) => to)
  }

  #reply(to: string, message: PacketMessage): void {
    if (message.type !== 'ping' && message.type !== 'indirect-ping') return
    const { seqNo } = message
    if (message.type === 'indirect-ping') this.requests.push({ ...message, to })
    if (to === this.bridge || !this.far.includes(message.node))
      this.answer(this.hear(to, { type: 'ack', seqNo, payload: null }))
    else if (message.type === 'indirect-ping' && message.nack) this.hear(to, { type: 'nack', seqNo })
  }
}

function withKnownBridge(): Zones {
  const zones = new Zones()
  expect(zones.run(10 * ROUND_MS, () => zones.searched.length > 0)).toEqual([])
  expect(zones.machine.knownRelays(zones.now)).toEqual(['n2'])
  return zones
}

describe('a member that only one relay reaches', () => {
  it('is not suspected, and needs only one search', () => {
    const zones = withKnownBridge()
    expect([zones.run(3 * ROUND_MS), zones.searched]).toEqual([[], []])
    expect(zones.requests.length).toBeGreaterThan(0)
  })

  it('is not suspected when another member becomes that relay', () => {
    const zones = withKnownBridge()
    zones.bridge = endpoint(9)
    expect(zones.run(3 * ROUND_MS)).toEqual([])
  })

  it('outlives a confirmed suspicion whose refutation has not arrived', () => {
    const zones = withKnownBridge()
    for (const from of ['n5', 'n6', 'n7'])
      zones.hear(endpoint(5), { type: 'suspect', incarnation: HEARSAY, node: 'n3', from })
    expect(zones.run(15_000)).toEqual(['suspect n3'])
  })

  it('causes an exchange of member lists with that relay, at most every 5 s', () => {
    const zones = new Zones({
      policy: { catchUp: false },
      tuning: { ...probing, pushPull: { intervalMs: 1e9, nodes: 1 } },
    })
    zones.far = hosts.slice(1).map((host) => `n${host}`)
    zones.run(ROUND_MS, () => zones.searched.length > 0)
    zones.run(14_500)
    expect(zones.exchanges).toEqual([2, 2, 2].map(endpoint))
  })

  it('is not suspected by a sweep', () => {
    const zones = new Zones()
    zones.far = ['n3', 'n4', 'n5', 'n6', 'n7']
    zones.answer(zones.give({ kind: 'check-members', names: zones.far }))
    expect(zones.run(3000)).toEqual([])
  })

  it('has its relay forgotten five minutes after the search', () => {
    const { machine, now } = withKnownBridge()
    expect(machine.knownRelays(now + 300_000)).toEqual([])
  })
})

describe('a search for a relay', () => {
  function searchedFor(zones: Zones): string[] {
    zones.far = ['n3']
    zones.bridge = undefined
    zones.run(2 * ROUND_MS, () => zones.status('n3') !== 'alive')
    return zones.searched.sort()
  }

  it('asks every hearsay member but the target once, and no Go member', () => {
    const asked = hosts.filter((host) => ![3, 7, 8].includes(host))
    expect(searchedFor(new Zones({}, [7, 8]))).toEqual(asked.map(endpoint).sort())
  })

  it.each([
    ['with the faithful policy', () => new Zones({ policy: faithful })],
    [
      'without indirect checks',
      () => new Zones({ tuning: { ...probing, probe: { ...probing.probe, indirectChecks: 0 } } }),
    ],
    ['if the target answers on a stream', () => Object.assign(new Zones(), { streamsWork: true })],
  ])('does not begin %s', (_, create) => {
    expect(searchedFor(create())).toEqual([])
  })

  it('is not repeated for 15 s after a second target has answered one itself', () => {
    const zones = Object.assign(new Zones(), { far: hosts.map((host) => `n${host}`), bridge: undefined })
    for (let count = 0; count < 2; count++) {
      zones.run(3000, () => zones.searched.length > 0)
      expect(zones.searched).not.toEqual([])
      const { node, seqNo } = zones.requests[0]!
      zones.hear(zones.machine.member(node)!.address, { type: 'ack', seqNo, payload: null })
    }
    zones.run(14_900)
    expect(zones.searched).toEqual([])
    zones.run(3000)
    expect(zones.searched).not.toEqual([])
  })

  it.each([
    ['precedes a confirmation', ['n5'], hosts.length - 1],
    ['is skipped for a suspicion that needs no more confirmations', ['n5', 'n6', 'n7'], 0],
  ])('%s', (_, accusers, count) => {
    const zones = Object.assign(new Zones(), { far: ['n3'], bridge: undefined })
    zones.run(2 * ROUND_MS, () => zones.requests.length > 0)
    for (const from of accusers) zones.hear(endpoint(5), { type: 'suspect', incarnation: HEARSAY, node: 'n3', from })
    zones.run(500)
    expect(zones.searched).toHaveLength(count)
  })
})

describe('a member that is asked in a search', () => {
  function relay() {
    const bench = new Bench()
    for (const host of [2, 3]) bench.known(host, 'alive', 1)
    /** Returns the ping that the request causes, if any. */
    const ask = (from = 2, to = 3, changes: Partial<IndirectPing> = {}) => {
      const source = { sourceAddress: ip(from), sourcePort: 7946, sourceNode: `n${from}` }
      const request = { seqNo: 1, node: `n${to}`, target: ip(to), port: 7946, nack: false, ...source, ...changes }
      const message = packets(bench.hear(endpoint(from), { type: 'indirect-ping', ...request }))[0]?.parts[0]?.message
      return message?.type === 'ping' ? message : undefined
    }
    return { bench, ask, first: ask()! }
  }

  it('pings a target that has answered it again', () => {
    const { bench, ask, first } = relay()
    bench.hear(endpoint(3), { type: 'ack', seqNo: first.seqNo, payload: null })
    bench.runTo(1000)
    expect(ask()).toBeDefined()
  })

  it('spares a target that has not answered for a minute', () => {
    const { bench, ask } = relay()
    bench.runTo(60_000)
    expect(ask()).toBeUndefined()
    bench.runTo(61_000)
    expect(ask()).toBeDefined()
  })

  it("still pings that target as a first relay, for its successor, and after the target's own request", () => {
    const { bench, ask } = relay()
    bench.runTo(1000)
    expect(ask(2, 3, { nack: true })).toBeDefined()
    expect(ask(3, 3, { sourceNode: 'successor' })).toBeDefined()
    ask(3, 2)
    expect(ask()).toBeDefined()
  })
})

describe('the relay routes', () => {
  /** The index of each member is its host number. */
  function routesOf(size = 33, tuning = lan) {
    const context = makeContext({
      self: { ...recordOf(0), versions: defaultVersions },
      tuning,
      packet: { budgetBytes: 1400, overheadBytes: () => 0 },
      initialIncarnation: 1,
      random: seeded(1),
      localState: () => new Uint8Array(0),
    })
    for (const host of range(size - 1, 1)) context.table.add(recordOf(host))
    const exchanges: string[] = []
    const routes = new RelayRoutes(context, (to) => exchanges.push(to))
    const search = (target: number, now = 0): number => {
      routes.search(target, 7, now)
      return sentOf('indirect-ping', context.out.drain()).length
    }
    return { routes, search, exchanges, table: context.table }
  }

  it('ask a limited number of members', () => {
    expect(routesOf(200).search(1)).toBe(MAX_SEARCHED_RELAYS)
  })

  it.each([
    ['only the first relay that answers', 7, [2, 3], [2]],
    ['no sender of an unrelated ack', 8, [2], []],
    ['no relay if the target answers first', 7, [1, 2], []],
    ['no stranger', 7, [77], []],
  ])('remember %s', (_, seqNo, senders, known) => {
    const { routes, search } = routesOf()
    search(1)
    for (const host of senders) routes.acked(seqNo, endpoint(host), 0)
    expect(routes.known(9, 0)).toEqual(known)
  })

  it('offer the latest two relays, unless one is the target or is not alive', () => {
    const { routes, table } = routesOf()
    for (const relay of [2, 3, 4, 4]) routes.remember(relay, 0)
    expect([routes.known(1, 0), routes.known(4, 0)]).toEqual([[4, 3], [3]])
    table.setStatus(3, 'suspect', 0)
    expect(routes.known(1, 0)).toEqual([4])
  })

  it.each([
    ['stop searching after two targets answered late', 33, 2, 14_999, 0],
    ['keep searching after one target answered late twice', 33, 1, 0, 31],
    ['keep searching if the late answers are 15 s apart', 33, 2, 15_000, 31],
    ['stop searching in a small cluster too', 5, 2, 0, 0],
  ])('%s', (_, size, second, atMs, asked) => {
    const { routes, search } = routesOf(size)
    search(1)
    routes.acked(7, endpoint(1), 0)
    search(second, atMs)
    routes.acked(7, endpoint(second), atMs)
    expect(search(3, atMs)).toBe(asked)
  })

  it.each([
    ['late on a fast network', 1, 100, 750],
    ['early if any member is slow', 1, 101, 625],
    ['early if the target has never answered', 3, 100, 625],
  ])('start a search %s', (_, target, rttMs, atMs) => {
    const { routes, table } = routesOf()
    table.setRtt(1, 1)
    table.setRtt(2, rttMs)
    expect(routes.searchAtMs(target, 0, 1000)).toBe(atMs)
  })

  it.each([
    ['with a relay that no search has found', 3, lan],
    ['if push/pull is off', 2, probing],
  ])('exchange no member lists %s', (_, host, tuning) => {
    const { routes, exchanges } = routesOf(4, tuning)
    routes.remember(2, 0)
    routes.relayed(1, endpoint(host), 0)
    expect(exchanges).toEqual([])
  })
})
