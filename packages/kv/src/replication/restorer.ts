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

export class Restorer {
  readonly unmerged: SnapshotPairs
  readonly #replica: Replica
  readonly #graceMs: number
  /** The keys whose hints were merged, until the monotonic time from which a later removal may have been purged. */
  readonly #usedHints = new Map<string, { readonly savedAtMs: UnixMs; readonly until: number }>()
  /** For hints, the deletions of their keys that were logged when they were saved, and which they therefore follow. */
  readonly #earlierDeletions = new Map<string, number>()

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
    for (const pair of this.unmerged.hints)
      if (pair.savedAtMs === takenAt && this.#deletedAtOf(pair) > takenAt)
        this.#earlierDeletions.set(pair.key, this.#deletedAtOf(pair))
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
      if (!this.#replica.entry(pair.key) && !types.get(pair.codecId)?.isSoftState)
        this.#usedHints.set(pair.key, { savedAtMs: pair.savedAtMs, until: now + retentionMs })
      this.#restore(pair)
    }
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
      // A sticky deletion this old would remove whatever has been written since its purge.
      if (rules?.isSoftState || (pair.deleted && rules?.isDeletionSticky)) continue // mutant: merge-hint
      const mayRevive = rules !== undefined && this.#mayRevive(pair, rules)
      if (mayRevive && theirsAtMs > pair.savedAtMs) this.#withhold(pair)
      else {
        this.#restore(pair)
        if (mayRevive) effects.push({ kind: 'hint-merged', key })
      }
    }
  }

  /**
   * Withholds the hints whose key has been deleted since the save, unless the log itself corrects them. The two times
   * come from different clocks, so they do not justify dropping a value.
   */
  #takeHints(key: string | undefined): readonly SavedPair[] {
    const taken: SavedPair[] = []
    for (const pair of this.unmerged.takeHints(key)) {
      const deletedAtMs = this.#deletedAtOf(pair)
      const isDeleted = deletedAtMs > Math.max(pair.savedAtMs, this.#earlierDeletions.get(pair.key) ?? 0)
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

  /** Whether a pair would add to the stored value of its key, and an edit could have removed what it adds. */
  #mayRevive(pair: SavedPair, rules: TypeRules): boolean {
    try {
      const merged = this.#mergeEntry(pair, rules, this.#replica.entry(pair.key))
      return typeof merged !== 'string' && hasRemovableParts(rules.type, merged.entry.state, this.#replica.wallNow)
    } catch {
      // The merge reports the error.
      return false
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
