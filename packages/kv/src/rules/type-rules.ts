/** The rules by which the store treats the values of one type. `rulesOf` resolves them. */

import type { ChangedPart } from '../types/delegate.ts'
import type { UnixMs } from '../types/system.ts'
import { asUnixMs } from '../types/system.ts'
import type { AnyValueType, KnownDeletions } from '../types/value-type.ts'
import { MAX_TIMESTAMP_MS } from '../values/common.ts'
import type { MergeTraits } from '../values/traits.ts'

/** The deletion time of an entry that was never deleted. */
export const NEVER: UnixMs = asUnixMs(0)

/**
 * The deletion time of a counter. It marks the key as deleted, but precedes every write: a real time would remove whole
 * counts, with their concurrent increments. The tombstones that accompany it remove what the deleting member had seen.
 */
export const CLEARED: UnixMs = asUnixMs(1)

/** A `wallNow` for `writtenAfter` that keeps parts with future timestamps, because the local clock may be behind. */
export const END_OF_TIME: UnixMs = asUnixMs(MAX_TIMESTAMP_MS)

/** Default retention for tombstones inside values: Mimir's `left-ingesters-timeout`. */
export const DEFAULT_TOMBSTONE_TIMEOUT_MS = 5 * 60_000

/** How writes and deletions are ordered, and how long tombstones are kept. Methods propagate errors from the type. */
export interface OrderingRules {
  /** Whether a deletion is a flag beside the value, which stays readable and absorbs writes until the purge. */
  readonly isDeletionSticky: boolean
  /** Whether old tombstones are dropped without a write, and the key with the last of them. */
  readonly isSwept: boolean
  /** Selects the clock readings that apply to the type. */
  timesOf(times: Times): Times
  join(current: StoredValue | undefined, incoming: Incoming, times: Times): Joined | NoMerge
  /** Builds a local deletion of the key. */
  deletion(current: StoredValue, writer: string, times: Times, known: Known | undefined): Incoming
  /** Returns the deletion time that a received pair attests to, or {@link NEVER}. */
  deletionTimeOf(pair: { readonly deleted: boolean; readonly updateTimeMs: UnixMs }): UnixMs
  /** Whether a key counts as deleted once an expiry has reduced its value to `state`. */
  isDeletedAfterExpiry(before: StoredValue, state: unknown): boolean
  /**
   * Whether a deleted key is older than `limit`, and may be purged. `isIdle` says that its last change is older too.
   */
  isPurgeable(current: StoredValue, limit: UnixMs, isIdle: boolean): boolean
  /** Returns the retention of tombstones inside a value, from the store's two options. 0 keeps them forever. */
  tombstoneTimeoutMs(leftIngestersMs: number, obsoleteEntriesMs: number): number
  /** Returns the time against which the timestamps of a saved value are checked for plausibility. */
  restoreTime(wallNow: UnixMs, savedAt: UnixMs): UnixMs
  /** Returns a change in the form in which later changes can be coalesced with it, if they can. */
  coalescible(current: StoredValue, change: unknown): ChangedPart | undefined
}

