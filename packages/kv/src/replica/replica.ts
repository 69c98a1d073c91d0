/**
 * The data of one store, and the single path by which it changes: merge, admit, log, store, notify and broadcast. Local
 * edits, received pairs and snapshots all end here.
 */

import { ForeignEntries } from '../dskit/foreign-entries.ts'
import { rulesOf } from '../rules/resolve.ts'
import type { Incoming, NoMerge, TypeRules } from '../rules/type-rules.ts'
import { asIncoming, DEFAULT_TOMBSTONE_TIMEOUT_MS, NEVER } from '../rules/type-rules.ts'
import type { KvMachineOptions } from '../types/options.ts'
import { asUnixMs, type UnixMs } from '../types/system.ts'
import type { AnyValueType } from '../types/value-type.ts'
import { Capacity, MAX_SENT_STATE_BYTES } from './capacity.ts'
import { encodePooledPair, isAllOf, MAX_STATE_PAIRS } from './codec.ts'
import { placeOf } from './digests.ts'
import { EntryTable, type Swept } from './entries.ts'
import { Entry, pairOf } from './entry.ts'
import type { KvEffect, PairChannel, RemotePair, Result } from './inputs-effects.ts'
import { type Merge, mergeEntry } from './merge.ts'
import { type ChangeNote, type ChangeOrigin, PendingChanges } from './pending-changes.ts'
import { correctionItem, correctionPair, StaleData } from './stale-data.ts'
import { StoreClock } from './store-clock.ts'
import { type Absence, asDeleted, Deletions, untypedDeletion } from './unknown-deletions.ts'

/** Default key limit of a store. For comparison, Mimir's HA tracker uses tens of thousands of keys. @limit */
export const DEFAULT_MAX_KEYS = 262_144

/** Default retention for a deleted key. dskit's 30 s is shorter than the push/pull interval of a large cluster. */
export const DEFAULT_OBSOLETE_TIMEOUT_MS = 5 * 60_000

export class Replica {
  // Invariant: the type of every entry is in `types`, and `notifyAt` is set while changes are pending.
  /** The rules of the declared types, by codec id. */
  readonly types = new Map<string, TypeRules>()
  readonly clock: StoreClock = new StoreClock()
  readonly entries: EntryTable
  readonly staleData: StaleData
  readonly deletions: Deletions
  readonly foreign: ForeignEntries = new ForeignEntries(this)
  readonly tombstoneTimeoutOf: (type: AnyValueType) => number
  /** The shortest time for which every kind of removal leaves a tombstone. */
  readonly retentionMs: number
  readonly maySend: (codecId: string) => boolean
  /** The changes that wait for the notify interval to end at `notifyAt`. */
  readonly pendingChanges: PendingChanges = new PendingChanges()
  notifyAt: number | undefined
  /**
   * Monotonic time until which merges keep old tombstones of the types that the deletion log does not cover. A member
   * that has restored an earlier snapshot has yet to learn of those removals.
   */
  keepsTombstonesUntil: number = Number.NEGATIVE_INFINITY
  isStopped = false
  /** The monotonic time of the input being handled. `wallNow` and `effects` also belong to that input. */
  now = 0
  wallNow: UnixMs = asUnixMs(0)
  effects: KvEffect[] = []
  readonly capacity: Capacity
  readonly #notifyIntervalMs: number
  /** Kept apart from `deletions`, so that they do not apply again if the clock is set back. */
  readonly #purgedDeletions: Deletions
  /** Kept apart from `deletions`, so that the deletion of an application's key never applies to a ring. */
  readonly #softStateDeletions: Deletions

