// A change after an idle period is gossiped immediately, without increasing the number of rounds. Rounds are counted on
// virtual time.
import { describe, expect, it } from 'vitest'
import { MAX_BURST_BYTES } from '../src/dissemination/outbox.ts'
import { PROMPT_GOSSIP_MS } from '../src/sync/gossip.ts'
import { lan } from '../src/types/tuning.ts'
import { aliveOf, Bench, type BenchOptions, endpoint, packets, probing, quiet } from './harness.ts'

const peer = endpoint(99)
const tuning = { ...probing, probe: quiet.probe, gossip: lan.gossip, rejoin: { ...quiet.rejoin, intervalMs: 0 } }
const { intervalMs } = lan.gossip

/** Returns a test state machine that knows some members and has an empty gossip queue. */
function settled(options: Partial<BenchOptions> = {}, others = 5): Bench {
  const bench = new Bench({ tuning, ...options })
  for (let host = 2; host < 2 + others; host++) bench.hear(peer, aliveOf(host, 1))
  rounds(bench, 10_000)
  return bench
}

/** Returns the times of the gossip rounds up to `end`. */
function rounds(bench: Bench, end: number): number[] {
  const all: number[] = []
  for (let due = bench.machine.nextDeadline(); due && due.at <= end; due = bench.machine.nextDeadline()) {
    bench.take()
    bench.runTo(due.at)
    if (packets(bench.take()).length > 0) all.push(bench.now)
  }
  bench.now = end
  return all
}

describe('a membership change', () => {
  it('is gossiped within milliseconds after an idle period, batched with changes that arrive in the meantime', () => {
    const bench = settled()
    bench.hear(peer, aliveOf(2, 2))
    bench.now += PROMPT_GOSSIP_MS - 1
    bench.hear(peer, aliveOf(3, 2))
    bench.take()
    bench.runTo(10_000 + PROMPT_GOSSIP_MS)
    const sent = packets(bench.take())
    expect(sent).toHaveLength(lan.gossip.nodes)
    for (const { parts } of sent) expect(parts).toHaveLength(2)
  })

  it('waits for the next regular round with promptGossip off', () => {
    for (const seed of [1, 2, 3]) {
      const bench = settled({ seed, policy: { promptGossip: false, trueStagger: false } })
      bench.hear(peer, aliveOf(2, 2))
      expect(rounds(bench, 11_000)[0]).toBe(10_000 + intervalMs)
    }
  })

  it('never causes two rounds within half an interval', () => {
    for (const seed of [1, 2, 3, 4, 5]) {
      const bench = settled({ seed })
      const all: number[] = []
      for (let turn = 0; turn < 200; turn++) {
        bench.hear(peer, aliveOf(2 + (turn % 5), 2 + turn))
        all.push(...rounds(bench, bench.now + ((turn * 37) % 450)))
      }
      const gaps = all.slice(1).map((at, index) => at - all[index]!)
      expect(Math.min(...gaps)).toBeGreaterThanOrEqual(intervalMs / 2)
      expect(all.length).toBeLessThanOrEqual((all.at(-1)! - all[0]!) / intervalMs + 2)
    }
  })

  it('is transmitted as often as without promptGossip when the normal transmit limit suffices', () => {
    const copies = (promptGossip: boolean): number => {
      const bench = settled({ policy: { promptGossip } }, 10)
      bench.hear(peer, aliveOf(2, 2))
      let count = 0
      for (let due = bench.machine.nextDeadline(); due && due.at <= 20_000; due = bench.machine.nextDeadline()) {
        bench.take()
        bench.runTo(due.at)
        count += packets(bench.take()).length
      }
      return count
    }
    expect(copies(true)).toBe(copies(false))
  })
})

describe('many changes at once', () => {
  const SIZE = 200
  /** Sends some payloads, and returns what each round sent to each member. */
  function burst(count: number, options: Partial<BenchOptions> = {}) {
    const bench = settled(options)
    for (let index = 0; index < count; index++) {
      const payload = Uint8Array.from({ length: SIZE }, (_, at) => (at === 0 ? index >> 8 : at === 1 ? index : 0))
      const item = { key: `${index}`, names: [], version: 0, class: 'user', payload } as const
      bench.give({ kind: 'broadcast', item })
    }
    const found: Map<string, string[][]>[] = []
    const copies = new Map<string, number>()
    for (let due = bench.machine.nextDeadline(); due && due.at <= 600_000; due = bench.machine.nextDeadline()) {
      bench.take()
      bench.runTo(due.at)
      const round = new Map<string, string[][]>()
      for (const { to, parts } of packets(bench.take())) {
        const numbers = parts.map(({ bytes }) => `${bytes[1]! * 256 + bytes[2]!}`)
        round.set(to, [...(round.get(to) ?? []), numbers])
        for (const number of numbers) copies.set(number, (copies.get(number) ?? 0) + 1)
      }
      if (round.size > 0) found.push(round)
    }
    return { rounds: found, copies: [...copies.values()] }
  }

  it('are sent in several packets per target, within the burst limit and without duplicates', () => {
    const { rounds } = burst(500)
    const most = Math.ceil(MAX_BURST_BYTES / (6 * (SIZE + 3)))
    expect([...rounds[0]!.values()].map(({ length }) => length)).toEqual([most, most, most])
    for (const round of rounds)
      for (const sent of round.values()) {
        expect(sent.length).toBeLessThanOrEqual(most)
        expect(new Set(sent.flat()).size).toBe(sent.flat().length)
      }
  })

  it('are sent as often as with one packet in each round, in fewer rounds', () => {
    const [many, single] = [burst(500), burst(500, { policy: { gossipBursts: false } })]
    expect(new Set(many.copies)).toEqual(new Set(single.copies))
    expect(many.copies).toHaveLength(500)
    expect(many.rounds.length).toBeLessThan(single.rounds.length / 10)
    for (const round of single.rounds) for (const sent of round.values()) expect(sent).toHaveLength(1)
  })

  it('are sent in one packet if they fit', () => {
    for (const round of burst(6).rounds) for (const sent of round.values()) expect(sent).toHaveLength(1)
  })
})
