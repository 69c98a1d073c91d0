/** How values with dated writes take part in the deletion log. */
import type { FindRemoval, Removal } from '../contract.ts'
import { asUnixMs, type UnixMs } from '../system.ts'
import { Written } from './written.ts'

/** Everything up to the time `upTo` was deleted. */
export const deletion = (part: string, upTo: number, atMs: number): Removal => ({ part: `deleted ${part}`, upTo, atMs })

/** A write that expires has replaced one that would outlive it. An ordinary expiry is not logged, because every copy expires by itself. */
export const replacement = (part: string, writtenAtMs: number, expiresAtMs: number): Removal => ({
  part: `replaced ${part}`,
  upTo: expiresAtMs,
  atMs: writtenAtMs - 1,
})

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
  const replaced = find(`replaced ${part}`)
  if (replaced === undefined || writtenAtMs > replaced.atMs || wallNow < replaced.upTo) return undefined
  return { upTo: replaced.atMs, atMs: replaced.atMs }
}

/** What a write of a register or a map entry removes for good. */
export function removalOf(
  part: string,
  next: Written<unknown>,
  before: Written<unknown> | undefined,
): Removal | undefined {
  const { timestampMs, expiresAtMs } = next
  if (expiresAtMs === undefined) return next.isTombstone ? deletion(part, timestampMs, timestampMs) : undefined
  if (!before?.isVisible || before.timestampMs >= timestampMs) return undefined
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
