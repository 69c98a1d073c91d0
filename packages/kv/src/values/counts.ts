/** The per-writer counts of a counter, and the function that merges them. */
import type { UnixMs } from '../types/system.ts'

/** One writer's count. Only that writer increases it, so two versions merge by taking the maximum of each number. */
export interface Count {
  /** The start time of this count. A count with a later epoch replaces an earlier count of the same writer. */
  readonly epochMs: number
  /** The total added since `epochMs`. */
  readonly added: number
  readonly subtracted: number
  /** When the count expires unless the writer adds to it again, or 0 for never. */
  readonly expiresAtMs: number
  /** When the count was reset, or 0 if it never was. */
  readonly resetAtMs: number
  /** Whether the count had expired at its last merge. This field is not encoded. */
  readonly isExpired: boolean
}

export const isLive = ({ resetAtMs, isExpired }: Count): boolean => resetAtMs === 0 && !isExpired

/** Counts by writer name. */
export type Counts = ReadonlyMap<string, Count>

export function checkExpiry(count: Count, wallNow: UnixMs): Count {
  const isExpired = count.expiresAtMs > 0 && count.expiresAtMs <= wallNow
  return isExpired === count.isExpired ? count : { ...count, isExpired }
}

/** Merges two versions of a count. Returns `a` itself if `b` adds nothing. */
export function joinCounts(a: Count, b: Count, wallNow: UnixMs): Count {
  if (a.epochMs !== b.epochMs) return a.epochMs > b.epochMs ? a : b
  const joined = {
    epochMs: a.epochMs,
    added: Math.max(a.added, b.added), // mutant: greater-count
    subtracted: Math.max(a.subtracted, b.subtracted),
    expiresAtMs: Math.max(a.expiresAtMs, b.expiresAtMs),
    resetAtMs: Math.max(a.resetAtMs, b.resetAtMs),
  }
  const isSame =
    joined.added === a.added &&
    joined.subtracted === a.subtracted &&
    joined.expiresAtMs === a.expiresAtMs &&
    joined.resetAtMs === a.resetAtMs
  return isSame ? a : checkExpiry({ ...joined, isExpired: false }, wallNow)
}
