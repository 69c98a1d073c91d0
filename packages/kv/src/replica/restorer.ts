/**
 * Merges the pairs of a snapshot. A stale pair that the deletion log does not cover could revive removed data, so it is
 * held back as a "hint" until a peer sends its key, the key is written, or a grace period ends. The log covers
 * the durable entries of a ring, so those are merged at once.
 */

import { hasRemovableParts } from '../rules/states.ts'
import { asIncoming, END_OF_TIME, NEVER, type NoMerge, type TypeRules } from '../rules/type-rules.ts'
import { asUnixMs, type UnixMs } from '../types/system.ts'
import { type KvPair, pairBytes, valueBytes } from './codec.ts'
import type { Entry } from './entry.ts'
import { judgeHint, type Revived } from './hint-verdict.ts'
import type { KvOutcome, Result } from './inputs-effects.ts'
import type { Merge } from './merge.ts'
import { LARGE_VALUE_BYTES } from './reading.ts'
import type { Replica } from './replica.ts'
import { asDeleted } from './unknown-deletions.ts'
import { DEFAULT_HINT_GRACE_MS, type SavedPair, SnapshotPairs } from './unmerged-pairs.ts'

/** Whether a hint is a deleted key without `writtenAfter`. Merging it would also remove a recreated key. */
const isPurged = ({ deleted }: SavedPair, rules: TypeRules | undefined): boolean =>
  deleted && rules?.isDeletionSticky === true

