// Tests the failure detector, relays and ping handling. One state machine runs on virtual time, and the tests supply
// the acks.
import type { IndirectPing, Ping } from '@hearsay/wire'
import { describe, expect, it } from 'vitest'
import type { Effect } from '../src/types/inputs-effects.ts'
import type { MemberEvent } from '../src/types/members.ts'
import { faithful } from '../src/types/policy.ts'
import { lan, mimir } from '../src/types/tuning.ts'
import {
  aliveOf,
  Bench,
  type BenchOptions,
  contents,
  endpoint,
  events,
  ip,
  packets,
  pingFor,
  probing,
  reasons,
  settled,
  streams,
  types,
  versionsOf,
} from './harness.ts'

/** Raises a state machine's health score to `score` by making it refute suspicions. */
const at = (score: number, bench: Bench): Bench => {
  for (let incarnation = 1; incarnation <= score; incarnation++)
    bench.hear(endpoint(99), { type: 'suspect', incarnation, node: 'me', from: `x${incarnation}` })
  expect(bench.machine.healthScore).toBe(score)
  bench.take()
  return bench
}

const member = (bench: Bench, host: number, changes = {}): void => {
  bench.hear(endpoint(99), aliveOf(host, 1, changes))
}

interface Probed {
  readonly ping: Ping
  readonly startedAt: number
  readonly effects: readonly Effect[]
}

/** Advances time to the next probe of `host`, acknowledging pings to other members immediately. */
function probe(bench: Bench, host: number): Probed {
  for (let step = 0; step < 200; step++) {
    const due = bench.machine.nextDeadline()!
    bench.now = Math.max(bench.now, due.at)
    const effects = bench.give({ kind: 'deadline' })
    for (const packet of packets(effects)) {
      const message = packet.parts[0]!.message
      if (message.type !== 'ping') continue
      if (packet.to === endpoint(host)) return { ping: message, startedAt: bench.now, effects }
      bench.hear(packet.to, { type: 'ack', seqNo: message.seqNo, payload: null })
    }
  }
  throw new Error(`n${host} was never probed`)
}

const two = (options: BenchOptions = {}): Bench => {
  const bench = new Bench({ tuning: probing, ...options })
  member(bench, 2)
  bench.take()
  return bench
}

/** Returns a test state machine with the target n2 and the relays n3 to n5. */
const five = (options: BenchOptions = {}): Bench => {
  const bench = two(options)
  for (const host of [3, 4, 5]) member(bench, host)
  bench.take()
  return bench
}

const indirect = (effects: readonly Effect[]): IndirectPing[] =>
  packets(effects)
    .flatMap((packet) => packet.parts.map((part) => part.message))
    .filter((message): message is IndirectPing => message.type === 'indirect-ping')

