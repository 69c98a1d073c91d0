/**
 * Merges a received value or a local edit into an entry. There are two rules for deletions.
 *
 * In dskit a deletion is sticky: it overrides every write until the key is purged. For types that timestamp their parts
 * (`writtenAfter`), a deletion removes only what was written up to its time. Both the value and the deletion time then
 * merge by taking the later one, so the order in which changes arrive does not matter.
 */

import { asUnixMs, isPlausible, type UnixMs } from '../contract/system.ts'
import type { AnyValueType, KnownDeletions, MergeContext, Merged } from '../contract/value-type.ts'
import { MAX_TIMESTAMP_MS } from '../values/common.ts'
import { type KvPair, valueBytes } from './codec.ts'
import type { TombstoneCount } from './entries.ts'
import { Entry, hasVisible, NEVER } from './entry.ts'
import type { Times } from './store-clock.ts'

/** Default retention for tombstones inside values: Mimir's `left-ingesters-timeout`. */
export const DEFAULT_TOMBSTONE_TIMEOUT_MS = 5 * 60_000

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

/** The deletions of a key that are recorded outside its entry. A local edit gets a later timestamp than all of them. */
export interface Known extends KnownDeletions {
  /** The edit's timestamp must be later than this time. */
  readonly afterMs: number
}

/** A `wallNow` for `writtenAfter` that keeps parts with future timestamps, because the local clock may be behind. */
export const END_OF_TIME: UnixMs = asUnixMs(MAX_TIMESTAMP_MS)

/** The result of a merge that changed the entry, which must be stored and reported to watchers. */
export interface Merge {
  /**
   * `shrunk` means that a tombstone removed a visible part, but was too old to keep. Such a change is not replicated.
   */
  readonly outcome: 'stored' | 'shrunk'
  readonly entry: Entry
  /** The delta to replicate to other members. */
  readonly change: unknown
  /** Names of the parts that differ. */
  readonly names: readonly string[]
  /** The delta for watchers, which also has tombstones for the parts that a key deletion removed. */
  readonly watcherChange: unknown
  readonly tombstones: TombstoneCount | undefined
}

/** The reason why a merge changed nothing. */
export type NoMerge = 'unchanged' | 'type-mismatch' | 'deleted'

/**
 * Merges a state into an entry. A `tombstoneTimeoutMs` of 0 keeps tombstones forever. Propagates errors from the value
 * type.
 */
export function mergeEntry(
  key: string,
  current: Entry | undefined,
  incoming: Incoming,
  times: Times,
  tombstoneTimeoutMs: number,
): Merge | NoMerge {
  const { wallNow } = times
  const isDated = incoming.type.writtenAfter !== undefined
  // Ignore the deletion of an unknown key, which would otherwise recreate a key that has been purged.
  if (current === undefined && incoming.deleted && !isDated) return 'unchanged'
  const joined = isDated ? joinDated(current, incoming, times) : joinSticky(current, incoming, wallNow)
  if (typeof joined === 'string') return joined
  const { type, removed, deleted, deletedAt, isDeletionNew } = joined
  if (current === undefined && incoming.deleted && (deleted || deletedAt === NEVER)) return 'unchanged'
  const changed = joined.change === undefined ? [] : type.names(joined.change)
  if (changed.length === 0 && !isDeletionNew) return 'unchanged'

  const limit = tombstoneLimit(times.orderNow, tombstoneTimeoutMs)
  const tombstones = limit === undefined ? undefined : type.dropTombstones(joined.state, limit)
  const state = tombstones === undefined ? joined.state : tombstones.state
  const recent =
    changed.length === 0 || limit === undefined ? joined.change : type.dropTombstones(joined.change, limit).state
  const recentNames = changed.length === 0 ? [] : recent === joined.change ? changed : type.names(recent)

  const version = (current?.version ?? 0) + 1 // mutant: raise-version
  // A new key starts as expired, so that it stays hidden if it has only tombstones.
  const isExpired = current?.isExpired ?? !deleted
  const entry = new Entry({ key, type, state, version, deleted, deletedAt, updatedAt: wallNow, isExpired })
  if (recentNames.length === 0 && !isDeletionNew) {
    if (current === undefined || !hides(type, current, joined.change)) return 'unchanged'
    return { outcome: 'shrunk', entry, change: joined.change, names: changed, watcherChange: joined.change, tombstones }
  }
  // When only the deletion is new, other members need the whole value with it.
  const isWhole = recentNames.length === 0
  const change = isWhole ? state : recent
  const watcherChange = removed === undefined ? change : isWhole ? removed : mergeAt(type, removed, recent, times).state
  const names = removed === undefined && !isWhole ? recentNames : type.names(watcherChange)
  return { outcome: 'stored', entry, change, names, watcherChange, tombstones }
}

