/**
 * The key-value store as a state machine without I/O: inputs and times go in, effects and the next deadline come out.
 * `KvStore` drives it.
 */

import type { KvMachineOptions } from '../contract/options.ts'
import { asUnixMs, isPlausible, type UnixMs } from '../contract/system.ts'
import type { AnyValueType, ImplausibleEntry } from '../contract/value-type.ts'
import { encodeBorrowed, hasBuiltInStates } from '../values/built-in-types.ts'
import { writerName } from '../values/common.ts'
import { counter } from '../values/counter.ts'
import { Capacity, MAX_SENT_STATE_BYTES } from './capacity.ts'
import {
  type EncodedPair,
  encodePair,
  encodePooledPair,
  isAllOf,
  type KvPair,
  MAX_STATE_PAIRS,
  pairBytes,
  unpackBytes,
  valueBytes,
} from './codec.ts'
import { type BucketDigests, placeOf } from './digests.ts'
import { EntryTable, type KeyTombstones, type Swept } from './entries.ts'
import { type Entry, NEVER, pairOf } from './entry.ts'
import { FullStates } from './full-state.ts'
import type { KvDeadline, KvDeadlineReason, KvEffect, KvInput, KvOutcome, PairChannel } from './inputs-effects.ts'
import {
  DEFAULT_TOMBSTONE_TIMEOUT_MS,
  Deletions,
  deletionOf,
  type Incoming,
  type Known,
  type Merge,
  mergeEntry,
  type NoMerge,
  restoreEntry,
} from './merge.ts'
import { type ChangeNote, type ChangeOrigin, PendingChanges } from './pending-changes.ts'
import { LARGE_VALUE_BYTES, Reading } from './reading.ts'
import { tombstoneTimeouts } from './retention.ts'
import {
  asIncoming,
  type Correction,
  corrected,
  correctionPair,
  isLogged,
  StaleData,
  type UnknownDeletions,
  usesMergeContext,
  withReplacements,
} from './stale-data.ts'
import { type ClusterClock, StoreClock } from './store-clock.ts'
import {
  DEFAULT_HINT_GRACE_MS,
  type SavedPair,
  SnapshotPairs,
  type UndeclaredPair,
  UndeclaredPairs,
} from './unmerged-pairs.ts'

/** Default key limit of a store. For comparison, Mimir's HA tracker uses tens of thousands of keys. */
export const DEFAULT_MAX_KEYS = 262_144

/** Default retention for a deleted key. dskit's 30 s is shorter than the push/pull interval of a large cluster. */
export const DEFAULT_OBSOLETE_TIMEOUT_MS = 5 * 60_000

/** The order in which simultaneous deadlines are handled. */
const deadlineReasons: readonly KvDeadlineReason[] = ['notify', 'expiry', 'purge', 'hints', 'log']

/** Interval at which the deletion log is applied again to keys that have records that are not yet in effect. */
const PENDING_LOG_INTERVAL_MS = 10_000

type RemotePair = Extract<KvInput, { readonly kind: 'remote-pair' }>

interface Result {
  readonly outcome: KvOutcome
  readonly cause?: unknown
  readonly change?: unknown
}

export class KvMachine {
  readonly #tombstoneTimeoutOf: (type: AnyValueType) => number
  readonly #notifyIntervalMs: number
  readonly #hintGraceMs: number
  readonly #writer: string
  /**
   * The writer name used for counters. It changes when the clock is set back, so that later increments do not inherit
   * an expiry time computed from the incorrect clock.
   */
  #countWriter: string
  #setBackCount = 0
  readonly #maySend: (codecId: string) => boolean
  readonly #types = new Map<string, AnyValueType>()
  readonly #clock = new StoreClock()
  readonly #entries: EntryTable
  readonly #deletions: Deletions
  readonly #snapshot: SnapshotPairs
  readonly #capacity: Capacity
  readonly #fullStates: FullStates
  readonly #pendingChanges = new PendingChanges(Number.POSITIVE_INFINITY)
  #notifyAt: number | undefined
  #sweepAt: number | undefined
  #applyLogAt: number | undefined
  #stopped = false
  /** The monotonic time of the input being handled. `#wallNow` and `#effects` also belong to that input. */
  #now = 0
  #wallNow = asUnixMs(0)
  #effects: KvEffect[] = []

