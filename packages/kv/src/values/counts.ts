/** The lines of a counter, and how two of one writer are merged. */
import type { UnixMs } from '../system.ts'

/** What one writer has counted. Only the writer itself raises it, so two of one writer are merged by taking the greater of each number. */
export interface Count {
  /** When this count began. It replaces an earlier count of the same writer. */
  readonly epochMs: number
  /** Everything that was added since then. */
  readonly added: number
  readonly subtracted: number
  /** When it expires unless the writer counts again; 0: never. */
  readonly expiresAtMs: number
  /** When it was reset; 0: it was not. */
  readonly resetAtMs: number
  /** Whether it had expired when it was merged. This is not encoded. */
  readonly isExpired: boolean
}

export const isLive = ({ resetAtMs, isExpired }: Count): boolean => resetAtMs === 0 && !isExpired

/** By the name of the writer. */
export type Counts = ReadonlyMap<string, Count>

export function checkExpiry(count: Count, wallNow: UnixMs): Count {
  const isExpired = count.expiresAtMs > 0 && count.expiresAtMs <= wallNow
  return isExpired === count.isExpired ? count : { ...count, isExpired }
}

/** Both together. The same object as `a` when there is nothing new in `b`. */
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