/** Returns the time before which tombstones are dropped, or `undefined` if they are kept forever. */
const tombstoneLimit = (wallNow: UnixMs, timeoutMs: number): UnixMs | undefined =>
  timeoutMs > 0 ? asUnixMs(wallNow - timeoutMs) : undefined // mutant: tombstone-limit

/** Whether `change`, which consists only of tombstones past their retention, removes visible data from `current`. */
function hides(type: AnyValueType, current: Entry, change: unknown): boolean {
  const seen = new Set(type.names(current.visible))
  return type.names(change).some((name) => seen.has(name))
}

/** The merged value and deletion status of a key. */
interface Joined {
  readonly type: AnyValueType
  readonly state: unknown
  /** The delta of the value, or `undefined` if it did not change. */
  readonly change: unknown
  /** Tombstones for the parts that a key deletion removed. Other members derive them from the deletion time. */
  readonly removed: unknown
  readonly deleted: boolean
  readonly deletedAt: UnixMs
  readonly isDeletionNew: boolean
}

/** Merges by dskit's rule: a deletion overrides every write until the purge. */
function joinSticky(current: Entry | undefined, incoming: Incoming, wallNow: UnixMs): Joined | NoMerge {
  if (current !== undefined && current.type.codecId !== incoming.type.codecId) return 'type-mismatch'
  const type = current?.type ?? incoming.type
  const join = current !== undefined && incoming.mode === 'replace' ? 'replace' : 'merge'
  const { state, change } = type[join](current?.state ?? type.empty(), incoming.state, wallNow, incoming.writer)
  const wasDeleted = current?.deleted ?? false
  const before = current?.deletedAt ?? NEVER
  const isDeletion = incoming.deleted && incoming.deletedAt > before
  const deleted = isDeletion || wasDeleted // mutant: stays-deleted
  const deletedAt = isDeletion ? incoming.deletedAt : before
  return { type, state, change, removed: undefined, deleted, deletedAt, isDeletionNew: deleted !== wasDeleted }
}

/** Merges by the rule for types with `writtenAfter`: a deletion removes only earlier writes. */
function joinDated(current: Entry | undefined, incoming: Incoming, times: Times): Joined | NoMerge {
  const { plausibleNow } = times
  const applied = plausibleTime(current?.deletedAt ?? NEVER, plausibleNow)
  const deletedAt = asUnixMs(Math.max(applied, plausibleTime(incoming.deletedAt, plausibleNow)))
  const sides = sidesOfOneType(current, incoming, deletedAt, times)
  if (sides === undefined) return 'type-mismatch'
  const { type, before } = sides
  const base = deletedAt > applied ? remaining(type, before, deletedAt, plausibleNow) : before
  // Keep future timestamps if the type has `withoutImplausible`: peer input has been filtered already, so they come
  // from a snapshot.
  const latest = type.withoutImplausible ? END_OF_TIME : plausibleNow
  const merged =
    incoming.writer === undefined
      ? mergeAt(type, base, remaining(type, sides.incoming, deletedAt, latest), times)
      : applyEdit(type, base, incoming, deletedAt, times)
  if (merged === undefined) return 'deleted'
  const { state, change } = merged
  const deleted = deletedAt > NEVER && !hasVisible(type, change) && !hasVisible(type, state)
  return {
    type,
    state,
    change,
    removed: base === before ? undefined : type.replace(before, base, deletedAt).change,
    deleted,
    deletedAt,
    isDeletionNew: deletedAt !== (current?.deletedAt ?? NEVER) || deleted !== (current?.deleted ?? false),
  }
}

/** Merges a state that already has timestamps, as opposed to a local edit. */
export const mergeAt = (type: AnyValueType, base: unknown, state: unknown, times: Times): Merged<unknown> =>
  type.merge(base, state, times.plausibleNow, undefined, { expiryNow: times.wallNow, stampMs: times.orderNow })

