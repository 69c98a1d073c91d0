/**
 * How a received value, or a local edit, is merged into an entry. There are two rules for deletions.
 *
 * In dskit a deletion is sticky: it wins over everything that is written until the key is purged. Types that know when their parts
 * were written (`writtenAfter`) have another rule: a deletion removes what was written up to its time, and nothing else. Both the
 * value and the time of the deletion are then joined by taking the later, so the order in which changes arrive does not matter.
 */
import type { AnyValueType, KnownDeletions, MergeContext, Merged } from '../contract.ts'
import { asUnixMs, isPlausible, type UnixMs } from '../system.ts'
import { MAX_TIMESTAMP_MS } from '../values/common.ts'
import { type KvPair, valueBytes } from './codec.ts'
import type { TombstoneCount } from './entries.ts'
import { Entry, hasVisible, NEVER } from './entry.ts'
import type { Times } from './store-clock.ts'

/** Default retention for tombstones inside values: Mimir's `left-ingesters-timeout`. */
export const DEFAULT_TOMBSTONE_TIMEOUT_MS = 5 * 60_000

/** What is merged into a key. */
export interface Incoming {
  readonly type: AnyValueType
  /** The whole value, or only a change. */
  readonly state: unknown
  /** `replace`, for local edits: what the stored value has and this one lacks was removed. */
  readonly mode: 'merge' | 'replace'
  /** The writer of a local edit. */
  readonly writer: string | undefined
  readonly deleted: boolean
  /** When the key was deleted; 0 if it was not. */
  readonly deletedAt: UnixMs
  /** For a local edit of a type with `writtenAfter`. */
  readonly known?: Known | undefined
}

/** What a store knows about a key beyond its entry. A local edit is ordered after all of it. */
export interface Known extends KnownDeletions {
  /** The edit gets a later timestamp. */
  readonly afterMs: number
}

/** As the `wallNow` of `writtenAfter`, it keeps the parts that are ahead of the local clock. That clock may be behind. */
export const END_OF_TIME: UnixMs = asUnixMs(MAX_TIMESTAMP_MS)

/** A merge that changed something: store `entry` and tell watchers. */
export interface Merge {
  /** `shrunk`: a visible part became a tombstone so old that it was dropped at once. It is not sent to others. */
  readonly outcome: 'stored' | 'shrunk'
  readonly entry: Entry
  /** Only what differs, for other members. */
  readonly change: unknown
  /** Names of the parts that differ. */
  readonly names: readonly string[]
  /** What watchers get: the change, with tombstones of what a deletion removed. */
  readonly told: unknown
  readonly tombstones: TombstoneCount | undefined
}

/** Why a merge changed nothing. */
export type NoMerge = 'unchanged' | 'type-mismatch' | 'deleted'

/** Merges into an entry. `tombstoneTimeoutMs` 0 keeps tombstones forever. Throws what the value type throws. */
export function mergeEntry(
  key: string,
  current: Entry | undefined,
  incoming: Incoming,
  times: Times,
  tombstoneTimeoutMs: number,
): Merge | NoMerge {
  const { wallNow } = times
  const isDated = incoming.type.writtenAfter !== undefined
  // A purged key is not created again by its own deletion.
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
  // Tombstones alone do not make a key appear.
  const isExpired = current?.isExpired ?? !deleted
  const entry = new Entry({ key, type, state, version, deleted, deletedAt, updatedAt: wallNow, isExpired })
  if (recentNames.length === 0 && !isDeletionNew) {
    if (current === undefined || !hides(type, current, joined.change)) return 'unchanged'
    return { outcome: 'shrunk', entry, change: joined.change, names: changed, told: joined.change, tombstones }
  }
  // When only the deletion is new, other members need the whole value with it.
  const isWhole = recentNames.length === 0
  const change = isWhole ? state : recent
  const told = removed === undefined ? change : isWhole ? removed : mergeAt(type, removed, recent, times).state
  const names = removed === undefined && !isWhole ? recentNames : type.names(told)
  return { outcome: 'stored', entry, change, names, told, tombstones }
}

/** Tombstones older than this are dropped; `undefined`: none are. */
const tombstoneLimit = (wallNow: UnixMs, timeoutMs: number): UnixMs | undefined =>
  timeoutMs > 0 ? asUnixMs(wallNow - timeoutMs) : undefined // mutant: tombstone-limit

/** Whether `change`, which is nothing but expired tombstones, removes something that readers of `current` see. */
function hides(type: AnyValueType, current: Entry, change: unknown): boolean {
  const seen = new Set(type.names(current.visible))
  return type.names(change).some((name) => seen.has(name))
}

/** The value and the deletion of both sides. */
interface Joined {
  readonly type: AnyValueType
  readonly state: unknown
  /** What is new in the value; `undefined`: nothing. */
  readonly change: unknown
  /** Tombstones of what a deletion removed. Other members remove it themselves, by the time of the deletion. */
  readonly removed: unknown
  readonly deleted: boolean
  readonly deletedAt: UnixMs
  readonly isDeletionNew: boolean
}