  constructor(options: KvMachineOptions) {
    const {
      leftIngestersTimeoutMs = DEFAULT_TOMBSTONE_TIMEOUT_MS,
      obsoleteEntriesTimeoutMs: purgeAfterMs = DEFAULT_OBSOLETE_TIMEOUT_MS,
    } = options
    this.tombstoneTimeoutOf = (type) => rulesOf(type).tombstoneTimeoutMs(leftIngestersTimeoutMs, purgeAfterMs)
    this.retentionMs = Math.min(leftIngestersTimeoutMs || Infinity, purgeAfterMs || Infinity)
    this.maySend = options.maySend ?? (() => true)
    this.entries = new EntryTable(purgeAfterMs, this.tombstoneTimeoutOf, this.clock)
    this.entries.retiredVersion = options.versionBase ?? 0
    this.staleData = new StaleData(this.tombstoneTimeoutOf)
    this.deletions = new Deletions(purgeAfterMs)
    this.#purgedDeletions = new Deletions(purgeAfterMs)
    this.#softStateDeletions = new Deletions(purgeAfterMs)
    const maxKeys = Math.min(options.maxKeys ?? DEFAULT_MAX_KEYS, MAX_STATE_PAIRS)
    const maxBytes = options.maxStateBytes ?? MAX_SENT_STATE_BYTES
    this.capacity = new Capacity(maxKeys, maxBytes, this.entries, (key) => this.purged(key))
    this.#notifyIntervalMs = options.notifyIntervalMs ?? 0
  }

  entry(key: string): Entry | undefined {
    return this.entries.byKey.get(key)
  }

  /** Expires a key ahead of the timer, which may be late, so that no merge or edit sees expired parts. */
  expire(key: string): void {
    if (this.entries.needsSweep(key, this.wallNow)) this.report(this.entries.sweepKey(key, this.now, this.wallNow))
  }

  /** Returns the stored state of a key, if it has the given type. */
  knownState(type: AnyValueType, key: string): unknown {
    const entry = this.entries.byKey.get(key)
    return entry?.type === type ? entry.state : undefined
  }

  /** The entry of a key if it is known to have exactly this value. */
  storedAs(type: AnyValueType, key: string, value: Uint8Array): Entry | undefined {
    const entry = this.entries.byKey.get(key)
    return entry?.type === type && entry.isEncodedAs(value) ? entry : undefined
  }

  mergeLog(log: Uint8Array, channel: PairChannel, wallNow: UnixMs, collected?: Set<number>): void {
    const places = this.staleData.log.merge(log, wallNow)
    if (places === undefined) {
      const cause = new Error(`invalid deletion log length: ${log.length} bytes`)
      this.effects.push({ kind: 'received', key: '', codecId: '', channel, outcome: 'malformed', cause })
    } else if (collected) for (const place of places) collected.add(place)
    else if (places.size > 0) {
      const keys = [...this.entries.byKey.keys()].filter((key) => places.has(placeOf(key)))
      this.effects.push({ kind: 'log-changed', keys })
    }
  }

  /**
   * Applies the deletion log to a key, and replicates the resulting tombstones for members without a log. Unless
   * `isAfterValues` says that the sender's values have been merged, it spares set elements that were added again.
   */
  applyLog(key: string, isAfterValues = false): void {
    const current = this.entry(key)
    if (current === undefined) return
    try {
      const awaiting = isAfterValues ? undefined : current
      const correction = this.staleData.correctionOf(key, current, this.clock.logNow, awaiting)
      if (correction === undefined) return
      const pair = correctionPair(key, correction)
      const incoming = asIncoming(correction.type, correction.state, pair.deleted, correction.deletedAt)
      this.merge(key, incoming, 'relayed', { pair, channel: 'full-state', source: 'repair' }, false)
    } catch (cause) {
      this.effects.push({ kind: 'type-failed', failure: { key, codecId: current.type.codecId, cause } })
    }
  }

