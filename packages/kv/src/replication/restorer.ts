/** Merges the pairs of a snapshot, each as soon as its age and its type allow. */

import type { UnixMs } from '../contract/system.ts'
import { asUnixMs } from '../contract/system.ts'
import { hasRemovableParts } from '../rules/states.ts'
import type { NoMerge, TypeRules } from '../rules/type-rules.ts'
import { END_OF_TIME } from '../rules/type-rules.ts'
import type { KvPair } from './codec.ts'
import { pairBytes, valueBytes } from './codec.ts'
import type { Entry } from './entry.ts'
import type { KvOutcome } from './inputs-effects.ts'
import type { Merge } from './merge.ts'
import { mergeEntry } from './merge.ts'
import { LARGE_VALUE_BYTES } from './reading.ts'
import type { Replica, Result } from './replica.ts'
import { asDeleted } from './unknown-deletions.ts'
import type { SavedPair } from './unmerged-pairs.ts'
import { DEFAULT_HINT_GRACE_MS, SnapshotPairs } from './unmerged-pairs.ts'

/** Whether a hint is a sticky deletion, which would remove whatever has been written since its purge. */
const isPurged = ({ deleted }: SavedPair, rules: TypeRules | undefined): boolean =>
  deleted && rules?.isDeletionSticky === true

export class Restorer {
  readonly unmerged: SnapshotPairs
  readonly #replica: Replica
  readonly #graceMs: number
  /** The keys whose hints were merged, until the monotonic time from which a later removal may have been purged. */
  readonly #usedHints = new Map<string, { readonly savedAtMs: UnixMs; readonly until: number }>()
  /** For hints, the deletions of their keys that were logged when they were saved, and which they therefore follow. */
  readonly #earlierDeletions = new Map<string, number>()
  /** The key of a hint that was merged without a peer's value, until that has been reported. */
  #uncheckedKey: string | undefined
  /** Since when a peer must have run to have purged a removal that the restored snapshot lacks. */
  #oldPeerSinceMs = Number.NEGATIVE_INFINITY
  #hasOldPeer = false

  constructor(replica: Replica, graceMs: number = DEFAULT_HINT_GRACE_MS) {
    this.#replica = replica
    this.#graceMs = graceMs
    this.unmerged = new SnapshotPairs(replica.retentionMs, graceMs)
  }