describe('a probe', () => {
  it('pings the target by name and includes the reply address', () => {
    const { ping } = probe(two(), 2)
    expect(ping).toEqual({
      type: 'ping',
      seqNo: ping.seqNo,
      node: 'n2',
      sourceAddress: ip(1),
      sourcePort: 7946,
      sourceNode: 'me',
    })
  })

  it('that is acknowledged in time improves the health score and records the round-trip time', () => {
    const bench = at(2, two())
    const { ping, startedAt } = probe(bench, 2)
    bench.now = startedAt + 40
    bench.hear(endpoint(2), { type: 'ack', seqNo: ping.seqNo, payload: null })
    expect(bench.machine.healthScore).toBe(1)
    expect(bench.machine.member('n2')?.rttMs).toBe(40)
    bench.take()
    bench.runTo(startedAt + 900)
    expect(contents(bench.take())).toEqual([])
  })

  it('sends indirect pings with its sequence number to three other members after the timeout', () => {
    const bench = five()
    const { ping, startedAt } = probe(bench, 2)
    bench.take()
    bench.runTo(startedAt + 499)
    expect(bench.take()).toEqual([])
    bench.runTo(startedAt + 500)
    const requests = indirect(bench.take())
    expect(requests).toHaveLength(3)
    for (const request of requests)
      expect(request).toMatchObject({
        seqNo: ping.seqNo,
        target: ip(2),
        port: 7946,
        node: 'n2',
        nack: true,
        sourceNode: 'me',
      })
  })

  it('that fails reports what was tried, and a refutation reports how long the suspicion lasted', () => {
    const bench = five()
    const { ping, startedAt } = probe(bench, 2)
    bench.runTo(startedAt + 600)
    bench.hear(endpoint(3), { type: 'nack', seqNo: ping.seqNo })
    bench.take()
    bench.runTo(startedAt + 1000)
    const [{ evidence }] = events(bench.take()) as [MemberEvent]
    expect(evidence).toEqual({
      source: 'probe',
      accuser: 'me',
      probe: { durationMs: 1000, relays: expect.any(Array), nackCount: 1, triedStream: true },
    })
    expect([...evidence.probe!.relays].sort()).toEqual(['n3', 'n4', 'n5'])
    bench.now += 300
    bench.hear(endpoint(99), aliveOf(2, 2))
    expect(events(bench.take())).toMatchObject([
      { type: 'alive', evidence: { source: 'gossip', accuser: 'me', suspectedForMs: 300 } },
    ])
  })

  it('never asks the local member, the target or a suspect to relay', () => {
    const bench = five()
    const { startedAt } = probe(bench, 2)
    bench.hear(endpoint(99), { type: 'suspect', incarnation: 1, node: 'n3', from: 'x' })
    bench.take()
    bench.runTo(startedAt + 500)
    const relays = packets(bench.take()).map((packet) => packet.to)
    expect(relays.sort()).toEqual([endpoint(4), endpoint(5)])
  })

  it('that is acknowledged late or through a relay succeeds without a round-trip time', () => {
    const bench = at(3, five())
    const { ping, startedAt } = probe(bench, 2)
    const before = bench.machine.healthScore
    bench.runTo(startedAt + 700)
    bench.hear(endpoint(4), { type: 'ack', seqNo: ping.seqNo, payload: null })
    expect(bench.machine.healthScore).toBe(Math.max(0, before - 1))
    expect(bench.machine.member('n2')?.rttMs).toBeUndefined()
    bench.runTo(startedAt + 5000)
    expect(bench.status('n2')).not.toBe('dead')
  })

  it('without an ack makes the target suspect when it ends, not before', () => {
    const bench = two()
    const { startedAt } = probe(bench, 2)
    bench.take()
    bench.runTo(startedAt + 999.9)
    expect(bench.status('n2')).toBe('alive')
    bench.runTo(startedAt + 1000)
    expect(types(bench.take())).toEqual(['suspect n2'])
  })

  it('lasts for the interval times the health score plus one', () => {
    const bench = at(2, two())
    const { startedAt } = probe(bench, 2)
    bench.runTo(startedAt + 2999)
    expect(bench.status('n2')).toBe('alive')
    bench.runTo(startedAt + 3000)
    expect(bench.status('n2')).toBe('suspect')
  })

  it('of a suspect consists only of the ping and the suspicion', () => {
    const bench = two()
    bench.hear(endpoint(99), { type: 'suspect', incarnation: 1, node: 'n2', from: 'x' })
    const { effects } = probe(bench, 2)
    expect(contents(effects)).toEqual([['ping', 'suspect']])
    expect(packets(effects)[0]!.parts[1]!.message).toEqual({ type: 'suspect', incarnation: 1, node: 'n2', from: 'me' })
  })

  it('of an alive member carries broadcasts', () => {
    const bench = two()
    expect(contents(probe(bench, 2).effects)[0]).toContain('alive')
  })

  it('has a checksum only when the target is known to understand it', () => {
    for (const protocolMax of [4, 5]) {
      const bench = new Bench({ tuning: probing })
      member(bench, 2, { versions: versionsOf({ protocolMax }) })
      expect(packets(probe(bench, 2).effects)[0]?.checksum).toBe(protocolMax === 5)
    }
  })

  // In memberlist v0.7.0, sendMsg (net.go) passes no node, so rawSendMsgPacket looks one up using the IP address as its
  // name. probeNode (state.go) passes the node only for a ping that carries a suspect message.
  it("has a checksum under the faithful policy only with an accusation, or if the target's name is its IP address", () => {
    const checksums = (name: string, isSuspect: boolean) => {
      const bench = new Bench({ tuning: probing, policy: faithful })
      bench.hear(endpoint(99), { ...aliveOf(2, 1), node: name })
      if (isSuspect) bench.hear(endpoint(99), { type: 'suspect', incarnation: 1, node: name, from: 'x' })
      bench.take()
      for (;;) {
        bench.runTo(bench.machine.nextDeadline()!.at)
        const sent = packets(bench.take()).filter(({ parts }) => parts[0]!.message.type === 'ping')
        if (sent.length > 0) return sent.map(({ checksum }) => checksum)
      }
    }
    expect(checksums('n2', false)).toEqual([false])
    expect(checksums('n2', true)).toEqual([true])
    expect(checksums(endpoint(2).split(':')[0]!, false)).toEqual([true])
  })

  it('suspects the target at its incarnation from the probe start, so that a refutation in between takes precedence', () => {
    const bench = two()
    const { startedAt } = probe(bench, 2)
    bench.hear(endpoint(2), aliveOf(2, 2))
    bench.runTo(startedAt + 1000)
    expect(bench.status('n2')).toBe('alive')
    expect(reasons(bench.take())).toContain('stale-suspect')
  })

  it('causes no suspicion when the local event loop was blocked', () => {
    const bench = two()
    const { startedAt } = probe(bench, 2)
    bench.give({ kind: 'lag', lagMs: 251 })
    bench.runTo(startedAt + 1000)
    expect(bench.status('n2')).toBe('alive')
    expect(bench.machine.healthScore).toBe(1)
  })

  it('never goes to the local member, or to dead or left members', () => {
    const bench = new Bench({ tuning: probing, policy: { verifiedDeaths: false } })
    bench.known(2, 'dead', 1)
    bench.known(3, 'left', 1)
    bench.runTo(20_000)
    expect(packets(bench.take())).toEqual([])
  })

  it('is not lost at the end of a pass: two members probe every second', () => {
    const bench = two()
    let pings = 0
    for (let end = 100; end <= 50_000; end += 100) {
      bench.runTo(end)
      for (const packet of packets(bench.take())) {
        const message = packet.parts[0]!.message
        if (message.type !== 'ping') continue
        pings++
        bench.hear(packet.to, { type: 'ack', seqNo: message.seqNo, payload: null })
      }
    }
    expect(pings).toBeGreaterThanOrEqual(48)
    expect(pings).toBeLessThanOrEqual(50)
  })

  it('is not sent repeatedly to catch up after a process pause', () => {
    const bench = two()
    probe(bench, 2)
    bench.now += 60_000
    bench.take()
    for (let due = bench.machine.nextDeadline(); due && due.at <= bench.now; due = bench.machine.nextDeadline())
      bench.give({ kind: 'deadline' })
    expect(contents(bench.take()).filter((parts) => parts[0] === 'ping').length).toBeLessThanOrEqual(1)
  })

  it('starts at a different time for each random seed', () => {
    const first = (seed: number): number => probe(two({ seed, policy: { probeRota: false } }), 2).startedAt
    expect(new Set([1, 2, 3, 4, 5].map(first)).size).toBe(5)
  })

  it('starts with a random sequence number', () => {
    const first = (seed: number): number => probe(two({ seed }), 2).ping.seqNo
    const numbers = [1, 2, 3, 4].map(first)
    expect(new Set(numbers).size).toBe(4)
    expect(numbers.every((seqNo) => seqNo > 1000)).toBe(true)
  })
})

