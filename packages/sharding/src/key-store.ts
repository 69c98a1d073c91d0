/**
 * Loads, saves and checks the copy of one key, and decides when a copy may be discarded. The key's entry runs these
 * operations one at a time.
 */
import { Copy } from './copy.ts'
import type { Settings } from './options.ts'
import type { PartitionWatch } from './partition-watch.ts'
import { Doubt } from './protocol.ts'
import type { Reports } from './reports.ts'
import {
  applyUpdates,
  changedByLoad,
  contains,
  type Difference,
  findOwnWrite,
  type Mismatch,
  mismatchOf,
} from './row-comparison.ts'
import { decodeSnapshot, isOutline, isSameBytes } from './snapshots.ts'
import { TimeoutError } from './time-limit.ts'

/** How long a save that has failed or timed out is assumed to be able to commit. */
const LATE_COMMIT_MS = 60_000
/** How long a working database must refuse a copy before a row that lacks data counts as deleted by another writer. */
const DELETED_AFTER_MS = 60_000

export interface StoreHost {
  readonly settings: Settings
  readonly reports: Reports
  readonly partitions: PartitionWatch
  readonly placement: { readonly hasHadPeers: boolean }
  /** When the latest successful save of any key started, which shows that the database worked after that time. */
  savedAtMs: number
}

interface StoreEntry {
  readonly key: string
  /** Runs a callback of the application, within `methodTimeoutMs`. */
  callBack<T>(callback: () => T | PromiseLike<T>): Promise<T>
}

export class RefusedError extends Error {
  constructor() {
    super('save() returned false')
  }
}

export class KeyStore {
  readonly #entry: StoreEntry
  readonly #host: StoreHost
  copy: Copy | undefined
  /** The epoch of the partition watch that the copy's doubt accounts for. */
  #epoch = 0
  /** Until when a `load` or `save` that has timed out and is still running prevents further ones. */
  #blockedUntilMs = 0
  #watchedUntilMs = 0
  /** The current series of refused saves. `confirmedCount` counts those that followed a save of another key. */
  #refusals: { readonly firstAtMs: number; lastAtMs: number; confirmedCount: number } | undefined
  /** Whether an asynchronous method has failed since the last checkpoint, as its own conditional write would. */
  hasFailedMethod = false

  constructor(entry: StoreEntry, host: StoreHost) {
    this.#entry = entry
    this.#host = host
  }