/**
 * Applies a local edit, with a timestamp later than every known deletion of its key even if the clock is behind.
 * Returns `undefined` if the edit contains entries older than a deletion and the type did not give them new timestamps.
 */
function applyEdit(
  type: AnyValueType,
  base: unknown,
  { state, mode, writer, known }: Incoming,
  deletedAt: UnixMs,
  times: Times,
): Merged<unknown> | undefined {
  const keyDeletedAt = asUnixMs(Math.max(deletedAt, known?.keyDeletedAt ?? NEVER))
  const stampMs = asUnixMs(Math.max(times.orderNow, keyDeletedAt + 1, (known?.afterMs ?? 0) + 1))
  const deletions = { keyDeletedAt, find: known?.find ?? (() => undefined), latestMs: known?.latestMs ?? 0 }
  const context: MergeContext = { expiryNow: times.wallNow, stampMs, deletions }
  const merged = type[mode](base, state, asUnixMs(Math.max(times.plausibleNow, stampMs)), writer, context)
  if (merged.change === undefined) return merged
  const rest = remaining(type, merged.change, deletedAt, END_OF_TIME)
  if (rest === merged.change) return merged
  return visibleCount(type, rest) < visibleCount(type, merged.change) ? undefined : mergeAt(type, base, rest, times)
}

const visibleCount = (type: AnyValueType, state: unknown): number =>
  type.names(type.dropTombstones(state, undefined).state).length

/**
 * Resolves the type of the stored and the incoming state. A state without visible data adopts the other's type. Returns
 * `undefined` if the types conflict.
 */
function sidesOfOneType(current: Entry | undefined, incoming: Incoming, deletedAt: UnixMs, times: Times) {
  const { type, state } = incoming
  if (current === undefined) return { type, before: type.empty(), incoming: state }
  if (current.type.codecId === type.codecId) return { type: current.type, before: current.state, incoming: state }
  if (current.type.writtenAfter === undefined) return undefined
  const hasRest = (of: AnyValueType, value: unknown) =>
    hasVisible(of, remaining(of, value, deletedAt, times.plausibleNow))
  // Check the incoming side first. If both sides are empty, two members would otherwise swap types forever.
  const live = incoming.writer === undefined ? (type.expire?.(state, times.wallNow).state ?? state) : state
  const isSpent = incoming.writer === undefined && !hasRest(type, live)
  if (isSpent) return { type: current.type, before: current.state, incoming: current.type.empty() }
  return hasRest(current.type, current.state) ? undefined : { type, before: type.empty(), incoming: state }
}

/** Returns the parts of a state that survive a deletion at `deletedAt`. */
const remaining = (type: AnyValueType, state: unknown, deletedAt: UnixMs, wallNow: UnixMs): unknown =>
  deletedAt > NEVER && type.writtenAfter ? type.writtenAfter(state, deletedAt, wallNow) : state

/** Ignores a deletion time in the far future, which would block writes to the key until then. */
const plausibleTime = (deletedAt: UnixMs, wallNow: UnixMs): UnixMs =>
  isPlausible(deletedAt, wallNow) ? deletedAt : NEVER

/**
 * Builds a local deletion. A dskit type resends its whole value. Other types remove all parts, including those from
 * faster clocks.
 */
export function deletionOf({ type, state, deletedAt }: Entry, writer: string, times: Times, known?: Known): Incoming {
  const now = Math.floor(times.orderNow)
  if (type.writtenAfter === undefined)
    return { type, state, mode: 'merge', writer: undefined, deleted: true, deletedAt: asUnixMs(now) }
  const lastMs = Math.max(plausibleTime(deletedAt, times.plausibleNow), known?.keyDeletedAt ?? 0, known?.afterMs ?? 0)
  const later = asUnixMs(Math.max(now, Math.floor(lastMs) + 1))
  return { type, state: type.empty(), mode: 'replace', writer, deleted: true, deletedAt: later }
}

/**
 * Merges a snapshot's pair as if a peer had sent it, except that deleted keys are also created. Propagates errors from
 * the value type.
 */
