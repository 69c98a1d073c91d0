/**
 * When the deleted keys of custom types without `writtenAfter` are purged. Such a deletion removes every value of its
 * key, so the key can be recreated only once no member has the deletion. All members therefore purge it at the same
 * time: a whole number of timeouts after the deletion.
 */

import { isPlausible, type UnixMs } from '../types/system.ts'
import type { Entry } from './entry.ts'

/** The fraction of the timeout that is allowed for clock skew and for messages in flight after a purge. */
export const GRACE_FRACTION = 0.1

export class PurgeSchedule {
  readonly #timeoutMs: number

  /** With a `timeoutMs` of 0, nothing is purged. */
  constructor(timeoutMs: number) {
    this.#timeoutMs = timeoutMs
  }

  /**
   * Returns the wall-clock time of an entry's purge, or infinity if this schedule does not apply to it. A
   * deletion that arrived late is kept until the next multiple of the timeout.
   */
  timeOf({ rules, deleted, deletedAt, updatedAt }: Entry): number {
    const timeoutMs = this.#timeoutMs
    if (!deleted || !rules.guardsRecreatedKeys || timeoutMs === 0) return Number.POSITIVE_INFINITY
    if (!isPlausible(deletedAt, updatedAt)) return updatedAt + timeoutMs
    return deletedAt + timeoutMs * Math.max(1, Math.floor((updatedAt - deletedAt) / timeoutMs) + 1)
  }

  /**
   * Whether a deletion must not remove a live key: just after its purge, and after twice the timeout. The latter needs
   * `isKnown`, because a wrong clock makes a new deletion look old.
   */
  isVoid(deletedAt: UnixMs, wallNow: UnixMs, isKnown: boolean): boolean {
    const timeouts = (wallNow - deletedAt) / this.#timeoutMs
    return this.#timeoutMs > 0 && timeouts >= 1 && (timeouts < 1 + GRACE_FRACTION || (isKnown && timeouts >= 2))
  }
}