  /** Whether the copy can serve without a look at the database. */
  get isTrusted(): boolean {
    const { settings, partitions } = this.#host
    return settings.save === undefined || (this.#epoch === partitions.epoch && this.copy!.doubt < Doubt.partition)
  }

  /** Whether a late commit could still overwrite the row, so that the copy is needed to repair it. */
  get isWatching(): boolean {
    return this.copy !== undefined && this.copy.attempts.length > 0
  }

  /** Updates the copy's doubt, and returns it. */
  doubt(atLeast: number = Doubt.none): number {
    const { partitions } = this.#host
    const copy = this.copy!
    copy.doubt = Math.max(atLeast, copy.doubt, partitions.doubtSince(this.#epoch))
    this.#epoch = partitions.epoch
    return copy.doubt
  }

  install(copy: Copy, epoch: number): void {
    this.copy = copy
    this.#epoch = epoch
    this.#refusals = undefined
    if (this.isWatching) this.#watch()
  }

  /** Ensures that there is a copy on which methods may run. Rejects if `load` fails. */
  async open(): Promise<void> {
    const { settings, partitions } = this.#host
    const { epoch } = partitions
    if (this.copy === undefined) this.install(await this.#load(), epoch)
    // No save would expose a stale copy on which a durable call changes nothing.
    else if (settings.durable && partitions.isSplit) this.doubt(Doubt.partition)
    if (settings.save && this.doubt() >= Doubt.partition) await this.#check() // mutant: check-before-serving
  }

  /** Saves the copy if it has changed. Rejects, and keeps the copy, unless the database has all of it afterwards. */
  async checkpoint(): Promise<void> {
    const { settings, partitions } = this.#host
    if (this.copy === undefined || settings.save === undefined) return
    const now = settings.system.now()
    if (now < this.#blockedUntilMs) throw new Error('a load() or save() has timed out and is still running')
    let snapshot = this.copy.snapshot()
    const isDoubtful = this.copy.isDirty(snapshot)
      ? this.doubt() > Doubt.none || partitions.isSplit
      : this.hasFailedMethod
    try {
      // mutant: check-before-saving
      if (isDoubtful || this.isWatching) {
        await this.#check()
        snapshot = this.copy.snapshot()
      }
      if (this.copy.isDirty(snapshot)) await this.#save(snapshot).catch((error) => this.#saveFailed(error))
    } catch (error) {
      if (error instanceof TimeoutError) this.#blockUntil(error.finished)
      throw error
    }
    this.hasFailedMethod = false
    this.copy.changedAtMs = undefined
    if (this.isWatching && now >= this.#watchedUntilMs) this.copy.attempts = []
  }

  /** Saves the changes of durable calls. None of them has been acknowledged, so a failure discards the copy. */
  async commit(): Promise<void> {
    const { copy } = this
    if (copy === undefined) throw new Error('the holder has left')
    const snapshot = copy.snapshot()
    try {
      if (copy.isDirty(snapshot)) await this.#save(snapshot) // mutant: commit-durable
      copy.changedAtMs = undefined
    } catch (error) {
      this.copy = undefined // mutant: reset-durable
      throw error
    }
  }

  /** Resolves the conflict with a second copy, which a handover has delivered. */
  async merge(arrived: Copy, epoch: number): Promise<void> {
    const own = this.copy!
    const isReplaced = arrived.supersedes(own)
    if (isReplaced) this.install(arrived, epoch)
    this.doubt(Doubt.absence)
    if (!arrived.isDuplicateOf(own)) await this.#discard(isReplaced ? own : arrived)
  }

  /** Drops the copy, and reports it if it has unsaved changes. */
  lose(cause: unknown): void {
    if (this.copy?.isDirty()) this.#host.reports.loss(this.#entry.key, cause)
    this.copy = undefined
  }

  async #load(): Promise<Copy> {
    const { settings, placement } = this.#host
    const { load } = settings
    return Copy.loaded(await this.#entry.callBack(() => load(this.#entry.key)), !placement.hasHadPeers, settings)
  }

  async #save(snapshot: Uint8Array): Promise<void> {
    const host = this.#host
    const { save, system, durable } = host.settings
    const { key } = this.#entry
    const copy = this.copy!
    const state = copy.restore(key)
    const startMs = system.now()
    try {
      if ((await this.#entry.callBack(() => save!(key, state))) === false) throw new RefusedError()
    } catch (error) {
      copy.addAttempt(snapshot, error instanceof RefusedError) // mutant: remember-attempt
      this.#watch()
      // Undoes what the save has changed, and keeps later changes from a save that is still running.
      if (error instanceof TimeoutError || !isSameBytes(snapshot, copy.snapshot())) copy.detach(snapshot)
      throw error
    }
    copy.markSaved()
    copy.isContested ||= !durable && host.partitions.isSplit
    host.savedAtMs = Math.max(host.savedAtMs, startMs)
    this.#refusals = undefined
  }

  /** `false` may mean a stale copy or a failing database, so the row decides. Rethrows if changes remain unsaved. */
  async #saveFailed(error: unknown): Promise<void> {
    if (!(error instanceof RefusedError)) throw error
    const now = this.#host.settings.system.now()
    this.#refusals ??= { firstAtMs: now, lastAtMs: now, confirmedCount: 0 }
    if (this.#host.savedAtMs > this.#refusals.lastAtMs) this.#refusals.confirmedCount++
    this.#refusals.lastAtMs = now
    await this.#check()
    if (this.copy!.isDirty()) throw error
  }

  /** Loads the row again, and replaces the copy if another writer has changed it. */
  async #check(): Promise<void> {
    const copy = this.copy!
    const doubt = this.doubt()
    const epoch = this.#epoch
    let row = await this.#load()
    let mismatch = this.#compare(copy, row)
    if (mismatch) {
      const first = decodeSnapshot(row.base!)
      row = await this.#load()
      const { tokens, noise } = changedByLoad(first, decodeSnapshot(row.base!), copy.known())
      copy.adopt(tokens)
      mismatch = this.#compare(copy, row, noise)
    }
    copy.doubt = Doubt.none
    if (this.#isStale(copy, mismatch, doubt)) {
      this.install(row, epoch)
      await this.#discard(copy)
    } else if (copy.isDirty()) copy.changedAtMs ??= this.#host.settings.system.now()
    // The process may have been paused during the check.
    if (this.doubt() === Doubt.absence && doubt !== Doubt.absence) await this.#check()
  }

  /** Returns `undefined` if the row is one of the copy's own writes, which then becomes its base. */
  #compare(copy: Copy, row: Copy, noise: readonly Difference[] = []): Mismatch | undefined {
    if (isSameBytes(row.base!, copy.base)) return undefined
    const known = copy.known()
    const value = decodeSnapshot(row.base!)
    applyUpdates(value, noise)
    // Without a base, the row may just as well predate the copy's changes.
    if (copy.base === undefined) return contains(known.current, value) ? 'partial' : 'different'
    const own = findOwnWrite(value, known)
    const isContended = this.hasFailedMethod || copy.doubt > Doubt.none || this.#host.partitions.isSplit
    if (own === undefined) return mismatchOf(value, known, isContended)
    copy.base = copy.possibleWrites[own.attempt]?.[0] ?? copy.base
    copy.adopt(own.updates)
    if (own.updates.length > 0) this.#refusals = undefined
    return undefined
  }

  /** The weaker the evidence of the row, the more other evidence it takes to give up unsaved changes. */
  #isStale(copy: Copy, mismatch: Mismatch | undefined, doubt: number): boolean {
    const { firstAtMs = 0, lastAtMs = 0, confirmedCount = 0 } = this.#refusals ?? {}
    const snapshot = copy.snapshot()
    const wasAbsent = doubt === Doubt.absence
    // An outline may not show the fields that differ.
    if (isOutline(snapshot) && (confirmedCount > 1 || (wasAbsent && !copy.isDirty(snapshot)))) return true
    if (mismatch === undefined || mismatch === 'newer') return mismatch === 'newer'
    // A client that returns `false` while its server is down may also return empty rows.
    const isChanged = mismatch === 'different' || (mismatch === 'empty' && this.#refusals === undefined)
    if (!copy.isDirty(snapshot)) return mismatch === 'different' || wasAbsent || (isChanged && doubt > Doubt.none)
    const wasCutOff = this.isWatching && copy.base && (doubt > Doubt.none || this.#host.partitions.isSplit)
    if (isChanged && (wasAbsent || wasCutOff)) return true
    return confirmedCount > 1 && (isChanged || lastAtMs - firstAtMs >= DELETED_AFTER_MS)
  }

  /** Passes a copy to `onConflict`, or reports it, if it has changes that the kept copy may lack. */
  async #discard(discarded: Copy): Promise<void> {
    const { settings, reports } = this.#host
    const { onConflict } = settings
    const { key } = this.#entry
    const kept = this.copy!
    const mayBeOverwritten = discarded.isContested || discarded.attempts.length > 0
    const isKept = (): boolean => contains(decodeSnapshot(kept.snapshot()), decodeSnapshot(discarded.snapshot()))
    if (!discarded.isDirty() && (!mayBeOverwritten || isKept())) return
    if (onConflict === undefined) return reports.conflict(key)
    try {
      kept.changedAtMs ??= settings.system.now()
      // mutant: report-conflict
      await this.#entry.callBack(() => onConflict(key, kept.restore(key), discarded.restore(key)))
    } catch (error) {
      reports.callback('onConflict', key, error)
      reports.conflict(key)
      if (error instanceof TimeoutError) kept.detach()
    }
  }

  #watch(): void {
    this.#watchedUntilMs = this.#host.settings.system.now() + LATE_COMMIT_MS
  }

  #blockUntil(finished: Promise<void>): void {
    const untilMs = this.#host.settings.system.now() + LATE_COMMIT_MS
    this.#blockedUntilMs = untilMs
    this.#watchedUntilMs = Number.POSITIVE_INFINITY
    void finished.then(() => {
      if (this.#blockedUntilMs === untilMs) this.#blockedUntilMs = 0
      this.#watch()
    })
  }
}
