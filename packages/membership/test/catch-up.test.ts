// A push/pull that discovers members is soon followed by more, until two discover none. The tests supply the replies,
// on virtual time.
import type { NodeState } from '@hearsay/wire'
import { describe, expect, it } from 'vitest'
import { aliveOf, Bench, type BenchOptions, endpoint, packets, quiet, stateOf, streams } from './harness.ts'

const peer = endpoint(99)
const node = (host: number, state = 0): NodeState => {
  const { address, port, versions } = aliveOf(host, 1)
  return { name: `n${host}`, address, port, meta: null, versions, incarnation: 1, state }
}
const range = (from: number, count: number): number[] => Array.from({ length: count }, (_, index) => from + index)

/** Tuning in which no periodic push/pull occurs during a test. */
const rarely = {
  ...quiet,
  pushPull: { ...quiet.pushPull, intervalMs: 1e9 },
  rejoin: { intervalMs: 0, forgetAfterMs: 0 },
}

/** Returns a test state machine that knows n2, n3 and n4 and has no catch-up pending. */
function settled(options: BenchOptions = {}): Bench {
  const bench = new Bench({ tuning: rarely, ...options })
  for (const host of [2, 3, 4]) bench.known(host, 'alive', 1)
  bench.take()
  return bench
}

/**
 * Replies to each push/pull with `known`, and returns the time and peer of each. Its 15 s leave room for seven
 * push/pulls at the largest jitter.
 */
function follow(bench: Bench, known: (to: string) => readonly NodeState[]): { at: number; to: string }[] {
  const all: { at: number; to: string }[] = []
  const end = bench.now + 15_000
  for (let due = bench.machine.nextDeadline(); due && due.at <= end; due = bench.machine.nextDeadline()) {
    bench.runTo(due.at)
    for (const { exchange, to } of streams(bench.take())) {
      all.push({ at: bench.now, to })
      bench.give({ kind: 'stream-reply', exchange, message: stateOf([...known(to)]) })
    }
  }
  return all
}

/** Performs an application-requested push/pull whose reply contains the given entries. */
function exchange(bench: Bench, answer: readonly NodeState[]): void {
  const [stream] = streams(bench.give({ kind: 'exchange', node: 'n2' }))
  bench.give({ kind: 'stream-reply', exchange: stream!.exchange, message: stateOf([...answer]) })
  bench.take()
}

describe('a push/pull that discovers new members', () => {
  it('triggers further push/pulls at increasing intervals, until two discover no new members', () => {
    const bench = settled()
    exchange(
      bench,
      range(2, 5).map((host) => node(host)),
    )
    let size = 5
    const all = follow(bench, () => range(2, size < 9 ? ++size : size).map((host) => node(host)))
    expect(all).toHaveLength(6)
    const gaps = all.map(({ at }, index) => at - (all[index - 1]?.at ?? 0))
    expect(gaps[0]).toBeGreaterThanOrEqual(375)
    expect(gaps[0]).toBeLessThanOrEqual(625)
    expect(gaps[1]).toBeGreaterThanOrEqual(750)
    expect(gaps[1]).toBeLessThanOrEqual(1250)
    for (const gap of gaps.slice(2)) expect(gap).toBeGreaterThanOrEqual(1500)
    expect(Math.max(...gaps)).toBeLessThanOrEqual(2500)
  })

  it('triggers no catch-up when it found no new members, or when catchUp or push/pulls are disabled', () => {
    const quietly = settled()
    exchange(
      quietly,
      range(2, 3).map((host) => node(host)),
    )
    expect(follow(quietly, () => [])).toEqual([])
    const off = settled({ policy: { catchUp: false } })
    exchange(
      off,
      range(2, 5).map((host) => node(host)),
    )
    expect(follow(off, () => [])).toEqual([])
    const without = settled({ tuning: { ...rarely, pushPull: quiet.pushPull } })
    exchange(
      without,
      range(2, 5).map((host) => node(host)),
    )
    expect(follow(without, () => [])).toEqual([])
  })

  it('is repeated with the same peer if that peer lists locally dead members as alive', () => {
    const bench = settled()
    bench.known(50, 'dead', 1)
    exchange(bench, [node(2), node(50)])
    const all = follow(bench, () => [node(2), { ...node(50), incarnation: 2 }])
    expect(all[0]?.to).toBe(endpoint(2))
    expect(bench.status('n50')).toBe('alive')
  })

  it('is not repeated forever when the two members continue to disagree', () => {
    const bench = settled()
    bench.known(50, 'dead', 1)
    exchange(bench, [node(2), node(50)])
    expect(follow(bench, () => [node(2), node(50)])).toHaveLength(2)
  })
})

describe('many members that join at once', () => {
  it('trigger two catch-up push/pulls, however they were discovered', () => {
    const bench = settled()
    for (const host of range(10, 20)) bench.hear(peer, aliveOf(host, 1))
    bench.take()
    const everybody = [...range(2, 3), ...range(10, 20)].map((host) => node(host))
    expect(follow(bench, () => everybody)).toHaveLength(2)
  })

  it('trigger no catch-up when only a few join, one at a time', () => {
    const bench = settled()
    for (const host of range(10, 4)) bench.hear(peer, aliveOf(host, 1))
    bench.take()
    expect(follow(bench, () => [])).toEqual([])
  })
})

it('a member that has left does not begin further push/pulls', () => {
  const bench = settled()
  exchange(bench, [node(5)])
  // Acknowledge the leave message, since members that do not would get a push/pull instead.
  for (const { to, parts } of packets(bench.give({ kind: 'leave', request: 1, timeoutMs: 1000 })))
    for (const { message } of parts)
      if (message.type === 'ping') bench.hear(to, { type: 'ack', seqNo: message.seqNo, payload: null })
  expect(follow(bench, () => [])).toEqual([])
})