export class Restorer {
  // Invariants: nothing is held before the first restore, and no hint has a type whose parts the deletion log covers.
  // The records of `#usedHints` and `#abridged` end within one retention. `#unchecked` is set only until an old peer is
  // known.
  readonly unmerged: SnapshotPairs
  readonly #replica: Replica
  readonly #graceMs: number
  /** The keys whose hints were merged, each kept for one tombstone retention (`until` is monotonic time). */
  readonly #usedHints = new Map<string, { readonly savedAtMs: UnixMs; readonly until: number }>()
  /** For each unmerged pair, the time of a deletion that preceded its value, and so must not withhold it. */
  readonly #earlierDeletions = new WeakMap<SavedPair, number>()
  /** The saved pairs that were restored without their transient entries, each kept for one tombstone retention. */
  readonly #abridged = new Map<string, { readonly pair: SavedPair; readonly until: number }>()
  /** The hints whose durable entries have been merged. */
  readonly #partlyMerged = new WeakSet<SavedPair>()
  /** The latest hint that was merged without a peer's value to check it against. Cleared by the warning about it. */
  #unchecked: { readonly key: string; readonly atMs: number } | undefined
  /** The times at which the snapshot was taken and restored. */
  #takenAtMs = Number.NEGATIVE_INFINITY
  #restoredAtMs = END_OF_TIME
  #earliestPeerStartMs = Number.POSITIVE_INFINITY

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
    for (const pair of this.unmerged.all) {
      // The saved log may have grown since an earlier process saved the pair.
      const limitMs = pair.savedAtMs === takenAt ? END_OF_TIME : pair.savedAtMs - this.#replica.retentionMs
      const knownMs = Math.min(this.#deletedAtOf(pair), limitMs)
      if (knownMs > 0) this.#earlierDeletions.set(pair, knownMs)
    }
    this.#restoreDurable()
    this.#takenAtMs = takenAt
    this.#restoredAtMs = wallNow
    if (this.unmerged.hasHints) this.#replica.keepsTombstonesUntil = now + this.#graceMs + this.#replica.retentionMs
    if (merged.some((pair) => this.unmerged.isOld(pair, wallNow))) staleData.withhold(now + this.#graceMs)
  }

  declared({ type: { codecId }, logs, hasDurableParts }: TypeRules): void {
    const { now, wallNow } = this.#replica
    for (const pair of this.unmerged.takeCodec(codecId)) {
      if (logs === 'parts' || !this.unmerged.isOld(pair, wallNow)) this.#restore(pair)
      // The peers' values were rejected while the type was undeclared, so they get another grace period.
      else if (this.unmerged.isOld(pair, this.#restoredAtMs) && this.#hadOldPeer(this.#restoredAtMs))
        this.unmerged.hint(pair, now)
      else if (!this.#isDeletedSince(pair)) this.#use(pair)
      else this.#withhold(pair)
    }
    if (logs === 'parts') for (const pair of this.unmerged.takeHintsOf(codecId)) this.#restore(pair)
    if (hasDurableParts) this.#restoreDurable()
  }

  /** Merges the durable entries of the hints. A peer that lacks one may be new, so only the log can rule it out. */
  #restoreDurable(): void {
    const { types, staleData, clock } = this.#replica
    for (const pair of this.unmerged.hints) {
      const rules = types.get(pair.codecId)
      if (!rules?.hasDurableParts || pair.deleted || this.#partlyMerged.has(pair) || this.#isDeletedSince(pair))
        continue
      const { type } = rules
      try {
        const state = type.decode(valueBytes(pair))
        // The snapshot may have been saved by a release that did not log these removals.
        staleData.record(pair.key, { type, state, deletedAt: NEVER }, undefined, clock.times.plausibleNow)
        const durable = type.onlyDurable!(state)
        if (durable === undefined) continue
        this.#restore({ ...pair, value: type.encode(durable) })
        this.#partlyMerged.add(pair)
        staleData.restoredOld(pair.savedAtMs)
      } catch {
        // The merge of the whole hint reports the error.
      }
    }
  }

  /** Merges the hints of a key, or all hints. */
  useHints(key?: string): void {
    for (const pair of this.#takeHints(key)) this.#use(pair)
  }

  /** Merges a stale pair without having compared it with a peer's value. */
  #use(pair: SavedPair): void {
    const rules = this.#replica.types.get(pair.codecId)
    if (isPurged(pair, rules)) return this.#logDeletion(pair, rules!)
    if (rules && !rules.isSoftState) {
      if (!this.#replica.entry(pair.key)) this.#noteRestored(pair.key, pair.savedAtMs)
      if (!pair.deleted) this.#unchecked = { key: pair.key, atMs: this.#replica.wallNow }
    }
    this.#restore(pair)
    this.#reportUnchecked()
  }

  #noteRestored(key: string, savedAtMs: UnixMs): void {
    this.#usedHints.set(key, { savedAtMs, until: this.#replica.now + this.#replica.retentionMs })
  }

  /** Logs a saved deletion, which a stored log may lack, so that other members withhold their stale values. */
  #logDeletion({ key, updateTimeMs: deletedAt }: SavedPair, { type }: TypeRules): void {
    const { staleData, clock } = this.#replica
    staleData.record(key, { type, state: undefined, deletedAt }, undefined, clock.times.plausibleNow)
  }

  /** Called with the start time of each peer that joins. */
  peerStarted(atMs: number): void {
    this.#earliestPeerStartMs = Math.min(this.#earliestPeerStartMs, atMs)
    this.#reportUnchecked()
  }

  /** Whether a peer had run for long enough, by this time, to have purged a removal. */
  #hadOldPeer(atMs: number): boolean {
    return this.#earliestPeerStartMs + this.#replica.retentionMs < atMs
  }

  #reportUnchecked(): void {
    if (this.#unchecked === undefined || !this.#hadOldPeer(this.#unchecked.atMs)) return
    this.#replica.effects.push({ kind: 'hint-merged', key: this.#unchecked.key })
    this.#unchecked = undefined
  }

  /** Returns the time of a key's stale snapshot, if the key still has the tombstones of all removals since then. */
  savedAtOf(key: string, now: number): UnixMs | undefined {
    const used = this.#usedHints.get(key)
    if (used && now >= used.until) this.#usedHints.delete(key)
    return used && now < used.until ? used.savedAtMs : undefined
  }

  /** Returns the whole saved pair of a key whose transient entries were recently left out. */
  unabridged(key: string): SavedPair | undefined {
    this.dropExpired()
    return this.#abridged.get(key)?.pair
  }

  dropExpired(): void {
    for (const [key, { until }] of this.#abridged) if (this.#replica.now >= until) this.#abridged.delete(key)
  }

  /** Settles the hints of a key after a peer's value has been stored, as {@link judgeHint} decides. */
  peerHas({ key, savedAtMs: peerSavedAtMs = END_OF_TIME }: KvPair): void {
    const hints = this.#takeHints(key)
    const isPeerOutdated = peerSavedAtMs + this.#replica.retentionMs < this.#takenAtMs
    // With no hint to compare it with, any part of an outdated value may be one that this member has removed.
    let isDoubtful = isPeerOutdated && hints.length === 0
    for (const pair of hints) {
      const rules = this.#replica.types.get(pair.codecId)
      const { action, doubt } = judgeHint({
        kind: rules?.isSoftState ? 'soft-state' : isPurged(pair, rules) ? 'deletion' : 'value',
        isPeerOlder: peerSavedAtMs <= pair.savedAtMs,
        isPeerOutdated,
        hasPeerMore: () => rules !== undefined && !this.#covers(pair, rules),
        wouldRevive: () => (rules ? this.#revivedBy(pair, rules) : 'nothing'),
      })
      if (doubt) isDoubtful = true
      if (action === 'withhold') this.#withhold(pair)
      if (action === 'log-deletion' || action === 'delete') this.#logDeletion(pair, rules!)
      // Two stale values merge into one that is as stale as the later of them, which further peers must know.
      if (action === 'merge' && peerSavedAtMs < END_OF_TIME)
        this.#noteRestored(key, asUnixMs(Math.max(peerSavedAtMs, pair.savedAtMs)))
      if (action === 'merge' || action === 'delete') this.#restore(pair)
    }
    if (isDoubtful) this.#replica.effects.push({ kind: 'hint-merged', key })
  }

  /** Whether a saved pair has everything that is stored under its key. */
  #covers(pair: SavedPair, { type }: TypeRules): boolean {
    try {
      const { state } = this.#replica.entry(pair.key)!
      return type.merge(type.decode(valueBytes(pair)), state, this.#replica.wallNow).change === undefined
    } catch {
      return false
    }
  }

  /** Removes and returns the hints to merge. Those of deleted keys are withheld, since they may hold later writes. */
  #takeHints(key: string | undefined): readonly SavedPair[] {
    const taken: SavedPair[] = []
    for (const pair of this.unmerged.takeHints(key))
      if (this.#isDeletedSince(pair)) this.#withhold(pair)
      else taken.push(pair)
    return taken
  }

  /** Whether a pair's key has a deletion that its member did not know of, and that the log cannot apply to it. */
  #isDeletedSince(pair: SavedPair): boolean {
    if (pair.deleted || this.#replica.types.get(pair.codecId)?.logs !== 'nothing') return false
    return this.#deletedAtOf(pair) > (this.#earlierDeletions.get(pair) ?? 0)
  }

  #deletedAtOf({ key }: KvPair): number {
    return this.#replica.staleData.keyDeletedAt(key, this.#replica.wallNow)
  }

  #withhold(pair: SavedPair): void {
    this.unmerged.withhold(pair)
    this.#replica.effects.push({ kind: 'hint-withheld', key: pair.key })
  }

  #revivedBy(pair: SavedPair, rules: TypeRules): Revived {
    try {
      const merged = this.#mergeEntry(pair, rules, this.#replica.entry(pair.key))
      if (typeof merged === 'string') return 'nothing'
      const { type, state, deleted } = merged.entry
      return hasRemovableParts(type, state, this.#replica.wallNow) ? 'removable' : deleted ? 'nothing' : 'grow-only'
    } catch {
      // The merge reports the error.
      return 'nothing'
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
    // The pair remains the only saved copy of its data if the result cannot be encoded.
    if (current && !rules.isPackable) merged.entry.savedPair(() => this.unmerged.keep(pair))
    replica.record(merged, current)
    if (current === undefined && pair.value.length < LARGE_VALUE_BYTES && rules.isPackable) merged.entry.pack()
    replica.store(merged, 'snapshot', replica.maySend(pair.codecId) ? pairBytes(pair) : 0)
    replica.foreign.restored(pair, merged.names)
    replica.applyLog(pair.key)
    if (pair.deleted && rules.guardsRecreatedKeys) replica.expire(pair.key)
    return merged.outcome
  }

  /** Merges a pair as if a peer had sent it, except that deleted keys are also created. */
  #mergeEntry(pair: SavedPair, rules: TypeRules, current: Entry | undefined): Merge | NoMerge {
    const { wallNow } = this.#replica
    const { key, deleted, updateTimeMs: deletedAt } = pair
    const { type } = rules
    const isDeletedKey = current === undefined && deleted
    const whole = type.decode(valueBytes(pair))
    const saved = type.withoutTransient?.(whole) ?? whole
    if (saved !== whole && (current === undefined || this.#partlyMerged.has(pair)) && !deleted)
      this.#abridged.set(key, { pair, until: this.#replica.now + this.#replica.retentionMs })
    const latest = rules.restoreTime(wallNow, pair.savedAtMs)
    const state = type.implausible?.(saved, latest).length ? (type.withoutImplausible?.(saved, latest) ?? saved) : saved
    const incoming = asIncoming(type, state, deleted && !isDeletedKey, deletedAt)
    const merged = this.#replica.mergeEntry(key, current, incoming)
    if (current !== undefined || typeof merged === 'string' || !rules.isDeletionSticky) return merged
    // A restart must not postpone the purge, because the other members may have recreated the key.
    const updatedAt = rules.guardsRecreatedKeys && pair.savedAtMs < wallNow ? pair.savedAtMs : wallNow
    return this.#replica
      .deletionsFor(rules)
      .applyAfter(isDeletedKey ? asDeleted(merged, deletedAt, updatedAt) : merged, wallNow)
  }
}