describe('a failed probe', () => {
  /** Returns the health score after a failed probe and its nack grace period, given the relays that send nacks. */
  const cost = (bench: Bench, nacks: readonly string[], nackAt = 600): number => {
    const { ping, startedAt } = probe(bench, 2)
    bench.runTo(startedAt + nackAt)
    for (const from of nacks) bench.hear(from, { type: 'nack', seqNo: ping.seqNo })
    // Nacks are counted 2.2 × 500 ms after the start. Other probes in the meantime go unacknowledged.
    bench.runTo(startedAt + 1100)
    return bench.machine.healthScore
  }
  const relays = [endpoint(3), endpoint(4), endpoint(5)]

  it('leaves the health score unchanged when every relay sent a nack', () => {
    expect(cost(five(), relays)).toBe(0)
  })

  it('raises the health score by one for each missing nack', () => {
    expect(cost(five(), relays.slice(0, 2))).toBe(1)
    expect(cost(five(), [])).toBe(3)
  })

  it('does not count nacks as missing that arrive after it ends but within a relay’s full timeout', () => {
    expect(cost(five(), relays, 1050)).toBe(0)
  })

  it('raises the health score by one per relay without a nack, however many nacks other relays send', () => {
    expect(cost(five(), [endpoint(3), endpoint(3), endpoint(3)])).toBe(2)
  })

  it('raises the health score by one when no relay supports nacks', () => {
    expect(cost(two(), [])).toBe(1)
    const old = two()
    member(old, 3, { versions: versionsOf({ protocolMax: 3 }) })
    expect(cost(old, [])).toBe(1)
  })

  it('leaves the health score at 1 when all relays send nacks, and the probe takes two intervals', () => {
    const bench = at(1, five({ tuning: { ...probing, probe: { ...lan.probe, intervalMs: 200, timeoutMs: 10 } } }))
    // Keep the score fixed: no other member may be probed in between.
    const { ping, startedAt } = probe(bench, 2)
    const score = bench.machine.healthScore
    bench.runTo(startedAt + 15)
    for (const from of relays) bench.hear(from, { type: 'nack', seqNo: ping.seqNo })
    bench.runTo(startedAt + 200 * (score + 1) - 1)
    expect(bench.status('n2')).toBe('alive')
    bench.runTo(startedAt + 200 * (score + 1))
    expect(bench.status('n2')).toBe('suspect')
    expect(bench.machine.healthScore).toBe(score)
  })
})

