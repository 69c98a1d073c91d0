/**
 * The date for removing another process's instance. The local clock may be ahead of the cluster's, and a tombstone in the cluster's future
 * keeps the instance from registering again: dskit's lifecycler then fails to start. Heartbeats show a time that the cluster has reached.
 */
import type { UnixMs } from '@hearsay/kv/contract'
import type { InstanceDesc } from './instance-desc.ts'
import type { RingDesc } from './ring-desc.ts'

/** Maximum age of a new tombstone by the local clock. Stores drop tombstones after 5 minutes by default, which leaves one to spread it. */
export const MAX_BACKDATING_MS = 4 * 60_000

/** The newest heartbeat in these rings, but not later than `wallNow`, and not before that of `entry`, which would win against its tombstone. */
export function removalDate(entry: InstanceDesc, rings: Iterable<RingDesc>, wallNow: UnixMs): UnixMs {
  let newestMs = 0
  for (const ring of rings)
    for (const [, { isTombstone, timestamp }] of ring)
      if (!isTombstone) newestMs = Math.max(newestMs, Number(timestamp) * 1000)
  return Math.max(Math.min(newestMs, wallNow), Number(entry.timestamp) * 1000) as UnixMs
}