  restore(pairs: readonly KvPair[], takenAt: UnixMs): void {
    const { types, staleData, now, wallNow } = this.#replica
    // Use the later time, so that the saved log survives a start with a clock that is far behind.
    const latest = asUnixMs(Math.max(wallNow, takenAt))
    for (const { deletionLog } of pairs) if (deletionLog) this.#replica.mergeLog(deletionLog, 'snapshot', latest)
    const values = pairs.filter(({ deletionLog }) => deletionLog === undefined)
    const merged = this.unmerged.add(values, takenAt, now, wallNow, (codecId) => types.get(codecId)?.logs === 'parts')
    for (const pair of merged) this.#restore(pair)
    for (const pair of this.unmerged.hints) {
      // The saved log may have grown since an earlier process saved the pair.
      const limitMs = pair.savedAtMs === takenAt ? END_OF_TIME : pair.savedAtMs - this.#replica.retentionMs
      const knownMs = Math.min(this.#deletedAtOf(pair), limitMs)
      if (knownMs > 0) this.#earlierDeletions.set(pair.key, knownMs)
    }
    this.#oldPeerSinceMs = wallNow - this.#replica.retentionMs
    if (this.unmerged.hasHints) this.#replica.keepsTombstonesUntil = now + this.#graceMs + this.#replica.retentionMs
    if (merged.some((pair) => this.unmerged.isOld(pair, wallNow))) staleData.withhold(now + this.#graceMs)
  }

  declared({ type: { codecId }, logs }: TypeRules): void {
    for (const pair of this.unmerged.takeCodec(codecId)) this.#restore(pair)
    if (logs === 'parts') for (const pair of this.unmerged.takeHintsOf(codecId)) this.#restore(pair)
  }

  /** Merges the hints of a key, or all hints. */
  useHints(key?: string): void {
    const { types, now, retentionMs } = this.#replica
    for (const pair of this.#takeHints(key)) {
      const rules = types.get(pair.codecId)
      if (isPurged(pair, rules)) continue
      if (!rules?.isSoftState) {
        if (!this.#replica.entry(pair.key))
          this.#usedHints.set(pair.key, { savedAtMs: pair.savedAtMs, until: now + retentionMs })
        if (rules && !pair.deleted) this.#uncheckedKey ??= pair.key
      }
      this.#restore(pair)
    }
    this.#reportUnchecked()
  }

  /** Called with the start time of each peer that joins. */
  peerStarted(atMs: number): void {
    this.#hasOldPeer ||= atMs < this.#oldPeerSinceMs
    this.#reportUnchecked()
  }

  #reportUnchecked(): void {
    if (!this.#hasOldPeer || this.#uncheckedKey === undefined) return
    this.#replica.effects.push({ kind: 'hint-merged', key: this.#uncheckedKey })
    this.#uncheckedKey = undefined
  }

  /** Returns the time of a key's stale snapshot, if the key still has the tombstones of all removals since then. */
  savedAtOf(key: string, now: number): UnixMs | undefined {
    const used = this.#usedHints.get(key)
    if (used && now >= used.until) this.#usedHints.delete(key)
    return used && now < used.until ? used.savedAtMs : undefined
  }

  /**
   * Called when a peer's pair has been stored. The hints of its key are merged too. One that could revive removed
   * entries is withheld, unless the peer has just restored a snapshot that is no newer, and so cannot have removed
   * them.
   */
  peerHas({ key, savedAtMs: theirsAtMs = END_OF_TIME }: KvPair): void {
    const { types, effects } = this.#replica
    for (const pair of this.#takeHints(key)) {
      const rules = types.get(pair.codecId)
      if (rules?.isSoftState) continue // mutant: merge-hint
      const isPeerOlder = theirsAtMs <= pair.savedAtMs
      if (isPurged(pair, rules)) {
        if (isPeerOlder) this.#deleteRestored(pair, rules!)
        continue
      }
      const added = rules && this.#added(pair, rules)
      const mayRevive = added !== undefined && hasRemovableParts(added.type, added.state, this.#replica.wallNow)
      if (mayRevive && !isPeerOlder) this.#withhold(pair)
      else {
        this.#restore(pair)
        // Older releases do not log the deletion of such a key.
        const mayUndelete = added?.deleted === false && rules?.logs === 'nothing' && !isPeerOlder
        if (mayRevive || mayUndelete) effects.push({ kind: 'hint-merged', key })
      }
    }
  }

  /** Applies a saved deletion to a value from an earlier snapshot, unless that has been written to since. */
  #deleteRestored(pair: SavedPair, { type }: TypeRules): void {
    const { key } = pair
    try {
      const { state } = this.#replica.entry(key)!
      if (type.merge(type.decode(valueBytes(pair)), state, this.#replica.wallNow).change === undefined)
        return this.#restore(pair)
    } catch {
      // Without the comparison, there is no proof that the deletion covers the value.
    }
    this.#replica.effects.push({ kind: 'hint-merged', key })
  }

  /**
   * Withholds the hints whose key has a deletion that their member did not know of, unless the log itself corrects
   * them. The member may have written after that deletion, so this does not justify dropping a value.
   */
  #takeHints(key: string | undefined): readonly SavedPair[] {
    const taken: SavedPair[] = []
    for (const pair of this.unmerged.takeHints(key)) {
      const isDeleted = !pair.deleted && this.#deletedAtOf(pair) > (this.#earlierDeletions.get(pair.key) ?? 0)
      if (isDeleted && this.#replica.types.get(pair.codecId)?.logs === 'nothing') this.#withhold(pair)
      else taken.push(pair)
    }
    return taken
  }

  #deletedAtOf({ key }: KvPair): number {
    return this.#replica.staleData.keyDeletedAt(key, this.#replica.wallNow)
  }

  #withhold(pair: SavedPair): void {
    this.unmerged.withhold(pair)
    this.#replica.effects.push({ kind: 'hint-withheld', key: pair.key })
  }

  /** Returns the entry that a pair would result in, if it would add to the stored value of its key. */
  #added(pair: SavedPair, rules: TypeRules): Entry | undefined {
    try {
      const merged = this.#mergeEntry(pair, rules, this.#replica.entry(pair.key))
      return typeof merged === 'string' ? undefined : merged.entry
    } catch {
      // The merge reports the error.
      return undefined
    }
  }

  /** Merges a pair without replicating it. A pair that cannot be merged is kept for the next snapshot. */
  #restore(pair: SavedPair): void {
    const { key, codecId } = pair
    const rules = this.#replica.types.get(codecId)
    if (rules === undefined) return this.unmerged.keep(pair)
    let result: Result
    try {
      result = { outcome: this.#merge(pair, rules) }
    } catch (cause) {
      result = { outcome: 'decode-failed', cause }
    }
    if (result.outcome === 'decode-failed' || result.outcome === 'type-mismatch') this.unmerged.keep(pair)
    this.#replica.effects.push({ kind: 'received', key, codecId, channel: 'snapshot', ...result })
  }

  /** Propagates errors from the value type. */
  #merge(pair: SavedPair, rules: TypeRules): KvOutcome {
    const replica = this.#replica
    const current = replica.entry(pair.key)
    const merged = this.#mergeEntry(pair, rules, current)
    if (typeof merged === 'string') return merged
    if (rules.logs === 'parts' && this.unmerged.isOld(pair, replica.wallNow))
      replica.staleData.restoredOld(pair.savedAtMs)
    replica.record(merged, current)
    if (current === undefined && pair.value.length < LARGE_VALUE_BYTES && rules.isPackable) merged.entry.pack()
    replica.store(merged, 'snapshot', replica.maySend(pair.codecId) ? pairBytes(pair) : 0)
    replica.applyLog(pair.key)
    return merged.outcome
  }

  /** Merges a pair as if a peer had sent it, except that deleted keys are also created. */
  #mergeEntry(pair: SavedPair, rules: TypeRules, current: Entry | undefined): Merge | NoMerge {
    const { deletions, clock, wallNow } = this.#replica
    const { key, deleted, updateTimeMs: deletedAt } = pair
    const { type } = rules
    const isDeletedKey = current === undefined && deleted
    const saved = type.decode(valueBytes(pair))
    const latest = rules.restoreTime(wallNow, pair.savedAtMs)
    const state = type.implausible?.(saved, latest).length ? (type.withoutImplausible?.(saved, latest) ?? saved) : saved
    const given = {
      type,
      state,
      mode: 'merge',
      writer: undefined,
      deleted: deleted && !isDeletedKey,
      deletedAt,
    } as const
    const incoming = current === undefined ? deletions.applyBefore(key, given, wallNow) : given
    const merged = mergeEntry(key, current, incoming, rules.timesOf(clock.times), this.#replica.mergeTimeoutOf(rules))
    if (current !== undefined || typeof merged === 'string' || !rules.isDeletionSticky) return merged
    return deletions.applyAfter(isDeletedKey ? asDeleted(merged, deletedAt) : merged, wallNow)
  }
}
