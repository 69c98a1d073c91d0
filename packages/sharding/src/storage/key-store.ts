/**
 * Loads, saves and checks the copy of one key, and decides when a copy may be discarded. The key's entry runs these
 * operations one at a time.
 */
import { messageOf, pause } from '@hearsay/runtime/internal'
import { Copy } from '../copies/copy.ts'
import { at, type Difference, differences, isEqual, numberOf } from '../copies/differences.ts'
import { isOpaque, withFields, withFlagsSet } from '../copies/fields.ts'
import { hasHiddenProperties } from '../copies/hidden-state.ts'
import {
  hasAdvanced,
  hasOtherData,
  isEmpty,
  isOverwritten,
  isRemoval,
  isSameIn,
  isStep,
  isTime,
  type RowComparison,
} from '../copies/row-comparison.ts'
import { isOutline, isPartial, isSameBytes } from '../copies/snapshots.ts'
import type { Settings } from '../options.ts'
import type { PartitionWatch } from '../placement/partition-watch.ts'
import type { Rivals } from '../placement/rivals.ts'
import { Doubt } from '../protocol.ts'
import type { Reports } from '../reports.ts'
import { TimeoutError } from '../time-limit.ts'
import { type Reading, readRow } from './row-reading.ts'
import { assertWritten } from './save-result.ts'

/** How long a save that has failed is assumed to be able to commit. */
const LATE_COMMIT_MS = 60_000
/** How long a durable save with an unknown outcome, or a hanging one, is assumed to be able to commit. */
export const MAX_UNSETTLED_MS = 300_000
/** Time within which two copies that were saved just after a partition have met. */
const MEETING_MS = 10_000
/** How long after its timeout a hanging save blocks the next one. */
const HUNG_SAVE_MS = 15_000
/** How long the refused save of a state without a version is retried before its row is checked. */
const UNCHECKED_RETRY_MS = 500
/** Number of refusals, each after a successful save of another key, that rule out a failing database. */
const CONCLUSIVE_REFUSALS = 7
/** Time for which a copy must be refused, while its row has other data, to be stale on an otherwise idle host. */
const CONCLUSIVE_REFUSAL_MS = 300_000

export interface StoreHost {
  readonly settings: Settings
  readonly reports: Reports
  readonly partitions: PartitionWatch
  readonly rivals: Rivals
  readonly rows: RowComparison
  /** The objects whose latest save has failed. A `load` with a cache may return one. */
  readonly unsavedStates: WeakSet<object>
  readonly checkpoints: { saveMs: number }
  readonly isDraining: boolean
  /** When the latest successful save of any key started, which shows that the database worked after that time. */
  savedAtMs: number
  refusedAtMs: number
  /** Whether a save sets a version in the row but not in the state. Unknown until a save has been read back. */
  isVersionInRow: boolean | undefined
  /** Whether a save was read back with other data, so that only reading back shows what a save leaves in the row. */
  isRowConverted: boolean
  /** Until when a durable save with an unknown outcome may commit, and so outdate a copy that was loaded meanwhile. */
  unsettledUntilMs: number
}

interface StoreEntry {
  readonly key: string
  /** Runs a callback of the application, within `methodTimeoutMs`. */
  callBack<T>(callback: () => T | PromiseLike<T>): Promise<T>
}