describe('a ping over a stream', () => {
  const fallback = (bench: Bench) => {
    const { ping, startedAt } = probe(bench, 2)
    bench.take()
    bench.runTo(startedAt + 500)
    const [stream] = streams(bench.take())
    return { ping, startedAt, stream }
  }

  it("uses the probe's sequence number and its remaining time", () => {
    const { ping, stream } = fallback(two())
    expect(stream).toMatchObject({ to: endpoint(2), message: ping, expectReply: true, timeoutMs: 500 })
  })

  it('keeps the target alive when it is acknowledged', () => {
    const bench = at(1, two())
    const { ping, startedAt, stream } = fallback(bench)
    bench.give({
      kind: 'stream-reply',
      exchange: stream!.exchange,
      message: { type: 'ack', seqNo: ping.seqNo, payload: null },
    })
    bench.runTo(startedAt + 2000)
    expect(bench.status('n2')).toBe('alive')
    expect(bench.machine.healthScore).toBe(0)
  })

  it('fails on a different sequence number, another message type, or an error', () => {
    for (const reply of ['number', 'type', 'failure'] as const) {
      const bench = two()
      const { ping, startedAt, stream } = fallback(bench)
      const exchange = stream!.exchange
      if (reply === 'failure') bench.give({ kind: 'stream-failed', exchange, contacted: true, reason: 'x' })
      else
        bench.give({
          kind: 'stream-reply',
          exchange,
          message:
            reply === 'number' ? { type: 'ack', seqNo: ping.seqNo ^ 1, payload: null } : { type: 'error', error: 'x' },
        })
      bench.runTo(startedAt + 1000)
      expect(bench.status('n2'), reply).toBe('suspect')
    }
  })

  it('is not sent to members with an old protocol version, or when streamFallback is off', () => {
    const old = new Bench({ tuning: probing })
    member(old, 2, { versions: versionsOf({ protocolMax: 2 }) })
    expect(fallback(old).stream).toBeUndefined()
    const off = two({ tuning: { ...probing, probe: { ...probing.probe, streamFallback: mimir.probe.streamFallback } } })
    expect(fallback(off).stream).toBeUndefined()
  })

  it('has no effect once an ack has arrived by packet', () => {
    for (const isAnswered of [true, false]) {
      const bench = two()
      const { ping, startedAt, stream } = fallback(bench)
      const ack = { type: 'ack', seqNo: ping.seqNo, payload: null } as const
      bench.hear(endpoint(2), ack)
      bench.take()
      const { exchange } = stream!
      const late = isAnswered
        ? ({ kind: 'stream-reply', exchange, message: ack } as const)
        : ({ kind: 'stream-failed', exchange, contacted: true, reason: 'x' } as const)
      expect(bench.give(late)).toEqual([])
      bench.runTo(startedAt + 999)
      expect([bench.status('n2'), bench.machine.healthScore]).toEqual(['alive', 0])
    }
  })
})

