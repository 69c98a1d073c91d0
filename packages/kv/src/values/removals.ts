/** How values of which the last writer wins take part in the deletion log. */
import type { FindRemoval, Removal } from '../contract.ts'
import { asUnixMs } from '../system.ts'
import { Written } from './written.ts'

/**
 * What a write removes for good: everything up to a deletion, or an earlier write that would outlive it. An ordinary expiry is not logged,
 * because every copy expires by itself.
 */
export function removalOf(
  part: string,
  next: Written<unknown>,
  before: Written<unknown> | undefined,
): Removal | undefined {
  const { timestampMs, expiresAtMs } = next
  if (expiresAtMs === undefined) return next.isTombstone ? { part, upTo: timestampMs, atMs: timestampMs } : undefined
  if (!before?.isVisible || before.timestampMs >= timestampMs) return undefined
  const isOutlived = (before.expiresAtMs ?? Number.POSITIVE_INFINITY) > expiresAtMs
  return isOutlived ? { part, upTo: timestampMs - 1, atMs: timestampMs - 1 } : undefined
}

/** The tombstone of a write that the log says was removed. */
export function tombstoneFor<T>(part: string, written: Written<T>, find: FindRemoval): Written<T> | undefined {
  const removal = written.isVisible && written.isStamped ? find(part) : undefined
  return removal && written.timestampMs <= removal.upTo
    ? new Written<T>(asUnixMs(removal.upTo), '', undefined)
    : undefined
}
