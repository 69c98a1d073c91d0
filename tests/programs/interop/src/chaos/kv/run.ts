/** One chaos run: six members execute a workload under faults, the cluster heals, and all stores are checked. */
import { setTimeout as sleep } from 'node:timers/promises'
import { Chance } from '@hearsay/test-kit/chance.ts'
import { Judge, type Problem } from './judge.ts'
import { holds, isOurs, KvCluster, kvNames } from './kv-cluster.ts'
import type { StoreTiming } from './kv-member.ts'
import { befall, type KvFault } from './plan.ts'
import { type Tally, tally } from './tally.ts'
import { differencesBetween, type View } from './view.ts'
import { Workload, type WorkloadOptions } from './workload.ts'

/** Options of a run. */
export interface KvRunOptions {
  readonly ourProgram: string
  /** Seed of the fault plan and the workload. Real timing still varies between runs. */
  readonly seed: number
  readonly plan: (chance: Chance) => Iterable<KvFault>
  /** Time after which no new fault starts. Default: run until the plan ends. */
  readonly seconds?: number
  readonly work?: Partial<WorkloadOptions>
}

/** Result of a run. */
export interface KvFinding {
  readonly seed: number
  /** Duration of the workload, in seconds. */
  readonly workedSeconds: number
  readonly faults: Readonly<Record<string, number>>
  readonly tally: Tally
  /** Number of times a snapshot was checked against a required operation during the run. */
  readonly checks: number
  /** Number of deletions that a member confirmed by not having the key, before it received the live key. */
  readonly absences: number
  /** See {@link Judge.discards}. */
  readonly discards: number
  readonly problems: readonly string[]
  /** Time from the end of the workload to convergence, or undefined on timeout. */
  readonly agreedMs: number | undefined
  /** Differences between the stores at the last poll. */
  readonly differences: readonly string[]
  /** Median and 99th percentile of the time from an update to its confirmation, in milliseconds, by fault. */
  readonly proofMs: Readonly<Record<string, { readonly p50: number; readonly p99: number }>>
  /** Counts of rejected and unanswered requests, by reason. */
  readonly refusals: Readonly<Record<string, number>>
  /** Final numbers of keys, live entries and tombstones. */
  readonly held: { readonly keys: number; readonly entries: number; readonly tombstones: number }
}

/** A run's result, with the data that was used to check it. */
export interface KvRun {
  readonly finding: KvFinding
  readonly judge: Judge
  /** Final snapshot of each member's store. */
  readonly views: ReadonlyMap<string, View>
  /** Time of the final snapshots. */
  readonly atMs: number
}

/**
 * Mimir's settings, adjusted for faster repair. Its defaults are push/pull every 30 s, no rejoin, and 30 s retention of
 * deleted keys.
 */
const timing: StoreTiming = { pushPull: 10, rejoin: 10, leftIngesters: 300, obsoleteEntries: 120 }

const work: WorkloadOptions = {
  perSecond: { ours: 10, go: 4 },
  keysPerSecond: 0.6,
  // Requires three of the five other members. hearsay-only values require both other hearsay members, with a shorter
  // timeout, since Go members never confirm them.
  proof: { fraction: 0.5, waitMs: 60_000 },
  ownProof: { fraction: 0.4, waitMs: 20_000 },
}

/** Convergence timeout after the last fault, which covers several rounds of rejoin and push/pull. */
const AGREE_MS = 90_000
const LOOK_MS = 1000

