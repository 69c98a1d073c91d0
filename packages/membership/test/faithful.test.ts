// With the faithful policy, a member behaves like memberlist v0.7.0. These tests run one state machine with all
// switches off. `tests/programs/interop` compares it step by step with a real Go member.
import type { IndirectPing, NodeState, PacketMessage, Ping } from '@hearsay/wire'
import { describe, expect, it } from 'vitest'
import type { Effect } from '../src/types/inputs-effects.ts'
import type { MemberStatus } from '../src/types/members.ts'
import { faithful } from '../src/types/policy.ts'
import { lan } from '../src/types/tuning.ts'
import {
  aliveOf,
  Bench,
  type BenchOptions,
  endpoint,
  ip,
  packets,
  probing,
  quiet,
  reasons,
  settled,
  stateOf,
  streams,
  types,
} from './harness.ts'

const peer = endpoint(99)
const rejoin = { intervalMs: 0, forgetAfterMs: 0 }
const go = (options: BenchOptions = {}): Bench =>
  new Bench({ policy: faithful, tuning: { ...quiet, rejoin }, ...options })
const prober = (probe = {}): Bench => go({ tuning: { ...probing, probe: { ...lan.probe, ...probe }, rejoin } })
const said = (effects: readonly Effect[]): PacketMessage[] =>
  packets(effects).flatMap(({ parts }) => parts.map(({ message }) => message))
const ofType = <Type extends PacketMessage['type']>(effects: readonly Effect[], type: Type) =>
  said(effects).filter((message): message is Extract<PacketMessage, { type: Type }> => message.type === type)

/** Advances time until `name` is pinged, acknowledging all other pings. */
function pingOf(bench: Bench, name: string): Ping {
  for (;;) {
    bench.runTo(bench.machine.nextDeadline()!.at)
    for (const ping of ofType(bench.take(), 'ping')) {
      if (ping.node === name) return ping
      bench.hear(peer, { type: 'ack', seqNo: ping.seqNo, payload: null })
    }
  }
}

describe('with the faithful policy, a member', () => {
  it('accepts an alive message newer than the record, regardless of ignored messages in between', () => {
    const bench = go()
    bench.known(2, 'dead', 1)
    bench.hear(peer, { type: 'dead', incarnation: 10, node: 'n2', from: 'x' })
    expect(types(bench.hear(peer, aliveOf(2, 2)))).toEqual(['join n2'])
  })

  it('ignores and does not rebroadcast a dead message about a dead member at the same incarnation', () => {
    const bench = go()
    bench.known(2, 'dead', 1)
    bench.piggyback()
    const effects = bench.hear(peer, aliveOf(2, 1))
    expect(reasons(effects)).toEqual(['stale-alive'])
    expect(packets(effects)).toEqual([])
    expect(bench.status('n2')).toBe('dead')
  })

  it('accepts any alive message about a member whose record was removed', () => {
    const bench = go()
    bench.known(2, 'dead', 50)
    bench.runTo(31_000)
    expect(types(bench.hear(peer, aliveOf(2, 1)))).toEqual(['join n2'])
  })

  it('accepts a new address for a left member immediately at any incarnation, and sends it nothing to refute', () => {
    const bench = go()
    bench.known(2, 'left', 9)
    const effects = bench.hear(peer, aliveOf(2, 1, { address: ip(3) }))
    expect(types(effects)).toEqual(['join n2'])
    expect(packets(effects)).toEqual([])
    expect(bench.machine.member('n2')).toMatchObject({ incarnation: 1, address: endpoint(3) })
  })

  it('rejects a new address for a live member, and starts no early probe', () => {
    const bench = prober()
    bench.hear(peer, aliveOf(2, 1))
    const effects = bench.hear(peer, aliveOf(2, 9, { address: ip(3) }))
    expect(types(effects)).toEqual(['conflict n2'])
    expect(packets(effects)).toEqual([])
  })

  it('accepts the highest incarnations', () => {
    const bench = go()
    expect(types(bench.hear(peer, aliveOf(2, 2 ** 32 - 2)))).toEqual(['join n2'])
    bench.hear(peer, { type: 'suspect', incarnation: 2 ** 32 - 1, node: 'n2', from: 'x' })
    expect(bench.machine.member('n2')).toMatchObject({ status: 'suspect', incarnation: 2 ** 32 - 1 })
  })

  it('ignores a duplicate suspect message from the same sender, and does not rebroadcast it', () => {
    const bench = go()
    bench.known(2, 'alive', 1)
    bench.known(3, 'alive', 1)
    bench.known(4, 'alive', 1)
    bench.now = 50
    const accusation = { type: 'suspect', incarnation: 1, node: 'n2', from: 'x' } as const
    bench.hear(peer, accusation)
    const once = bench.machine.member('n2')
    expect(bench.piggyback()).toContainEqual(accusation)
    const queued = bench.machine.queueDepths()
    bench.now = 60
    expect(reasons(bench.hear(peer, accusation))).toEqual(['repeated-suspect'])
    expect(bench.machine.member('n2')).toEqual(once)
    expect(bench.machine.queueDepths()).toEqual(queued)
  })
})

