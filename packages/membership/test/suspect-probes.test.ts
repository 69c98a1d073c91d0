// A member is not declared dead, or kept alive, merely because gossip missed it. Gossip is disabled, so only pings and
// acks carry updates.
import type { Ping } from '@hearsay/wire'
import { describe, expect, it } from 'vitest'
import type { Policy } from '../src/types/policy.ts'
import { aliveOf, Bench, type BenchOptions, Cluster, endpoint, packets, pingFor, quiet, reasons } from './harness.ts'

const peer = endpoint(99)
const off: BenchOptions = { policy: { hearings: false } }
const suspectMe = { type: 'suspect', incarnation: 1, node: 'me', from: 'x' } as const

/** Tuning for suspicion timeouts in a cluster of four with a one-second probe interval. */
const suspecting = {
  ...quiet,
  probe: { ...quiet.probe, intervalMs: 1000 },
  rejoin: { intervalMs: 0, forgetAfterMs: 0 },
}
const HALF_MS = 2000

/** Fires the next deadline, and returns its packets if it was a suspect probe. */
function nextHearing(bench: Bench) {
  const due = bench.machine.nextDeadline()!
  bench.now = Math.max(bench.now, due.at)
  const effects = bench.give({ kind: 'deadline' })
  return due.reason === 'suspect-probe' ? packets(effects) : []
}

/** Returns the suspect probes of n2 and their times. No probe is acknowledged in the meantime. */
function askedOf(options: BenchOptions = {}, meanwhile: (bench: Bench) => void = () => {}) {
  const bench = new Bench({ tuning: suspecting, research: { synchronousPhases: true }, ...options })
  for (const host of [2, 3, 4]) bench.hear(peer, aliveOf(host, 5))
  bench.hear(peer, { type: 'suspect', incarnation: 5, node: 'n2', from: 'x' })
  meanwhile(bench)
  const asked: { at: number; to: string; messages: unknown[] }[] = []
  while (bench.now < 30_000 && bench.status('n2') === 'suspect') {
    for (const { to, parts } of nextHearing(bench))
      if (to === endpoint(2)) asked.push({ at: bench.now, to, messages: parts.map(({ message }) => message) })
  }
  return asked
}

describe('a suspect', () => {
  it('is probed again after every half of the minimum timeout, until it is declared dead', () => {
    const asked = askedOf()
    expect(asked.map(({ at }) => at)).toEqual([1, 2, 3, 4, 5].map((halves) => halves * HALF_MS))
    expect(asked.slice(0, 1)).toEqual([
      {
        at: HALF_MS,
        to: endpoint(2),
        messages: [
          expect.objectContaining({ type: 'ping', node: 'n2', sourceNode: 'me' }),
          { type: 'suspect', incarnation: 5, node: 'n2', from: 'me' },
        ],
      },
    ])
  })

  it('is sent the highest known incarnation, which its refutation must exceed', () => {
    const [asked] = askedOf({}, (bench) => bench.hear(peer, { type: 'suspect', incarnation: 9, node: 'n2', from: 'y' }))
    expect(asked?.messages[1]).toMatchObject({ type: 'suspect', incarnation: 9 })
  })

  it('is not probed again after refuting, until it is suspected again', () => {
    expect(askedOf({}, (bench) => bench.hear(peer, aliveOf(2, 6)))).toEqual([])
    const again = askedOf({}, (bench) => {
      bench.runTo(1000)
      bench.hear(peer, aliveOf(2, 6))
      bench.hear(peer, { type: 'suspect', incarnation: 6, node: 'n2', from: 'x' })
    })
    expect(again[0]?.at).toBe(1000 + HALF_MS)
  })

  it('is probed however many suspects there are', () => {
    const bench = new Bench({ tuning: suspecting })
    const suspects = 1000
    for (let host = 2; host < suspects + 2; host++) bench.known(host, 'suspect', 5)
    const asked = new Set<string>()
    // With a thousand members, half of the minimum suspicion timeout is six seconds.
    while (bench.now < HALF_MS * 4) for (const { to } of nextHearing(bench)) asked.add(to)
    expect(asked.size).toBe(suspects)
  })

  it('is not probed again with policy.hearings off', () => {
    expect(askedOf(off)).toEqual([])
  })

  it('can acknowledge the extra probe without the ack being counted as unexpected', () => {
    const bench = new Bench({ tuning: suspecting })
    bench.known(2, 'suspect', 5)
    const seqNos = new Set<number>()
    while (bench.status('n2') === 'suspect')
      for (const { parts } of nextHearing(bench)) seqNos.add((parts[0]!.message as Ping).seqNo)
    for (const seqNo of seqNos)
      expect(reasons(bench.hear(endpoint(2), { type: 'ack', seqNo, payload: null }))).toEqual([])
    expect(seqNos.size).toBeGreaterThan(0)
  })
})

