/** How an update function reads and sets a last-writer-wins entry: the value of a register, or one entry of a map. */
import type { BytePages } from '@hearsay/encoding'
import { equalBytes } from '@hearsay/encoding/internal'
import { shown } from '@hearsay/runtime/internal'
import { lifetimeOf, type WriteOptions } from './common.ts'
import { assertNotStoredObject, type Newcomer, type UpdateCall, use } from './drafts.ts'
import { findIterated, unstatedDeadline } from './iterations.ts'
import { Written } from './lww-value.ts'
import { encodeBriefly, encodeWritten } from './msgpack.ts'

type Found = Written<unknown> | undefined

/**
 * Whether the cluster may have a better value than the one that a newcomer has found. A value from before its start is
 * provisional, or may come from an outdated snapshot.
 */
const isDoubtful = (found: Found, { startedAtMs }: Newcomer): boolean =>
  !found?.isVisible || (found.isStamped && found.timestampMs < startedAtMs)

const expires = (found: Found): boolean => found?.isVisible === true && found.expiresAtMs !== undefined

/** Records that an update function has looked up an entry, and whether it has read the value by its name. */
export function noteLookup(call: UpdateCall | undefined, name: string, found: Found, isRead: boolean): void {
  if (call === undefined) return
  if (isRead && found?.expiresAtMs !== undefined) call.expiringReads = (call.expiringReads ?? new Set()).add(name)
  if (call.newcomer && isDoubtful(found, call.newcomer)) call.doubts = (call.doubts ?? new Map()).set(name, found)
}

/** Returns the value of an entry of `state`: a mutable copy for an update function, and otherwise frozen. */
export function readEntry<T>(state: object, name: string, found: Written<T> | undefined): T | undefined {
  const call = use(state)
  if (call === undefined) return found?.value
  noteLookup(call, name, found, true)
  return found?.bytes && (call.copies.read(name, found.bytes) as T)
}

/** Whether setting an entry to `bytes` rests on a lookup that may have missed the cluster's value. */
function isProvisional(call: UpdateCall, name: string, bytes: Uint8Array): boolean {
  const { newcomer, doubts, hasFoundEmpty } = call
  if (newcomer === undefined) return false
  const isLookedUp = doubts?.has(name)
  const found = isLookedUp ? doubts!.get(name) : findIterated<Found>(call, name, (each) => isDoubtful(each, newcomer))
  if (!(hasFoundEmpty || isLookedUp || found)) return false
  if (found?.bytes === undefined || equalBytes(found.bytes, bytes)) return true
  // Once a member has peers, a change to a provisional value is ordered among theirs by its time.
  return found.isProvisional && !newcomer.hasHadPeer
}

/** Returns the entry whose deadline a `set` without `ttlMs` keeps, if any. Throws VALUE_INVALID if that is unclear. */
function keptDeadline(call: UpdateCall, name: string, before: Found): Found {
  if (!expires(before)) return undefined
  if (call.expiringReads?.has(name)) return before
  if (!findIterated(call, name, expires)) return undefined
  const write = `map.set(): the entry ${shown(name)}`
  throw unstatedDeadline(write, 'call map.get(name) first', 'map.delete(name).set(name, value)')
}

/** Returns the edit that sets an entry of `state`, whose bytes may be a view of `pages`. Throws VALUE_INVALID. */
export function entryEdit<T>(
  state: object,
  name: string,
  before: Written<T> | undefined,
  value: T,
  options: WriteOptions,
  pages?: BytePages,
): Written<T> {
  const bytes = pages ? pages.copy(encodeBriefly(value)) : encodeWritten(value)
  const ttlMs = lifetimeOf(options)
  const call = use(state)
  const isSame = ttlMs === undefined && before?.bytes !== undefined && equalBytes(before.bytes, bytes)
  if (call && isSame) assertNotStoredObject(value, before)
  call?.copies.noteSet(name, value, bytes)
  const isRewrite = isSame && before.expiresAtMs === undefined && (before.isStamped || before.isRewrite)
  if (call && isRewrite) call.hasRewrite = true
  const deadlineOf = call && ttlMs === undefined ? keptDeadline(call, name, before) : undefined
  const terms = { ttlMs, deadlineOf, isRewrite, isProvisional: call !== undefined && isProvisional(call, name, bytes) }
  return Written.edit(bytes, terms) // mutant: apply-rewrites
}
