/**
 * The key-value store as a state machine without I/O: inputs and times go in, effects and the next deadline come out.
 * `KvStore` drives it.
 */

import { invariant } from '@hearsay/runtime/internal'
import type { ForeignEntries } from '../dskit/foreign-entries.ts'
import { rulesOf } from '../rules/resolve.ts'
import type { Incoming } from '../rules/type-rules.ts'
import type { KvMachineOptions } from '../types/options.ts'
import { isPlausible, MAX_CLOCK_SKEW_MS, type UnixMs } from '../types/system.ts'
import type { AnyValueType } from '../types/value-type.ts'
import type { Capacity } from './capacity.ts'
import type { KvPair } from './codec.ts'
import type { EntryTable } from './entries.ts'
import type { Entry } from './entry.ts'
import { FullStates } from './full-state.ts'
import type { KvDeadline, KvDeadlineReason, KvEffect, KvInput, Result } from './inputs-effects.ts'
import { LocalWriter } from './local-writer.ts'
import type { PendingChanges } from './pending-changes.ts'
import { LARGE_VALUE_BYTES, Reading } from './reading.ts'
import { mergePairs } from './remote-pairs.ts'
import { Replica } from './replica.ts'
import { Restorer } from './restorer.ts'
import type { StaleData, UnknownDeletions } from './stale-data.ts'
import type { ClusterClock } from './store-clock.ts'
import { untypedDeletion } from './unknown-deletions.ts'
import { UndeclaredPairs } from './unmerged-pairs.ts'

/** The order in which simultaneous deadlines are handled. */
const deadlineReasons: readonly KvDeadlineReason[] = ['notify', 'expiry', 'purge', 'hints', 'log']

/** Interval at which the deletion log is applied again to keys that have records that are not yet in effect. */
const PENDING_LOG_INTERVAL_MS = 10_000

export class KvMachine {
  // Invariant: `#applyLogAt` is set while `staleData.pending` has keys.
  readonly #replica: Replica
  readonly #writer: LocalWriter
  #sweepAt: number | undefined
  #applyLogAt: number | undefined

  // The parts, for reading. Their data changes only through `handle`.
  readonly table: EntryTable
  readonly capacity: Capacity
  readonly restorer: Restorer
  readonly fullStates: FullStates
  readonly pendingChanges: PendingChanges
  /** Values of undeclared types. */
  readonly undeclared = new UndeclaredPairs()
  /** The deletion log and its rules. */
  readonly staleData: StaleData
  /** @internal */
  readonly foreignEntries: ForeignEntries

  constructor(options: KvMachineOptions = {}) {
    const replica = new Replica(options)
    this.#replica = replica
    this.#writer = new LocalWriter(replica, String(options.writer ?? ''))
    this.restorer = new Restorer(replica, options.hintGraceMs)
    this.fullStates = new FullStates(replica.entries, replica.capacity, replica.maySend)
    this.table = replica.entries
    this.capacity = replica.capacity
    this.pendingChanges = replica.pendingChanges
    this.staleData = replica.staleData
    this.foreignEntries = replica.foreign
  }

