/**
 * Generates a case of the store simulation from a seed. A case is plain data, so that it can be printed and replayed.
 */
import { lan, local, type Tuning } from '@hearsay/membership'
import {
  disseminationBoundMs,
  type FaultPlan,
  faultKinds,
  healedAt,
  randomPlan,
  reunionBoundMs,
  World,
} from '@hearsay/simulator'

/** Everything that a run depends on. Times in milliseconds. */
export interface KvCase {
  readonly seed: number
  readonly nodes: number
  /** Whether the cluster starts fully joined. Otherwise members join in sequence. */
  readonly formed: boolean
  /** Whether messages are encoded in the production wire format. */
  readonly bytes: boolean
  readonly preset: 'lan' | 'local'
  /** Whether periodic gossip is enabled. Otherwise changes spread only with probes and by push/pull. */
  readonly gossips: boolean
  readonly pushPullMs: number
  /** Retention time of tombstones and deleted keys. */
  readonly keptMs: number
  /** Maximum offset of each member's wall clock. */
  readonly skewMs: number
  /** Interval between snapshots of a store. */
  readonly snapshotMs: number
  /** Fraction of restarts that restore the last snapshot. The others start with an empty store. */
  readonly restored: number
  /** See `KvStoreOptions`. */
  readonly inboxPairsPerKey: number
  readonly mergeSliceMs: number
  /** Share of the members whose stores have connections to each other. */
  readonly connected: number
  /** Number of edits during the faults, and after recovery. */
  readonly edits: number
  readonly calmEdits: number
  readonly plan: FaultPlan
}

/** Options for generating cases. */
export interface KvCaseOptions {
  /** Maximum number of initial members. */
  readonly maxNodes: number
}

/** Time by which all members have joined, if they join in sequence. */
export const GROWN_MS = 5000
/** Duration of the edit phase after recovery. */
const CALM_MS = 15_000
/** Final wait for outstanding propagation confirmations. */
const LAST_MS = 5000
const REJOIN_MS = 5000
/** A retention time longer than any run, so that no tombstone is purged. */
const LONG_MS = 3_600_000

/** Fault kinds to inject. False accusations, pings and metadata changes do not affect stores. */
const kinds = faultKinds.filter((kind) => kind !== 'slander' && kind !== 'ping' && kind !== 'meta')
/** Probability that a run includes a given fault kind. Crashes have a higher one. */
const KIND_SHARE = 0.4
const CRASH_SHARE = 0.7

/** Generates the case for a seed. */
export function drawKvCase(seed: number, { maxNodes }: KvCaseOptions): KvCase {
  const random = new World({ seed }).random('kv case')
  const one = <T>(choices: readonly T[]): T => choices[Math.floor(random() * choices.length)]!
  const between = (least: number, most: number): number => least + Math.floor(random() * (most - least + 1))
  const nodes = Math.min(maxNodes, random() < 0.7 ? between(3, 7) : between(8, 20))
  const untilMs = GROWN_MS + one([20_000, 40_000, 90_000])
  const some = kinds.filter((kind) => random() < (kind === 'crash' ? CRASH_SHARE : KIND_SHARE))
  return {
    seed,
    nodes,
    formed: random() < 0.6,
    bytes: random() < 0.15,
    preset: one(['lan', 'lan', 'local']),
    gossips: random() < 0.92,
    pushPullMs: one([4000, 10_000, 20_000]),
    keptMs: one([LONG_MS, LONG_MS, LONG_MS, 20_000, 60_000]),
    skewMs: one([0, 0, 20, 500, 3000]),
    snapshotMs: one([1000, 5000, 30_000]),
    restored: one([0, 0.5, 1]),
    inboxPairsPerKey: one([1024, 1024, 2]),
    mergeSliceMs: one([4, 4, 0]),
    connected: one([0, 0.5, 1, 1]),
    edits: between(20, 150),
    calmEdits: between(5, 30),
    plan: random() < 0.05 ? [] : randomPlan(random, { nodes, fromMs: GROWN_MS, untilMs, kinds: some }),
  }
}

/** The tuning of a case. */
export function tuningOf({ preset, gossips, pushPullMs }: KvCase): Tuning {
  const base = preset === 'lan' ? lan : local
  return {
    ...base,
    gossip: { ...base.gossip, ...(gossips ? {} : { intervalMs: 0 }) },
    pushPull: { ...base.pushPull, intervalMs: pushPullMs },
    rejoin: { ...base.rejoin, intervalMs: REJOIN_MS },
  }
}

/** The phases of a run, in virtual time. */
export interface KvTimes {
  /** Time at which the last fault ends. */
  readonly healedAtMs: number
  /** Time by which membership has converged again. */
  readonly calmAtMs: number
  /** Time of the last edit. */
  readonly editedAtMs: number
  readonly endsAtMs: number
}

/** Computes the phases of a case. */
export function timesOf(each: KvCase): KvTimes {
  const tuning = tuningOf(each)
  const most = each.nodes + each.plan.filter(({ kind }) => kind === 'newcomer').length
  const healedAtMs = Math.max(healedAt(each.plan), GROWN_MS)
  const calmAtMs = healedAtMs + reunionBoundMs(tuning, most)
  const editedAtMs = calmAtMs + CALM_MS
  // Deleted keys are purged after one to two retention times. A store that still had the key must then have time to
  // learn of the deletion.
  const forgettingMs = each.keptMs < LONG_MS ? 2 * (each.keptMs + each.skewMs) : 0
  const endsAtMs = editedAtMs + forgettingMs + 2 * disseminationBoundMs(tuning, most) + LAST_MS
  return { healedAtMs, calmAtMs, editedAtMs, endsAtMs }
}