export function restoreEntry(
  pair: KvPair,
  type: AnyValueType,
  current: Entry | undefined,
  deletions: Deletions,
  times: Times,
  tombstoneTimeoutMs: number,
  takenAt: UnixMs,
): Merge | NoMerge {
  const { wallNow } = times
  const { key, deleted, updateTimeMs: deletedAt } = pair
  const isDeletedKey = current === undefined && deleted
  const saved = type.decode(valueBytes(pair))
  // Keep future timestamps, because the local clock may be behind. Only dskit values drop such entries, since their
  // owners rewrite them.
  const latest = type.writtenAfter ? END_OF_TIME : asUnixMs(Math.max(wallNow, takenAt)) // mutant: restore-future
  const state = type.implausible?.(saved, latest).length ? (type.withoutImplausible?.(saved, latest) ?? saved) : saved
  const given = { type, state, mode: 'merge', writer: undefined, deleted: deleted && !isDeletedKey, deletedAt } as const
  const incoming = current === undefined ? deletions.applyBefore(key, given, wallNow) : given
  const merged = mergeEntry(key, current, incoming, times, tombstoneTimeoutMs)
  if (current !== undefined || typeof merged === 'string' || type.writtenAfter) return merged
  return deletions.applyAfter(isDeletedKey ? asDeleted(merged, deletedAt) : merged, wallNow)
}

const asDeleted = (merged: Merge, deletedAt: UnixMs): Merge => ({
  ...merged,
  entry: new Entry({ ...merged.entry, deleted: true, deletedAt }),
})

/** Maximum number of deletions remembered for unknown keys. The oldest are discarded first. */
const MAX_DELETIONS = 65_536
/** Maximum length, in characters, of an unknown key whose deletion is remembered. */
const MAX_DELETED_KEY_LENGTH = 1024

/**
 * Remembers deletions of keys that this store does not have. dskit ignores them, so a stale copy that arrives later
 * recreates the key. Here such a copy is deleted on arrival.
 */
export class Deletions {
  readonly #timeoutMs: number
  /** Deletion times by key, in arrival order. */
  readonly #deletedAt = new Map<string, UnixMs>()
  #trimAtSize = 1024

  /** `timeoutMs` is how long a deletion is remembered, and equals the retention of deleted keys. 0 means forever. */
  constructor(timeoutMs: number) {
    this.#timeoutMs = timeoutMs
  }

  /** Records the deletion of an unknown key. */
  add(key: string, deletedAt: UnixMs, wallNow: UnixMs): void {
    if (key.length > MAX_DELETED_KEY_LENGTH || deletedAt <= (this.#deletedAt.get(key) ?? 0)) return
    if (!isPlausible(deletedAt, wallNow)) return
    this.#deletedAt.delete(key)
    this.#deletedAt.set(key, deletedAt)
    if (this.#deletedAt.size < this.#trimAtSize) return
    for (const [oldest, at] of this.#deletedAt)
      if (!this.#isRecent(at, wallNow) || this.#deletedAt.size > 0.75 * MAX_DELETIONS) this.#deletedAt.delete(oldest)
    this.#trimAtSize = Math.min(MAX_DELETIONS, 2 * this.#deletedAt.size + 1024)
  }

  /** Adds a remembered deletion to an incoming state before its merge, if the type has `writtenAfter`. */
  applyBefore(key: string, incoming: Incoming, wallNow: UnixMs): Incoming {
    const deletedAt = this.#deletedAt.get(key) ?? NEVER
    const isNewer = incoming.type.writtenAfter && deletedAt > incoming.deletedAt && this.#isRecent(deletedAt, wallNow)
    return isNewer ? { ...incoming, deletedAt } : incoming
  }

  /**
   * Marks a new entry as deleted if a deletion of its key is remembered. The entry then replaces the remembered
   * deletion.
   */
  applyAfter(merged: Merge, wallNow: UnixMs): Merge {
    const { key, deletedAt: known } = merged.entry
    const deletedAt = this.#deletedAt.get(key)
    if (deletedAt === undefined) return merged
    this.#deletedAt.delete(key)
    return deletedAt > known && this.#isRecent(deletedAt, wallNow) ? asDeleted(merged, deletedAt) : merged
  }

  #isRecent(deletedAt: UnixMs, wallNow: UnixMs): boolean {
    return this.#timeoutMs === 0 || wallNow - deletedAt <= this.#timeoutMs
  }
}
