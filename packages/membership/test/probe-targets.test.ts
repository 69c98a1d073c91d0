// Members that start together probe at different times, and no probe is skipped. With `trueStagger` off they behave
// like memberlist. Pings are counted on virtual time, and all are acknowledged.
import type { Ping } from '@hearsay/wire'
import { describe, expect, it } from 'vitest'
import type { Effect } from '../src/types/inputs-effects.ts'
import { lan } from '../src/types/tuning.ts'
import { aliveOf, Bench, type BenchOptions, endpoint, packets, probing, quiet, seeded, streams } from './harness.ts'

const peer = endpoint(99)
const tuning = { ...probing, rejoin: { ...quiet.rejoin, intervalMs: 0 } }
const go: BenchOptions = { tuning, policy: { trueStagger: false, probeRota: false } }
const ours: BenchOptions = { tuning }
/** The improved policy without the shared schedule, so that each member has its own probe order and phase. */
const alone: BenchOptions = { tuning, policy: { probeRota: false } }

const pings = (effects: readonly Effect[]): Ping[] =>
  packets(effects)
    .map(({ parts }) => parts[0]!.message)
    .filter((message): message is Ping => message.type === 'ping')

/** Advances time to `end`, acknowledging every ping immediately. Returns the time and target of each ping. */
function run(bench: Bench, end: number): { readonly at: number; readonly node: string }[] {
  const all: { at: number; node: string }[] = []
  bench.take()
  for (let due = bench.machine.nextDeadline(); due && due.at <= end; due = bench.machine.nextDeadline()) {
    bench.runTo(due.at)
    for (const { node, seqNo } of pings(bench.take())) {
      all.push({ at: bench.now, node })
      bench.hear(peer, { type: 'ack', seqNo, payload: null })
    }
  }
  bench.now = end
  return all
}

function known(hosts: readonly number[], options: BenchOptions): Bench {
  const bench = new Bench(options)
  for (const host of hosts) bench.hear(peer, aliveOf(host, 1))
  return bench
}

describe('the first periodic tick', () => {
  it('of probing is one interval after the start for every member with the faithful policy', () => {
    for (const seed of [1, 2, 3]) expect(run(known([2, 3], { ...go, seed }), 1000)).toMatchObject([{ at: 1000 }])
  })

  it('of probing differs per member with the improved policy, 0.5 to 1.5 intervals after the start', () => {
    const firsts = Array.from({ length: 40 }, (_, seed) => run(known([2, 3], { ...alone, seed }), 1500)[0]!.at)
    expect(new Set(firsts).size).toBe(40)
    for (const at of firsts) {
      expect(at).toBeGreaterThanOrEqual(500)
      expect(at).toBeLessThan(1500)
    }
    // Forty uniform samples span less than half of the interval with a probability of 41 / 2^40.
    expect(Math.max(...firsts) - Math.min(...firsts)).toBeGreaterThan(500)
  })

  it("sets the phase: a member's later probes are one interval apart", () => {
    const at = run(known([2, 3, 4], alone), 20_000).map((each) => each.at)
    for (const [before, time] of at.slice(1).entries()) expect(time - at[before]!).toBeCloseTo(1000, 6)
  })

  it('of gossip is one interval after the start when faithful, and anywhere in the first interval when improved', () => {
    const first = (options: BenchOptions): number => {
      const bench = known([2], { ...options, tuning: { ...tuning, probe: quiet.probe, gossip: lan.gossip } })
      const due = bench.machine.nextDeadline()!
      expect(due.reason).toBe('gossip')
      return due.at
    }
    const off = { trueStagger: false, promptGossip: false }
    expect([1, 2, 3].map((seed) => first({ seed, policy: off }))).toEqual([200, 200, 200])
    const phases = [1, 2, 3, 4, 5].map((seed) => first({ seed, policy: { promptGossip: false } }))
    expect(new Set(phases).size).toBe(5)
    for (const at of phases) expect(at).toBeLessThan(200)
  })

  it('of push/pull comes after a random delay plus one period when faithful, and after only the delay when improved', () => {
    const first = (policy: BenchOptions['policy'], seed: number): number => {
      const periodic = { ...tuning, probe: quiet.probe, pushPull: { intervalMs: 1000, nodes: 1 } }
      const bench = known([2], { tuning: periodic, seed, ...(policy ? { policy } : {}) })
      bench.take()
      for (let due = bench.machine.nextDeadline(); due; due = bench.machine.nextDeadline()) {
        bench.runTo(due.at)
        if (streams(bench.take()).length > 0) break
      }
      return bench.now
    }
    for (const seed of [1, 2, 3]) {
      const random = first(undefined, seed)
      expect(random).toBeLessThan(1000)
      expect(first({ trueStagger: false }, seed)).toBeCloseTo(random + 1000, 6)
    }
  })
})

