/** Decides whether an instance's heartbeat is healthy, and when that can next change. */
import type { UnixMs } from '@hearsay/kv/contract'
import type { InstanceDesc } from '../instances/instance-desc.ts'
import { markIn } from '../instances/marks.ts'
import { isPlausible, MAX_SKEW_MS } from '../instances/merge-and-tombstones.ts'
import type { ViewRules } from './view-options.ts'

/**
 * Time within which the failure detector suspects an unresponsive process, helped by `LateHeartbeats` after a mass
 * failure. If a heartbeat looks older and its member is not suspect, the cause is clock skew. Below this age a short
 * heartbeat timeout still applies, because it may be the first to detect a crash.
 */
const SUSPECTED_WITHIN_MS = 30_000

/** Whether the last heartbeat is recent and not dated in the far future. */
export const isRecent = (
  { timestamp }: InstanceDesc,
  wallNow: UnixMs,
  rules: Pick<ViewRules, 'heartbeatTimeoutMs'>,
): boolean => wallNow - Number(timestamp) * 1000 <= rules.heartbeatTimeoutMs && isPlausible(timestamp, wallNow)

/**
 * If clock skew could explain a stale heartbeat, returns the identifier (mark) of the member that runs the instance.
 * The instance stays healthy while that member is alive.
 */
export function excusingMark(entry: InstanceDesc, wallNow: UnixMs, { marks }: ViewRules): number | undefined {
  const isClockAtFault = Math.abs(wallNow - Number(entry.timestamp) * 1000) > SUSPECTED_WITHIN_MS
  return marks && isClockAtFault ? markIn(entry.versions) : undefined
}

/**
 * Returns the next time at which an instance's health can change, or `Infinity` if there is none. That is when its
 * heartbeat times out, is no longer too far in the future, or becomes old enough to be attributed to clock skew.
 */
export function healthChangesAt({ timestamp }: InstanceDesc, wallNow: UnixMs, rules: ViewRules): number {
  const heartbeatAtMs = Number(timestamp) * 1000
  const plausibleAt = heartbeatAtMs - MAX_SKEW_MS
  if (plausibleAt > wallNow) return plausibleAt
  const timesOutAfter = heartbeatAtMs + rules.heartbeatTimeoutMs
  if (timesOutAfter >= wallNow) return timesOutAfter
  const excusedAfter = heartbeatAtMs + SUSPECTED_WITHIN_MS
  return rules.marks && excusedAfter >= wallNow ? excusedAfter : Number.POSITIVE_INFINITY
}

/** The earliest {@link healthChangesAt} in a ring. */
export interface Expiry {
  at: number
  /**
   * Number of instances that expire at `at`. Heartbeats have one-second resolution, so the ring is rescanned about once
   * a second.
   */
  count: number
}

export const noExpiry = (): Expiry => ({ at: Number.POSITIVE_INFINITY, count: 0 })

/** Adds an instance whose health changes at `at`, or removes one if `count` is -1. */
export function countExpiry(expiry: Expiry, at: number, count: 1 | -1): void {
  if (at > expiry.at) return
  expiry.count = at === expiry.at ? expiry.count + count : count
  expiry.at = at
}
