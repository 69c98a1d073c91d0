// Seeds that are not live members are retried for the life of the process: frequently at first, then less often.
import { describe, expect, it } from 'vitest'
import { SOON_FOR_MS, SOON_MS } from '../src/joining/retry-pause.ts'
import { clockIncarnation } from '../src/types/clock-incarnation.ts'
import type { Tuning } from '../src/types/tuning.ts'
import { aliveOf, endpoint, quiet, seeded, stateOf, streams } from './harness.ts'
import { SeedBench } from './seed-bench.ts'

const peer = endpoint(99)
const intervalMs = 30_000
const tuned = (changes: Partial<Tuning['rejoin']> = {}): Tuning => ({
  ...quiet,
  gossip: { ...quiet.gossip, toTheDeadMs: 10_000_000 },
  rejoin: { intervalMs, forgetAfterMs: 60_000, ...changes },
})

/** Creates a member whose seeds are the endpoints of the given hosts. */
function bench(hosts: readonly number[], tuning = tuned()): SeedBench {
  const made = new SeedBench({ tuning, policy: { catchUp: false }, random: seeded(5) })
  made.setSeeds(hosts.map(endpoint))
  return made
}

/** Advances time to `untilMs`, failing every contact attempt, and returns the attempts. */
function contacts(made: SeedBench, untilMs: number): { at: number; to: string }[] {
  const all: { at: number; to: string }[] = []
  while (made.nextAt <= untilMs) {
    made.runTo(made.nextAt)
    for (const { to, exchange, message } of streams(made.take())) {
      if (message.type !== 'push-pull') continue
      expect(message.join || [...message.nodes].length === 0).toBe(true)
      all.push({ at: made.now, to })
      made.give({ kind: 'stream-failed', exchange, reason: 'refused', contacted: false })
    }
  }
  made.runTo(untilMs)
  return all
}

