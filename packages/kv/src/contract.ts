/** The interface of a value type. There are only types here, so that a package with value types does not need the store at run time. */
import type { UnixMs } from './system.ts'

export type { UnixMs } from './system.ts'

/**
 * The result of a merge. `change` has only what differs from before; it is `undefined` when nothing does. When everything in the incoming
 * state is new, `change` should be the same object: the store then forwards the bytes that it received.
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

/** An entry whose time is too far in the future to be believed. */
export interface ImplausibleEntry {
  readonly name: string
  /** The member whose clock it was, if the value has that. */
  readonly writer: string
  /** Unix milliseconds. */
  readonly timestampMs: number
}

/** The removal of a part of a value, as the deletion log keeps it. Two of one part are joined by taking the greater of each number. */
export interface Removal {
  /** Names what was removed, within its key. The log keeps only a hash of it. */
  readonly part: string
  /** How much was removed, as a whole number of at least 0: usually the time of the last write that is gone. */
  readonly upTo: number
  /** When it was removed, in Unix milliseconds. */
  readonly atMs: number
}

/** Looks up the removal of a part in the deletion log. */
export type FindRemoval = (part: string) => Omit<Removal, 'part'> | undefined

/**
 * A mergeable value type. States are immutable: no method changes its arguments.
 *
 * `@hearsay/kv/laws` checks that merging is idempotent, commutative and associative, and that merging a change into the old state gives
 * the new state.
 */
export interface ValueType<State, Json = unknown> {
  /** Unique in a cluster, and never changed: it is sent with every value. */
  readonly codecId: string
  /**
   * The part of a state that was written later than a time; the same object if that is all of it. Edits that are not stamped yet are later;
   * what is implausible (see {@link implausible}) is not. With this method a deletion removes what was written up to its time, and a deleted
   * key can be written again at once. Without it a deletion wins over every write until the key is purged, as in dskit.
   */
  writtenAfter?(state: State, time: UnixMs, wallNow: UnixMs): State
  /**
   * For a type without {@link writtenAfter}: writing to a deleted key fails with KEY_DELETED until it is purged. Otherwise the write is
   * merged, and purged with the key.
   */
  readonly refusesDeletedKeys?: true
  empty(): State
  encode(state: State): Uint8Array
  /**
   * Does the work of {@link encode} in steps of about a millisecond, after which `encode` of the same state is fast. With it a large value does
   * not hold up the exchange of states.
   */
  encodeInSteps?(state: State): Iterator<unknown>
  /**
   * A number below 2^48 for a state, in steps of about a millisecond: the same for equal states on every member, in whatever order their parts
   * arrived. `hash` gives such a number for some bytes; sums are modulo 2^48. Stores compare it to find out where they differ. Default: the hash
   * of {@link encode}.
   */
  digestInSteps?(state: State, hash: (bytes: Uint8Array) => number): Iterator<unknown, number>
  /**
   * Throws on bytes that are not such a value; the store counts and drops them. `bytes` is lent: copy what is kept. `known` is the stored
   * state of the key: the result may share objects with it, but must be the same without it.
   */
  decode(bytes: Uint8Array, known?: State): State
  /**
   * Does the same as {@link decode} in steps of well below a millisecond, and yields between them. With it the store does other work while
   * a large value is decoded.
   */
  decodeInSteps?(bytes: Uint8Array, known?: State): Iterator<unknown, State>
  /**
   * Decodes a value in parts, each in about a millisecond. Merged one after the other they are the same as {@link decode}. With it the store
   * also does other work while a large value is merged. It is not used beside {@link decodeInSteps}.
   */
  decodeInParts?(bytes: Uint8Array): Iterator<State, unknown>
  /**
   * Joins two states. `writer` is the unique name of this store when `incoming` is a local edit, which has to be stamped with it and with the
   * time.
   */
  merge(state: State, incoming: State, wallNow: UnixMs, writer?: string): Merged<State>
  /**
   * A local edit that replaces the state: what `state` has and `next` lacks becomes a tombstone with the current time.
   */
  replace(state: State, next: State, wallNow: UnixMs, writer?: string): Merged<State>
  /**
   * Why a state is too large for {@link decode}; `undefined` if it is not. The store refuses such a state, which nobody could read. It is
   * called with each change, so it must be fast.
   */
  tooLarge?(state: State): string | undefined
  /** Names of the entries in a state. A queued broadcast is replaced by a newer one that has at least its names. */
  names(state: State): readonly string[]
  /** Whether there are no {@link names}, for types that can tell without a list of all. */
  isEmpty?(state: State): boolean
  /** Drops tombstones that are older than `olderThan`; all of them when it is `undefined`. */
  dropTombstones(state: State, olderThan: UnixMs | undefined): Trimmed<State>
  /**
   * What `incoming` removes when it is merged into `before`, for the deletion log. With this method, {@link tombstonesFor} and
   * {@link writtenAfter}, removed parts do not come back with a member that was away for longer than tombstones are kept.
   */
  removals?(incoming: State, before: State): Iterable<Removal>
  /** The change that removes the visible parts of a state that the deletion log covers; `undefined`: there are none. */
  tombstonesFor?(state: State, find: FindRemoval, wallNow: UnixMs): State | undefined
  /**
   * Parts change without becoming later for {@link writtenAfter}, as counts do. The deletion of a key then logs the {@link removals} of its parts,
   * too, so that {@link tombstonesFor} can keep what was added to them elsewhere.
   */
  readonly changesInPlace?: true
  /** When the first entry of a state expires, or earlier; `undefined`: none does. Needs {@link expire}. */
  nextExpiry?(state: State): UnixMs | undefined
  /** Turns what has expired by `wallNow` into tombstones. Every member does the same, so the change is not sent. */
  expire?(state: State, wallNow: UnixMs): Merged<State>
  /**
   * The entries whose time is too far in the future to be believed. A type that has this method lets them lose against all others. The store
   * counts those that peers send.
   */
  implausible?(state: State, wallNow: UnixMs): readonly ImplausibleEntry[]
  /** The state without its {@link implausible} entries. With this method they are not taken from peers, and not passed on. */
  withoutImplausible?(state: State, wallNow: UnixMs): State
  /** The JSON form, for people and for the HTTP API. */
  toJson(state: State): Json
  /** The inverse of {@link toJson}. Throws an error whose message has the path of the first problem. */
  fromJson(json: unknown): State
}

/** A value type of any state. */
// biome-ignore lint/suspicious/noExplicitAny: a registry holds types of every state
export type AnyValueType = ValueType<any, any>