/** The rule of dskit. */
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

/** The rule of types with `writtenAfter`. */
function joinDated(current: Entry | undefined, incoming: Incoming, times: Times): Joined | NoMerge {
  const { plausibleNow } = times
  const applied = plausibleTime(current?.deletedAt ?? NEVER, plausibleNow)
  const deletedAt = asUnixMs(Math.max(applied, plausibleTime(incoming.deletedAt, plausibleNow)))
  const sides = sidesOfOneType(current, incoming, deletedAt, times)
  if (sides === undefined) return 'type-mismatch'
  const { type, before } = sides
  const base = deletedAt > applied ? remaining(type, before, deletedAt, plausibleNow) : before
  // With `withoutImplausible`, only a snapshot has parts from the future at this point.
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

/** Merges a state that is already stamped. */
export const mergeAt = (type: AnyValueType, base: unknown, state: unknown, times: Times): Merged<unknown> =>
  type.merge(base, state, times.plausibleNow, undefined, { expiryNow: times.wallNow, stampMs: times.orderNow })

/**
 * Applies a local edit, which is stamped after everything that is known about its key, however slow the clock is. Returns `undefined` if
 * the edit has parts from before a deletion, and the type did not stamp them again.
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

/** Both states as values of one type. Of two types the one whose value was deleted, removed or has expired completely gives way. */
function sidesOfOneType(current: Entry | undefined, incoming: Incoming, deletedAt: UnixMs, times: Times) {
  const { type, state } = incoming
  if (current === undefined) return { type, before: type.empty(), incoming: state }
  if (current.type.codecId === type.codecId) return { type: current.type, before: current.state, incoming: state }
  if (current.type.writtenAfter === undefined) return undefined
  const hasRest = (of: AnyValueType, value: unknown) =>
    hasVisible(of, remaining(of, value, deletedAt, times.plausibleNow))
  // The incoming side first: if neither has anything left, two members would otherwise swap types without end.
  const live = incoming.writer === undefined ? (type.expire?.(state, times.wallNow).state ?? state) : state
  const isSpent = incoming.writer === undefined && !hasRest(type, live)
  if (isSpent) return { type: current.type, before: current.state, incoming: current.type.empty() }
  return hasRest(current.type, current.state) ? undefined : { type, before: type.empty(), incoming: state }
}

/** What a deletion leaves of a state. */
const remaining = (type: AnyValueType, state: unknown, deletedAt: UnixMs, wallNow: UnixMs): unknown =>
  deletedAt > NEVER && type.writtenAfter ? type.writtenAfter(state, deletedAt, wallNow) : state

/** A deletion from the far future is ignored, or the key could not be written until then. */
const plausibleTime = (deletedAt: UnixMs, wallNow: UnixMs): UnixMs =>
  isPlausible(deletedAt, wallNow) ? deletedAt : NEVER

/** A local deletion. In dskit it sends the whole value once more; otherwise it removes all parts, also those from faster clocks. */
export function deletionOf({ type, state, deletedAt }: Entry, writer: string, times: Times, known?: Known): Incoming {
  const now = Math.floor(times.orderNow)
  if (type.writtenAfter === undefined)
    return { type, state, mode: 'merge', writer: undefined, deleted: true, deletedAt: asUnixMs(now) }
  const lastMs = Math.max(plausibleTime(deletedAt, times.plausibleNow), known?.keyDeletedAt ?? 0, known?.afterMs ?? 0)
  const later = asUnixMs(Math.max(now, Math.floor(lastMs) + 1))
  return { type, state: type.empty(), mode: 'replace', writer, deleted: true, deletedAt: later }
}

/** Merges a pair of a snapshot as if a peer had sent it, but creates deleted keys, too. Throws what the value type throws. */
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
  // The clock may be behind, also when the snapshot was taken. Only dskit's values lose their entries from the future: owners rewrite them.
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
 * Deletions of keys that this store does not have. In dskit a member ignores them, so an old copy that arrives later creates the key
 * again. Here the copy is deleted from the start.
 */
export class Deletions {
  readonly #timeoutMs: number
  /** In the order in which they arrived. */
  readonly #deletedAt = new Map<string, UnixMs>()
  #trimAtSize = 1024

  /** Each is remembered for as long as a deleted key is kept; 0: forever. */
  constructor(timeoutMs: number) {
    this.#timeoutMs = timeoutMs
  }

  /** An unknown key was deleted. */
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

  /** Adds the deletion of an unknown key to what arrives of it, where the type knows what was written before. */
  applyBefore(key: string, incoming: Incoming, wallNow: UnixMs): Incoming {
    const deletedAt = this.#deletedAt.get(key) ?? NEVER
    const isNewer = incoming.type.writtenAfter && deletedAt > incoming.deletedAt && this.#isRecent(deletedAt, wallNow)
    return isNewer ? { ...incoming, deletedAt } : incoming
  }

  /** Marks a new entry as deleted if its key was. From then on the entry says so. */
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
