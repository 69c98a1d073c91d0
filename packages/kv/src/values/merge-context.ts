/** The order of writes: a hybrid logical clock (Kulkarni et al., 2014) for each part of a value. */
import type { MergeContext } from '../contract.ts'
import type { UnixMs } from '../system.ts'
import { timeAfter } from './common.ts'

/** The context of a merge outside a store, where one clock serves every purpose and no deletion is known. */
export const contextAt = (wallNow: UnixMs): MergeContext => ({ expiryNow: wallNow, stampMs: wallNow })

/** The timestamp of a local write. It is later than `knownMs`, the latest write or removal of the same part that this member knows. */
export const stampAfter = (knownMs: number, { stampMs }: MergeContext): UnixMs => timeAfter(knownMs, stampMs)

/**
 * Returns the latest timestamp of a part that a known deletion or replacement covers, or 0 if there is none or the merge is not a
 * local edit. Removals before `writtenAtMs` may be ignored, because each lookup costs a hash.
 */
export function removedUpTo(part: string, writtenAtMs: number, { deletions }: MergeContext): number {
  if (deletions === undefined) return 0
  const { keyDeletedAt, find, latestMs } = deletions
  if (latestMs < Math.floor(writtenAtMs)) return keyDeletedAt
  const replacedMs = Math.max(find(`superseded ${part}`)?.atMs ?? 0, find(`replaced ${part}`)?.atMs ?? 0)
  return Math.max(keyDeletedAt, find(`deleted ${part}`)?.upTo ?? 0, replacedMs) // mutant: stamp-after-log
}