  /**
   * Merges a state into a key. `received` is the pair that carried the state, or `undefined` for a local edit.
   * `isWhole` is true if `incoming` is that pair's complete value.
   */
  merge(
    key: string,
    given: Incoming,
    broadcastClass: 'local' | 'relayed',
    received?: RemotePair,
    isWhole = true,
  ): Result {
    const current = this.entry(key)
    const incoming = given.deleted && current ? this.#asDeletionOf(current, given) : given
    if (incoming.deleted && received && current && this.#mayBeRecreated(current, incoming))
      return { outcome: 'unchanged' }
    let merged: Merge | NoMerge
    try {
      merged = this.mergeEntry(key, current, incoming)
      const problem = typeof merged === 'string' ? undefined : merged.entry.type.tooLarge?.(merged.entry.state)
      if (problem !== undefined) return { outcome: 'merge-failed', cause: new Error(problem) }
    } catch (cause) {
      return { outcome: 'merge-failed', cause }
    }
    if (typeof merged === 'string') {
      if (current === undefined && incoming.deleted)
        this.deletionsFor(rulesOf(incoming.type)).add(key, incoming.deletedAt, this.wallNow)
      return { outcome: merged }
    }
    const noKey = current === undefined ? this.capacity.admitKey(merged.entry) : undefined
    if (noKey) return noKey
    const { rules } = merged.entry
    if (rules.guardsRecreatedKeys && current?.type !== rules.type) {
      const deletedAt = this.pendingDeletionOf(key)
      if (deletedAt !== undefined) merged = asDeleted(merged, deletedAt)
    } else if (current === undefined && received) merged = this.deletionsFor(rules).applyAfter(merged, this.wallNow)
    const source = isWhole && incoming === given && merged.change === incoming.state ? received : undefined
    let payload: Uint8Array | undefined
    let sizeBytes = 0
    try {
      if (this.#isSent(merged)) {
        const value = source?.pair.value ?? merged.entry.rules.encodeBorrowed(merged.change)
        payload = payloadOf(merged.entry, value, source)
        sizeBytes = value.length
      }
    } catch (cause) {
      // Reject a local edit that cannot be encoded. A peer's change is kept, although this member cannot forward it.
      if (received === undefined) return { outcome: 'encode-failed', cause }
      this.effects.push({ kind: 'broadcast-dropped', key, cause })
    }
    const { entry, names, change, outcome, watcherChange } = merged
    const isRewrite = watcherChange === undefined
    const refusal = payload && !received && !isRewrite ? this.capacity.admitEdit(merged, payload.length) : undefined
    if (refusal) return refusal
    if (payload && received && this.entries.evictableCount > 0) this.capacity.makeRoom(entry, payload.length)
    if (!received) this.record(merged, current)
    if (payload && change === entry.state && !entry.pack(payload, sizeBytes) && !received)
      entry.cache(payload, sizeBytes)
    this.store(merged, received ? 'remote' : 'local', payload?.length ?? 0)
    if (!received) this.foreign.edited(key, names, current)
    if (payload !== undefined) {
      const { version } = entry
      const part = received ? undefined : rules.coalescible(entry, change)
      const item = { key, names, version, class: broadcastClass, payload, part } // mutant: spread-change
      this.effects.push({
        kind: 'broadcast',
        item,
        source: received ? (received.source ?? 'unrouted') : 'local',
        isDisseminated: received?.isDisseminated,
      })
    }
    if (isRewrite && !received) return { outcome: 'unchanged' }
    return { outcome, change: incoming.deleted ? change : watcherChange }
  }

  /**
   * Repeats the purged deletions of custom types without `writtenAfter` that a returning member has missed. Its copy of
   * such a key can arrive before or after this call, and is indistinguishable from a recreated one.
   */
  repeatDeletions(absence: Absence): void {
    for (const [key, deletedAt] of this.#purgedDeletions.reinstate(absence, this.wallNow)) {
      const entry = this.entry(key)
      if (entry === undefined || entry.deleted || !entry.rules.guardsRecreatedKeys) continue
      const { type, state } = entry
      this.merge(key, asIncoming(type, state, true, deletedAt), 'local')
    }
  }

  #mayBeRecreated({ key, rules, deleted }: Entry, { deletedAt }: Incoming): boolean {
    if (!rules.guardsRecreatedKeys || deleted) return false
    return this.entries.purges.isVoid(deletedAt, this.wallNow, this.#purgedDeletions.has(key, deletedAt))
  }

  /** The remembered deletions of unknown keys that apply to a type. */
  deletionsFor({ isSoftState }: TypeRules): Deletions {
    return isSoftState ? this.#softStateDeletions : this.deletions
  }

  /** Returns the time of the deletion that removes any value of a custom type without `writtenAfter` from a key. */
  pendingDeletionOf(key: string): UnixMs | undefined {
    const entry = this.entry(key)
    if (entry === undefined)
      return this.deletions.timeOf(key, this.wallNow) ?? this.#purgedDeletions.reinstatedTimeOf(key, this.wallNow)
    const { deleted, deletedAt, rules } = entry
    return deleted && (rules.isDeletionSticky || this.deletions.isRecent(deletedAt, this.wallNow))
      ? deletedAt
      : undefined
  }

  /** Converts a recent deletion of another type, so that it applies to a custom type without `writtenAfter`. */
  #asDeletionOf({ type, rules, state }: Entry, deletion: Incoming): Incoming {
    const { deletedAt } = deletion
    if (!rules.guardsRecreatedKeys || rulesOf(deletion.type).isDeletionSticky) return deletion
    return this.deletions.isRecent(deletedAt, this.wallNow) ? asIncoming(type, state, true, deletedAt) : deletion
  }

