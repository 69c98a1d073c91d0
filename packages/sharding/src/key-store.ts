/**
 * Loads, saves and checks the copy of one key, and decides when a copy may be discarded. The key's entry runs these
 * operations one at a time.
 */
import { pause } from '@hearsay/runtime/internal'
import { Copy } from './copy.ts'
import { applyDifferences, type Difference, differences } from './differences.ts'
import type { Settings } from './options.ts'
import type { PartitionWatch } from './partition-watch.ts'
import { Doubt } from './protocol.ts'
import type { Reports } from './reports.ts'
import { changedByLoad, type RowComparison } from './row-comparison.ts'
import { decodeSnapshot, isPartial, isSameBytes } from './snapshots.ts'
import { TimeoutError } from './time-limit.ts'

/** How long a save that has failed is assumed to be able to commit. */
const LATE_COMMIT_MS = 60_000
/** How long after its timeout a hanging save blocks the next one. */
const HUNG_SAVE_MS = 15_000
/** Bounds of the growing interval between the saves of a host that are read back. */
const FIRST_READ_BACK_MS = 1000
const LAST_READ_BACK_MS = 60_000
/** Number of refusals, each after a successful save of another key, that rule out a failing database. */
const CONCLUSIVE_REFUSALS = 7

/** Whether a row is the copy's `own` write, differs as `expected`, just `differs`, or proves a `newer` one. */
type Verdict = 'own' | 'expected' | 'differs' | 'newer'

export interface StoreHost {
  readonly settings: Settings
  readonly reports: Reports
  readonly partitions: PartitionWatch
  readonly rows: RowComparison
  readonly isDraining: boolean
  /** When the latest successful save of any key started, which shows that the database worked after that time. */
  savedAtMs: number
  refusedAtMs: number
  readBack: { readonly nextAtMs: number; readonly count: number }
  /** Until when a durable save with an unknown outcome may commit, and so outdate a copy that was loaded meanwhile. */
  unsettledUntilMs: number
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
  /** When a `load` or `save` timed out that is still running. */
  #hungAtMs = Number.NEGATIVE_INFINITY
  #watchedUntilMs = 0
  /** Whether the last checkpoint has thrown or timed out, rather than being refused. */
  #wasUnreachable = false
  /** The current series of refused saves. `count` counts those that each followed a save of another key. */
  #refusals: { readonly lastAtMs: number; readonly count: number } | undefined
  /** A row that differed from `base` while another holder was possible, and that a save may have overwritten since. */
  #unexplained: { readonly row: Copy; readonly base: Uint8Array | undefined } | undefined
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

  /** Whether the row is checked periodically, because an unsuccessful save could still commit. */
  get isWatching(): boolean {
    return this.copy !== undefined && this.copy.attempts.length > 0
  }

  /** Whether a saved copy may yet be needed to repair its row. */
  get isNeeded(): boolean {
    return this.copy?.attempts.some(([, isRefused]) => !isRefused) === true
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
    this.#refusals = this.#unexplained = undefined
    if (this.isWatching) this.#watch()
  }