export interface TypeRules extends OrderingRules {
  readonly type: AnyValueType
  /**
   * The removals that the deletion log applies to values: none, those of whole keys, or also those of parts. With
   * `nothing`, a key's deletion is still recorded unless `isSoftState`, to withhold an earlier saved value.
   */
  readonly logs: 'nothing' | 'keys' | 'parts'
  /** Whether the log applies to the removals of a ring's durable entries, although `logs` is `nothing`. */
  readonly hasDurableParts: boolean
  /** Whether edits are known to be stamped after the deletions in their `MergeContext`. */
  readonly usesMergeContext: boolean
  /** Whether a part can change without a newer timestamp, so that a deletion must spare concurrent changes. */
  readonly changesInPlace: boolean
  /** Whether deleting the key removes only what the member has seen; see {@link CLEARED}. */
  readonly isClearedByDeletion: boolean
  /** Whether decoding is known to be fast and lossless, so that a state can be dropped in favor of its encoding. */
  readonly isPackable: boolean
  /** Whether the entries are heartbeats, as in a ring, so that only the durable ones of a stale copy count. */
  readonly isSoftState: boolean
  /** Whether all members purge a deleted key at the same time, so that it can be recreated; see `PurgeSchedule`. */
  readonly guardsRecreatedKeys: boolean
  /** The class of the states, if it is a built-in one. */
  readonly stateClass: (abstract new () => object) | undefined
  /** The empty state that a read of a missing key returns, if it is not `empty()`. */
  readonly absent?: unknown
  /** The state that `empty()` always returns, if readers get {@link absent} in its place. */
  readonly sharedEmpty?: unknown
  /** Returns a state for the application to read. That of a built-in type is frozen, so that its edits throw. */
  readOnly(state: unknown): unknown
  readonly traits: MergeTraits<unknown>
  /** Encodes a state for a caller that copies the result immediately. */
  encodeBorrowed(state: unknown): Uint8Array
}

/** The part of an entry that the rules depend on. */
export interface StoredValue {
  readonly type: AnyValueType
  readonly rules: TypeRules
  readonly state: unknown
  readonly deleted: boolean
  readonly deletedAt: UnixMs
}

/** The clock readings used while handling one input. */
export interface Times {
  /** The local wall clock, for expiry. */
  readonly wallNow: UnixMs
  /** The time used for timestamps and for the age of tombstones. */
  readonly orderNow: UnixMs
  /**
   * The reference for rejecting future timestamps. It is earlier than `wallNow` only if the local clock is clearly
   * wrong, so that peers with slow clocks cannot invalidate stored data, or if a stricter limit applies to the type.
   */
  readonly plausibleNow: UnixMs
  /** Whether the member uses dskit's transport, so that any peer may be a dskit member. */
  readonly isBesideDskit?: boolean
}

export const timesAt = (wallNow: UnixMs): Times => ({ wallNow, orderNow: wallNow, plausibleNow: wallNow })

/** A state to merge into a key. */
export interface Incoming {
  readonly type: AnyValueType
  /** The whole value, or only a change. */
  readonly state: unknown
  /** In `replace` mode, used by local edits, stored parts that are missing from `state` are removed. */
  readonly mode: 'merge' | 'replace'
  /** The writer of a local edit. */
  readonly writer: string | undefined
  readonly deleted: boolean
  /** When the key was deleted; 0 if it was not. */
  readonly deletedAt: UnixMs
  /** The known deletions of the key. Set for a local edit of a type with `writtenAfter`. */
  readonly known?: Known | undefined
}

/** Wraps a state that already has its timestamps, as opposed to a local edit. */
export function asIncoming(type: AnyValueType, state: unknown, deleted: boolean, deletedAt: UnixMs): Incoming {
  return { type, state, mode: 'merge', writer: undefined, deleted, deletedAt, known: undefined }
}

/** The deletions of a key that are recorded outside its entry. A local edit gets a later timestamp than all of them. */
export interface Known extends KnownDeletions {
  /** The edit's timestamp must be later than this time. */
  readonly afterMs: number
}

/** The reason why a merge changed nothing. */
export type NoMerge = 'unchanged' | 'type-mismatch' | 'deleted'

/** The merged value and deletion status of a key. */
export interface Joined {
  readonly type: AnyValueType
  readonly state: unknown
  /** The delta of the value, or `undefined` if it did not change. */
  readonly change: unknown
  /** Tombstones for the parts that a key deletion removed. Other members derive them from the deletion time. */
  readonly removed: unknown
  readonly deleted: boolean
  readonly deletedAt: UnixMs
  readonly isDeletionNew: boolean
  /** Whether the result takes the place of a visible value of another type. */
  readonly isDisplacing: boolean
}