describe('a missing seed', () => {
  it('is contacted every two seconds at first, then every 30 seconds indefinitely', () => {
    for (const others of [0, 2]) {
      const made = bench([7])
      for (let host = 20; host < 20 + others; host++) made.hear(peer, aliveOf(host, 1))
      const soon = contacts(made, SOON_FOR_MS)
      expect(soon[0]!.at).toBeLessThanOrEqual(SOON_MS)
      expect(soon.length).toBeGreaterThanOrEqual(SOON_FOR_MS / SOON_MS)
      expect(soon.length).toBeLessThanOrEqual(1 + SOON_FOR_MS / SOON_MS / 0.8)
      contacts(made, 2 * SOON_FOR_MS)
      const day = 24 * 60 * 60_000
      const late = contacts(made, 2 * SOON_FOR_MS + day)
      expect(late.length).toBeGreaterThanOrEqual(day / intervalMs - 1)
      expect(late.length).toBeLessThanOrEqual(day / intervalMs / 0.8)
    }
  })

  it('is not contacted while a live member has its address, whatever its name', () => {
    const made = bench([7])
    made.hear(peer, aliveOf(8, 1), aliveOf(7, 1, { node: 'renamed' }))
    expect(contacts(made, 100_000)).toEqual([])
    made.hear(peer, { type: 'dead', incarnation: 1, node: 'renamed', from: 'renamed' })
    expect(made.status('renamed')).toBe('left')
    expect(contacts(made, 102_000)).toMatchObject([{ to: endpoint(7) }])
    made.hear(peer, aliveOf(7, 1, { node: 'again' }))
    expect(contacts(made, 200_000)).toEqual([])
  })

  const entry = (host: number, name: string, incarnation = 1) => ({ ...aliveOf(host, incarnation), name, state: 0 })
  const wallOffsetMs = Date.UTC(2026, 0, 1)
  it.each([
    ['a lone member with a new name', [entry(7, 'new')], true],
    ['the former member with others', [entry(7, 'n7'), entry(30, 'x')], true],
    ['a new member of this cluster', [entry(7, 'new'), entry(30, 'x'), entry(8, 'n8')], true],
    ['members that started since', [entry(7, 'new'), entry(30, 'x', clockIncarnation(wallOffsetMs))], true],
    ['a cluster of Go members', [entry(7, 'new'), entry(30, 'x')], false],
    ['a cluster with the same names elsewhere', [entry(7, 'n8'), entry(30, 'n7')], false],
    ['an older cluster', [entry(7, 'new'), entry(30, 'x', clockIncarnation(wallOffsetMs - 3_600_000))], false],
  ])('that was a member is checked before joining; with %s at its address, joined: $2', (_, nodes, isJoined) => {
    const made = new SeedBench({ tuning: tuned(), policy: { catchUp: false }, wallOffsetMs: () => wallOffsetMs })
    made.hear(peer, aliveOf(8, 1), aliveOf(7, 1))
    made.setSeeds([endpoint(7)])
    made.hear(peer, { type: 'dead', incarnation: 1, node: 'n7', from: 'n7' })
    made.runTo(SOON_MS)
    const [inquiry] = streams(made.take())
    expect(inquiry).toMatchObject({ to: endpoint(7), message: { nodes: [], userState: { length: 0 } } })
    const next = streams(made.give({ kind: 'stream-reply', exchange: inquiry!.exchange, message: stateOf(nodes) }))
    expect(next).toMatchObject(isJoined ? [{ to: endpoint(7), message: { join: true } }] : [])
  })

  it('is contacted less often in a large cluster, or when many seeds are missing', () => {
    const large = bench([7])
    for (let host = 20; host < 119; host++) large.hear(peer, aliveOf(host, 1))
    expect(contacts(large, 100_000).length).toBeLessThanOrEqual(6)
    const many = bench(Array.from({ length: 80 }, (_, index) => 20 + index))
    expect(contacts(many, 100_000).length).toBeLessThanOrEqual((100_000 / SOON_MS / 0.8) * 9)
  })

  it('that responds from an address that no member advertises is contacted every 30 seconds', () => {
    const made = bench([7])
    made.runTo(SOON_MS)
    const [stream] = streams(made.take())
    const message = { type: 'push-pull', join: true, nodes: [], userState: new Uint8Array() } as const
    made.give({ kind: 'stream-reply', exchange: stream!.exchange, message })
    expect(made.machine.counts().rejoins).toEqual({ attempts: 1, successes: 1 })
    expect(contacts(made, SOON_MS + 0.75 * intervalMs).length).toBeLessThanOrEqual(1)
  })

  it('that still responds just after its leave is contacted again soon, so that its successor is found', () => {
    const made = bench([7])
    made.hear(peer, aliveOf(7, 1))
    made.setSeeds([endpoint(7)])
    made.runTo(100)
    made.hear(peer, { type: 'dead', incarnation: 1, node: 'n7', from: 'n7' })
    made.runTo(100 + SOON_MS)
    const [stream] = streams(made.take())
    const message = { type: 'push-pull', join: true, nodes: [], userState: new Uint8Array() } as const
    made.give({ kind: 'stream-reply', exchange: stream!.exchange, message })
    expect(contacts(made, 100 + 5 * SOON_MS).length).toBeGreaterThanOrEqual(3)
  })

  it('is not contacted again while an attempt is in flight', () => {
    const made = bench([7])
    made.runTo(60_000)
    expect(streams(made.take())).toHaveLength(1)
  })

  it('is not contacted after a local leave, or with an interval of 0', () => {
    const gone = bench([7])
    gone.give({ kind: 'leave', request: 1, timeoutMs: 10 })
    for (const made of [gone, bench([7], tuned({ intervalMs: 0 }))]) expect(contacts(made, 100_000)).toEqual([])
    gone.give({ kind: 'rejoin', request: 2 })
    expect(contacts(gone, 110_000).length).toBeGreaterThan(3)
  })
})
