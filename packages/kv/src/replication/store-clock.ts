/** The times of a store. The wall clock decides what has expired. The order of writes has its own time, which resists a wrong wall clock. */
import type { AnyValueType } from '../contract.ts'
import { asUnixMs, isPlausible, MAX_CLOCK_SKEW_MS, type UnixMs } from '../system.ts'

/**
 * A member whose clock is further than this from the cluster's orders its writes by the cluster's. Any two members are then within
 * {@link MAX_CLOCK_SKEW_MS} of each other, and neither rejects the other's writes.
 */
const MAX_ORDER_SKEW_MS = MAX_CLOCK_SKEW_MS / 2

/** A smaller step of the wall clock is ordinary clock synchronization. */
export const MIN_CLOCK_STEP_MS = 1000

/** The times at which one input is handled. */
export interface Times {
  /** The local wall clock, for expiry. */
  readonly wallNow: UnixMs
  /** For timestamps and for the age of tombstones. */
  readonly orderNow: UnixMs
  /** For rejecting timestamps from the future. Never before `wallNow`, so that peers with slow clocks cannot invalidate stored data. */
  readonly plausibleNow: UnixMs
}

export const timesAt = (wallNow: UnixMs): Times => ({ wallNow, orderNow: wallNow, plausibleNow: wallNow })

export class StoreClock {
  /** The times for types with `writtenAfter`. */
  times: Times = timesAt(asUnixMs(0))
  #latestWallMs = 0
  #latestOrderMs = 0

  /** Returns how far the wall clock was set back since the last call, or 0. */
  set(wallNow: UnixMs, clusterOffsetMs: number): number {
    const orderNow = asUnixMs(Math.abs(clusterOffsetMs) > MAX_ORDER_SKEW_MS ? wallNow + clusterOffsetMs : wallNow)
    this.times = { wallNow, orderNow, plausibleNow: asUnixMs(Math.max(wallNow, orderNow)) }
    const isRemembered = this.#latestOrderMs > orderNow && isPlausible(this.#latestOrderMs, orderNow)
    if (!isRemembered) this.#latestOrderMs = orderNow
    const setBackMs = this.#latestWallMs - wallNow
    if (setBackMs > 0 && setBackMs < MIN_CLOCK_STEP_MS) return 0
    this.#latestWallMs = wallNow
    return Math.max(0, setBackMs)
  }

  /** An earlier process took a snapshot at this time. */
  restored(takenAt: UnixMs): void {
    if (isPlausible(takenAt, this.times.orderNow)) this.#latestOrderMs = Math.max(this.#latestOrderMs, takenAt)
  }

  /** dskit's values keep dskit's rules, which know only the wall clock. */
  timesOf(type: AnyValueType | undefined): Times {
    const { times } = this
    return type?.writtenAfter || times.orderNow === times.wallNow ? times : timesAt(times.wallNow)
  }

  /**
   * No tombstone with a later timestamp has been purged. It is ahead of the clock only after that was set back, when a write must still
   * win over the purged tombstones that other members hold.
   */
  purgedUpTo(retentionMs: number): number {
    return retentionMs > 0 ? this.#latestOrderMs - retentionMs : 0
  }
}
