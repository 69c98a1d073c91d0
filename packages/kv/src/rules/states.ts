/** Operations on the states of any value type. */

import type { UnixMs } from '../types/system.ts'
import type { AnyValueType, Merged } from '../types/value-type.ts'
import type { Times } from './type-rules.ts'

/** Whether a state contains anything other than tombstones. */
export const hasVisible = (type: AnyValueType, state: unknown): boolean =>
  state !== undefined && !isEmpty(type, type.dropTombstones(state, undefined).state)

export function hasOnlyTombstones(type: AnyValueType, state: unknown): boolean {
  try {
    return !hasVisible(type, state)
  } catch {
    // The error is reported when the value is read.
    return false
  }
}

export const isEmpty = (type: AnyValueType, state: unknown): boolean =>
  type.isEmpty ? type.isEmpty(state) : type.names(state).length === 0

/** Merges a state that already has timestamps, as opposed to a local edit. */
export const mergeAt = (type: AnyValueType, base: unknown, state: unknown, times: Times): Merged<unknown> =>
  type.merge(base, state, times.plausibleNow, undefined, { expiryNow: times.wallNow, stampMs: times.orderNow })

/** Whether an edit can remove parts of a state, as opposed to a grow-only one. */
export function hasRemovableParts(type: AnyValueType, state: unknown, wallNow: UnixMs): boolean {
  try {
    return type.replace(state, type.empty(), wallNow).change !== undefined
  } catch {
    return true
  }
}
