/**
 * The interface of a value type. This file has only types, so that packages that define value types need no store at
 * run time.
 */
import type { UnixMs } from './system.ts'

export type { UnixMs } from './system.ts'

/**
 * The result of a merge. `change` is the delta from the previous state, or `undefined` if nothing changed. If the whole
 * incoming state is new, return that same object as `change`, so that the store can forward the received bytes without
 * encoding them again.
 */
export interface Merged<State> {
  readonly state: State
  readonly change: State | undefined
}

/** The result of {@link ValueType.dropTombstones}. `state` is the same object when nothing was dropped. */
export interface Trimmed<State> {
  readonly state: State
  readonly removedCount: number
  readonly remainingCount: number
}

/** An entry whose timestamp is implausibly far in the future. */
export interface ImplausibleEntry {
  readonly name: string
  /** The member whose clock produced the timestamp, if the value records it. */
  readonly writer: string
  /** Unix milliseconds. */
  readonly timestampMs: number
}

/**
 * A deletion log record for one part of a value. Two records for the same part merge by taking the maximum of each
 * number.
 */
export interface Removal {
  /** Identifies the removed part within its key. The log stores only a hash of it. */
  readonly part: string
  /** High-water mark of the removal, a non-negative integer. Usually the timestamp of the last removed write. */
  readonly upTo: number
  /** The time of the removal, in Unix milliseconds. */
  readonly atMs: number
}

/** Looks up the removal of a part in the deletion log. */
export type FindRemoval = (part: string) => Omit<Removal, 'part'> | undefined

/**
 * Additional context that a store passes to a merge. A type can ignore it, and use `wallNow` for both timestamps and
 * expiry.
 */
export interface MergeContext {
  /**
   * The local wall clock, for expiry deadlines. `wallNow` can be later, so that an edit is ordered after a deletion.
   * For a ring beside dskit it is earlier, so that fewer future timestamps count as plausible.
   */
  readonly expiryNow: UnixMs
  /** The earliest timestamp for a local edit. */
  readonly stampMs: UnixMs
  /**
   * The key's known deletions, set only for a local edit. New writes, and deleted entries that the edit restores, must
   * get later timestamps than these deletions.
   */
  readonly deletions?: KnownDeletions | undefined
}

/** The deletions of a key that are known to a store. */
export interface KnownDeletions {
  /** When the key was last deleted; 0 if never. */
  readonly keyDeletedAt: UnixMs
  /** Looks up the logged removal of a part. */
  readonly find: FindRemoval
  /**
   * Upper bound of all timestamps in the deletion log. A write with a later timestamp cannot be deleted, so `find` can
   * be skipped.
   */
  readonly latestMs: number
}

/**
 * A mergeable value type (a state-based CRDT). States are immutable: no method may modify its arguments.
 *
 * `@hearsay/kv/laws` checks that merging is idempotent, commutative and associative, and that merging a change into the
 * old state gives the new state.
 */
