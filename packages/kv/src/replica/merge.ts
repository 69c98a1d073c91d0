/** Computes the next version of an entry from a received value or a local edit. */

import { rulesOf } from '../rules/resolve.ts'
import { mergeAt } from '../rules/states.ts'
import type { Incoming, NoMerge, Times } from '../rules/type-rules.ts'
import { asUnixMs, type UnixMs } from '../types/system.ts'
import type { AnyValueType, Trimmed } from '../types/value-type.ts'
import { Entry } from './entry.ts'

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
  /**
   * The delta for watchers, which also has tombstones for the parts that a key deletion removed. It is `undefined` if
   * the merge changed nothing that readers see.
   */
  readonly watcherChange: unknown
  /** The number of tombstones that the merge kept in the value, and the number that it dropped. */
  readonly tombstones: Trimmed<unknown> | undefined
  /** Whether the entry takes the place of a visible value of another type. */
  readonly isDisplacing: boolean
}

/**
 * Merges a state into an entry. A `tombstoneTimeoutMs` of 0 keeps tombstones forever. The versions of a new key start
 * above `retiredVersion`. Propagates errors from the value type.
 */
export function mergeEntry(
  key: string,
  current: Entry | undefined,
  incoming: Incoming,
  times: Times,
  tombstoneTimeoutMs: number,
  retiredVersion = 0,
): Merge | NoMerge {
  const { wallNow } = times
  const joined = rulesOf(incoming.type).join(current, incoming, times)
  if (typeof joined === 'string') return joined
  const { type, removed, deleted, deletedAt, isDeletionNew, isDisplacing } = joined
  const changed = joined.change === undefined ? [] : type.names(joined.change)
  if (changed.length === 0 && !isDeletionNew) return 'unchanged'

  const limit = tombstoneLimit(times.orderNow, tombstoneTimeoutMs)
  const tombstones = limit === undefined ? undefined : type.dropTombstones(joined.state, limit)
  const state = tombstones === undefined ? joined.state : tombstones.state
  const recent =
    changed.length === 0 || limit === undefined ? joined.change : type.dropTombstones(joined.change, limit).state
  const recentNames = changed.length === 0 ? [] : recent === joined.change ? changed : type.names(recent)

  // Watchers must learn of a removal even if its tombstone is too old to be kept or replicated.
  const isShrunk = recent !== joined.change && current?.type === type && hides(type, current, joined.change)
  if (recentNames.length === 0 && !isDeletionNew && !isShrunk) return 'unchanged'
  // When only the deletion is new, other members need the whole value with it.
  const isWhole = recentNames.length === 0 && isDeletionNew
  const change = isWhole ? state : recent
  const delta = isShrunk ? (isWhole ? joined.state : joined.change) : change
  const full =
    removed === undefined ? delta : isWhole && !isShrunk ? removed : mergeAt(type, removed, delta, times).state
  const names = removed === undefined && !isWhole ? recentNames : type.names(full)
  const { traits, isDeletionSticky, changesInPlace } = rulesOf(type)
  const isDeletedAgain = deleted && current?.deleted && !isDeletionSticky && !changesInPlace
  const withoutRewrites = isDeletedAgain ? () => undefined : !isDeletionNew && traits.withoutRewrites
  const before = current?.type === type ? current.state : type.empty()
  const watcherChange = withoutRewrites ? withoutRewrites(full, before) : full // mutant: silent-rewrite

  const raised = (current?.highestVersion ?? retiredVersion) + 1 // mutant: raise-version
  const { version, updatedAt } =
    current && watcherChange === undefined ? current : { version: raised, updatedAt: wallNow }
  // A new key starts as expired, so that it stays hidden if it has only tombstones.
  const isExpired = current?.isExpired ?? !deleted
  const entry = new Entry({ key, type, state, version, deleted, deletedAt, updatedAt, isExpired })
  return recentNames.length > 0 || isWhole
    ? { outcome: 'stored', entry, change, names, watcherChange, tombstones, isDisplacing }
    : { outcome: 'shrunk', entry, change: delta, names: changed, watcherChange, tombstones, isDisplacing }
}

/** Returns the time before which tombstones are dropped, or `undefined` if they are kept forever. */
const tombstoneLimit = (wallNow: UnixMs, timeoutMs: number): UnixMs | undefined =>
  timeoutMs > 0 ? asUnixMs(wallNow - timeoutMs) : undefined // mutant: tombstone-limit

/** Whether `change` concerns a visible part of `current`. */
function hides(type: AnyValueType, current: Entry, change: unknown): boolean {
  const seen = new Set(type.names(current.visible))
  return type.names(change).some((name) => seen.has(name))
}