describe('with the faithful policy, a received state', () => {
  const node = (host: number, incarnation: number, state: number): NodeState => {
    const { address, port, versions } = aliveOf(host, 1)
    return { name: `n${host}`, address, port, meta: null, versions, incarnation, state }
  }
  const merged = (local: MemberStatus | undefined, incarnation: number, state: number) => {
    const bench = go()
    if (local) bench.known(2, local, 1)
    const message = stateOf([node(2, incarnation, state)])
    const effects = bench.give({ kind: 'stream-request', exchange: -1, from: peer, message })
    return [bench.status('n2'), types(effects)]
  }

  it('produces the same records as in memberlist', () => {
    // Unlike Go, hearsay emits events when a suspicion starts and ends.
    expect(merged('suspect', 2, 0)).toEqual(['alive', ['alive n2']])
    expect(merged('alive', 1, 1)).toEqual(['suspect', ['suspect n2']])
    expect(merged('alive', 1, 2)).toEqual(['suspect', ['suspect n2']])
    expect(merged(undefined, 2, 0)).toEqual(['alive', ['join n2']])
    expect(merged('alive', 1, 3)).toEqual(['left', ['leave n2']])
    expect(merged(undefined, 1, 2)).toEqual([undefined, []])
    expect(merged(undefined, 1, 3)).toEqual([undefined, []])
  })

  it('is not merged when one dead entry has another version', () => {
    const bench = go()
    const { versions } = aliveOf(3, 1)
    const stranger = { ...node(3, 1, 2), versions: { ...versions!, protocolCurrent: 7 } }
    const message = stateOf([node(2, 1, 0), stranger])
    const effects = bench.give({ kind: 'stream-request', exchange: -1, from: peer, message })
    expect(reasons(effects)).toEqual(['versions-disagree'])
    expect(bench.machine.members()).toHaveLength(1)
  })

  it('is requested only once per join', () => {
    const bench = go()
    const [stream] = streams(bench.give({ kind: 'join', request: 1, addresses: [endpoint(9)] }))
    const { exchange } = stream!
    const effects = bench.give({ kind: 'stream-reply', exchange, message: stateOf([node(9, 1, 0)]) })
    expect(streams(effects)).toEqual([])
    expect(settled(effects)).toMatchObject([{ seeds: [{ ok: true }] }])
  })
})