export interface ValueType<State, Json = unknown> {
  /** Identifies the type on the wire. It must be unique in the cluster and must never change. */
  readonly codecId: string
  /**
   * Returns the part of `state` written after `time`, or the same object if that is all of it. Unstamped edits count as
   * later; {@link implausible} entries do not.
   *
   * If a type has this method, a deletion removes only earlier writes, and the key can be written again immediately.
   * Otherwise a deletion overrides concurrent writes, and later ones reject with KEY_DELETED until the key is purged.
   */
  writtenAfter?(state: State, time: UnixMs, wallNow: UnixMs): State
  empty(): State
  encode(state: State): Uint8Array
  /** @internal Like `encode`, but the result may be a view of a shared buffer. Used only for the built-in types. */
  encodePooled?(state: State): Uint8Array
  /**
   * Does the work of {@link encode} in steps of about 1 ms, so that a later `encode` of the same state is fast. This
   * keeps a large value from delaying a state exchange.
   */
  encodeInSteps?(state: State): Iterator<unknown>
  /**
   * Computes a digest below 2^48 for anti-entropy, in steps of about 1 ms. Equal states must have equal digests on
   * every member, regardless of the order in which their parts arrived. `hash` returns such a number for a byte array;
   * add hashes modulo 2^48. Default: the hash of the result of {@link encode}.
   */
  digestInSteps?(state: State, hash: (bytes: Uint8Array) => number): Iterator<unknown, number>
  /**
   * Decodes a state. Throws on invalid input, which the store counts and drops. `bytes` is valid only during the call:
   * copy what you keep. `known` is the key's stored state. The result may share objects with it, but must not depend on
   * it.
   */
  decode(bytes: Uint8Array, known?: State): State
  /**
   * Incremental {@link decode} that yields after steps of well under 1 ms, so that decoding a large value does not
   * block the event loop.
   */
  decodeInSteps?(bytes: Uint8Array, known?: State): Iterator<unknown, State>
  /**
   * Decodes a value as a sequence of partial states, about 1 ms each, which merge to the result of {@link decode}. This
   * also keeps the merge of a large value from blocking the event loop. Ignored if the type has {@link decodeInSteps}.
   */
  decodeInParts?(bytes: Uint8Array): Iterator<State, unknown>
  /**
   * Merges two states. If `incoming` is a local edit, `writer` is this store's unique name, and the edit must be
   * stamped with that name and the current time.
   */
  merge(state: State, incoming: State, wallNow: UnixMs, writer?: string, context?: MergeContext): Merged<State>
  /**
   * Replaces the state with a local edit. Entries in `state` but not in `next` become tombstones with the current time.
   */
  replace(state: State, next: State, wallNow: UnixMs, writer?: string, context?: MergeContext): Merged<State>
  /**
   * Returns the reason why a state is too large for {@link decode}, or `undefined` if it fits. The store rejects such a
   * state because no member could read it. Called on every change, so it must be fast.
   */
  tooLarge?(state: State): string | undefined
  /**
   * Returns the names of the entries in a state. A queued broadcast is superseded by a newer one that includes all of
   * its names.
   */
  names(state: State): readonly string[]
  /** Whether {@link names} would be empty. Implement it if the type can tell without listing them. */
  isEmpty?(state: State): boolean
  /** Drops tombstones older than `olderThan`, or all tombstones if it is `undefined`. */
  dropTombstones(state: State, olderThan: UnixMs | undefined): Trimmed<State>
  /**
   * Returns the removals caused by merging `incoming` into `before`, for the deletion log. Together with
   * {@link tombstonesFor} and {@link writtenAfter}, this keeps a member that was offline for longer than the tombstone
   * retention from resurrecting removed parts.
   */
  removals?(incoming: State, before: State): Iterable<Removal>
  /**
   * Returns a change that removes the visible parts recorded as deleted in the log, or `undefined` if there are none.
   */
  tombstonesFor?(state: State, find: FindRemoval, wallNow: UnixMs): State | undefined
  /**
   * Set if an entry can change without getting a newer timestamp, as a counter's totals do. Deleting a key then also
   * logs the {@link removals} of its entries, so that {@link tombstonesFor} can preserve concurrent increments.
   */
  readonly changesInPlace?: true
  /**
   * Returns a time no later than the state's first expiry, or `undefined` if nothing expires. Requires {@link expire}.
   */
  nextExpiry?(state: State): UnixMs | undefined
  /**
   * Turns entries that have expired by `wallNow` into tombstones. Every member does this itself, so the change is not
   * replicated.
   */
  expire?(state: State, wallNow: UnixMs): Merged<State>
  /**
   * Returns the entries whose timestamps are implausibly far in the future. A type with this method must let them lose
   * every conflict. The store counts those received from peers.
   */
  implausible?(state: State, wallNow: UnixMs): readonly ImplausibleEntry[]
  /**
   * Returns the state without its {@link implausible} entries. With this method, the store neither accepts them from
   * peers nor forwards them.
   */
  withoutImplausible?(state: State, wallNow: UnixMs): State
  /**
   * @internal Returns the state without the entries that last only as long as a hearsay process, or the same object if
   * it has none. It considers the entries in `names`, or by default those that show which member runs them.
   */
  withoutTransient?(state: State, names?: readonly string[]): State
  /**
   * @internal Returns the entries of a ring that are restored from a snapshot of any age, or `undefined` if it has
   * none. {@link removals} and {@link tombstonesFor} then cover these entries, although the type has no
   * {@link writtenAfter}.
   */
  onlyDurable?(state: State): State | undefined
  /**
   * @internal Returns the state without some of its {@link names}, or the same object if none is omitted. Only dskit's
   * types have it, and the store then tracks which of their entries are other programs'. An entry that a remaining one
   * refers to is kept.
   */
  without?(state: State, isOmitted: (name: string) => boolean): State
  /**
   * @internal Returns a state with only these distinct {@link names}, or the same object if it has no others. Its cost
   * does not depend on the other entries.
   */
  only?(state: State, names: readonly string[]): State
  /**
   * @internal Returns the entries of both states as they are, without stamping edits, or `undefined` if a name occurs
   * in both. Only for types whose entries merge independently. Its cost does not depend on `state`.
   */
  disjointUnion?(state: State, other: State): State | undefined
  /**
   * @internal Returns `hearsay` if an entry itself shows that hearsay wrote it, and `creator` if it remains its
   * creator's when another program edits it. By default, an entry belongs to its last writer.
   */
  originOf?(state: State, name: string): 'hearsay' | 'creator' | undefined
  /** @internal Returns when an entry of a ring was written, or `undefined` if it is missing or removed. */
  writtenAtOf?(state: State, name: string): number | undefined
  /** @internal Returns what still uses a ring and how to release it, or `undefined` if its key may be deleted. */
  whyInUse?(state: State, wallNow: UnixMs): string | undefined
  /** Returns the JSON form, used for display and by the HTTP API. */
  toJson(state: State): Json
  /** The inverse of {@link toJson}. Throws an error whose message has the path of the first problem. */
  fromJson(json: unknown): State
}

/** A value type with any state type. */
// biome-ignore lint/suspicious/noExplicitAny: a registry holds types of every state
export type AnyValueType = ValueType<any, any>
