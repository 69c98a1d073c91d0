/** Runs one case and checks all invariants. */
import { faithful, improved } from '@hearsay/membership'
import {
  apply,
  type CheckerFactory,
  Cluster,
  Forecast,
  Laws,
  type Observer,
  type SimNode,
  type Violation,
} from '@hearsay/simulator'
import { FaultCounts } from '@hearsay/simulator/src/faults/counts.ts'
import { Acquaintances } from '@hearsay/simulator/src/faults/forecast.ts'
import { tellSeeds } from '@hearsay/simulator/src/faults/injection.ts'
import { allLaws } from '@hearsay/simulator/src/laws/all.ts'
import { isUp } from '@hearsay/simulator/src/node.ts'
import { type Case, endOfCase, type Profile, tuningOf } from './case.ts'

/** The result of a run. */
export interface TrialResult {
  readonly hash: string
  readonly events: number
  /** Total running time of all members, in hours. */
  readonly nodeHours: number
  readonly faults: Readonly<Record<string, number>>
  readonly evaluations: Readonly<Record<string, number>>
  readonly violations: readonly Violation[]
}

/** Options of a run. */
export interface TrialOptions {
  /** The invariants to check. Default: all. */
  readonly laws?: readonly CheckerFactory[]
  readonly observers?: readonly Observer[]
}

/** Interval between joins, if members join in sequence. */
const ARRIVAL_MS = 40
/** Delay after the last fault before members that cannot discover each other are joined explicitly. */
const INTRODUCTION_MS = 1000
const SEEDS = 3
/** All members report their round-trip times, so that the invariants can check them. */
const hooks = { tellsPings: true }

/** Runs a case. The result is deterministic on every platform. */
export function trial(each: Case, { laws = allLaws, observers = [] }: TrialOptions = {}): TrialResult {
  const tuning = tuningOf(each.tuning)
  const endsAtMs = endOfCase(each)
  const forecast = new Forecast(each.plan, endsAtMs)
  const faithfulOnes = faithfulNodes(each)
  const policyOf = (node: SimNode) => (faithfulOnes(node.index) ? faithful : improved)
  const cluster = new Cluster({ seed: each.seed, tuning, policy: each.profile === 'faithful' ? faithful : improved })
  const watch = new Laws({ tuning, nodes: cluster.nodes, forecast, policyOf }, laws)
  const faults = new FaultCounts()
  const acquaintances = new Acquaintances()
  for (const observer of [watch, faults, acquaintances, ...observers]) cluster.observe(observer)
  populate(cluster, each, faithfulOnes)
  const done = apply(each.plan, cluster)
  cluster.world.schedule(forecast.healedAtMs + INTRODUCTION_MS, () => introduce(cluster, acquaintances, each.profile))
  let upSeconds = 0
  const count = (): void => {
    upSeconds += cluster.nodes.filter(isUp).length
    cluster.world.schedule(1000, count)
  }
  cluster.world.schedule(1000, count)
  cluster.run(endsAtMs)
  cluster.end()
  faults.add('false claim heard', done.get('slander') ?? 0)
  return {
    hash: cluster.trace.hash(),
    events: cluster.world.eventCount,
    nodeHours: upSeconds / 3600,
    faults: Object.fromEntries(faults.counts),
    evaluations: Object.fromEntries(watch.checkers.map(({ name, evaluations }) => [name, evaluations])),
    violations: watch.violations,
  }
}

/**
 * Selects the members that follow memberlist's policy. In a mixed cluster the seed picks about half, and newcomers
 * follow hearsay's.
 */
function faithfulNodes({ profile, seed, nodes }: Case): (index: number) => boolean {
  if (profile !== 'mixed') return () => profile === 'faithful'
  return (index) => index < nodes && Math.imul(seed + index * 7919, 0x9e3779b1) >>> 31 === 1
}

function populate(
  cluster: Cluster,
  { seed, nodes, formed, profile }: Case,
  isFaithful: (index: number) => boolean,
): void {
  // All members of a formed cluster share one policy, so those of a mixed cluster join in sequence.
  if (formed && profile !== 'mixed') {
    cluster.form(nodes, { hooks })
    // Only half of the runs configure seeds, because rejoining seeds would mask a bug in reconnecting to lost members.
    if (seed % 2 === 0) for (const node of cluster.nodes) tellSeeds(node, cluster.nodes.slice(0, SEEDS))
    return
  }
  for (let index = 0; index < nodes; index++)
    cluster.world.schedule(index * ARRIVAL_MS, () => {
      const node = cluster.add({ policy: isFaithful(index) ? faithful : improved, hooks })
      const seeds = cluster.nodes.slice(0, SEEDS).filter((seed) => seed !== node)
      if (seeds.length === 0) return
      tellSeeds(node, seeds)
      node.join(seeds)
    })
}

/**
 * Joins groups of members that have never known each other, and so cannot reconnect by themselves. memberlist never
 * reconnects and relies on the application's rejoin loop, so under its policy every member is made to join again.
 */
function introduce(cluster: Cluster, acquaintances: Acquaintances, profile: Profile): void {
  const [first, ...others] = acquaintances.circles(cluster.nodes)
  const host = first?.[0]
  if (!host) return
  for (const circle of others) circle[0]!.join([host])
  if (profile === 'improved') return
  for (const node of cluster.nodes) if (node !== host && isUp(node)) node.join([host])
}
