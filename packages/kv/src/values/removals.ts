/** Deletion log records for values with timestamped writes. */
import type { FindRemoval, Removal } from '../contract.ts'
import { asUnixMs, type UnixMs } from '../system.ts'
import { Written } from './lww-value.ts'

/** Creates the record that all writes to a part up to the time `upTo` were deleted. */
export const deletion = (part: string, upTo: number, atMs: number): Removal => ({ part: `deleted ${part}`, upTo, atMs })

/** The lifetime in a {@link replacement} has 11 bits, on a logarithmic scale that is accurate to 1.5%. */
const LIFETIME_STEPS = 2048
const STEPS_PER_DOUBLING = 48

/**
 * Creates the record that an expiring write has replaced one that would outlive it. An ordinary expiry is not logged, because every
 * copy expires by itself.
 *
 * Records merge by their maximum, so `upTo` has the timestamp in its high bits: the latest write wins, not the longest lifetime.
 */
export function replacement(part: string, writtenAtMs: number, expiresAtMs: number): Removal {
  const steps = Math.floor(Math.log2(Math.max(1, expiresAtMs - writtenAtMs)) * STEPS_PER_DOUBLING)
  const upTo = writtenAtMs * LIFETIME_STEPS + Math.min(steps, LIFETIME_STEPS - 1) // mutant: latest-replacement
  return { part: `superseded ${part}`, upTo, atMs: writtenAtMs - 1 }
}

/** When the write in a {@link replacement} expires, rounded down. 0 if its timestamp was ahead of its deadline. */
function replacementExpiry(upTo: number): number {
  const steps = upTo % LIFETIME_STEPS
  return steps === 0 ? 0 : (upTo - steps) / LIFETIME_STEPS + 2 ** (steps / STEPS_PER_DOUBLING)
}

/**
 * The removal that covers a write, if any. A replaced write is removed only once its replacement has expired: until then the replacement
 * itself will arrive, and readers must not see a gap.
 */
export function coveringRemoval(
  part: string,
  writtenAtMs: number,
  find: FindRemoval,
  wallNow: UnixMs,
): ReturnType<FindRemoval> {
  const deleted = find(`deleted ${part}`)
  if (deleted && writtenAtMs <= deleted.upTo) return deleted
  const latest = find(`superseded ${part}`)
  if (latest && writtenAtMs <= latest.atMs && wallNow >= replacementExpiry(latest.upTo))
    return { upTo: latest.atMs, atMs: latest.atMs }
  // The record of earlier releases, whose `upTo` is the latest expiry of all replacements.
  const replaced = find(`replaced ${part}`)
  if (replaced === undefined || writtenAtMs > replaced.atMs || wallNow < replaced.upTo) return undefined
  return { upTo: replaced.atMs, atMs: replaced.atMs }
}

/** Returns the log record for a write to a register or a map entry, if the write permanently removes an earlier one. */
export function removalOf(
  part: string,
  next: Written<unknown>,
  before: Written<unknown> | undefined,
): Removal | undefined {
  const { timestampMs, expiresAtMs } = next
  if (expiresAtMs === undefined) return next.isTombstone ? deletion(part, timestampMs, timestampMs) : undefined
  // A write that has expired locally can still be live on a member with a slower clock.
  if (before === undefined || (before.isTombstone && before.expiresAtMs === undefined)) return undefined
  if (before.timestampMs >= timestampMs) return undefined
  const isOutlived = (before.expiresAtMs ?? Number.POSITIVE_INFINITY) > expiresAtMs
  return isOutlived ? replacement(part, timestampMs, expiresAtMs) : undefined
}

/** The tombstone of a write that the log says was removed. */
export function tombstoneFor<T>(
  part: string,
  written: Written<T>,
  find: FindRemoval,
  wallNow: UnixMs,
): Written<T> | undefined {
  if (!written.isVisible || !written.isStamped) return undefined
  const removal = coveringRemoval(part, written.timestampMs, find, wallNow)
  return removal && new Written<T>(asUnixMs(removal.upTo), '', undefined)
}
