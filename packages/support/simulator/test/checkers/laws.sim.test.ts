// Goal: the checkers report no violations on a healthy cluster, regardless of when they are attached and how they are
// configured. Method: real members, which the randomized simulations show to satisfy the invariants. Only the
// observer's setup varies.
import { lan } from '@hearsay/membership'
import type { Effect } from '@hearsay/membership/internal'
import { varied } from '@hearsay/test-kit/simulation/seeds.ts'
import { describe, expect, it } from 'vitest'
import { Cluster } from '../../src/cluster.ts'
import { Forecast } from '../../src/faults/forecast.ts'
import { apply } from '../../src/faults/injection.ts'
import { type FaultPlan, randomPlan } from '../../src/faults/plan.ts'
import { Laws } from '../../src/laws/all.ts'
import { World } from '../../src/world.ts'

const watched = (cluster: Cluster, forecast?: Forecast): Laws => {
  const laws = new Laws({ tuning: lan, nodes: cluster.nodes, ...(forecast ? { forecast } : {}) })
  cluster.observe(laws)
  return laws
}
const formed = (seed = 1): Cluster => {
  const cluster = new Cluster({ seed: varied(seed) })
  cluster.form(10)
  return cluster
}
const ended = (cluster: Cluster, laws: Laws, atMs: number) => {
  cluster.run(atMs)
  cluster.end()
  return laws.violations
}
const tested = (laws: Laws, name: string): number => laws.checkers.find((each) => each.name === name)!.evaluations

describe('invariant checkers that do not know the fault plan', () => {
  it('accept a quiet cluster that was formed before they were attached', () => {
    const cluster = formed()
    const laws = watched(cluster)
    expect(ended(cluster, laws, 120_000)).toEqual([])
    for (const name of ['precedence', 'probe-fairness', 'packet-budget']) expect(tested(laws, name)).toBeGreaterThan(0)
  })

  it('accept a cluster of 100 that is formed after they were attached', () => {
    const cluster = new Cluster({ seed: varied() })
    const laws = watched(cluster)
    cluster.form(100)
    expect(ended(cluster, laws, 2000)).toEqual([])
  })

  it('accept metadata that members had before observation began', () => {
    const cluster = new Cluster({ seed: varied() })
    cluster.form(3, { meta: Uint8Array.of(1) })
    const newcomer = cluster.add({ meta: Uint8Array.of(2) })
    newcomer.join([cluster.nodes[0]!])
    const laws = watched(cluster)
    newcomer.updateMeta(Uint8Array.of(3))
    cluster.nodes[0]!.updateMeta(Uint8Array.of(4))
    expect(ended(cluster, laws, 60_000)).toEqual([])
    expect(tested(laws, 'metadata-order')).toBeGreaterThan(0)
  })

  it('report a request that settles twice on a member created by form()', () => {
    const cluster = formed()
    const laws = watched(cluster)
    const { machine } = cluster.nodes[0]!
    const handle = machine.handle.bind(machine)
    machine.handle = (input, now) =>
      handle(input, now).flatMap((effect): Effect[] => (effect.kind === 'settle' ? [effect, effect] : [effect]))
    cluster.nodes[0]!.updateMeta(Uint8Array.of(1))
    expect(ended(cluster, laws, 60_000).map(({ checker }) => checker)).toContain('request-settlement')
  })

  it('accept faults that are injected manually', () => {
    const cluster = formed()
    const laws = watched(cluster)
    cluster.run(2000)
    cluster.nodes[1]!.crash()
    cluster.nodes[2]!.stall(5000)
    cluster.nodes[3]!.updateMeta(Uint8Array.of(7))
    cluster.nodes[4]!.leave()
    cluster.network.cut(cluster.nodes[5]!, 'all')
    expect(ended(cluster, laws, 60_000)).toEqual([])
  })

  it('accept faults injected from a plan', () => {
    for (let seed = 1; seed <= 5; seed++) {
      const cluster = formed(seed)
      const laws = watched(cluster)
      apply(
        randomPlan(new World({ seed: varied(seed) }).random('plan'), { nodes: 10, fromMs: 1000, untilMs: 30_000 }),
        cluster,
      )
      expect(ended(cluster, laws, 60_000), `seed ${seed}`).toEqual([])
    }
  })

  it('accept behaviour caused by inputs from before observation began', () => {
    for (let seed = 1; seed <= 10; seed++) {
      const cluster = formed(seed)
      apply(
        randomPlan(new World({ seed: varied(seed) }).random('plan'), { nodes: 10, fromMs: 1000, untilMs: 30_000 }),
        cluster,
      )
      cluster.run(3000 * seed)
      expect(ended(cluster, watched(cluster), 60_000), `seed ${seed}`).toEqual([])
    }
  })
})

describe('invariant checkers that know the fault plan', () => {
  const crash: FaultPlan = [
    { kind: 'crash', node: 1, atMs: 1000, downMs: undefined, incarnation: 'same', address: 'same' },
  ]

  it('also evaluate the liveness properties', () => {
    const cluster = formed()
    const laws = watched(cluster, new Forecast(crash, 500_000))
    apply(crash, cluster)
    expect(ended(cluster, laws, 500_000)).toEqual([])
    for (const name of ['crash-detection', 'no-false-death', 'convergence', 'quiescence'])
      expect(tested(laws, name), name).toBeGreaterThan(0)
  })

  it('accept a run that ends earlier or later than planned', () => {
    for (const endsAtMs of [490_000, 510_000]) {
      const cluster = formed()
      const laws = watched(cluster, new Forecast([], 500_000))
      expect(ended(cluster, laws, endsAtMs)).toEqual([])
    }
  })

  it('report a crash that the plan did not include', () => {
    const cluster = formed()
    const laws = watched(cluster, new Forecast([], 60_000))
    cluster.nodes[1]!.crash()
    expect(ended(cluster, laws, 60_000).some(({ checker }) => checker === 'accuracy')).toBe(true)
  })
})