describe('a relay', () => {
  const request = (changes: Partial<IndirectPing> = {}): IndirectPing => ({
    type: 'indirect-ping',
    seqNo: 77,
    target: ip(2),
    port: 7946,
    node: 'n2',
    nack: true,
    sourceAddress: ip(3),
    sourcePort: 7946,
    sourceNode: 'n3',
    ...changes,
  })
  const relaying = (changes: Partial<IndirectPing> = {}) => {
    const bench = five()
    bench.piggyback()
    bench.take()
    const [packet] = packets(bench.hear(endpoint(3), request(changes)))
    return { bench, packet: packet!, ping: packet!.parts[0]!.message as Ping }
  }

  it('pings the target with its own sequence number and address', () => {
    const { packet, ping } = relaying()
    expect(packet.to).toBe(endpoint(2))
    expect(ping).toMatchObject({ type: 'ping', node: 'n2', sourceAddress: ip(1), sourceNode: 'me' })
    expect(ping.seqNo).not.toBe(77)
  })

  it('forwards the ack with the original sequence number and no payload, and then sends no nack', () => {
    const { bench, ping } = relaying()
    const [packet] = packets(bench.hear(endpoint(2), { type: 'ack', seqNo: ping.seqNo, payload: Uint8Array.of(1, 2) }))
    expect(packet?.to).toBe(endpoint(3))
    expect(packet?.parts[0]?.message).toEqual({ type: 'ack', seqNo: 77, payload: null })
    bench.runTo(500)
    expect(contents(bench.take()).flat()).not.toContain('nack')
  })

  it('sends a nack after 80% of its timeout, and still forwards a later ack', () => {
    const { bench, ping } = relaying()
    bench.runTo(399)
    expect(contents(bench.take()).flat()).not.toContain('nack')
    bench.runTo(400)
    const nack = packets(bench.take()).find((packet) => packet.parts[0]!.message.type === 'nack')
    expect(nack?.to).toBe(endpoint(3))
    expect(nack?.parts[0]?.message).toEqual({ type: 'nack', seqNo: 77 })
    bench.now = 450
    expect(packets(bench.hear(endpoint(2), { type: 'ack', seqNo: ping.seqNo, payload: null }))).toHaveLength(1)
  })

  it('sends a nack only when asked, and forgets the ping after its timeout', () => {
    const { bench, ping } = relaying({ nack: false })
    bench.runTo(501)
    expect(contents(bench.take()).flat()).not.toContain('nack')
    expect(reasons(bench.hear(endpoint(2), { type: 'ack', seqNo: ping.seqNo, payload: null }))).toEqual(['ack-unknown'])
  })

  it('uses its own port for port 0', () => {
    expect(relaying({ port: 0 }).packet.to).toBe(endpoint(2))
  })

  it('changes neither records nor health', () => {
    const { bench } = relaying()
    const before = bench.machine.members()
    bench.runTo(501)
    expect(bench.machine.members()).toEqual(before)
    expect(bench.machine.healthScore).toBe(0)
  })

  it('rejects the 257th concurrent request, and malformed target addresses', () => {
    const bench = new Bench()
    for (let count = 0; count < 256; count++) bench.hear(endpoint(3), request({ seqNo: count }))
    bench.take()
    expect(reasons(bench.hear(endpoint(3), request()))).toEqual(['too-many-relays'])
    expect(reasons(new Bench().hear(endpoint(3), request({ target: null })))).toEqual(['address-length'])
  })

  it('handles the relayed ping with the earliest deadline first', () => {
    const bench = new Bench()
    bench.hear(endpoint(3), request({ seqNo: 1, nack: false }))
    bench.now = 10
    bench.hear(endpoint(3), request({ seqNo: 2, nack: true }))
    // The first relayed ping expires at 500, and the second is due to nack at 410. At 600, one deadline input handles
    // the earlier one.
    bench.now = 600
    bench.take()
    bench.give({ kind: 'deadline' })
    expect(contents(bench.take()).flat()).toContain('nack')
  })
})