describe('the ack for a ping', () => {
  const answer = (bench: Bench, ...messages: Parameters<Bench['hear']>[1][]) =>
    packets(bench.hear(peer, ...messages)).map(({ parts }) => parts.map(({ message }) => message))

  it('refutes a suspect message that arrived with the ping', () => {
    const bench = new Bench()
    expect(answer(bench, pingFor('me'), suspectMe)).toEqual([
      [
        { type: 'ack', seqNo: 7, payload: null },
        expect.objectContaining({ type: 'alive', node: 'me', incarnation: 2 }),
      ],
    ])
  })

  it('repeats the refutation even if it was made long ago and is no longer queued', () => {
    const bench = new Bench()
    bench.hear(peer, suspectMe)
    while (bench.machine.queueDepths().control.items > 0) bench.piggyback()
    const [messages] = answer(bench, pingFor('me'), suspectMe)
    expect(messages?.[1]).toMatchObject({ type: 'alive', incarnation: 2 })
    expect(bench.machine.counts().refutations).toBe(1)
  })

  it('carries the leave message when this member has left', () => {
    const bench = new Bench()
    bench.give({ kind: 'leave', request: 1, timeoutMs: 1000 })
    for (const _ of [1, 2, 3, 4, 5, 6])
      expect(answer(bench, pingFor('me'))).toEqual([
        [
          { type: 'ack', seqNo: 7, payload: null },
          { type: 'dead', incarnation: 1, node: 'me', from: 'me' },
        ],
      ])
  })

  it('is split into two packets when one is too small', () => {
    let payload = new Uint8Array(0)
    const bench = new Bench({ hooks: { ackPayload: () => payload } })
    bench.hear(peer, suspectMe)
    while (bench.machine.queueDepths().control.items > 0) bench.piggyback()
    payload = new Uint8Array(1370)
    expect(answer(bench, pingFor('me'), suspectMe).map((messages) => messages.length)).toEqual([1, 1])
  })

  it('carries only the usual broadcasts with policy.hearings off', () => {
    const bench = new Bench(off)
    while (bench.machine.queueDepths().control.items > 0) bench.piggyback()
    expect(answer(bench, pingFor('me'), suspectMe)).toEqual([[{ type: 'ack', seqNo: 7, payload: null }]])
  })
})

describe('a member that has left and receives an alive message about itself', () => {
  const forged = (changes = {}) => ({ ...aliveOf(1, 9), node: 'me', ...changes })
  const departed = (options: BenchOptions = {}): Bench => {
    const bench = new Bench(options)
    bench.give({ kind: 'leave', request: 1, timeoutMs: 1000 })
    return bench
  }

  it('repeats its leave message at the incarnation of that message', () => {
    const bench = departed()
    bench.hear(peer, forged())
    expect(bench.machine.self).toMatchObject({ status: 'left', incarnation: 9 })
    expect(bench.machine.healthScore).toBe(0)
    expect(bench.piggyback()).toContainEqual({ type: 'dead', incarnation: 9, node: 'me', from: 'me' })
  })

  it('ignores the message if it has another address or an older incarnation', () => {
    for (const message of [forged({ port: 1 }), forged({ incarnation: 1 })]) {
      const bench = departed()
      expect(reasons(bench.hear(peer, message))).toEqual(['alive-after-leave'])
      expect(bench.machine.self.incarnation).toBe(1)
    }
  })

  it('ignores the message with policy.hearings off', () => {
    expect(reasons(departed(off).hear(peer, forged()))).toEqual(['alive-after-leave'])
  })
})

describe('without gossip', () => {
  const probing = { ...quiet, probe: { ...quiet.probe, intervalMs: 1000 } }
  const four = (policy: Partial<Policy>) => {
    const cluster = new Cluster(4, { tuning: probing, policy, research: { synchronousPhases: true } })
    cluster.join()
    cluster.runTo(10)
    return cluster
  }

  it('a member that is wrongly suspected is not declared dead', () => {
    const cluster = four({})
    cluster.give(0, {
      kind: 'packet',
      from: peer,
      messages: [{ type: 'suspect', incarnation: 1, node: 'm3', from: 'x' }],
    })
    cluster.runTo(10 + HALF_MS + 10)
    expect(cluster.view(0).m3).toBe('alive')
  })

  it('all members that probe a departed member record it as left', () => {
    const cluster = four({ directGoodbye: false })
    cluster.give(3, { kind: 'leave', request: 9, timeoutMs: 1000 })
    cluster.runTo(10_000)
    for (const node of [0, 1, 2]) expect(cluster.view(node).m3).toBe('left')
  })
})