describe('with the faithful policy, a member sends', () => {
  it('an ack to any address that the ping names', () => {
    const ping: Ping = { type: 'ping', seqNo: 3, node: 'me', sourceAddress: ip(77), sourcePort: 5, sourceNode: 'x' }
    expect(packets(go().hear(peer, ping)).map(({ to }) => to)).toEqual(['10.0.0.77:5'])
  })

  it('leave messages only by gossip', () => {
    const bench = go()
    bench.known(2, 'alive', 1)
    const effects = bench.give({ kind: 'leave', request: 1, timeoutMs: 100 })
    expect(packets(effects)).toEqual([])
    expect(types(effects)).toEqual(['leave me'])
  })

  it('only the ping and the suspicion to a suspect', () => {
    const bench = prober()
    bench.hear(peer, aliveOf(2, 1), aliveOf(3, 1), aliveOf(4, 1), aliveOf(5, 1))
    bench.hear(peer, { type: 'suspect', incarnation: 1, node: 'n2', from: 'x' })
    for (;;) {
      bench.runTo(bench.machine.nextDeadline()!.at)
      const effects = bench.take()
      const [ping] = ofType(effects, 'ping')
      if (ping?.node === 'n2') {
        expect(said(effects)).toEqual([ping, { type: 'suspect', incarnation: 1, node: 'n2', from: 'me' }])
        break
      }
      if (ping) bench.hear(peer, { type: 'ack', seqNo: ping.seqNo, payload: null })
    }
  })

  it('a nack as a relay only after the full probe timeout', () => {
    const bench = go({ tuning: { ...quiet, probe: { ...lan.probe }, rejoin } })
    bench.take()
    const request: IndirectPing = {
      type: 'indirect-ping',
      seqNo: 7,
      target: ip(2),
      port: 7946,
      node: 'n2',
      nack: true,
      sourceAddress: null,
      sourcePort: 0,
      sourceNode: '',
    }
    bench.hear(peer, request)
    bench.take()
    bench.runTo(499)
    expect(ofType(bench.take(), 'nack')).toEqual([])
    bench.runTo(500)
    expect(ofType(bench.take(), 'nack')).toEqual([{ type: 'nack', seqNo: 7 }])
  })

  it('no push/pull to members that failed', () => {
    const bench = go()
    bench.known(2, 'dead', 1)
    bench.runTo(1_000_000)
    expect(streams(bench.take())).toEqual([])
  })
})

describe('with the faithful policy, a member waits', () => {
  it('one interval before the first probe and the first gossip', () => {
    for (const seed of [1, 2, 3]) {
      const bench = go({ tuning: { ...lan, pushPull: quiet.pushPull, rejoin }, seed })
      bench.hear(peer, aliveOf(2, 1))
      expect(bench.machine.nextDeadline()).toEqual({ at: 200, reason: 'gossip' })
      const ping = pingOf(bench, 'n2')
      expect(ping.node).toBe('n2')
      expect(bench.now % 1000).toBe(0)
    }
  })

  it('for the same timeouts regardless of event loop lag', () => {
    const bench = prober({ indirectChecks: 0 })
    bench.hear(peer, aliveOf(2, 1))
    pingOf(bench, 'n2')
    bench.give({ kind: 'lag', lagMs: 10_000 })
    bench.runTo(bench.now + 1000)
    expect(bench.status('n2')).toBe('suspect')
  })

  it('two intervals with health score 1, which does not change when all relays send nacks', () => {
    const bench = prober({ intervalMs: 200, timeoutMs: 10 })
    bench.hear(peer, aliveOf(2, 1), aliveOf(3, 1), aliveOf(4, 1), aliveOf(5, 1))
    const { seqNo } = pingOf(bench, 'n2')
    // One refutation sets the health score to 1 for the next probe.
    bench.hear(peer, { type: 'ack', seqNo, payload: null }, { type: 'suspect', incarnation: 1, node: 'me', from: 'x' })
    expect(bench.machine.healthScore).toBe(1)
    // The next probe target does not respond, and every relay sends a nack.
    let ping: Ping | undefined
    while (!ping) {
      bench.runTo(bench.machine.nextDeadline()!.at)
      ping = ofType(bench.take(), 'ping')[0]
    }
    const from = bench.now
    bench.runTo(from + 15)
    for (const host of [2, 3, 4, 5]) bench.hear(endpoint(host), { type: 'nack', seqNo: ping.seqNo })
    bench.runTo(from + 399)
    expect(bench.status(ping.node)).toBe('alive')
    bench.runTo(from + 400)
    expect(bench.status(ping.node)).toBe('suspect')
    expect(bench.machine.healthScore).toBe(1)
  })

  it('for nacks only until the probe ends, and counts later ones as missing', () => {
    const bench = prober()
    bench.hear(peer, aliveOf(2, 1), aliveOf(3, 1), aliveOf(4, 1), aliveOf(5, 1))
    const { seqNo } = pingOf(bench, 'n2')
    const from = bench.now
    bench.runTo(from + 1000)
    for (const host of [3, 4, 5]) bench.hear(endpoint(host), { type: 'nack', seqNo })
    expect(bench.machine.healthScore).toBe(3)
  })
})
