/** The recent requests of the application, from the histograms that Prometheus also gets. */
import type { MessagingCounters, RequestCounts } from '../admin-node.ts'
import { perSecond } from './recent.ts'

/** This member's recent requests of one name, as their caller or their handler. */
export interface RequestJson {
  readonly name: string
  readonly side: 'caller' | 'handler'
  readonly perSecond: number | null
  readonly errors: number
  /** The histogram bucket of the 99th percentile. Absent without recent requests. The last has no upper bound. */
  readonly p99?: { readonly aboveMs: number; readonly atMostMs: number | null }
}

const sides = [
  ['caller', 'sentByName'],
  ['handler', 'handledByName'],
] as const

/** Matches the requests of sharded states, other than calls, and those of the Socket.IO adapter. */
const INTERNAL = /^(sharding\/[\w.-]+\/(?!call$)[a-z]+$|socket\.io\/)/
/** Number of names after which messaging counts further ones as `_OTHER`. */
const MEASURED_NAMES = 100

/** Returns the requests between two readings: failing ones first, and then the most frequent. */
export function recentRequests(before: MessagingCounters, now: MessagingCounters, elapsedMs: number): RequestJson[] {
  const rows = sides.flatMap(([side, field]) => {
    const all = Array.from(now[field])
    // Hide `_OTHER` below the name limit. It then counts only requests without a handler, which sharded states
    // routinely send.
    const shown = all.filter(([name]) => (name === '_OTHER' ? all.length > MEASURED_NAMES : !INTERNAL.test(name)))
    return shown.map(([name, counts]) => ({ name, side, ...figures(before[field].get(name), counts, elapsedMs) }))
  })
  return rows.sort((left, right) => right.errors - left.errors || (right.perSecond ?? 0) - (left.perSecond ?? 0))
}

function figures(
  before: RequestCounts | undefined,
  now: RequestCounts,
  elapsedMs: number,
): Omit<RequestJson, 'name' | 'side'> {
  const count = now.count - (before?.count ?? 0)
  const bucket = now.buckets.filter((total, at) => 100 * (total - (before?.buckets[at] ?? 0)) < 99 * count).length
  const boundsMs = now.bucketsS.map((bound) => 1000 * bound)
  return {
    perSecond: perSecond(count, elapsedMs),
    errors: now.errors - (before?.errors ?? 0),
    ...(count > 0 && { p99: { aboveMs: boundsMs[bucket - 1] ?? 0, atMostMs: boundsMs[bucket] ?? null } }),
  }
}