/** Executes one chaos run. */
export async function playKv(options: KvRunOptions): Promise<KvRun> {
  const chance = new Chance(options.seed)
  const memory = { tombstonesMs: timing.leftIngesters * 1000, deletedKeysMs: timing.obsoleteEntries * 1000 }
  const judge = new Judge(memory, holds)
  const { ourProgram } = options
  const starting = (name: string): void => judge.started(name, Date.now())
  await using cluster = await KvCluster.form({ label: 'kv', ourProgram, timing, starting })
  const workload = new Workload(cluster, judge, chance, { ...work, ...options.work })
  const looking = new AbortController()
  const looks = kvNames.map((name) => look(cluster, judge, name, looking.signal))
  try {
    const { faults, workedSeconds } = await suffer(options, cluster, chance, workload)
    await workload.settled()
    const { views, ...agreement } = await agreed(cluster)
    const atMs = Date.now()
    const problems = judge.conclude(views, atMs)
    const finding: KvFinding = {
      seed: options.seed,
      workedSeconds,
      faults,
      tally: tally(judge.operations, problems, isOurs),
      checks: judge.checks,
      absences: judge.absences.length,
      discards: judge.discards,
      problems: problems.map(told),
      ...agreement,
      proofMs: percentiles(workload.latencies),
      refusals: Object.fromEntries(workload.refusals),
      held: held(views),
    }
    return { finding, judge, views, atMs }
  } finally {
    looking.abort()
    await Promise.all(looks)
  }
}

/** Injects the planned faults while the workload runs. */
async function suffer(
  { plan, seconds = Number.POSITIVE_INFINITY }: KvRunOptions,
  cluster: KvCluster,
  chance: Chance,
  workload: Workload,
): Promise<{ faults: Record<string, number>; workedSeconds: number }> {
  const faults: Record<string, number> = {}
  const working = new AbortController()
  const works = workload.run(working.signal)
  const began = performance.now()
  const worked = (): number => (performance.now() - began) / 1000
  try {
    for (const fault of plan(chance)) {
      if (worked() > seconds) break
      workload.fault = fault
      faults[fault] = (faults[fault] ?? 0) + 1
      await befall(fault, cluster, chance)
    }
    return { faults, workedSeconds: Math.round(worked()) }
  } finally {
    working.abort()
    await works
  }
}

/** Polls one member's store repeatedly. A member that is being killed does not respond. */
async function look(cluster: KvCluster, judge: Judge, name: string, signal: AbortSignal): Promise<void> {
  while (!signal.aborted) {
    const askedMs = Date.now()
    const member = cluster.member(name)
    const [view, remembered] = await Promise.all([member?.view(), member?.remembered()]).catch(() => [])
    if (view) judge.saw(name, view, askedMs, Date.now(), remembered)
    await sleep(LOOK_MS)
  }
}

/** Waits until all stores have converged, or until the timeout. */
async function agreed(
  cluster: KvCluster,
): Promise<{ agreedMs: number | undefined; differences: string[]; views: Map<string, View> }> {
  const began = performance.now()
  for (;;) {
    const views = await cluster.views()
    const differences = differencesBetween(views, holds)
    const ms = Math.round(performance.now() - began)
    if (differences.length === 0 && views.size === kvNames.length) return { agreedMs: ms, differences, views }
    if (ms > AGREE_MS) return { agreedMs: undefined, differences, views }
    await sleep(500)
  }
}

const told = ({ kind, where, what, operation }: Problem): string =>
  `${kind} at ${where} (${operation?.fault ?? '?'}): ${what}`

function percentiles(latencies: Workload['latencies']): Record<string, { p50: number; p99: number }> {
  const byFault = new Map<string, number[]>()
  for (const { fault, ms } of latencies)
    for (const name of ['all', fault]) {
      const times = byFault.get(name)
      if (times) times.push(ms)
      else byFault.set(name, [ms])
    }
  const at = (sorted: readonly number[], share: number): number => sorted[Math.floor((sorted.length - 1) * share)]!
  return Object.fromEntries(
    [...byFault].map(([fault, times]) => {
      const sorted = times.toSorted((a, b) => a - b)
      return [fault, { p50: at(sorted, 0.5), p99: at(sorted, 0.99) }]
    }),
  )
}

function held(views: ReadonlyMap<string, View>): KvFinding['held'] {
  const [view = new Map()] = views.values()
  const entries = [...(view as View).values()].flatMap((key) => [...key.entries.values()])
  const tombstones = entries.filter(({ isTombstone }) => isTombstone).length
  return { keys: (view as View).size, entries: entries.length - tombstones, tombstones }
}