export class RefusedError extends Error {
  constructor(message = 'save() returned false') {
    super(message)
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
  /** The objects that timed-out saves are still using, and that have no snapshot for methods to continue on. */
  #held: object[] | undefined
  #watchedUntilMs = 0
  /** Whether the last checkpoint has thrown or timed out, rather than being refused. */
  #wasUnreachable = false
  /** The current series of refused saves. `count` counts those that each followed a save of another key. */
  #refusals: { readonly firstAtMs: number; readonly lastAtMs: number; readonly count: number } | undefined
  /** Whether the last check has found data in the row that the copy cannot explain. */
  #hasReadOtherData = false
  /** Whether the last check has found unsaved changes in the row, which another holder may have made too. */
  #hasSameChange = false
  /** A row that may be another writer's. Only reading back the next save can tell. */
  #suspect: Reading | undefined
  /**
   * Values from the last check that may be a token, or the defaults of a missing row. They are tried if a save fails.
   */
  #guesses: readonly Difference[] | undefined
  /** Flags that were set in a late commit but are not in its row. `save` may write nothing unless they are set. */
  #unstoredFlags: readonly Difference[] | undefined
  /** Whether an asynchronous method has failed since the last checkpoint, as its own conditional write would. */
  hasFailedMethod = false
  /** Whether a save that is still running has emptied a field, such as a buffer that it returns on failure. */
  isPartlySaved = false

  constructor(entry: StoreEntry, host: StoreHost) {
    this.#entry = entry
    this.#host = host
  }

  /** Whether the copy can serve without a look at the database. */
  get isTrusted(): boolean {
    const { settings, partitions } = this.#host
    if (this.isHeldBySave) return false
    if (settings.save === undefined) return true
    return this.#epoch === partitions.epoch && this.copy!.doubt < Doubt.partition
  }

  /** Whether no method may run on the copy's object, because a save could mark its changes as written. */
  get isHeldBySave(): boolean {
    return this.#held?.some((state) => state === this.copy?.state) === true
  }

  /** Whether the row is checked periodically, because an unsuccessful save could still commit. */
  get isWatching(): boolean {
    return this.copy !== undefined && this.copy.attempts.length > 0
  }

  /** Whether a saved copy may yet be needed to repair its row. */
  get isNeeded(): boolean {
    return this.copy?.hasUnsettledSave === true
  }

  /** Whether a check may have invalidated the copy's token. */
  get mayBeFenced(): boolean {
    return this.#guesses !== undefined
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
    this.#refusals = this.#suspect = this.#guesses = this.#unstoredFlags = undefined
    if (this.isWatching) this.#watch()
    // Their age is not handed over.
    else if (copy.oldAttempts) this.#watchedUntilMs = this.#host.settings.system.now() - MAX_UNSETTLED_MS / 2
  }

  /** Ensures that there is a copy on which methods may run. Rejects if `load` fails. */
  async open(): Promise<void> {
    const { settings, partitions } = this.#host
    // A durable copy has nothing to lose. No save would expose a stale one on which a call changes nothing.
    if (settings.durable && this.copy && (this.doubt() > Doubt.none || partitions.mayHaveRival) && !this.copy.isDirty())
      this.copy = undefined
    const { epoch } = partitions
    if (this.copy === undefined) this.install(await this.#load(), epoch)
    else if (this.isHeldBySave && !this.copy.isDirty()) {
      const { attempts } = this.copy
      this.install(Object.assign(await this.#load(), { attempts }), epoch)
    }
    if (settings.save && this.doubt() >= Doubt.partition) await this.#check()
    if (settings.system.now() < this.#host.unsettledUntilMs) this.doubt(Doubt.partition)
  }

  /** Saves the copy if it has changed. Rejects, and keeps the copy, unless the database has all of it afterwards. */
  async checkpoint(): Promise<void> {
    const { settings, partitions } = this.#host
    if (this.copy === undefined || settings.save === undefined) return
    const now = settings.system.now()
    if (now < this.#hungAtMs + (this.isPartlySaved ? LATE_COMMIT_MS : HUNG_SAVE_MS))
      throw new Error('a load() or save() has timed out and is still running')
    if (this.isPartlySaved)
      this.#host.reports.loss(this.#entry.key, new Error('save() has changed the state, and has not finished'))
    this.isPartlySaved = false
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
    if (!this.isWatching || now < this.#watchedUntilMs) return
    if (this.isNeeded) this.copy.retireAttempts()
    this.copy.attempts = []
  }

  /**
   * Call it before the last checkpoint of a copy, which then repairs a save of its own that has committed very late.
   * Another host's save is only reported, since it looks like an operator's correction. Rejects if the row cannot be
   * read, unless the process has to end.
   */
  async findLateCommit(): Promise<void> {
    const { copy } = this
    const { settings, rows, reports, isDraining } = this.#host
    if (!copy || !(copy.oldAttempts ?? copy.beforeContest) || copy.isDirty()) return
    const { oldAttempts } = copy
    const loadFailed = (error: unknown): undefined => {
      if (oldAttempts && !isDraining) throw error
      if (!rows.isVersioned) reports.unsettled(this.#entry.key)
    }
    if (this.doubt() > Doubt.none) return void (await this.#check().catch(loadFailed))
    copy.hasUnfinishedCheck = true
    const row = await this.#load().catch(loadFailed)
    if (row === undefined) return
    const now = settings.system.now()
    const isLateCommit = this.#equalsOldAttempt(copy, row)
    if (differences(copy.fields(), row.fields()).some(rows.isVersion)) {
      // A conditional save cannot have committed that late, and is refused now. Any other save repairs the row.
      if (isLateCommit) await this.#save(copy.snapshot()).catch(() => copy.forgetRefusals())
    } else if (isLateCommit) {
      copy.isUnconfirmed = true
      copy.changedAtMs ??= now
    } else if (this.#isOverwritten(copy, row)) reports.overwritten(this.#entry.key)
    else if (oldAttempts && !rows.hasVersion(row.fields()) && now < this.#watchedUntilMs + MAX_UNSETTLED_MS / 2)
      reports.unsettled(this.#entry.key)
    copy.beforeContest = undefined
  }

  #equalsOldAttempt(copy: Copy, row: Copy): boolean {
    const matches = (bytes: Uint8Array): boolean =>
      differences(copy.fields(bytes), row.fields()).every((each) => isTime(each) || this.#host.rows.isVersion(each))
    return copy.oldAttempts?.some(([bytes]) => matches(bytes)) === true && !matches(copy.snapshot())
  }

  #isOverwritten(copy: Copy, row: Copy): boolean {
    if (copy.beforeContest === undefined || copy.isDirty()) return false
    return isOverwritten(row.fields(), copy.fields(copy.beforeContest), copy.known(), this.#host.rows)
  }

  /**
   * Saves the changes of durable calls, and resolves with whether there were any. None of the calls has been
   * acknowledged, so a failure discards the copy.
   */
  async commit(): Promise<boolean> {
    const { copy } = this
    if (copy === undefined) throw new Error('the holder has left')
    const snapshot = copy.snapshot()
    try {
      const isDirty = copy.isDirty(snapshot)
      if (isDirty) await this.#saveDurably(copy, snapshot)
      copy.changedAtMs = undefined
      return isDirty
    } catch (error) {
      this.copy = undefined // mutant: reset-durable
      if (error instanceof RefusedError) await this.#assertUnsaved(copy, snapshot)
      else this.#host.unsettledUntilMs = this.#host.settings.system.now() + MAX_UNSETTLED_MS
      throw error
    }
  }

  /** A durable write that changes nothing has no save to expose an outdated copy, so this reads the row instead. */
  async assertCurrent(): Promise<void> {
    const { rows, partitions, isVersionInRow } = this.#host
    const { epoch } = partitions
    const copy = this.copy!
    this.copy = undefined
    const { row, hasSkippedToken } = await readRow(copy, () => this.#load(), rows, false).catch((error: unknown) =>
      Promise.reject(new RefusedError(`load() failed: ${messageOf(error)}`)),
    )
    // Other data alone proves nothing, since `save` may omit fields and `load` may derive some.
    const lag = Number(copy.hasUnreadSave && isVersionInRow !== false)
    const isAhead = (each: Difference): boolean =>
      rows.isVersion(each) && (lag === 0 || (!isTime(each) && numberOf(each.after) > numberOf(each.before ?? 0) + lag))
    if (hasSkippedToken || differences(copy.fields(), row.fields()).some(isAhead))
      throw new RefusedError('another writer has changed the row')
    this.install(row, epoch)
  }

  /** A database client that resends a write after a lost reply is refused by its own commit. */
  async #assertUnsaved(copy: Copy, snapshot: Uint8Array): Promise<void> {
    const row = await this.#load()
    const versionLag = Number(copy.hasUnreadSave && this.#host.isVersionInRow === true)
    if (this.#host.rows.mayContainChanges(row.fields(), copy.fields(copy.base), copy.fields(snapshot), versionLag))
      throw new Error('save() returned false, but the row may contain its changes')
  }

  /** A `save` that raises the version only in the row outdates its own copy, which the first refusal reveals. */
  async #saveDurably(copy: Copy, snapshot: Uint8Array): Promise<void> {
    const host = this.#host
    try {
      await this.#save(snapshot)
    } catch (error) {
      if (!(error instanceof RefusedError) || !copy.hasUnreadSave || host.isVersionInRow === false) throw error
      const { row, updates, tokens } = await readRow(copy, () => this.#load(), host.rows, false).catch(() =>
        Promise.reject(error),
      )
      if (updates.length === 0 || tokens.length > 0) throw error
      host.isVersionInRow = true
      // The calls may be saved only if they have run on exactly the data of the row.
      const [version, ...others] = differences(copy.fields(copy.base), row.fields())
      const isSameData =
        version && others.length === 0 && host.rows.isVersion(version) && isSameIn(copy.fields(), version)
      // The refused save may have emptied a buffer, which a retry would then not write.
      const mayHaveChanged =
        isPartial(snapshot) ||
        !isSameBytes(snapshot, copy.snapshot()) ||
        (copy.state && hasHiddenProperties(copy.state))
      if (!isSameData || mayHaveChanged) throw error
      copy.adopt(updates)
      await this.#save(copy.snapshot())
    }
    if (host.isVersionInRow) this.copy = undefined
    else if (host.isVersionInRow === undefined && !isSameBytes(snapshot, copy.base)) {
      const changes = differences(copy.fields(snapshot), copy.fields(copy.base))
      if (changes.some((each) => host.rows.isVersion(each) || isStep(each))) host.isVersionInRow = false
      host.rows.learn(changes.filter(isStep))
    }
  }

  /** Resolves the conflict with a second copy, which a handover has delivered. */
  async merge(arrived: Copy, epoch: number): Promise<void> {
    const own = this.copy!
    const isReplaced = arrived.supersedes(own)
    if (isReplaced) this.install(arrived, epoch)
    this.doubt(arrived.isDuplicateOf(own) ? Doubt.partition : Doubt.absence)
    if (arrived.isDuplicateOf(own)) return
    const loser = isReplaced ? own : arrived
    // Its changes are merged or reported now, so their late commit must not cost the winner's changes too.
    const { rows, isVersionInRow } = this.#host
    const mayBeConditional = isVersionInRow === false ? rows.isVersioned : rows.hasVersion(loser.fields())
    if (loser.isDirty() && !mayBeConditional)
      for (const attempt of loser.attempts) this.copy!.addAttempt(...attempt, LATE_COMMIT_MS)
    if (this.isWatching) this.#watch()
    await this.#discard(loser)
  }

  /** Drops the copy, and reports it if it has unsaved changes, or may be needed to repair its row. */
  lose(cause: unknown): void {
    if (this.copy?.isDirty()) this.#host.reports.loss(this.#entry.key, cause)
    else if (this.isNeeded && !this.#host.rows.isVersioned) this.#host.reports.unsettled(this.#entry.key)
    this.copy = undefined
  }

  async #load(): Promise<Copy> {
    const { settings } = this.#host
    const { isAlone } = this.#host.partitions
    const { load } = settings
    const { key } = this.#entry
    const copy = Copy.loaded(key, await this.#entry.callBack(() => load(key)), isAlone, settings)
    copy.isUnconfirmed = this.#host.unsavedStates.has(copy.state!)
    return copy
  }

  /** Whether another host may have saved the key since this copy was last loaded or saved. */
  #isContended(): boolean {
    const { partitions } = this.#host
    if (this.doubt() > Doubt.none || partitions.isSplit) return true
    // After an unsuccessful save, that save is the likelier cause of a changed row.
    return !this.isWatching && partitions.lackedHostWithin(this.copy!.lineage[1])
  }

  async #synchronize(): Promise<void> {
    let snapshot = this.copy!.snapshot()
    const isDirty = this.copy!.isDirty(snapshot)
    const isContended = isDirty && this.#isContended()
    // A load may renew a token that a partial outline hides, so such a copy is checked only with good reason.
    const isCheckable = !isPartial(snapshot) || this.isNeeded || this.copy!.doubt > Doubt.none
    // A refused save is retried before the next load, so that only the database's own answer counts against the copy.
    const isPlainRetry = isDirty && this.#refusals !== undefined && !this.isNeeded && !this.#hasReadOtherData
    if (isCheckable && (isContended || (this.isWatching && !isPlainRetry) || (this.hasFailedMethod && !isDirty))) {
      const reading = await this.#check().catch((error: unknown) => this.#checkFailed(error, isDirty))
      // That load may have renewed an ETag which the application keeps elsewhere, so a retry could overwrite the row.
      if (reading && hasOtherData(reading) && this.#refusals && !isContended && this.copy!.base)
        return this.#saveFailed(new RefusedError())
      snapshot = this.copy!.snapshot()
    }
    if (this.copy!.isDirty(snapshot)) await this.#saveFully(snapshot).catch((error) => this.#saveFailed(error))
  }

  /** `load` may depend on more than the database. So changes are saved unchecked, unless the copy is likely stale. */
  #checkFailed(error: unknown, isDirty: boolean): undefined {
    const { partitions, rows, isDraining } = this.#host
    const isLikelyStale = this.doubt() > Doubt.none || (partitions.isMinority && !isDraining)
    if (!isDirty || this.#refusals || (isLikelyStale && !rows.isVersioned)) throw error
    if (error instanceof TimeoutError) throw error
  }

  async #saveFully(snapshot: Uint8Array): Promise<void> {
    const { rows, isVersionInRow, isRowConverted, isDraining } = this.#host
    const copy = this.copy!
    const changesSince = (before: Uint8Array): Difference[] =>
      isSameBytes(before, copy.base) ? [] : differences(copy.fields(before), copy.fields(copy.base!))
    await this.#save(snapshot)
    let changes = changesSince(snapshot)
    // Unawaited work may have changed the state meanwhile. What changes again is set by `save`.
    if (!changes.every((each) => rows.isVersion(each) || isTime(each))) {
      const saved = copy.base!
      await this.#save(saved)
      changes = changesSince(saved)
    }
    rows.learn(changes)
    const isUnknown = isVersionInRow !== false || (isRowConverted && !rows.isVersioned)
    if (this.#suspect || (isUnknown && !isDraining && !isOpaque(snapshot))) await this.#readBack(copy)
    else if (!isDraining) this.#host.isVersionInRow ??= false
  }

  /** Learns the exact row that a save has left. A failure of this load is no failure of the save. */
  async #readBack(copy: Copy): Promise<void> {
    const host = this.#host
    const reading = await readRow(copy, () => this.#load(), host.rows, false).catch(() => undefined)
    if (reading === undefined || reading.isNewer || reading.attempt >= 0 || this.doubt() > Doubt.none) return
    host.rows.learnStored(copy.fields(reading.row.base!), copy.known())
    const isDisputed = reading.unexplained.length > 0 && (host.partitions.isSplit || this.isNeeded)
    const isConverted = !isDisputed && hasOtherData(reading)
    if (!isDisputed) this.#accept(copy, isConverted ? { ...reading, showsWrite: true } : reading)
    host.isRowConverted ||= isConverted
    host.isVersionInRow ??= false
    const suspect = this.#suspect
    this.#suspect = undefined
    if (suspect === undefined) return
    // A field that is stored intact can only have differed because of another writer.
    const [saved, row] = [copy.base!, reading.row.base!].map((bytes) => copy.fields(bytes))
    const isUndone = ({ path, after }: Difference): boolean =>
      isEqual(at(row, path), at(saved, path)) && !isEqual(at(row, path), after)
    if (![...suspect.ambiguous, ...suspect.unexplained].some(isUndone)) return
    suspect.row.contestedUntilMs = Infinity
    if ([...suspect.ambiguous, ...suspect.unexplained].some(isRemoval)) suspect.row.beforeRemoval = copy.base
    await this.#discard(suspect.row)
    if (copy.isDirty()) await this.#saveFully(copy.snapshot())
  }

  async #save(snapshot: Uint8Array): Promise<void> {
    const host = this.#host
    const { save, system, durable } = host.settings
    const { key } = this.#entry
    const copy = this.copy!
    const state = copy.restore()
    const startMs = system.now()
    if (startMs > this.#watchedUntilMs + MAX_UNSETTLED_MS) copy.oldAttempts = undefined
    if (!durable) host.rivals.record(key, copy, false)
    try {
      const write = (): Promise<unknown> => this.#entry.callBack(() => save!(key, state))
      const result = await (this.#unstoredFlags ? withFlagsSet(state, this.#unstoredFlags, write) : write())
      if (result === false) throw new RefusedError()
      if (durable && result !== state) assertWritten(result)
    } catch (error) {
      host.unsavedStates.add(state)
      // If this save has committed, no read-back will show what it has overwritten.
      if (this.#suspect?.unexplained.length && !(error instanceof RefusedError) && !copy.hasUnsettledSave)
        host.reports.possibleOverwrite(key)
      this.#recover(copy, snapshot, error, system.now() - startMs)
      if (error instanceof TimeoutError && isOutline(snapshot)) this.#holdUntil(state, error.finished)
      throw error
    }
    host.unsavedStates.delete(state)
    // A check that has found the same change in the row has reported it already.
    copy.beforeContest =
      !durable && !host.rows.isVersioned && host.partitions.mayRace && !this.#hasSameChange
        ? (copy.beforeContest ?? copy.base)
        : undefined
    if (copy.beforeContest) host.rows.learnContested(differences(copy.fields(copy.base), copy.fields(snapshot)))
    this.#hasSameChange = false
    if (!durable && host.partitions.wasSplitAt(startMs))
      copy.markContested(snapshot, host.partitions.isSplit ? Infinity : MEETING_MS)
    const { base } = copy
    copy.markSaved()
    copy.hasUnreadSave = true
    if (durable) copy.loaded = copy.base
    if (!durable) host.rivals.record(key, copy, true, base)
    host.checkpoints.saveMs = system.now() - startMs
    host.savedAtMs = Math.max(host.savedAtMs, startMs)
    this.#refusals = this.#guesses = this.#unstoredFlags = undefined
    this.#hasReadOtherData = false
  }

  /** Prepares a copy for the retry of an unsuccessful save, which may have changed its state. */
  #recover(copy: Copy, snapshot: Uint8Array, error: unknown, durationMs: number): void {
    const { rows, settings } = this.#host
    copy.addAttempt(snapshot, error instanceof RefusedError, durationMs)
    copy.isUnconfirmed ||= !(error instanceof RefusedError)
    this.#watch()
    const now = copy.snapshot()
    const changes = isSameBytes(now, snapshot) ? [] : differences(copy.fields(snapshot), copy.fields(now))
    // A version that the save has raised in advance would make every retry fail.
    if (changes.length > 0 && rows.isVersionChange(changes)) return copy.revert(snapshot)
    const cleared = changes.filter(({ before, after }) => !isEmpty(before) && isEmpty(after))
    if (changes.length > 0 && cleared.length === 0) copy.addAttempt(now, error instanceof RefusedError, durationMs)
    if (!(error instanceof TimeoutError) || settings.durable) return
    // Only the save itself will know whether to return a buffer. A dirty flag can safely be set again.
    if (cleared.some(({ before }) => before !== true)) this.isPartlySaved = copy.isUnconfirmed = true
    else {
      const flags = cleared.map((each) => ({ ...each, after: true }))
      // Keeps later changes from the save that is still running.
      copy.detach(flags.length > 0 ? withFields(now, flags, this.#entry.key, settings) : now)
    }
  }

  /** `false` may mean a stale copy or a failing database, so the row decides. Rethrows if changes remain unsaved. */
  async #saveFailed(error: unknown): Promise<void> {
    if (!(error instanceof TimeoutError) && (await this.#tryGuesses())) return
    if (!(error instanceof RefusedError)) throw error
    const now = this.#host.settings.system.now()
    const { firstAtMs = now, lastAtMs = now, count = 0 } = this.#refusals ?? {}
    this.#refusals = { firstAtMs, lastAtMs: now, count: this.#host.savedAtMs > lastAtMs ? count + 1 : count }
    // Without a version, a brief failure of the database is the likelier cause, and only a retry can show it.
    const isUnversioned = !this.#host.rows.isVersioned && this.#host.isVersionInRow === false
    if (!isUnversioned || this.#isContended() || now - firstAtMs >= UNCHECKED_RETRY_MS) await this.#check()
    if (!this.copy!.isDirty()) return
    if (this.#refusals) {
      this.#host.refusedAtMs = now
      throw error
    }
    // The copy has got a new version, or has been merged into the row. So the refusal was not a failure.
    this.copy!.forgetRefusals()
    await this.#saveFully(this.copy!.snapshot())
  }

  /** Lets the database judge the values from the last check. Returns whether the copy was saved with them. */
  async #tryGuesses(): Promise<boolean> {
    const copy = this.copy!
    const current = this.#guesses && copy.fields()
    const guesses = this.#guesses?.filter((each) => isSameIn(current, each)) ?? []
    this.#guesses = undefined
    if (guesses.length === 0) return false
    copy.adopt(guesses)
    try {
      await this.#saveFully(copy.snapshot())
    } catch (error) {
      copy.adopt(guesses.map((each) => ({ ...each, after: each.before })))
      if (error instanceof RefusedError) return false
      throw error
    }
    copy.forgetRefusals()
    return true
  }

  /** Loads the row again, and replaces the copy if it is stale. */
  async #check(): Promise<Reading> {
    const { settings, partitions, reports, rows } = this.#host
    const copy = this.copy!
    const doubt = this.doubt()
    const epoch = this.#epoch
    // A successor may have written the same as an old attempt. After a long time, an operator may have.
    const isRecent = settings.system.now() < this.#watchedUntilMs + MAX_UNSETTLED_MS
    const oldAttempts = !this.isWatching && doubt > Doubt.none && isRecent ? copy.oldAttempts : undefined
    const hasSuccessor =
      oldAttempts !== undefined &&
      doubt === Doubt.absence &&
      (await this.#host.rivals.haveSaved(this.#entry.key, copy, epoch))
    if (oldAttempts && hasSuccessor === false) copy.attempts = oldAttempts
    const isContended = this.#isContended()
    // A minority without its database was cut off altogether, and has yet to learn that it was declared dead.
    const wasCutOff = this.#wasUnreachable && partitions.isMinority && this.#host.savedAtMs < partitions.failedAtMs
    const hadRival = doubt === Doubt.absence || wasCutOff
    // The snapshot may be from an earlier version of the application than the result of `load`.
    if (settings.restore && copy.isDirty()) copy.restore()
    const reading = await readRow(copy, () => this.#load(), rows, hadRival, isContended)
    const { row, ambiguous, unexplained } = reading
    if (hasSuccessor === undefined && this.#equalsOldAttempt(copy, row)) reports.overwritten(this.#entry.key)
    this.#hasReadOtherData = hasOtherData(reading)
    const hasFailed = this.#refusals !== undefined || this.#wasUnreachable
    const verdict = await this.#judge(copy, reading, hadRival)
    if (verdict === 'current') copy.doubt = Doubt.none
    else if (verdict === 'stale') {
      if (hadRival ? reading.attempt >= 0 && !rows.isVersioned : this.#isOverwritten(copy, row))
        reports.overwritten(this.#entry.key)
      // Only a member that was declared dead has certainly shared its keys.
      if (doubt < Doubt.absence) copy.contestedUntilMs = 0
      this.install(row, epoch)
      await this.#discard(copy)
    } else {
      const wasRefused = copy.possibleWrites[reading.attempt]?.[1] === true && reading.updates.some(rows.isVersion)
      this.#hasSameChange =
        wasRefused ||
        (isContended && !isSameBytes(row.base!, copy.base) && rows.mayBeCoincidence(row.fields(), copy.known()))
      if (this.#hasSameChange)
        reports.possibleConflict(this.#entry.key, doubt > Doubt.none || wasRefused || !this.isNeeded ? -1 : epoch)
      const isUndecided = reading.isRebuilt || (copy.base === undefined && unexplained.length > 0)
      if (reading.isAssumed || (hadRival && isUndecided && !rows.isVersioned && reading.tokens.length === 0))
        reports.possibleOverwrite(this.#entry.key)
      const rolledBack = hasFailed && !hadRival ? rows.rolledBack(copy.fields(row.base!), copy.known()) : []
      const isInexact = ambiguous.length + unexplained.length > 0
      if (unexplained.length === 0) this.#accept(copy, reading)
      // A repeated save could overwrite what another holder has added to the row.
      if (doubt > Doubt.none || (isContended && isInexact)) copy.isUnconfirmed = false
      if (rolledBack.length > 0) this.#guesses = rolledBack
      // The next save overwrites the updates that were not adopted.
      const skipped = isContended ? reading.updates.filter((each) => isSameIn(copy.fields(), each)) : []
      if ((isInexact || skipped.length > 0) && (isContended || reading.updates.some(rows.isVersion)) && copy.base)
        this.#suspect = { ...reading, ambiguous: [...ambiguous, ...skipped] }
      else if (unexplained.length === 0 && hasFailed) copy.moveInto(row)
      if (copy.isDirty()) copy.changedAtMs ??= settings.system.now()
      copy.doubt = Doubt.none
    }
    // A pause or a second holder that became known during the check changes what the row means.
    return this.doubt() > doubt ? this.#check() : reading
  }

  /** Where the data of a row can mislead, the other hosts or the database decide. */
  async #judge(copy: Copy, reading: Reading, hadRival: boolean): Promise<'stale' | 'current' | 'compatible'> {
    const { rivals, rows, partitions } = this.#host
    const { row, attempt, updates } = reading
    const isDirty = copy.isDirty()
    if (this.#host.settings.durable && !isDirty) return 'stale'
    const haveSaved = (): Promise<boolean | undefined> => rivals.haveSaved(this.#entry.key, copy, this.#epoch)
    if (this.#isStale(copy, reading, hadRival)) {
      const isUnproven = hadRival && isDirty && !this.#refusals && (!reading.isNewer || reading.isUndecided)
      if (!isUnproven || (await haveSaved()) !== false) return 'stale'
      // The ring of a minority may have forgotten the other hosts, and the age of a copy omits a suspension.
      if (partitions.isMinority || partitions.wasSuspendedWithin(copy.lineage[1])) return 'stale'
      if (reading.volatile.length > 0) this.#guesses = reading.volatile
      return 'current'
    }
    if (isSameBytes(row.base!, copy.base)) return 'compatible'
    const mayBeTheirs = !isDirty || attempt >= 0 || reading.isIncomplete || updates.some(rows.isVersion)
    if (copy.doubt > Doubt.none && mayBeTheirs && (await haveSaved())) return 'stale'
    if (!this.isWatching || !rows.matchesOvertakenSave(reading, row.fields(), copy.known())) return 'compatible'
    // A conditional save cannot have committed that late, and is refused now. Any other save repairs the row.
    try {
      await this.#save(copy.snapshot())
      return 'current'
    } catch (error) {
      // Some clients refuse by throwing, which only its repetition tells from a failure.
      const isRefused = error instanceof RefusedError || (this.#wasUnreachable && !(error instanceof TimeoutError))
      return isRefused ? 'stale' : Promise.reject(error)
    }
  }

  /** Takes a row as the result of the copy's own write, and adopts its version and token. */
  #accept(copy: Copy, reading: Reading): void {
    const { row, attempt, showsWrite, updates, ambiguous, tokens, volatile } = reading
    const { rows } = this.#host
    const written = copy.possibleWrites[attempt]?.[0]
    // Only an exact match may make the copy count as saved.
    if (written && (ambiguous.length === 0 || !isSameBytes(written, copy.snapshot()))) {
      copy.base = written
      copy.isUnconfirmed = this.isWatching && !rows.isVersioned && !updates.some(rows.isVersion)
      this.#unstoredFlags = ambiguous.filter(({ before, after }) => before === true && !after)
    }
    copy.isUnconfirmed ||= reading.isIncomplete === true
    const hadRival = copy.doubt === Doubt.absence
    const exists = showsWrite || hadRival || tokens.length > 0 || updates.some(rows.isVersion)
    // What the other holder may have reverted is taken from the row, as after a reload.
    const current = hadRival && attempt < 0 && copy.base ? copy.fields() : undefined
    const reverted = current ? ambiguous.filter((each) => isSameIn(current, each)) : []
    // A save whose reply was lost may have left a time that the next save has to match.
    const mayLackTime = this.#refusals !== undefined && this.isNeeded && !hadRival
    const found = mayLackTime ? differences(copy.fields(copy.base), row.fields()) : []
    const times = found.filter((each) => isTime(each) && hasAdvanced(each))
    const guesses = [...(exists ? [] : updates), ...volatile, ...times]
    this.#guesses = guesses.length > 0 ? guesses : undefined
    if (!exists) return
    const isVersion = (each: Difference): boolean => !isTime(each) || this.#refusals !== undefined
    if (attempt < 0 && !hadRival && copy.hasUnreadSave && updates.some(isVersion)) this.#host.isVersionInRow = true
    if (updates.length + tokens.length > 0) this.#refusals = undefined
    copy.adopt([...updates, ...tokens, ...reverted])
    copy.loaded = row.base
    copy.hasUnreadSave = copy.hasUnfinishedCheck = false
  }

  /** A row that merely differs costs unsaved changes only together with evidence of another writer. */
  #isStale(copy: Copy, reading: Reading, hadRival: boolean): boolean {
    const { refusedAtMs, savedAtMs, isVersionInRow } = this.#host
    const { attempt, ambiguous, unexplained } = reading
    const snapshot = copy.snapshot()
    // Either may hide what another holder has changed.
    const isHidden = isPartial(snapshot) || reading.isRebuilt
    if (reading.isNewer) return true
    // A client that returns `false` while its server is down may also report every row as missing.
    const isReliable = refusedAtMs <= savedAtMs
    const differs = unexplained.length > 0
    if (!differs && !isHidden && (attempt >= 0 || ambiguous.length === 0)) return false
    if (!copy.isDirty(snapshot))
      return copy.doubt === Doubt.absence || (copy.doubt > Doubt.none && isReliable && (differs || isHidden))
    const isConclusive = (this.#refusals?.count ?? 0) >= CONCLUSIVE_REFUSALS
    if (!differs) return isHidden && isConclusive
    const refusedMs = this.#refusals ? this.#refusals.lastAtMs - this.#refusals.firstAtMs : -1
    const isRejected =
      hasOtherData(reading) && refusedMs >= (isVersionInRow || copy.doubt > Doubt.none ? 0 : CONCLUSIVE_REFUSAL_MS)
    return isConclusive || isRejected || (hadRival && copy.base !== undefined)
  }

  /** Passes a copy to `onConflict`, or reports it, if it has changes that the kept copy may lack. */
  async #discard(discarded: Copy): Promise<void> {
    const { settings, reports, rows } = this.#host
    const { onConflict } = settings
    const { key } = this.#entry
    const kept = this.copy!
    const isKept = (): boolean =>
      rows.covers(kept.fields(), discarded.fields(), discarded.fields(discarded.beforeRemoval))
    if (!discarded.isDirty() && (!discarded.isContested || isKept())) {
      const hasRaced = kept.beforeContest && isSameBytes(kept.beforeContest, discarded.beforeContest)
      if (hasRaced && kept.lineage[0] !== discarded.lineage[0]) reports.possibleConflict(key, -1)
      return
    }
    // Whatever the kept copy lacks was then removed on purpose, and a merge would bring it back.
    if (!discarded.isDirty() && (await this.#host.rivals.haveContinued(key, discarded))) return
    if (onConflict === undefined) return reports.conflict(key)
    try {
      kept.changedAtMs ??= settings.system.now()
      await this.#entry.callBack(() => onConflict(key, kept.restore(), discarded.restore()))
    } catch (error) {
      reports.callback('onConflict', key, error)
      reports.conflict(key)
      if (error instanceof TimeoutError) kept.detach()
    }
  }

  #watch(): void {
    this.#watchedUntilMs = this.#host.settings.system.now() + LATE_COMMIT_MS
  }

  #holdUntil(state: object, finished: Promise<void>): void {
    const held = this.#held ?? []
    this.#held = held
    held.push(state)
    void finished.then(() => held.splice(held.indexOf(state), 1))
  }

  #blockUntil(finished: Promise<void>): void {
    const now = this.#host.settings.system.now()
    this.#hungAtMs = now
    this.#watchedUntilMs = now + MAX_UNSETTLED_MS
    void finished.then(() => {
      this.#watch()
      if (this.#hungAtMs !== now) return
      this.#hungAtMs = Number.NEGATIVE_INFINITY
      this.isPartlySaved = false
    })
  }
}
