// Goal: link and clock faults are layered on top of manual settings and other plans, and leave those intact when they
// end. Method: a network with a fixed delay, so that each packet's latency shows which settings apply.

import { varied } from '@hearsay/test-kit/simulation/seeds.ts'
import { beforeEach, describe, expect, it } from 'vitest'
import { Cluster } from '../../src/cluster.ts'
import { apply } from '../../src/faults/injection.ts'
import type { Fault } from '../../src/faults/plan.ts'
import { fixed } from '../../src/links.ts'

const all = { from: 'all', to: 'all' } as const

describe('a link fault', () => {
  let cluster: Cluster
  let delaysMs: number[]
  beforeEach(() => {
    cluster = new Cluster({ seed: varied(), network: { delay: fixed(7) } })
    cluster.form(3)
    delaysMs = []
    const sent = new Map<unknown, number>()
    cluster.observe({
      packet(_from, _to, fate, parts, now) {
        if (fate === 'sent') sent.set(parts, now)
        if (fate === 'delivered') delaysMs.push(Math.round(now - sent.get(parts)!))
      },
    })
  })
  const delaysUntil = (ms: number): readonly number[] => {
    delaysMs = []
    cluster.run(ms)
    return [...new Set(delaysMs)]
  }

  it("leaves the network's base delay unchanged", () => {
    apply([{ kind: 'duplicate', ...all, share: 0.5, atMs: 1000, forMs: 5000 }], cluster)
    expect(delaysUntil(5900)).toEqual([7])
    expect(delaysUntil(20_000)).toEqual([7])
  })

  it('adds to the configured delay, and removes only the added delay when it ends', () => {
    apply([{ kind: 'delay', ...all, delayMs: 100, atMs: 1000, forMs: 5000 }], cluster)
    cluster.run(1010)
    const during = delaysUntil(5900)
    expect(Math.min(...during)).toBeGreaterThanOrEqual(57)
    expect(Math.max(...during)).toBeLessThanOrEqual(157)
    cluster.run(6200)
    expect(delaysUntil(20_000)).toEqual([7])
  })

  it('preserves packet loss that was set manually before or during it', () => {
    const { network } = cluster
    const lostBetween = (fromMs: number, toMs: number): number => {
      cluster.run(fromMs)
      const before = network.counts.lost
      cluster.run(toMs)
      return network.counts.lost - before
    }
    network.setLoss('all', cluster.nodes[1]!, 1)
    apply([{ kind: 'loss', ...all, share: 0.01, atMs: 1000, forMs: 5000 }], cluster)
    const ofAll = (fromMs: number, toMs: number): number => {
      const before = network.counts.sent
      const lost = lostBetween(fromMs, toMs)
      return lost / (network.counts.sent - before)
    }
    expect(ofAll(1000, 5900)).toBeGreaterThan(0.2)
    expect(ofAll(6000, 20_000)).toBeGreaterThan(0.2)
    network.setLoss('all', cluster.nodes[1]!, 0)
    apply([{ kind: 'loss', ...all, share: 1, atMs: 20_000, forMs: 1000 }], cluster)
    cluster.run(20_500)
    // The receiver's rule from above takes precedence over the general one, so it must change too.
    for (const to of ['all', cluster.nodes[1]!] as const) network.setLoss('all', to, 0.5)
    cluster.run(22_000)
    expect(ofAll(22_000, 60_000)).toBeGreaterThan(0.3)
  })

  it('does not end manual cuts or stream refusals', () => {
    const { network, nodes } = cluster
    const [a, b] = [nodes[0]!, nodes[1]!]
    network.cut(a, b)
    network.refuseStreams(a, b)
    apply(
      [
        { kind: 'cut', ...all, atMs: 1000, forMs: 1000 },
        { kind: 'stream-refusal', ...all, atMs: 1000, forMs: 1000 },
      ],
      cluster,
    )
    cluster.run(1500)
    expect([network.isCut(a, b), network.isCut(b, a)]).toEqual([true, true])
    cluster.run(2500)
    expect([network.isCut(a, b), network.isCut(b, a)]).toEqual([true, false])
    expect([network.isBlocked(a, b, 2), network.isBlocked(b, a, 2)]).toEqual([true, false])
    network.heal()
    expect(network.isCut(a, b)).toBe(false)
  })

  it('does not end the faults of another plan, or of the same plan applied again', () => {
    const { network, nodes } = cluster
    const isCut = (atMs: number): boolean => {
      cluster.run(atMs)
      return network.isCut(nodes[0]!, nodes[1]!)
    }
    const cut = (atMs: number, forMs: number): Fault => ({ kind: 'cut', from: [0], to: [1], atMs, forMs })
    apply([cut(0, 10_000)], cluster)
    apply([cut(1000, 1000)], cluster)
    expect([isCut(1500), isCut(5000), isCut(10_001)]).toEqual([true, true, false])
    const again = [cut(0, 1000)]
    apply(again, cluster)
    cluster.run(10_500)
    apply(again, cluster)
    expect([isCut(11_200), isCut(11_600)]).toEqual([true, false])
  })
})

describe('clock rates', () => {
  const clock = (rate: number, atMs: number, forMs: number): Fault => ({ kind: 'clock', node: 0, rate, atMs, forMs })
  const ratesAt = (cluster: Cluster, ...times: readonly number[]): number[] =>
    times.map((ms) => {
      cluster.run(ms)
      return cluster.nodes[0]!.clockRate
    })

  it('follow the most recent clock fault until all have ended', () => {
    const cluster = new Cluster()
    cluster.form(2)
    apply([clock(2, 1000, 2000), clock(0.5, 2000, 10_000), clock(4, 5000, 1000)], cluster)
    expect(ratesAt(cluster, 500, 1500, 2500, 3500, 5500, 6500, 12_500)).toEqual([1, 2, 0.5, 0.5, 4, 0.5, 1])
  })

  it('return to the rate that was set manually before or during a fault', () => {
    const cluster = new Cluster()
    cluster.form(2)
    cluster.nodes[0]!.setClockRate(1.1)
    apply([clock(2, 1000, 1000), clock(2, 3000, 1000)], cluster)
    expect(ratesAt(cluster, 1500, 2500, 3500)).toEqual([2, 1.1, 2])
    cluster.nodes[0]!.setClockRate(0.9)
    expect(ratesAt(cluster, 3600, 4500)).toEqual([2, 0.9])
  })
})
