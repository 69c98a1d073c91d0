/** How an update function reads and sets a last-writer-wins entry: the value of a register, or one entry of a map. */
import { compareBytes } from '@hearsay/encoding/internal'
import { lifetimeOf, type WriteOptions } from './common.ts'
import { callOf, checkWriteBack } from './drafts.ts'
import { Written } from './lww-value.ts'
import { encodeWritten } from './msgpack.ts'

/** Records that the update function that holds `state`, if any, has looked up an entry by its name. */
export function noteLookup(state: object, name: string, found: Written<unknown> | undefined, isRead: boolean): void {
  const call = callOf(state)
  if (call === undefined) return
  if (isRead && found?.expiresAtMs !== undefined) call.expiringReads = (call.expiringReads ?? new Set()).add(name)
  // A value from before the start is provisional, or may come from an outdated snapshot.
  if (call.newcomer && (!found?.isVisible || found.timestampMs < call.newcomer.startedAtMs))
    call.doubts = (call.doubts ?? new Set()).add(name)
}

/** Returns the value of an entry of `state`. */
export function readEntry<T>(state: object, name: string, found: Written<T> | undefined): T | undefined {
  const call = callOf(state)
  if (call === undefined) return found?.value
  noteLookup(state, name, found, true)
  return found && (call.read(found) as T | undefined)
}

/** Returns the edit that sets an entry of `state`. Throws VALUE_INVALID. */
export function entryEdit<T>(
  state: object,
  name: string,
  before: Written<T> | undefined,
  value: T,
  options: WriteOptions,
): Written<T> {
  const bytes = encodeWritten(value)
  const ttlMs = lifetimeOf(options)
  const call = callOf(state)
  const isSame = before?.bytes !== undefined && compareBytes(before.bytes, bytes) === 0
  checkWriteBack(call, value, isSame && ttlMs === undefined ? before : undefined)
  const isRewrite =
    isSame && ttlMs === undefined && before.expiresAtMs === undefined && (before.isStamped || before.isRewrite)
  if (call && isRewrite) call.hasRewrite = true
  // Once a member has peers, a change to a provisional value is ordered among theirs by its time.
  const isProvisional =
    call !== undefined &&
    (call.hasFoundEmpty || call.doubts?.has(name) === true) &&
    (!before?.isVisible || !before.isStamped || isSame || (before.isProvisional && !call.newcomer!.hasHadPeer))
  const keepsDeadline = ttlMs === undefined && before?.isVisible && call?.expiringReads?.has(name)
  const terms = { ttlMs, deadlineOf: keepsDeadline ? before : undefined, isRewrite, isProvisional }
  return Written.edit(bytes, terms) // mutant: apply-rewrites
}
