/** The order of writes: a hybrid logical clock (Kulkarni et al., 2014) for each part of a value. */

import type { UnixMs } from '../types/system.ts'
import type { MergeContext } from '../types/value-type.ts'
import { timeAfter } from './common.ts'

/**
 * Returns the default context for a merge outside a store: `wallNow` is used for timestamps and expiry, and no
 * deletions are known.
 */
export const contextAt = (wallNow: UnixMs): MergeContext => ({ expiryNow: wallNow, stampMs: wallNow })

/**
 * Returns the timestamp for a local write. It is later than `knownMs`, the last known write or removal of the same
 * entry.
 */
export const stampAfter = (knownMs: number, { stampMs }: MergeContext): UnixMs => timeAfter(knownMs, stampMs)

/**
 * Returns an entry's deletion watermark: writes up to this timestamp are known to be deleted or overwritten. Returns 0
 * if there are none, or if the merge is not a local edit. To avoid hashing, the log is not searched if all its records
 * predate `writtenAtMs`.
 */
export function removedUpTo(part: string, writtenAtMs: number, { deletions }: MergeContext): number {
  if (deletions === undefined) return 0
  const { keyDeletedAt, find, latestMs } = deletions
  if (latestMs < Math.floor(writtenAtMs)) return keyDeletedAt
  const replacedMs = Math.max(find(`superseded ${part}`)?.atMs ?? 0, find(`replaced ${part}`)?.atMs ?? 0)
  return Math.max(keyDeletedAt, find(`deleted ${part}`)?.upTo ?? 0, replacedMs)
}
