/**
 * Chooses the timestamp for removing another process's instance. The local clock may be ahead of the cluster's, and a
 * tombstone in the future prevents the instance from registering again: dskit's lifecycler then fails to start.
 * Heartbeats give a time that the cluster has already reached.
 */
import type { UnixMs } from '@hearsay/kv/contract'
import type { InstanceDesc } from './instance-desc.ts'
import type { RingDesc } from './ring-desc.ts'

/**
 * Maximum backdating of a new tombstone. Stores drop tombstones after 5 minutes by default, which leaves one minute to
 * gossip it.
 */
export const MAX_BACKDATING_MS = 4 * 60_000

/**
 * Returns the time of the newest heartbeat in these rings, capped at `wallNow`. The result is never before the
 * heartbeat of `entry`, which would otherwise win against its tombstone.
 */
export function removalDate(entry: InstanceDesc, rings: Iterable<RingDesc>, wallNow: UnixMs): UnixMs {
  let newestMs = 0
  for (const ring of rings)
    for (const [, { isTombstone, timestamp }] of ring)
      if (!isTombstone) newestMs = Math.max(newestMs, Number(timestamp) * 1000)
  return Math.max(Math.min(newestMs, wallNow), Number(entry.timestamp) * 1000) as UnixMs
}
