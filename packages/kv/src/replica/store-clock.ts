/**
 * The clocks of a store. Expiry follows the local wall clock. Writes are ordered by a separate time that tolerates a
 * wrong wall clock.
 */

import { type Times, timesAt } from '../rules/type-rules.ts'
import { asUnixMs, type KvSystem, MAX_CLOCK_SKEW_MS, type UnixMs } from '../types/system.ts'

/**
 * Maximum offset from the cluster time at which a member still timestamps writes with its own clock. Beyond it, the
 * member uses the cluster time, so that any two members stay within {@link MAX_CLOCK_SKEW_MS} and accept each other's
 * writes.
 */
const MAX_ORDER_SKEW_MS = MAX_CLOCK_SKEW_MS / 2

/** Minimum jump of the wall clock that counts as a step. Smaller jumps are ordinary clock synchronization. */
const MIN_STEP_MS = 2000

/** A store's source of information about the clocks of other members. */
export type ClusterClock = Pick<KvSystem, 'clusterOffsetMs' | 'isClockOutvoted'>

function timesIn(cluster: ClusterClock | undefined, wallNow: UnixMs): Times {
  const offsetMs = cluster?.clusterOffsetMs?.() ?? 0
  if (Math.abs(offsetMs) <= MAX_ORDER_SKEW_MS) return timesAt(wallNow)
  const orderNow = asUnixMs(wallNow + offsetMs)
  return { wallNow, orderNow, plausibleNow: offsetMs > 0 || cluster?.isClockOutvoted?.() ? orderNow : wallNow }
}

export class StoreClock {
  // Invariant: after the first reading, `#latestMs` is not before `times.orderNow`.
  /** The current clock readings. */
  times: Times = timesAt(asUnixMs(0))
  /** See {@link Times.isBesideDskit}. */
  isBesideDskit = false
  /** Monotonic time of {@link times}. */
  #now: number | undefined
  /** A high-water mark of `orderNow`. It is reset if it gets too far ahead for other members to accept. */
  #latestMs = 0

  /**
   * Reads the clocks. If the wall clock or the cluster's time has stepped since the last call, returns how far the wall
   * clock is now behind its last reading, or 0 if it is not.
   */
  set(now: number, wallNow: UnixMs, cluster: ClusterClock | undefined): number | undefined {
    const before = this.times
    const elapsedMs = now - (this.#now ?? Number.NaN)
    this.#now = now
    const times = timesIn(cluster, wallNow)
    this.times = this.isBesideDskit ? { ...times, isBesideDskit: true } : times
    const { orderNow, plausibleNow } = this.times
    // Advance the high-water mark at half speed: a clock that was set back can catch up, and successive timestamps
    // still differ.
    this.#latestMs += (elapsedMs || 0) / 2
    if (this.#latestMs < orderNow || this.#latestMs > orderNow + MAX_ORDER_SKEW_MS) this.#latestMs = orderNow
    const isStep = (fromMs: number, toMs: number): boolean => Math.abs(toMs - fromMs - elapsedMs) >= MIN_STEP_MS
    if (!isStep(before.wallNow, wallNow) && !isStep(before.plausibleNow, plausibleNow)) return undefined
    return Math.max(0, before.wallNow - wallNow)
  }

  /** Advances the high-water mark to the time of a restored snapshot, unless that is too far ahead. */
  restored(takenAt: UnixMs): void {
    if (takenAt <= this.times.orderNow + MAX_ORDER_SKEW_MS) this.#latestMs = Math.max(this.#latestMs, takenAt)
  }

  /**
   * The current time for applying the deletion log. It does not go back with the clock, because tombstones may already
   * have been purged.
   */
  get logNow(): UnixMs {
    return asUnixMs(Math.max(this.#latestMs, this.times.plausibleNow))
  }

  /**
   * Returns an upper bound of the timestamps of purged tombstones. It is ahead of the clock only after the clock was
   * set back, when a write must still win over purged tombstones that other members hold.
   */
  purgedUpTo(retentionMs: number): number {
    return retentionMs > 0 ? this.#latestMs - retentionMs : 0
  }
}