  /** Ensures that there is a copy on which methods may run. Rejects if `load` fails. */
  async open(): Promise<void> {
    const { settings, partitions } = this.#host
    // A durable copy has nothing to lose. No save would expose a stale one on which a call changes nothing.
    if (settings.durable && this.copy && (this.doubt() > Doubt.none || partitions.isSplit) && !this.copy.isDirty())
      this.copy = undefined
    const { epoch } = partitions
    if (this.copy === undefined) this.install(await this.#load(), epoch)
    if (settings.save && this.doubt() >= Doubt.partition) await this.#check() // mutant: check-before-serving
    if (settings.system.now() < this.#host.unsettledUntilMs) this.doubt(Doubt.partition)
  }

  /** Saves the copy if it has changed. Rejects, and keeps the copy, unless the database has all of it afterwards. */
  async checkpoint(): Promise<void> {
    const { settings, partitions } = this.#host
    if (this.copy === undefined || settings.save === undefined) return
    const now = settings.system.now()
    if (now < this.#hungAtMs + HUNG_SAVE_MS) throw new Error('a load() or save() has timed out and is still running')
    partitions.poll()
    if (now < partitions.verdictAtMs) await pause(settings.system, partitions.verdictAtMs - now)
    try {
      await this.#synchronize()
    } catch (error) {
      this.#wasUnreachable = !(error instanceof RefusedError)
      if (error instanceof TimeoutError) this.#blockUntil(error.finished)
      throw error
    }
    this.hasFailedMethod = this.#wasUnreachable = false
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
      if (!(error instanceof RefusedError))
        this.#host.unsettledUntilMs = this.#host.settings.system.now() + 5 * LATE_COMMIT_MS
      throw error
    }
  }

  /** Resolves the conflict with a second copy, which a handover has delivered. */
  async merge(arrived: Copy, epoch: number): Promise<void> {
    const own = this.copy!
    const isReplaced = arrived.supersedes(own)
    if (isReplaced) this.install(arrived, epoch)
    this.doubt(arrived.isDuplicateOf(own) ? Doubt.partition : Doubt.absence)
    if (!arrived.isDuplicateOf(own)) await this.#discard(isReplaced ? own : arrived)
  }

  /** Drops the copy, and reports it if it has unsaved changes. */
  lose(cause: unknown): void {
    if (this.copy?.isDirty()) this.#host.reports.loss(this.#entry.key, cause)
    this.copy = undefined
  }

  async #load(): Promise<Copy> {
    const { settings } = this.#host
    const { isAlone } = this.#host.partitions
    const { load } = settings
    return Copy.loaded(await this.#entry.callBack(() => load(this.#entry.key)), isAlone, settings)
  }

  async #synchronize(): Promise<void> {
    let snapshot = this.copy!.snapshot()
    const isDirty = this.copy!.isDirty(snapshot)
    const isContended = isDirty && (this.doubt() > Doubt.none || this.#host.partitions.isSplit)
    // A load may renew a token that a partial outline hides, so such a copy is checked only with good reason.
    const isCheckable = !isPartial(snapshot) || this.isNeeded || this.copy!.doubt > Doubt.none
    // mutant: check-before-saving
    if (isCheckable && (isContended || this.isWatching || (this.hasFailedMethod && !isDirty))) {
      const row = await this.#check()
      if (row && isContended) this.#unexplained = { row, base: this.copy!.base }
      // That load may have renewed an ETag which the application keeps elsewhere, so a retry could overwrite the row.
      if (
        row &&
        this.#refusals &&
        !isContended &&
        this.copy!.base &&
        !this.#host.rows.mayBeMissing(decodeSnapshot(row.base!), this.copy!.known().base)
      )
        return this.#saveFailed(new RefusedError())
      snapshot = this.copy!.snapshot()
    }
    if (this.copy!.isDirty(snapshot)) await this.#saveFully(snapshot).catch((error) => this.#saveFailed(error))
    if (this.#unexplained === undefined) return
    await this.#check()
    this.#unexplained = undefined
    if (this.copy!.isDirty()) await this.#saveFully(this.copy!.snapshot())
  }

  /** The unexplained row was another holder's, and not a partial one, if `load` has returned a later save intact. */
  async #explain(): Promise<void> {
    const { row, base } = this.#unexplained ?? {}
    this.#unexplained = undefined
    if (row === undefined || base === this.copy!.base) return
    if (this.#host.rows.isExpected(decodeSnapshot(row.base!), { base: decodeSnapshot(base ?? row.base!) })) return
    row.isContested = true
    await this.#discard(row)
  }

  /** Saves once more if unawaited work may have changed the state meanwhile. What changes again is set by `save`. */
  async #saveFully(snapshot: Uint8Array): Promise<void> {
    const { rows } = this.#host
    const copy = this.copy!
    const changesSince = (before: Uint8Array): Difference[] =>
      copy.isVersionBehind ? [] : differences(decodeSnapshot(before), decodeSnapshot(copy.base!))
    await this.#save(snapshot)
    if (copy.isVersionBehind) return this.#readBack(copy)
    const changes = changesSince(snapshot)
    if (changes.every(rows.isMetadata)) return rows.learn(changes)
    const saved = copy.base!
    await this.#save(saved)
    rows.learn(changesSince(saved))
  }

  /**
   * Without a version in the state, only a row's data shows another writer. So a sample of the saves is read back, to
   * learn which fields differ even without one. A failure of this load is no failure of the save.
   */
  async #readBack(copy: Copy): Promise<void> {
    const host = this.#host
    const now = host.settings.system.now()
    const { epoch } = host.partitions
    const { nextAtMs, count } = host.readBack
    if (now < nextAtMs || host.isDraining || this.isNeeded || isPartial(copy.base!)) return
    host.readBack = { nextAtMs: now + Math.min(FIRST_READ_BACK_MS * 2 ** count, LAST_READ_BACK_MS), count: count + 1 }
    const row = await this.#load().catch(() => undefined)
    if (row === undefined || host.partitions.doubtSince(epoch) > Doubt.none || isSameBytes(row.base!, copy.base)) return
    copy.adopt(host.rows.calibrate(decodeSnapshot(copy.base!), decodeSnapshot(row.base!)))
  }

  async #save(snapshot: Uint8Array): Promise<void> {
    const host = this.#host
    const { save, system, durable } = host.settings
    const { key } = this.#entry
    const copy = this.copy!
    const state = copy.restore(key)
    const startMs = system.now()
    try {
      const result = await this.#entry.callBack(() => save!(key, state))
      if (result === false) throw new RefusedError()
      if (durable && result === 0)
        throw new TypeError('save() returned 0. Return false if no row was written, and otherwise true')
    } catch (error) {
      copy.addAttempt(snapshot, error instanceof RefusedError) // mutant: remember-attempt
      this.#watch()
      const now = copy.snapshot()
      // A version that the save has raised in advance would make every retry fail.
      if (
        !isSameBytes(now, snapshot) &&
        host.rows.isVersionChange(differences(decodeSnapshot(snapshot), decodeSnapshot(now)))
      )
        copy.revert(snapshot)
      // Keeps later changes from a save that is still running.
      if (error instanceof TimeoutError) copy.detach()
      throw error
    }
    copy.markSaved()
    copy.isVersionBehind = isSameBytes(snapshot, copy.base)
    copy.isContested ||= !durable && host.partitions.isSplit
    host.savedAtMs = Math.max(host.savedAtMs, startMs)
    this.#refusals = undefined
  }