  /** @internal */
  assertInvariants(): void {
    const { hasHints, useAt } = this.restorer.unmerged
    invariant(!hasHints || useAt !== undefined, 'hints have a deadline')
    invariant(this.pendingChanges.size === 0 || this.#replica.notifyAt !== undefined, 'pending changes have a deadline')
    this.table.assertInvariants()
    this.foreignEntries.assertInvariants()
    this.pendingChanges.assertInvariants()
  }

  /**
   * Handles one input. `now` is monotonic milliseconds, `wallNow` the wall clock, and `cluster` compares that with the
   * clocks of other members. Never throws because of bytes from a peer.
   */
  handle(input: KvInput, now: number, wallNow: UnixMs, cluster?: ClusterClock): readonly KvEffect[] {
    const replica = this.#replica
    const effects: KvEffect[] = []
    replica.now = now
    replica.wallNow = wallNow
    replica.effects = effects
    const setBackMs = replica.clock.set(now, wallNow, cluster)
    if (setBackMs !== undefined) this.#clockStepped(setBackMs)
    switch (input.kind) {
      case 'declare':
        this.#declare(input.type)
        break
      case 'write':
        this.#settle(input.key, this.#writer.write(input))
        break
      case 'delete':
        this.restorer.unmerged.dropWithheld(input.key)
        this.#settle(input.key, this.#writer.delete(input.key))
        break
      case 'remote-pairs':
        mergePairs(replica, this.restorer, this.undeclared, input.pairs)
        break
      case 'restore':
        replica.clock.restored(input.takenAt)
        if (!isPlausible(input.takenAt, wallNow)) this.#clockStepped(input.takenAt - wallNow)
        this.restorer.restore(input.pairs, input.takenAt)
        break
      case 'remote-log':
        replica.mergeLog(input.log, 'full-state', replica.clock.times.plausibleNow, input.places)
        if (input.places) return effects
        this.staleData.release()
        this.#reportUnknown(this.staleData.checkSnapshot())
        break
      case 'apply-log':
        replica.applyLog(input.key, input.isAfterValues)
        break
      case 'use-hints':
        if (input.key === undefined) this.staleData.release()
        else replica.expire(input.key)
        this.restorer.useHints(input.key)
        break
      case 'dskit-state-merged':
        replica.foreign.stateMerged()
        break
      case 'remembered-pairs':
        replica.foreign.inherit(input.pairs, input.member, (batch) =>
          mergePairs(replica, this.restorer, this.undeclared, batch),
        )
        break
      case 'member-returned':
        replica.repeatDeletions(input)
        break
      case 'peer-started':
        this.restorer.peerStarted(input.atMs)
        break
      case 'deadline':
        this.restorer.dropExpired()
        this.#reachDeadline()
        break
      case 'stop':
        replica.isStopped = true
        break
    }
    this.#sweepAt = replica.entries.sweepAt(now, wallNow)
    if (this.staleData.pending.size > 0) this.#applyLogAt ??= now + PENDING_LOG_INTERVAL_MS
    this.#reportUnknown(this.staleData.checkOverflow(wallNow))
    return effects
  }

  /** Returns the time and the purpose of the next `deadline` input. */
  nextDeadline(): KvDeadline | undefined {
    let next: KvDeadline | undefined
    const times = [
      this.#replica.notifyAt,
      this.#sweepAt,
      this.table.purgeAt,
      this.restorer.unmerged.useAt,
      this.#applyLogAt,
    ]
    for (let index = 0; index < times.length; index++) {
      const at = times[index]
      if (at !== undefined && (next === undefined || at < next.at)) next = { at, reason: deadlineReasons[index]! }
    }
    return next
  }

  /** The monotonic time of the latest input. Its effects use it, which saves reading the clock for each. */
  get now(): number {
    return this.#replica.now
  }

  /** The wall-clock time of the latest input. */
  get wallNow(): UnixMs {
    return this.#replica.wallNow
  }

  /** Whether a key must get a `use-hints` input before it is edited. */
  needsPreparing(key: string, wallNow: UnixMs): boolean {
    return this.restorer.unmerged.hasHints || this.table.needsSweep(key, wallNow)
  }

  /** Returns the entry of a key, including a deleted one that has not been purged. */
  entry(key: string): Entry | undefined {
    return this.table.byKey.get(key)
  }

  /** Returns the recent deletion of a key that has no entry, if there is one. */
  recentDeletion(key: string): Incoming | undefined {
    const deletedAt = this.#replica.deletions.timeOf(key, this.#replica.wallNow)
    return deletedAt === undefined ? undefined : untypedDeletion(deletedAt)
  }

  /** See {@link DecodedStates.read}. */
  read(entry: Entry): unknown {
    return this.table.decoded.read(entry)
  }

  /** All entries, in the order in which their keys were created. */
  entries(): IterableIterator<Entry> {
    return this.table.byKey.values()
  }

  /** The sorted keys that start with `prefix`, and are listed at `wallNow`. */
  listedKeys(prefix: string, wallNow: UnixMs): string[] {
    const keys = this.table.listedKeys.find(prefix)
    return this.table.mayHaveExpired(wallNow)
      ? keys.filter((key) => this.table.byKey.get(key)!.at(wallNow).isListed)
      : keys
  }

  /** The keys that hold rings, deleted ones included. */
  get ringKeys(): ReadonlySet<string> {
    return this.table.reserved.rings
  }

  /** A counter that increases with each change to the entries, the deletion log or the unmerged pairs. */
  get revision(): number {
    return this.table.revision + this.staleData.log.revision + this.restorer.unmerged.revision
  }

  /** Number of keys, deleted ones included. */
  get size(): number {
    return this.table.byKey.size
  }

  /** Applies the rules for running beside dskit members, from the next input on. */
  runBesideDskit(): void {
    this.foreignEntries.isEnabled = true
    this.#replica.clock.isBesideDskit = true
  }

  /** Time from the last input until a timestamp of a declared type is no longer rejected as too far ahead. */
  msUntilPlausible(codecId: string, timestampMs: number): number {
    const { types, clock } = this.#replica
    return timestampMs - MAX_CLOCK_SKEW_MS - types.get(codecId)!.timesOf(clock.times).plausibleNow
  }

  /** The declared type of a codec id. */
  type(codecId: string): AnyValueType | undefined {
    return this.#replica.types.get(codecId)?.type
  }

  /** All declared types. */
  types(): readonly AnyValueType[] {
    return Array.from(this.#replica.types.values(), ({ type }) => type)
  }

  /**
   * Returns an incremental decoder for a pair with a large value, or `undefined` if {@link handle} can decode it in one
   * step.
   */
  reading({ key, codecId, value, deleted }: KvPair): Reading | undefined {
    const type = value.length < LARGE_VALUE_BYTES ? undefined : this.type(codecId)
    if (type === undefined || this.#replica.storedAs(type, key, value)) return undefined
    if (type.decodeInSteps) return new Reading(() => type.decodeInSteps!(value, this.#replica.knownState(type, key)))
    // Decode a deleted value in one step, because a partial state could be mistaken for the complete value.
    if (type.decodeInParts === undefined || deleted) return undefined
    return new Reading(() => type.decodeInParts!(value), true)
  }

  /**
   * See {@link FullStates.encode}. `isWithheld` leaves out the values that the deletion log covers, and `isOwnOnly` all
   * entries of other programs. `isKnown` selects the types that the recipient knows.
   */
  fullState(
    onSkipped?: (key: string, cause: unknown) => void,
    isWithheld = false,
    now: number = this.#replica.now,
    isOwnOnly = false,
    isKnown: (codecId: string) => boolean = () => true,
    headOf?: (freeBytes: number) => readonly Uint8Array[],
  ): Uint8Array {
    const isSent = (codecId: string): boolean =>
      this.#replica.maySend(codecId) &&
      isKnown(codecId) &&
      !(isWithheld && this.#replica.types.get(codecId)?.logs === 'parts')
    const asSent = (entry: Entry): Entry | undefined => this.foreignEntries.sendable(entry, isOwnOnly)
    const extensionsOf = ({ key, type }: Entry): Partial<KvPair> | undefined => {
      const savedAtMs = this.restorer.savedAtOf(key, now)
      const ownNames = type.without && this.foreignEntries.ownNames(key)
      return savedAtMs ? { savedAtMs } : ownNames && { ownNames }
    }
    return this.fullStates.encode(this.fullStates.encodable(onSkipped, isSent, asSent), extensionsOf, headOf)
  }

  #clockStepped(setBackMs: number): void {
    if (setBackMs > 0) this.table.revisit(this.#replica.wallNow)
    if (setBackMs > 0) this.#writer.clockSetBack()
    this.#replica.effects.push({ kind: 'clock-stepped', setBackMs })
  }

  /** Registers a value type. The first declaration of a codec id wins. */
  #declare(type: AnyValueType): void {
    const { codecId } = type
    if (this.#replica.types.has(codecId)) return
    const rules = rulesOf(type)
    this.#replica.types.set(codecId, rules)
    this.undeclared.deleteCodec(codecId)
    this.#replica.effects.push({ kind: 'declared', codecId })
    this.restorer.declared(rules)
  }

  #settle(key: string, { outcome, cause, change }: Result): void {
    const entry = this.#replica.entry(key)
    this.#replica.effects.push({ kind: 'settled', key, version: entry?.version ?? 0, entry, outcome, cause, change })
  }

  #reportUnknown(reason: UnknownDeletions | undefined): void {
    if (reason)
      this.#replica.effects.push({ kind: 'deletions-unknown', reason, horizonMs: this.staleData.log.horizonMs })
  }

  #reachDeadline(): void {
    const replica = this.#replica
    const deadline = this.nextDeadline()
    if (deadline === undefined || deadline.at > replica.now) return
    switch (deadline.reason) {
      case 'notify':
        replica.notifyAt = undefined
        for (let note = replica.pendingChanges.shift(); note !== undefined; note = replica.pendingChanges.shift())
          replica.effects.push({ kind: 'notify', note })
        return
      case 'expiry':
        return replica.report(replica.entries.sweep(replica.now, replica.wallNow))
      case 'purge':
        replica.purge()
        return
      case 'log':
        this.#applyLogAt = undefined
        replica.effects.push({
          kind: 'log-changed',
          keys: [...this.staleData.pending].filter((key) => replica.entry(key)),
        })
        return this.staleData.pending.clear()
      case 'hints':
        return this.restorer.useHints()
    }
  }
}