  /** Values of undeclared types. */
  readonly undeclared = new UndeclaredPairs()
  /** The deletion log and its rules. */
  readonly staleData: StaleData

  constructor(options: KvMachineOptions = {}) {
    const {
      leftIngestersTimeoutMs: tombstoneTimeoutMs = DEFAULT_TOMBSTONE_TIMEOUT_MS,
      obsoleteEntriesTimeoutMs: purgeAfterMs = DEFAULT_OBSOLETE_TIMEOUT_MS,
    } = options
    this.#tombstoneTimeoutOf = tombstoneTimeouts(tombstoneTimeoutMs, purgeAfterMs)
    this.staleData = new StaleData(this.#tombstoneTimeoutOf)
    this.#notifyIntervalMs = options.notifyIntervalMs ?? 0
    this.#writer = writerName(String(options.writer ?? ''))
    this.#countWriter = this.#writer
    this.#maySend = options.maySend ?? (() => true)
    this.#entries = new EntryTable(purgeAfterMs, this.#tombstoneTimeoutOf, (type) => this.#clock.timesOf(type).orderNow)
    const maxBytes = options.maxStateBytes ?? MAX_SENT_STATE_BYTES
    const maxKeys = Math.min(options.maxKeys ?? DEFAULT_MAX_KEYS, MAX_STATE_PAIRS)
    this.#capacity = new Capacity(maxKeys, maxBytes, this.#entries, (key) => this.#purged(key))
    this.#fullStates = new FullStates(this.#entries, maxBytes, this.#maySend)
    this.#deletions = new Deletions(purgeAfterMs)
    const memoryMs = Math.min(tombstoneTimeoutMs || Number.POSITIVE_INFINITY, purgeAfterMs || Number.POSITIVE_INFINITY)
    this.#hintGraceMs = options.hintGraceMs ?? DEFAULT_HINT_GRACE_MS
    this.#snapshot = new SnapshotPairs(memoryMs, this.#hintGraceMs)
  }

  /**
   * Handles one input. `now` is monotonic milliseconds, `wallNow` the wall clock, and `cluster` compares that with the
   * clocks of other members. Never throws because of bytes from a peer.
   */
  handle(input: KvInput, now: number, wallNow: UnixMs, cluster?: ClusterClock): readonly KvEffect[] {
    const effects: KvEffect[] = []
    this.#now = now
    this.#wallNow = wallNow
    this.#effects = effects
    const step = this.#clock.set(now, wallNow, cluster)
    if (step) this.#clockStepped(step.setBackMs)
    // Expire the key first, so that no merge or edit sees expired parts if the timer is late. An edit starts with
    // `use-hints`.
    const key = input.kind === 'remote-pair' ? input.pair.key : input.kind === 'use-hints' ? input.key : undefined
    if (key !== undefined && this.#entries.needsSweep(key, wallNow))
      this.#report(this.#entries.sweepKey(key, now, wallNow))
    switch (input.kind) {
      case 'declare':
        this.#declare(input.type)
        break
      case 'write':
        this.#settle(input.key, this.#write(input))
        break
      case 'delete':
        this.#settle(input.key, this.#delete(input.key))
        break
      case 'remote-pair':
        this.#receive(input)
        break
      case 'restore':
        this.#restoreAll(input.pairs, input.takenAt)
        break
      case 'remote-log':
        if (input.log) this.#mergeLog(input.log, 'full-state', this.#clock.times.plausibleNow, input.places)
        if (input.places) return effects
        if (input.log) this.staleData.release()
        this.#reportUnknown(this.staleData.checkSnapshot(input.log !== undefined))
        break
      case 'apply-log':
        this.#applyLog(input.key)
        break
      case 'use-hints':
        if (input.key === undefined) this.staleData.release()
        for (const pair of this.#snapshot.takeHints(input.key)) this.#restore(pair)
        break
      case 'deadline':
        this.#reachDeadline()
        break
      case 'stop':
        this.#stopped = true
        break
    }
    this.#sweepAt = this.#entries.sweepAt(now, wallNow)
    if (this.staleData.pending.size > 0) this.#applyLogAt ??= now + PENDING_LOG_INTERVAL_MS
    this.#reportUnknown(this.staleData.checkOverflow(wallNow))
    return effects
  }

  /** Returns the time and the purpose of the next `deadline` input. */
  nextDeadline(): KvDeadline | undefined {
    let next: KvDeadline | undefined
    const times = [this.#notifyAt, this.#sweepAt, this.#entries.purgeAt, this.#snapshot.useAt, this.#applyLogAt]
    for (let index = 0; index < times.length; index++) {
      const at = times[index]
      if (at !== undefined && (next === undefined || at < next.at)) next = { at, reason: deadlineReasons[index]! }
    }
    return next
  }

  /** Whether a key must get a `use-hints` input before it is edited. */
  needsPreparing(key: string, wallNow: UnixMs): boolean {
    return this.#snapshot.hasHints || this.#entries.needsSweep(key, wallNow)
  }

  /** Returns the entry of a key, including a deleted one that has not been purged. */
  entry(key: string): Entry | undefined {
    return this.#entries.byKey.get(key)
  }

  /** See {@link EntryTable.read}. */
  read(entry: Entry): unknown {
    return this.#entries.read(entry)
  }

  /** Every entry, in the order in which the keys were created. */
  entries(): IterableIterator<Entry> {
    return this.#entries.byKey.values()
  }

  /** A counter that increases with each change to the entries or the deletion log. */
  get revision(): number {
    return this.#entries.revision + this.staleData.log.revision
  }

  /** See {@link EntryTable.keyListeners}. */
  get keyListeners(): Set<(key: string) => void> {
    return this.#entries.keyListeners
  }

  /** See {@link SnapshotPairs.all}. */
  get unmergedPairs(): readonly SavedPair[] {
    return this.#snapshot.all
  }

  /** The digests that anti-entropy compares. */
  get digests(): BucketDigests {
    return this.#entries.digests
  }

  /** Number of keys, deleted ones included. */
  get size(): number {
    return this.#entries.byKey.size
  }

  /** Pairs from a stale snapshot that have not been merged yet. */
  get hints(): readonly SavedPair[] {
    return this.#snapshot.hints
  }

  /** The declared type of a codec id. */
  type(codecId: string): AnyValueType | undefined {
    return this.#types.get(codecId)
  }

  /** All declared types. */
  types(): readonly AnyValueType[] {
    return [...this.#types.values()]
  }

  /**
   * Returns an incremental decoder for a pair with a large value, or `undefined` if {@link handle} can decode it in one
   * step.
   */
  reading({ key, codecId, value, deleted }: KvPair): Reading | undefined {
    const type = this.#types.get(codecId)
    if (value.length < LARGE_VALUE_BYTES || type === undefined || this.#storedAs(type, key, value)) return undefined
    if (type.decodeInSteps) return new Reading(() => type.decodeInSteps!(value, this.#knownState(type, key)))
    // Decode a deleted value in one step, because a partial state could be mistaken for the complete value.
    if (type.decodeInParts === undefined || deleted) return undefined
    return new Reading(() => type.decodeInParts!(value), true)
  }

  /** @deprecated Use {@link undeclared}. */
  foreign(): IterableIterator<UndeclaredPair> {
    return this.undeclared.byKey.values()
  }

  /** @deprecated Use {@link undeclared}. */
  get foreignBytes(): number {
    return this.undeclared.bytes
  }

  /** Tombstones inside values, for each key that has or had some. */
  tombstones(): IterableIterator<[string, KeyTombstones]> {
    return this.#entries.tombstones.entries()
  }

  /** Number of keys with changes waiting for the notify interval. */
  get pendingNotifications(): number {
    return this.#pendingChanges.size
  }

  /**
   * Returns the pairs for a snapshot: the deletion log, the encodable entries, and the unmerged pairs of the previous
   * snapshot.
   */
  pairs(onSkipped?: (key: string, cause: unknown) => void, log = this.staleData.pair()): readonly Uint8Array[] {
    return this.encodedPairs(onSkipped, log).map((pair) => (typeof pair === 'string' ? unpackBytes(pair) : pair))
  }

  /** Like {@link pairs}, but returns packed pairs without copying them. */
  encodedPairs(onSkipped?: (key: string, cause: unknown) => void, log = this.staleData.pair()): readonly EncodedPair[] {
    const entries = this.#fullStates.encodable(onSkipped, () => true).map((entry) => entry.encoded)
    return [...(log ? [log] : []), ...entries, ...this.#snapshot.all.map(encodePair)]
  }

  /** See {@link FullStates.encode}. `isWithheld` leaves out the values that the deletion log covers. */
  fullState(onSkipped?: (key: string, cause: unknown) => void, isWithheld = false): Uint8Array {
    const unlogged = (codecId: string): boolean => this.#maySend(codecId) && !isLogged(this.#types.get(codecId))
    return this.#fullStates.encode(onSkipped, isWithheld ? unlogged : undefined)
  }

  /** The entries of {@link fullState}. */
  sendable(): readonly Entry[] {
    return this.#fullStates.encodable()
  }

  /** Upper bound of the size of the full state. */
  get stateBytes(): number {
    return this.#entries.totalBytes
  }

  /** Whether the store is large enough to benefit from {@link encodeInSteps}. */
  get isLarge(): boolean {
    return this.#entries.totalBytes >= LARGE_VALUE_BYTES
  }

  /** See {@link FullStates.encodeInSteps}. */
  encodeInSteps(): Iterator<unknown> {
    return this.#fullStates.encodeInSteps()
  }

  /** Returns the stored state of a key, if it has the given type. */
  #knownState(type: AnyValueType, key: string): unknown {
    const entry = this.#entries.byKey.get(key)
    return entry?.type === type ? entry.state : undefined
  }

  /** The entry of a key if it is known to have exactly this value. */
  #storedAs(type: AnyValueType, key: string, value: Uint8Array): Entry | undefined {
    const entry = this.#entries.byKey.get(key)
    return entry?.type === type && entry.isEncodedAs(value) ? entry : undefined
  }

  #clockStepped(setBackMs: number): void {
    if (setBackMs > 0) this.#entries.revisit(this.#wallNow)
    if (setBackMs > 0) this.#countWriter = writerName(`${this.#writer}+${++this.#setBackCount}`)
    this.#effects.push({ kind: 'clock-stepped', setBackMs })
  }

  /** Registers a value type. The first declaration of a codec id wins. */
  #declare(type: AnyValueType): void {
    const { codecId } = type
    if (this.#types.has(codecId)) return
    this.#types.set(codecId, type)
    this.undeclared.deleteCodec(codecId)
    this.#effects.push({ kind: 'declared', codecId })
    for (const pair of this.#snapshot.takeCodec(codecId)) this.#restore(pair)
    if (isLogged(type)) for (const pair of this.#snapshot.takeHintsOf(codecId)) this.#restore(pair)
  }

  #write({ key, codecId, mode, state, expectedVersion }: Extract<KvInput, { kind: 'write' }>): Result {
    const type = this.#types.get(codecId)
    if (key === '') return { outcome: 'empty-key' }
    if (type === undefined) return { outcome: 'unknown-codec' }
    if (expectedVersion > 0 && expectedVersion !== this.entry(key)?.version) return { outcome: 'version-mismatch' }
    const cause = this.#timeProblem(key, type, state)
    if (cause) return { outcome: 'implausible', cause }
    const writer = type.merge === counter.merge ? this.#countWriter : this.#writer
    const known = this.#knownOf(key, type)
    return this.#merge(key, { type, state, mode, writer, deleted: false, deletedAt: NEVER, known }, 'local')
  }

  #knownOf(key: string, type: AnyValueType): Known | undefined {
    if (type.writtenAfter === undefined) return undefined
    const afterMs = this.#clock.purgedUpTo(this.#tombstoneTimeoutOf(type)) // mutant: stamp-after-purged
    const { keyDeletedAt, find, latestMs } = this.staleData.deletionsOf(key, type, this.#clock.times.plausibleNow)
    return { keyDeletedAt, find, latestMs, afterMs }
  }

  /**
   * Returns an error if a local edit adds a far-future timestamp. Stored ones are allowed, since the clock may have
   * been set back.
   */
  #timeProblem(key: string, type: AnyValueType, state: unknown): Error | undefined {
    if (!type.withoutImplausible) return undefined
    const { plausibleNow } = this.#clock.timesOf(type)
    const added = type.implausible?.(state, plausibleNow) ?? []
    if (added.length === 0) return undefined
    const known = type.implausible?.(this.#knownState(type, key) ?? type.empty(), plausibleNow) ?? []
    const found = added.find(
      (each) => !known.some((old) => old.name === each.name && old.timestampMs === each.timestampMs),
    )
    return found && new Error(futureProblem(found))
  }

  #delete(key: string): Result {
    const entry = this.entry(key)
    if (entry === undefined || entry.deleted) return { outcome: 'unchanged' }
    const deletion = deletionOf(entry, this.#writer, this.#clock.timesOf(entry.type), this.#knownOf(key, entry.type))
    // Sent as a relayed change, so that a shutdown does not wait for it.
    return this.#merge(key, deletion, 'relayed')
  }

  #settle(key: string, result: Result): void {
    const entry = this.entry(key)
    this.#effects.push({ kind: 'settled', key, version: entry?.version ?? 0, entry, ...result })
  }

  #receive(input: RemotePair): void {
    const { pair, channel, member } = input
    const { key, codecId } = pair
    const { outcome, cause, state } = this.#mergePair(input)
    if (outcome === 'stored') this.#snapshot.takeHints(key)
    const type = this.#types.get(codecId)
    // A member with a stale snapshot omits types that the deletion log covers. Receiving one proves that the sender is
    // up to date.
    if (channel === 'full-state' && isLogged(type)) this.staleData.release()
    const deletedAt = pair.deleted || type?.writtenAfter ? pair.updateTimeMs || undefined : undefined
    // A relay forwards a batch before it merges it, so a routed pair says nothing about its sender's store.
    const report =
      member === undefined || input.source === 'routed' || state === undefined || type === undefined
        ? undefined
        : { member, key, type, state, isWhole: channel === 'full-state' && !input.isPart, deletedAt }
    this.#effects.push({ kind: 'received', key, codecId, channel, outcome, cause, report, testimony: report })
  }

  /** Merges a received pair. The result includes the pair's state, if it could be decoded. */
  #mergePair(input: RemotePair): Result & { readonly state?: unknown } {
    const { pair, channel } = input
    const { key, codecId, deleted: isDeletion, updateTimeMs } = pair // mutant: read-deletion
    const type = this.#types.get(codecId)
    const { plausibleNow } = this.#clock.timesOf(type)
    // Ignore a deletion with a far-future timestamp, which would block writes to the key until then.
    const isDeletionFar = !isPlausible(updateTimeMs, plausibleNow)
    const deleted = isDeletion && !isDeletionFar
    const deletedAt = isDeletionFar ? NEVER : updateTimeMs
    if (key === '') return { outcome: 'empty-key' }
    if (type === undefined) {
      // Keep only values from full states for inspection, because a broadcast contains just a delta.
      if (channel === 'full-state' && codecId !== '') this.undeclared.set(pair, this.#wallNow)
      return { outcome: 'unknown-codec' }
    }
    // Apply the deletion log first, because the key deletion alone would also remove concurrent local increments of a
    // counter.
    if (type.changesInPlace && deletedAt > (this.entry(key)?.deletedAt ?? deletedAt)) this.#applyLog(key)
    let state: unknown
    let live: unknown
    let isWhole = !isDeletionFar && !input.isPart
    try {
      // Members that are in sync exchange identical values, and comparing bytes is much faster than decoding them.
      const same = this.#storedAs(type, key, pair.value)
      if (same) state = same.state
      else state = input.content ? input.content() : type.decode(valueBytes(pair), this.#knownState(type, key))
      const entries = [...(type.implausible?.(state, plausibleNow) ?? [])]
      if (entries.length > 0 && type.withoutImplausible) {
        state = type.withoutImplausible(state, plausibleNow)
        isWhole = false
      }
      if (isDeletionFar) entries.push({ name: 'deletion', writer: '', timestampMs: updateTimeMs })
      if (entries.length > 0) this.#effects.push({ kind: 'implausible', key, codecId, entries })
      live = same && deletedAt <= same.deletedAt ? state : this.#withoutDeleted(key, { type, state, deletedAt })
      isWhole &&= live === state
    } catch (cause) {
      return { outcome: 'decode-failed', cause }
    }
    const incoming = {
      type,
      state: live,
      mode: 'merge',
      writer: undefined,
      deleted,
      deletedAt,
      known: undefined,
    } as const
    const { outcome, cause } = this.#merge(key, incoming, 'relayed', input, isWhole)
    return { outcome, cause, state }
  }

  /**
   * Logs the deletions in a peer's value, and returns its state without deleted data. Emits a correction for the peer
   * if it sent any. Propagates errors from the value type.
   */
  #withoutDeleted(key: string, value: Correction): unknown {
    const { type } = value
    const current = this.entry(key)
    const { times, logNow } = this.#clock
    const hasEffectiveRemoval = this.staleData.record(key, value, current, times.plausibleNow)
    const deletedAt = asUnixMs(Math.max(value.deletedAt, current?.deletedAt ?? NEVER))
    const theirs = this.staleData.correctionOf(key, { ...value, deletedAt }, logNow)
    if (theirs && !this.#stopped && this.#maySend(type.codecId)) {
      // Use a name that no entry has, so that this broadcast does not supersede another change in the gossip queue.
      const item = {
        key,
        names: ['\0'],
        version: 0,
        class: 'relayed',
        payload: encodePair(correctionPair(key, withReplacements(theirs, current, times))),
      } as const
      this.#effects.push({ kind: 'correction', codecId: type.codecId, item })
    }
    const state = theirs ? corrected(value.state, theirs, times) : value.state
    // Also apply the log to the local value, because an old tombstone alone would remove later local increments of a
    // counter.
    const ours = hasEffectiveRemoval && current?.type === type && this.staleData.correctionOf(key, current, logNow)
    return ours ? corrected(state, ours, times) : state
  }

  #mergeLog(log: Uint8Array, channel: PairChannel, wallNow: UnixMs, collected?: Set<number>): void {
    const places = this.staleData.log.merge(log, wallNow)
    if (places === undefined) {
      const cause = new Error(`invalid deletion log length: ${log.length} bytes`)
      this.#effects.push({ kind: 'received', key: '', codecId: '', channel, outcome: 'malformed', cause })
    } else if (collected) for (const place of places) collected.add(place)
    else if (places.size > 0) {
      const keys = [...this.#entries.byKey.keys()].filter((key) => places.has(placeOf(key)))
      this.#effects.push({ kind: 'log-changed', keys })
    }
  }

  /**
   * Applies the deletion log to a key. The resulting tombstones are replicated, so that they also reach members without
   * a log.
   */
  #applyLog(key: string): void {
    const current = this.entry(key)
    if (current === undefined) return
    try {
      const correction = this.staleData.correctionOf(key, current, this.#clock.logNow)
      if (correction === undefined) return
      const pair = correctionPair(key, correction)
      this.#merge(
        key,
        asIncoming(correction),
        'relayed',
        { kind: 'remote-pair', pair, channel: 'full-state', source: 'repair' },
        false,
      )
    } catch (cause) {
      this.#effects.push({ kind: 'type-failed', failure: { key, codecId: current.type.codecId, cause } })
    }
  }

  #reportUnknown(reason: UnknownDeletions | undefined): void {
    if (reason) this.#effects.push({ kind: 'deletions-unknown', reason, horizonMs: this.staleData.log.horizonMs })
  }

  /**
   * Merges a state into a key. `received` is the pair that carried the state, or `undefined` for a local edit.
   * `isWhole` is true if `incoming` is that pair's complete value.
   */
  #merge(
    key: string,
    incoming: Incoming,
    broadcastClass: 'local' | 'relayed',
    received?: RemotePair,
    isWhole = true,
  ): Result {
    const current = this.entry(key)
    let merged: Merge | NoMerge
    try {
      merged = this.#mergeEntry(key, current, incoming)
      const problem = typeof merged === 'string' ? undefined : merged.entry.type.tooLarge?.(merged.entry.state)
      if (problem !== undefined) return { outcome: 'merge-failed', cause: new Error(problem) }
    } catch (cause) {
      return { outcome: 'merge-failed', cause }
    }
    if (typeof merged === 'string') {
      if (current === undefined && incoming.deleted) this.#deletions.add(key, incoming.deletedAt, this.#wallNow)
      return { outcome: merged }
    }
    const noKey = current === undefined ? this.#capacity.admitKey(merged.entry) : undefined
    if (noKey) return noKey
    if (current === undefined && received) merged = this.#deletions.applyAfter(merged, this.#wallNow)
    const source = isWhole && merged.change === incoming.state ? received : undefined
    let payload: Uint8Array | undefined
    let sizeBytes = 0
    try {
      if (this.#isSent(merged)) {
        const value = source?.pair.value ?? encodeBorrowed(merged.entry.type, merged.change)
        payload = payloadOf(merged.entry, value, source)
        sizeBytes = value.length
      }
    } catch (cause) {
      // Reject a local edit that cannot be encoded. A peer's change is kept, although this member cannot forward it.
      if (received === undefined) return { outcome: 'encode-failed', cause }
      this.#effects.push({ kind: 'broadcast-dropped', key, cause })
    }
    const { entry, names, change, outcome } = merged
    const refusal = payload && !received ? this.#capacity.admitEdit(merged, payload.length) : undefined
    if (refusal) return refusal
    if (payload && received && this.#entries.canEvict) this.#capacity.makeRoom(entry, payload.length)
    if (!received) this.#record(merged, current)
    if (payload && change === entry.state && !entry.pack(payload, sizeBytes) && !received)
      entry.cache(payload, sizeBytes)
    this.#store(merged, received ? 'remote' : 'local', payload?.length ?? 0)
    if (payload !== undefined) {
      const { type, version, deletedAt } = entry
      const part = type.writtenAfter && deletedAt === NEVER ? { type, state: change } : undefined
      const item = { key, names, version, class: broadcastClass, payload, part } // mutant: spread-change
      this.#effects.push({ kind: 'broadcast', item, source: received ? (received.source ?? 'unrouted') : 'local' })
    }
    return { outcome, change }
  }

  /** Computes the merged entry without storing it. Propagates errors from the value type. */
  #mergeEntry(key: string, current: Entry | undefined, given: Incoming): Merge | NoMerge {
    const { type, known } = given
    const times = this.#clock.timesOf(type)
    const incoming = current === undefined ? this.#deletions.applyBefore(key, given, this.#wallNow) : given
    const merged = mergeEntry(key, current, incoming, times, this.#tombstoneTimeoutOf(type))
    if (known === undefined || usesMergeContext(type)) return merged
    // A custom type may ignore the merge context. If a logged deletion would remove its edit, merge again with a later
    // timestamp.
    const coveredAt = (result: Merge | NoMerge): number | undefined =>
      typeof result === 'string'
        ? undefined
        : this.staleData.coveredAt(key, result.entry, result.change, times.plausibleNow)
    const afterMs = coveredAt(merged)
    if (afterMs === undefined) return merged
    const later = { ...incoming, known: { ...known, afterMs: Math.max(afterMs, known.afterMs) } }
    const again = mergeEntry(key, current, later, times, this.#tombstoneTimeoutOf(type))
    // Reject an edit that the log would still remove, unless the type is like a counter, whose entries can be removed
    // concurrently.
    return type.changesInPlace || coveredAt(again) === undefined ? again : 'deleted'
  }

  #purged(key: string): void {
    this.#effects.push({ kind: 'purged', key })
  }

  /** Turns sweep results into effects. Expiries are not replicated, because every member expires values itself. */
  #report(results: readonly Swept[]): void {
    for (const swept of results) {
      const { key, type } = swept.entry
      if (swept.kind === 'purged') this.#purged(key)
      else if (swept.kind === 'failed')
        this.#effects.push({ kind: 'type-failed', failure: { key, codecId: type.codecId, cause: swept.cause } })
      else {
        if (swept.change !== undefined) this.#notify(swept.entry, swept.change, 'expiry')
        // If setting the clock back has revived an expired entry, check the deletion log: the entry may have been
        // deleted in the meantime.
        if (swept.change !== undefined && swept.isSetBack) this.#applyLog(key)
      }
    }
  }

  /** Logs the deletions in a local edit or a restored pair. */
  #record({ entry: { key, type, deletedAt }, change, watcherChange }: Merge, before: Entry | undefined): void {
    try {
      const state = type.changesInPlace ? watcherChange : change
      this.staleData.record(key, { type, state, deletedAt }, before, this.#clock.times.plausibleNow)
    } catch (cause) {
      this.#effects.push({ kind: 'type-failed', failure: { key, codecId: type.codecId, cause } })
    }
  }

  #store({ entry, tombstones, watcherChange }: Merge, origin: ChangeOrigin, addedBytes: number): void {
    this.#entries.set(entry, tombstones, addedBytes, this.#now, this.#wallNow)
    this.#notify(entry, watcherChange, origin)
  }

  /** Whether the change of a merge is replicated. */
  #isSent({ entry, outcome }: Merge): boolean {
    return outcome === 'stored' && !this.#stopped && this.#maySend(entry.type.codecId)
  }