describe('the end of a pass over the member list', () => {
  it('skips about half of the probes in a cluster of two with the faithful policy, and none with the improved one', () => {
    const count = (options: BenchOptions): number => run(known([2], options), 4_000_500).length
    // The order within a pass is random. If the local record comes last, the next tick is wasted. If it comes first,
    // that happens half of the time. This gives 1.75 ticks per probe. The bounds are six standard deviations.
    const inGo = count({ ...go, random: seeded(4) })
    expect(inGo).toBeGreaterThan(4000 / 1.75 - 80)
    expect(inGo).toBeLessThan(4000 / 1.75 + 80)
    expect(count(ours)).toBeGreaterThanOrEqual(3999)
  })

  it('skips probes when the table holds dead members with the faithful policy, and none with the improved one', () => {
    const withDead = (options: BenchOptions): number => {
      // With verifiedDeaths, a gossiped death makes a member only suspect.
      const policy = { ...options.policy, verifiedDeaths: false }
      const bench = known([2], { policy, tuning: { ...tuning, gossip: { ...tuning.gossip, toTheDeadMs: 1e9 } } })
      for (let host = 3; host < 13; host++) bench.known(host, host % 2 ? 'dead' : 'left', 1)
      return run(bench, 200_500).length
    }
    expect(withDead(ours)).toBeGreaterThanOrEqual(199)
    expect(withDead(go)).toBeLessThan(190)
  })
})

describe('probing never targets the local member or dead or left members', () => {
  it('with any probe order, whenever members die or leave', () => {
    for (const options of [go, alone, ours]) {
      const bench = known([2, 3, 4, 5, 6], {
        ...options,
        policy: { ...options.policy, verifiedDeaths: false },
        tuning: { ...tuning, gossip: { ...tuning.gossip, toTheDeadMs: 1e9 } },
      })
      const early = new Set(run(bench, 20_000).map(({ node }) => node))
      expect(early).toEqual(new Set(['n2', 'n3', 'n4', 'n5', 'n6']))
      bench.hear(peer, { type: 'dead', incarnation: 1, node: 'n3', from: 'x' })
      bench.hear(peer, { type: 'dead', incarnation: 1, node: 'n5', from: 'n5' })
      expect(new Set(run(bench, 60_000).map(({ node }) => node))).toEqual(new Set(['n2', 'n4', 'n6']))
    }
  })
})

describe('in a stable table of n records, each is probed at least once in any 2n − 1 probes', () => {
  const sizes = [2, 3, 5, 8, 17, 40]
  const orders = { 'the shared schedule': ours, 'an independent order': alone }
  const cases = Object.entries(orders).flatMap(([title, options]) => sizes.map((n) => [n, title, options] as const))

  it.each(cases)('%i records, %s', (n, _, options) => {
    const hosts = Array.from({ length: n - 1 }, (_, at) => at + 2)
    const order = run(known(hosts, { ...options, seed: n }), 1000 * 20 * n).map(({ node }) => node)
    for (const host of hosts) {
      let gap = 0
      for (const node of order) {
        gap = node === `n${host}` ? 0 : gap + 1
        expect(gap).toBeLessThan(2 * n - 1)
      }
    }
  })

  it('even when removed records have left gaps in the table', () => {
    const bench = known(
      Array.from({ length: 30 }, (_, at) => at + 2),
      ours,
    )
    for (let host = 2; host < 27; host++)
      bench.hear(peer, { type: 'dead', incarnation: 1, node: `n${host}`, from: 'x' })
    bench.runTo(40_000)
    const left = ['n27', 'n28', 'n29', 'n30', 'n31']
    expect(bench.machine.members()).toHaveLength(left.length + 1)
    for (const host of [27, 28, 29, 30, 31]) bench.hear(peer, aliveOf(host, 9))
    const order = run(bench, 200_000).map(({ node }) => node)
    expect(order.length).toBeGreaterThan(150)
    for (const name of left) {
      let gap = 0
      for (const node of order) {
        gap = node === name ? 0 : gap + 1
        expect(gap).toBeLessThan(11)
      }
    }
  })
})
