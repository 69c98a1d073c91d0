/** The public interface of presence. */
import type { Abortable } from '../calls/call-types.ts'

/** One entry under a key, such as one browser tab of a user. */
export interface PresenceEntry<Meta = unknown> {
  /** The name of the member that tracks the entry. */
  readonly member: string
  /** A copy of the value given to `track` or `update`. All readers on this member share it, so do not modify it. */
  readonly meta: Meta
}

/** An entry that was added. */
export interface PresenceJoin<Meta = unknown> extends PresenceEntry<Meta> {
  readonly key: string
  /** The key had no entries before this diff: the user came online. True for at most one join of a key in a diff. */
  readonly isFirst: boolean
}

/** An entry that was removed. */
export interface PresenceLeave<Meta = unknown> extends PresenceEntry<Meta> {
  readonly key: string
  /** The key has no entries after this diff: the user went offline. True for at most one leave of a key in a diff. */
  readonly isLast: boolean
}

/**
 * The changes since the previous diff. An update appears as a leave with the old `meta` and a join with the new one.
 */
export interface PresenceDiff<Meta = unknown> {
  readonly joins: readonly PresenceJoin<Meta>[]
  readonly leaves: readonly PresenceLeave<Meta>[]
}

/** Controls one entry of this member. After `untrack`, or once the node is closed, its methods have no effect. */
export interface PresenceHandle<Meta = unknown> {
  /** Replaces the entry's `meta`. Throws as `track` does, and leaves the entry unchanged in that case. */
  update(meta: Meta): void
  /** Removes the entry. */
  untrack(): void
  /** Calls `untrack`. */
  [Symbol.dispose](): void
}

/** The entries that the live members track under one name. Reads are local and eventually consistent. */
export interface Presence<Meta = unknown> {
  readonly name: string
  /** The number of keys that have at least one entry. */
  readonly size: number
  /**
   * Adds an entry, which lasts until it is untracked or this member dies or leaves. It is visible here at once, and
   * replicated in the background. A key can be tracked any number of times, on any members. `meta` must be plain data.
   *
   * Throws a `MessagingError`: INVALID_ARGUMENT, PRESENCE_LIMIT or CLOSED.
   */
  track(key: string, meta?: Meta): PresenceHandle<Meta>
  /**
   * A snapshot of all entries by key, in no particular order. The first call after a change takes time proportional to
   * their number.
   */
  list(): ReadonlyMap<string, readonly PresenceEntry<Meta>[]>
  /** The entries of a key, or `undefined` if it has none. */
  get(key: string): readonly PresenceEntry<Meta>[] | undefined
  /** Whether a key has at least one entry. */
  has(key: string): boolean
  /**
   * Yields the current entries as joins, even if there are none, and then each change, until the node closes or
   * `signal` aborts. Changes are coalesced while the reader is busy, so a slow reader does not see an entry that came
   * and went in the meantime.
   */
  watch(options?: Abortable): AsyncIterableIterator<PresenceDiff<Meta>>
}