  #notify({ key, type, version, deleted }: Entry, change: unknown, origin: ChangeOrigin): void {
    const note: ChangeNote = { key, type, change, version, deleted, origin }
    if (this.#notifyIntervalMs <= 0) return void this.#effects.push({ kind: 'notify', note })
    this.#pendingChanges.add(note, this.#wallNow)
    this.#notifyAt ??= this.#now + this.#notifyIntervalMs
  }

  #restoreAll(pairs: readonly KvPair[], takenAt: UnixMs): void {
    // Use the later time, so that the saved log survives a start with a clock that is far behind.
    const latest = asUnixMs(Math.max(this.#wallNow, takenAt))
    this.#clock.restored(takenAt)
    if (!isPlausible(takenAt, this.#wallNow)) this.#clockStepped(takenAt - this.#wallNow)
    for (const { deletionLog } of pairs) if (deletionLog) this.#mergeLog(deletionLog, 'snapshot', latest)
    const values = pairs.filter(({ deletionLog }) => deletionLog === undefined)
    const isCodecLogged = (codecId: string): boolean => isLogged(this.#types.get(codecId))
    const merged = this.#snapshot.add(values, takenAt, this.#now, this.#wallNow, isCodecLogged)
    for (const pair of merged) this.#restore(pair)
    if (merged.some((pair) => this.#snapshot.isOld(pair, this.#wallNow)))
      this.staleData.withhold(this.#now + this.#hintGraceMs)
  }

  /**
   * Merges a pair from a snapshot without replicating it. A pair that cannot be merged is kept for the next snapshot.
   */
  #restore(pair: SavedPair): void {
    const { key, codecId } = pair
    const type = this.#types.get(codecId)
    if (type === undefined) return this.#snapshot.keep(pair)
    const result = ((): Result => {
      try {
        const current = this.entry(key)
        const merged = restoreEntry(
          pair,
          type,
          current,
          this.#deletions,
          this.#clock.timesOf(type),
          this.#tombstoneTimeoutOf(type),
          pair.savedAtMs,
        )
        if (typeof merged === 'string') return { outcome: merged }
        if (isLogged(type) && this.#snapshot.isOld(pair, this.#wallNow)) this.staleData.restoredOld(pair.savedAtMs)
        this.#record(merged, current)
        if (current === undefined && pair.value.length < LARGE_VALUE_BYTES && hasBuiltInStates(type))
          merged.entry.pack()
        this.#store(merged, 'snapshot', this.#maySend(codecId) ? pairBytes(pair) : 0)
        this.#applyLog(key)
        return { outcome: merged.outcome }
      } catch (cause) {
        return { outcome: 'decode-failed', cause }
      }
    })()
    if (result.outcome === 'decode-failed' || result.outcome === 'type-mismatch') this.#snapshot.keep(pair)
    this.#effects.push({ kind: 'received', key, codecId, channel: 'snapshot', ...result })
  }

  #reachDeadline(): void {
    const deadline = this.nextDeadline()
    if (deadline === undefined || deadline.at > this.#now) return
    switch (deadline.reason) {
      case 'notify':
        this.#notifyAt = undefined
        for (let note = this.#pendingChanges.shift(); note !== undefined; note = this.#pendingChanges.shift())
          this.#effects.push({ kind: 'notify', note })
        return
      case 'expiry':
        return this.#report(this.#entries.sweep(this.#now, this.#wallNow))
      case 'purge':
        for (const key of this.#entries.purge(this.#now, this.#wallNow)) this.#purged(key)
        return
      case 'log':
        this.#applyLogAt = undefined
        this.#effects.push({ kind: 'log-changed', keys: [...this.staleData.pending].filter((key) => this.entry(key)) })
        return this.staleData.pending.clear()
      case 'hints':
        for (const pair of this.#snapshot.takeHints()) this.#restore(pair)
        return
    }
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
  return isUnchanged ? message : encodePooledPair(pairOf(entry, value)) // mutant: pass-on-change
}

function futureProblem({ name, timestampMs }: ImplausibleEntry): string {
  const date = new Date(timestampMs)
  const time = Number.isNaN(date.getTime()) ? `${timestampMs} ms after 1970` : date.toISOString()
  return `${JSON.stringify(name)} has the timestamp ${time}, more than an hour ahead of the local clock`
}