  /** `false` may mean a stale copy or a failing database, so the row decides. Rethrows if changes remain unsaved. */
  async #saveFailed(error: unknown): Promise<void> {
    if (!(error instanceof RefusedError)) throw error
    const now = this.#host.settings.system.now()
    const { lastAtMs = now, count = 0 } = this.#refusals ?? {}
    this.#refusals = { lastAtMs: now, count: this.#host.savedAtMs > lastAtMs ? count + 1 : count }
    await this.#check()
    if (!this.copy!.isDirty()) return
    if (this.#refusals) {
      this.#host.refusedAtMs = now
      throw error
    }
    // The copy has got a new version, or has been merged into the row. So the refusal was not a failure.
    this.copy!.attempts = this.copy!.attempts.filter(([, isRefused]) => !isRefused)
    await this.#saveFully(this.copy!.snapshot())
  }

  /** Loads the row again, and replaces the copy if it is stale. Returns a row that differs, but proves nothing. */
  async #check(): Promise<Copy | undefined> {
    const copy = this.copy!
    const doubt = this.doubt()
    const epoch = this.#epoch
    let row = await this.#load()
    let verdict = this.#compare(copy, row)
    if (verdict !== 'own') {
      const first = decodeSnapshot(row.base!)
      row = await this.#load()
      const { tokens, reverted, isUninterrupted } = changedByLoad(
        first,
        decodeSnapshot(row.base!),
        copy.known(),
        this.#host.rows.isLossy,
      )
      verdict = this.#compare(copy, row, reverted)
      // These loads have fenced the copy off. It may have the new token only if nobody else has written.
      const isSole = isUninterrupted || (verdict === 'expected' && doubt < Doubt.absence)
      if (tokens.length > 0 && verdict !== 'own') verdict = isSole && verdict !== 'newer' ? 'own' : 'newer'
      if (verdict === 'own') this.#adopt(copy, tokens)
    }
    const isStale = this.#isStale(copy, verdict)
    copy.doubt = Doubt.none
    // Only a member that was declared dead has certainly shared its keys.
    if (isStale && doubt < Doubt.absence) copy.isContested = false
    if (isStale) {
      this.install(row, epoch)
      await this.#discard(copy)
    } else if (copy.isDirty()) copy.changedAtMs ??= this.#host.settings.system.now()
    if (verdict !== 'differs') await this.#explain()
    // The process may have been paused during the check.
    if (this.doubt() === Doubt.absence && doubt !== Doubt.absence) return this.#check()
    return !isStale && verdict === 'differs' ? row : undefined
  }

  /** If the row is one of the copy's own writes, that write becomes its base. */
  #compare(copy: Copy, row: Copy, ignored: readonly Difference[] = []): Verdict {
    if (isSameBytes(row.base!, copy.base)) return 'own'
    const { rows, partitions } = this.#host
    const known = copy.known()
    const value = decodeSnapshot(row.base!)
    applyDifferences(value, ignored)
    // An outline may hide what another holder has changed.
    const isComparable = !isPartial(row.base!) || (copy.doubt === Doubt.none && !partitions.isSplit)
    const own = isComparable && rows.findOwnWrite(value, known, copy.doubt === Doubt.absence)
    if (!own) return rows.isExpected(value, known) ? 'expected' : rows.isNewer(value, known) ? 'newer' : 'differs'
    copy.base = copy.possibleWrites[own.attempt]?.[0] ?? copy.base
    copy.isVersionBehind ||= own.attempt >= 0
    this.#adopt(copy, own.updates)
    return 'own'
  }

  #adopt(copy: Copy, updates: readonly Difference[]): void {
    if (updates.length === 0) return
    copy.adopt(updates)
    copy.isVersionBehind = false
    this.#refusals = undefined
  }

  /** A row that merely differs costs unsaved changes only together with evidence of another writer. */
  #isStale(copy: Copy, verdict: Verdict): boolean {
    const snapshot = copy.snapshot()
    if (verdict === 'newer' || (verdict === 'own' && !isPartial(snapshot))) return verdict === 'newer'
    // A client that returns `false` while its server is down may also report every row as missing.
    const isReliable = verdict !== 'expected' && this.#host.refusedAtMs <= this.#host.savedAtMs
    if (!copy.isDirty(snapshot)) return copy.doubt === Doubt.absence || (copy.doubt > Doubt.none && isReliable)
    if (this.#refusals && this.#refusals.count >= CONCLUSIVE_REFUSALS) return true
    // A minority without its database was cut off altogether, and has yet to learn that it was declared dead.
    const wasCutOff = this.#wasUnreachable && this.#host.partitions.isMinority
    return verdict === 'differs' && (copy.doubt === Doubt.absence || wasCutOff)
  }

  /** Passes a copy to `onConflict`, or reports it, if it has changes that the kept copy may lack. */
  async #discard(discarded: Copy): Promise<void> {
    const { settings, reports, rows } = this.#host
    const { onConflict } = settings
    const { key } = this.#entry
    const kept = this.copy!
    const isKept = (): boolean => rows.covers(decodeSnapshot(kept.snapshot()), decodeSnapshot(discarded.snapshot()))
    if (!discarded.isDirty() && (!discarded.isContested || isKept())) return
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
    const now = this.#host.settings.system.now()
    this.#hungAtMs = now
    this.#watchedUntilMs = now + 5 * LATE_COMMIT_MS
    void finished.then(() => {
      if (this.#hungAtMs === now) this.#hungAtMs = Number.NEGATIVE_INFINITY
      this.#watch()
    })
  }
}