describe('a ping from another member', () => {
  it('is acknowledged with its sequence number at its stated source address', () => {
    const bench = five()
    const [packet] = packets(
      bench.hear(endpoint(3), { ...pingFor('me'), sourceAddress: ip(3), sourcePort: 7000, sourceNode: 'n3' } as Ping),
    )
    expect(packet?.to).toBe('10.0.0.3:7000')
    expect(packet?.parts[0]?.message).toMatchObject({ type: 'ack', seqNo: 7 })
  })

  it('without a source address is acknowledged at the sender’s address', () => {
    for (const changes of [{}, { sourceAddress: ip(3), sourcePort: 0 }]) {
      const [packet] = packets(new Bench().hear('10.9.9.9:1', { ...pingFor('me'), ...changes } as Ping))
      expect(packet?.to).toBe('10.9.9.9:1')
    }
  })

  it('with an invalid address is not answered', () => {
    const named = { sourceAddress: Uint8Array.of(127, 0, 0), sourcePort: 7946 }
    const effects = new Bench().hear('10.9.9.9:1', { ...pingFor('me'), ...named } as Ping)
    expect(packets(effects)).toEqual([])
    expect(reasons(effects)).toEqual(['source-address'])
    const empty = { sourceAddress: new Uint8Array(0), sourcePort: 7946 }
    const [packet] = packets(new Bench().hear('10.9.9.9:1', { ...pingFor('me'), ...empty } as Ping))
    expect(packet?.to).toBe('10.9.9.9:1')
  })

  it('cannot redirect the ack to an unknown address unless verifyReplyAddress is off', () => {
    const ask = (bench: Bench, host: number) =>
      packets(bench.hear('10.9.9.9:1', { ...pingFor('me'), sourceAddress: ip(host), sourcePort: 7946 } as Ping))[0]?.to
    expect(ask(five(), 3)).toBe(endpoint(3))
    expect(ask(five(), 77)).toBe('10.9.9.9:1')
    expect(ask(five({ policy: { verifyReplyAddress: false } }), 77)).toBe(endpoint(77))
  })

  it('without a name is answered, and one with another name is not', () => {
    const bench = new Bench()
    expect(contents(bench.hear(endpoint(3), pingFor('')))).toHaveLength(1)
    const effects = bench.hear(endpoint(3), pingFor('you'))
    expect(packets(effects)).toEqual([])
    expect(reasons(effects)).toEqual(['ping-for-another'])
  })

  it('on a stream is acknowledged on that stream, unless it is addressed to another name', () => {
    const bench = new Bench()
    const ask = (node: string) =>
      bench.give({ kind: 'stream-request', exchange: -1, from: endpoint(3), message: pingFor(node) as Ping })
    expect(ask('me')).toContainEqual({
      kind: 'close-stream',
      exchange: -1,
      reply: { type: 'ack', seqNo: 7, payload: null },
    })
    expect(ask('you')).toContainEqual({ kind: 'close-stream', exchange: -1, reply: undefined })
  })
})

describe('an application ping', () => {
  it('returns the round-trip time, and has no other effect', () => {
    const bench = two({ tuning: { ...probing, probe: { ...probing.probe, intervalMs: 0 } } })
    const [packet] = packets(bench.give({ kind: 'ping', request: 5, node: 'n2', address: endpoint(2) }))
    bench.now += 12
    const { seqNo } = packet!.parts[0]!.message as Ping
    expect(settled(bench.hear(endpoint(2), { type: 'ack', seqNo, payload: null }))).toEqual([
      { type: 'ping', result: 'answered', rttMs: 12 },
    ])
    expect(bench.machine.member('n2')?.rttMs).toBeUndefined()
  })

  it('without an ack ends after the timeout', () => {
    const bench = two({ tuning: { ...probing, probe: { ...probing.probe, intervalMs: 0 } } })
    bench.give({ kind: 'ping', request: 5, node: 'n2', address: endpoint(2) })
    bench.runTo(499)
    expect(settled(bench.take())).toEqual([])
    bench.runTo(500)
    expect(settled(bench.take())).toEqual([{ type: 'ping', result: 'no-answer' }])
    expect(bench.machine.healthScore).toBe(0)
  })
})