  /**
   * Deletes a key that this store does not have. That needs no entry: the deletion log removes the writes that arrive
   * later, and the members that have the key apply the broadcast.
   */
  deleteUnknown(key: string, deletedAt: UnixMs): void {
    const deletion = untypedDeletion(deletedAt)
    this.deletions.add(key, deletedAt, this.wallNow)
    this.staleData.record(key, deletion, undefined, this.clock.times.plausibleNow)
    if (this.isStopped || !this.maySend(deletion.type.codecId)) return
    this.effects.push({ kind: 'broadcast', item: correctionItem(key, correctionPair(key, deletion)), source: 'local' })
  }

  /** The age from which a merge drops tombstones, or 0 if it keeps them. */
  #mergeTimeoutOf({ type, logs, isSoftState }: TypeRules): number {
    const isKept = this.now < this.keepsTombstonesUntil && logs !== 'parts' && !isSoftState
    return isKept ? 0 : this.tombstoneTimeoutOf(type)
  }

  /** Computes the merged entry without storing it. Propagates errors from the value type. */
  mergeEntry(key: string, current: Entry | undefined, given: Incoming): Merge | NoMerge {
    const { type, known } = given
    const rules = rulesOf(type)
    const times = rules.timesOf(this.clock.times)
    const incoming = current === undefined ? this.deletions.applyBefore(key, given, this.wallNow) : given
    const merged = mergeEntry(key, current, incoming, times, this.#mergeTimeoutOf(rules), this.entries.retiredVersion)
    if (known === undefined || rules.usesMergeContext) return merged
    // A custom type may ignore the merge context. If a logged deletion would remove its edit, merge again with a later
    // timestamp.
    const coveredAt = (result: Merge | NoMerge): number | undefined =>
      typeof result === 'string'
        ? undefined
        : this.staleData.coveredAt(key, result.entry, result.change, times.plausibleNow)
    const afterMs = coveredAt(merged)
    if (afterMs === undefined) return merged
    const later = { ...incoming, known: { ...known, afterMs: Math.max(afterMs, known.afterMs) } }
    const again = mergeEntry(key, current, later, times, this.#mergeTimeoutOf(rules), this.entries.retiredVersion)
    // Reject an edit that the log would still remove, unless the type is like a counter, whose entries can be removed
    // concurrently.
    return rules.changesInPlace || coveredAt(again) === undefined ? again : 'deleted'
  }

  /** Removes the deleted keys that are due. */
  purge(): void {
    for (const { key } of this.entries.purge(this.now)) this.purged(key)
  }

  /** Removes a key from this store only. */
  remove(key: string): void {
    this.entries.remove(key)
    this.purged(key)
  }

  /** Replaces a value in this store only, without a merge. `change` is reported to watchers. */
  overwrite(before: Entry, state: unknown, change: unknown): void {
    const entry = new Entry({ ...before, state, version: before.highestVersion + 1, updatedAt: this.wallNow })
    this.entries.set(entry, undefined, 0, this.now, this.wallNow)
    this.#notify(entry, change, 'remote')
  }

  purged(key: string): void {
    this.foreign.purged(key)
    this.effects.push({ kind: 'purged', key })
  }

  /** Turns sweep results into effects. Expiries are not replicated, because every member expires values itself. */
  report(results: readonly Swept[]): void {
    for (const swept of results) {
      const { key, type, rules, deleted, deletedAt } = swept.entry
      if (swept.kind === 'purged' && deleted && rules.guardsRecreatedKeys)
        this.#purgedDeletions.add(key, deletedAt, this.wallNow)
      if (swept.kind === 'purged') this.purged(key)
      else if (swept.kind === 'failed')
        this.effects.push({ kind: 'type-failed', failure: { key, codecId: type.codecId, cause: swept.cause } })
      else {
        if (swept.change !== undefined) this.#notify(swept.entry, swept.change, 'expiry') // mutant: notify-expiry
        // If setting the clock back has revived an expired entry, check the deletion log: the entry may have been
        // deleted in the meantime.
        if (swept.change !== undefined && swept.isSetBack) this.applyLog(key)
      }
    }
  }

  /** Logs the deletions in a local edit or a restored pair. */
  record({ entry: { key, type, rules, deletedAt }, change, watcherChange }: Merge, before: Entry | undefined): void {
    try {
      const state = rules.changesInPlace ? watcherChange : change
      this.staleData.record(key, { type, state, deletedAt }, before, this.clock.times.plausibleNow)
    } catch (cause) {
      this.effects.push({ kind: 'type-failed', failure: { key, codecId: type.codecId, cause } })
    }
  }

  store({ entry, tombstones, watcherChange, isDisplacing }: Merge, origin: ChangeOrigin, addedBytes: number): void {
    const { key, type } = entry
    if (isDisplacing)
      this.effects.push({ kind: 'displaced', key, lost: this.entry(key)!.type.codecId, kept: type.codecId })
    this.entries.set(entry, tombstones, addedBytes, this.now, this.wallNow)
    // After a rewrite, the new state carries the decoded values that the application may hold.
    if (watcherChange === undefined) this.entries.decoded.read(entry)
    else this.#notify(entry, watcherChange, origin)
  }

  /** Whether the change of a merge is replicated. */
  #isSent({ entry, outcome }: Merge): boolean {
    return outcome === 'stored' && !this.isStopped && this.maySend(entry.type.codecId)
  }

  #notify({ key, type, version, deleted }: Entry, change: unknown, origin: ChangeOrigin): void {
    const note: ChangeNote = { key, type, change, version, deleted, origin }
    if (this.#notifyIntervalMs <= 0) return void this.effects.push({ kind: 'notify', note })
    this.pendingChanges.add(note, this.wallNow)
    this.notifyAt ??= this.now + this.#notifyIntervalMs
  }
}

/**
 * Encodes a change for replication. `received` is the pair that it arrived in, if the change is all of that pair's
 * value.
 */
function payloadOf(entry: Entry, value: Uint8Array, received: RemotePair | undefined): Uint8Array {
  if (received === undefined) return encodePooledPair(pairOf(entry, value))
  const { pair, message } = received
  const isUnchanged = entry.deletedAt === NEVER && message && isAllOf(message, pair)
  return isUnchanged ? message : encodePooledPair(pairOf(entry, value))
}
