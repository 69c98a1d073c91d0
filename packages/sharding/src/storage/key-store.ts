/**
 * Loads, saves and checks the copy of one key, by the rules under "Doubtful copies" in `docs/reference/sharding.md`.
 * The key's entry runs these operations one at a time.
 */
import { pause } from '@hearsay/runtime/internal'
import { Copy } from '../copies/copy.ts'
import {
  at,
  type Difference,
  differences,
  includesAll,
  isEmpty,
  isEqual,
  isScalar,
  lengthOf,
} from '../copies/differences.ts'
import { isOpaque, withFields } from '../copies/fields.ts'
import { isOutline, isPartial } from '../copies/snapshots.ts'
import type { Settings } from '../options.ts'
import type { PartitionWatch } from '../placement/partition-watch.ts'
import type { Rivals } from '../placement/rivals.ts'
import { Doubt } from '../protocol.ts'
import type { Reports } from '../reports.ts'
import { TimeoutError } from '../time-limit.ts'
import { hasOtherData, hasSameIncrement, type Reading, readRow, wasOverwritten } from './row-reading.ts'
import { assertWritten } from './save-result.ts'
import { isTime, type Stamps, stepsOf } from './stamps.ts'
import { type Failures, judge } from './verdict.ts'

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

export interface StoreHost {
  readonly settings: Settings
  readonly reports: Reports
  readonly partitions: PartitionWatch
  readonly rivals: Rivals
  readonly stamps: Stamps
  /** The objects whose latest save has failed. A `load` with a cache may return one. */
  readonly unsavedStates: WeakSet<object>
  readonly checkpoints: { saveMs: number }
  readonly isDraining: boolean
  /** When the latest successful save of any key started, which shows that the database worked after that time. */
  savedAtMs: number
  refusedAtMs: number
  /** Whether a save leaves a row that differs from the state, so that it has to be read. Unknown before the first. */
  readsBack: boolean | undefined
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
  #failures: Failures | undefined
  /** Whether the last checkpoint has thrown or timed out, rather than being refused. */
  #wasUnreachable = false
  /** Whether an asynchronous method has failed since the last checkpoint, as its own conditional write would. */
  hasFailedMethod = false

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
    this.#failures = undefined
    if (this.isWatching) this.#watch()
  }

  /** Ensures that there is a copy on which methods may run. Rejects if `load` fails. */
  async open(): Promise<void> {
    const { settings, partitions } = this.#host
    const { epoch } = partitions
    if (this.copy === undefined) this.install(await this.load(), epoch)
    else if (this.isHeldBySave && !this.copy.isDirty()) {
      const { attempts } = this.copy
      this.install(Object.assign(await this.load(), { attempts }), epoch)
    }
    if (!settings.save || this.doubt() === Doubt.none) return
    const contested = await this.#check()
    if (contested?.foreign.length) await this.#mergeRow(contested)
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

  /** Resolves the conflict with a second copy, which a handover has delivered. */
  async merge(arrived: Copy, epoch: number): Promise<void> {
    const own = this.copy!
    const isReplaced = arrived.supersedes(own)
    if (isReplaced) this.install(arrived, epoch)
    this.doubt(arrived.isDuplicateOf(own) ? Doubt.partition : Doubt.absence)
    if (arrived.isDuplicateOf(own)) return
    const loser = isReplaced ? own : arrived
    // Its changes are merged or reported now, so their late commit must not cost the winner's changes too.
    const { stamps, readsBack } = this.#host
    const mayBeConditional = readsBack === false ? stamps.isVersioned : stamps.hasVersion(loser.fields())
    if (loser.isDirty() && !mayBeConditional)
      for (const attempt of loser.attempts) this.copy!.addAttempt(...attempt, LATE_COMMIT_MS)
    if (this.isWatching) this.#watch()
    await this.#discard(loser)
  }

  /** Drops the copy, and reports it if it has unsaved changes. */
  lose(cause: unknown): void {
    if (this.copy?.isDirty()) this.#host.reports.loss(this.#entry.key, cause)
    this.copy = undefined
  }

  async load(): Promise<Copy> {
    const { settings } = this.#host
    const { isAlone } = this.#host.partitions
    const { load } = settings
    const { key } = this.#entry
    const copy = Copy.loaded(key, await this.#entry.callBack(() => load(key)), isAlone, settings)
    copy.isUnconfirmed = this.#host.unsavedStates.has(copy.state!)
    return copy
  }

  /** Calls `save` once, and records its success. */
  async write(): Promise<void> {
    const host = this.#host
    const { save, system, durable } = host.settings
    const copy = this.copy!
    const state = copy.restore()
    const startMs = system.now()
    try {
      const result = await this.#entry.callBack(() => save!(this.#entry.key, state))
      if (result === false) throw new RefusedError()
      if (durable && result !== state) assertWritten(result)
    } catch (error) {
      host.unsavedStates.add(state)
      throw error
    }
    host.unsavedStates.delete(state)
    copy.markSaved()
    copy.hasUnreadSave = true
    host.checkpoints.saveMs = system.now() - startMs
    host.savedAtMs = Math.max(host.savedAtMs, startMs)
  }

  /** Whether another host may have saved the key since this copy was last loaded or saved. */
  #isContended(): boolean {
    return this.doubt() > Doubt.none || this.#host.partitions.wasUncertainWithin(this.copy!.lineage[1])
  }

  async #synchronize(): Promise<void> {
    const { stamps, settings, readsBack } = this.#host
    const snapshot = this.copy!.snapshot()
    const isDirty = this.copy!.isDirty(snapshot)
    // Without a version, a refusal is more likely a brief failure of the database, which only a retry can show.
    const isPlainRetry = (): boolean =>
      this.#failures?.isRefused === true &&
      readsBack === false &&
      !stamps.isVersioned &&
      !this.#isContended() &&
      settings.system.now() - this.#failures.firstAtMs < UNCHECKED_RETRY_MS
    // A load may renew a token that a partial outline hides, so such a copy is checked only with good reason.
    const isCheckable = !isPartial(snapshot) || this.isWatching || this.doubt() > Doubt.none
    const isDoubtful = this.isWatching ? !isPlainRetry() : isDirty ? this.#isContended() : this.hasFailedMethod
    const contested =
      isCheckable && isDoubtful
        ? await this.#check().catch((error: unknown) => this.#checkFailed(error, isDirty))
        : undefined
    try {
      await this.#save(contested)
    } catch (error) {
      if (!(error instanceof RefusedError) || isPlainRetry()) throw error
      await this.#check()
      if (this.#failures && this.copy!.isDirty()) throw error
      // The copy has got a new stamp, or has been merged into the row. So the refusal was not a failure.
      this.copy!.forgetRefusals()
      await this.#save()
    }
  }

  /** `load` may depend on more than the database. So changes are saved unchecked, unless the copy is likely stale. */
  #checkFailed(error: unknown, isDirty: boolean): undefined {
    const { partitions, stamps, isDraining } = this.#host
    const isLikelyStale = this.doubt() > Doubt.none || (partitions.isMinority && !isDraining)
    if (!isDirty || this.#failures?.isRefused || (isLikelyStale && !stamps.isVersioned)) throw error
    if (error instanceof TimeoutError) throw error
  }

  /** Saves the copy if it has changed. `contested` is a row that this save replaces, and that may be another's. */
  async #save(contested?: Reading): Promise<void> {
    const { settings, rivals, partitions, stamps, readsBack, isDraining } = this.#host
    const { key } = this.#entry
    const copy = this.copy!
    if (!copy.isDirty()) return
    const state = copy.restore()
    const [base, snapshot, startMs] = [copy.base, copy.snapshot(), settings.system.now()]
    const undo = copy.undoable(snapshot)
    rivals.record(key, copy, false)
    try {
      await this.write()
    } catch (error) {
      this.#rememberFailure(copy, snapshot, error instanceof RefusedError, startMs)
      // A save that is still running keeps the object, and must not see later changes.
      if (!(error instanceof TimeoutError && copy.detach(snapshot))) undo()
      if (error instanceof TimeoutError && isOutline(snapshot)) this.#holdUntil(state, error.finished)
      // If this save has committed, no later load will show what it has replaced.
      if (contested && hasOtherData(contested) && this.#isContended()) await this.#mergeRow(contested)
      throw error
    }
    this.#failures = undefined
    rivals.record(key, copy, true, base)
    const contestedMs = partitions.isSplit ? Infinity : MEETING_MS
    if (partitions.wasSplitAt(startMs))
      copy.contestedUntilMs = Math.max(copy.contestedUntilMs, settings.system.now() + contestedMs)
    if (!contested && (readsBack === false || isDraining)) return
    if (base) stamps.learnData(differences(copy.fields(base), copy.fields(snapshot)))
    const setBySave = differences(copy.fields(snapshot), copy.fields(copy.base))
    stamps.learnVersions(setBySave.filter(stamps.isVersion))
    // A load may renew a token that an opaque snapshot hides.
    if (contested || !isOpaque(snapshot)) return this.#readBack(copy, setBySave, contested)
    this.#host.readsBack ??= false
  }

  #rememberFailure(copy: Copy, snapshot: Uint8Array, isRefused: boolean, startMs: number): void {
    const { settings, stamps } = this.#host
    const now = settings.system.now()
    const written = copy.fields(snapshot)
    // A conditional save from an earlier version can no longer commit.
    if (stamps.isVersioned && !this.#failures)
      copy.attempts = copy.attempts.filter(
        ([bytes]) => !differences(copy.fields(bytes), written).some(stamps.isVersion),
      )
    copy.addAttempt(snapshot, isRefused, now - startMs)
    // The save may have written its own changes to the state too.
    const changes = differences(written, copy.fields()).filter(({ after }) => !isScalar(after) && !isEmpty(after))
    if (changes.length > 0) copy.addAttempt(withFields(snapshot, changes, this.#entry.key, settings), isRefused, 0)
    copy.isUnconfirmed ||= !isRefused
    this.#countFailure(isRefused)
  }

  #countFailure(isRefused: boolean): void {
    const now = this.#host.settings.system.now()
    const { firstAtMs = now, lastAtMs = now, count = 0 } = this.#failures ?? {}
    const isCounted = isRefused && this.#host.savedAtMs > lastAtMs
    this.#failures = { firstAtMs, lastAtMs: now, count: count + Number(isCounted), isRefused }
    if (isRefused) this.#host.refusedAtMs = now
    this.#watch()
  }

  /** Learns the exact row that a save has left. A failure of this load is no failure of the save. */
  async #readBack(copy: Copy, setBySave: readonly Difference[], contested: Reading | undefined): Promise<void> {
    const host = this.#host
    const row = await this.load().catch(() => undefined)
    const [saved, found] = [copy.fields(), (row ?? copy).fields()]
    if (row && this.doubt() === Doubt.none) {
      host.stamps.learnVersions(setBySave.filter(({ path, after }) => isEqual(after, at(found, path))))
      const reading = readRow(copy, row, host.stamps, { isReadBack: true })
      const { attempt, foreign, versions, stamps } = reading
      const isDisputed = foreign.length > 0 && (versions.length > 0 || this.#isContended() || this.isWatching)
      if (!attempt && !isDisputed) this.#accept(copy, reading)
      host.readsBack ||= !host.stamps.isVersioned && !isDisputed && (hasOtherData(reading) || !stamps.every(isTime))
    }
    if (!contested || !wasOverwritten(contested, saved, found)) return
    await this.#resolve(contested.row)
    await this.#save()
  }

  /** Loads the row, and replaces the copy if it is stale. Resolves with a row that may yet be another writer's. */
  async #check(): Promise<Reading | undefined> {
    const { settings, partitions, reports, stamps, savedAtMs } = this.#host
    const { key } = this.#entry
    const copy = this.copy!
    const doubt = this.doubt()
    const epoch = this.#epoch
    const isContended = this.#isContended()
    // A minority without its database was cut off altogether, and has yet to learn that it was declared dead.
    const wasAbsent =
      doubt === Doubt.absence || (this.#wasUnreachable && partitions.isMinority && savedAtMs < partitions.failedAtMs)
    // The snapshot may be from an earlier version of the application than the result of `load`.
    if (settings.restore && copy.isDirty()) copy.restore()
    const reading = await this.#read(copy)
    const { row, attempt, foreign, inexact } = reading
    const verdict = await judge(
      reading,
      { key, copy, epoch, wasAbsent, isContended, failures: this.#failures },
      this.#host,
    )
    // A pause or a second holder that became known during the check changes what the row means.
    if (this.doubt() > doubt) return this.#check()
    copy.doubt = Doubt.none
    if (verdict === 'stale') {
      if (wasAbsent && attempt && inexact.length === 0 && !stamps.isVersioned) reports.overwritten(key)
      // Only a member that was declared dead has certainly shared its keys.
      if (doubt < Doubt.absence) copy.contestedUntilMs = 0
      this.install(row, epoch)
      await this.#discard(copy)
      return this.doubt() > Doubt.none ? this.#check() : undefined
    }
    const isRefused = this.#failures?.isRefused === true
    if (verdict === 'unknown' && isRefused && hasOtherData(reading) && !isContended && copy.base) {
      // That load may have renewed an ETag which the application keeps elsewhere, so a retry could overwrite the row.
      this.#countFailure(true)
      throw new RefusedError()
    }
    const isShared = (attempt ? wasAbsent : isContended) && hasSameIncrement(copy, reading, stamps)
    if (verdict === 'unknown' && (isShared || (attempt?.[1] && reading.versions.length > 0))) reports.sameChange(key)
    if (verdict === 'disjoint') copy.adopt(foreign)
    const isOwn = verdict !== 'unknown' || foreign.length === 0
    const hasFailed = this.#failures !== undefined
    // A client that is down may return the defaults of a missing row, which look like fields that are not stored.
    const mayBeMissing = isRefused && !attempt && inexact.length > 0 && reading.stamps.every(isTime)
    if (isOwn && !mayBeMissing) this.#accept(copy, reading)
    if (isOwn && hasFailed) copy.moveInto(row)
    // A repeated save could overwrite what another holder has added to the row.
    if (!isOwn && isContended) copy.isUnconfirmed = false
    if (copy.isDirty()) copy.changedAtMs ??= settings.system.now()
    if (verdict !== 'unknown' || attempt || !copy.base || reading.versions.length > 0) return undefined
    const isContested = isContended
      ? foreign.length + inexact.length > 0
      : !isOwn && !isRefused && !copy.hasEvictedAttempt
    return isContested && copy.isDirty() ? reading : undefined
  }

  /** A `load` that rebuilds a document or generates a list returns it differently each time, which a second shows. */
  async #read(copy: Copy): Promise<Reading> {
    const { stamps } = this.#host
    const first = readRow(copy, await this.load(), stamps)
    const mayBeRebuilt = ({ before, after }: Difference): boolean =>
      !isScalar(after) && lengthOf(before) === lengthOf(after)
    if (first.foreign.length === 0 || !first.foreign.every(mayBeRebuilt)) return first
    // Another holder would have taken a token too.
    if (first.stamps.some((each) => stepsOf(each) > 1) && !this.isWatching) return first
    const row = await this.load()
    return readRow(copy, row, stamps, { rebuilt: differences(first.row.fields(), row.fields()).filter(mayBeRebuilt) })
  }

  /** Takes a row as the result of the copy's own write, and adopts its stamps. */
  #accept(copy: Copy, { row, attempt, versions, stamps, inexact }: Reading): void {
    // Only a new version proves a commit, since `load` may find the data of a failed save in a cache.
    if (attempt) copy.isUnconfirmed = inexact.length > 0 || (this.isWatching && versions.length === 0)
    if (attempt && (versions.length === 0 || stamps.length > 0)) copy.base = attempt[0]
    else if (attempt) copy.isUnconfirmed = true
    copy.adopt(stamps)
    if (versions.length > 0 && stamps.length > 0) this.#failures = undefined
    copy.loaded = row.base
    copy.hasUnreadSave = false
  }

  /** Passes a row that the copy is going to replace to `onConflict`, once. */
  #mergeRow({ row }: Reading): Promise<void> {
    this.copy!.loaded = row.base
    this.copy!.hasUnreadSave = false
    return this.#resolve(row)
  }

  /** Resolves a conflict if a copy has changes that the kept copy may lack. */
  async #discard(discarded: Copy): Promise<void> {
    const { stamps, rivals } = this.#host
    const isAddition = (each: Difference): boolean =>
      each.before === undefined || stamps.isVersion(each) || isTime(each) || includesAll(each.after, each.before)
    if (discarded.isDirty()) return this.#resolve(discarded)
    // No conditional save can have overwritten what the copy has saved.
    if (!discarded.isContested || stamps.isVersioned) return
    if (differences(discarded.fields(), this.copy!.fields()).every(isAddition)) return
    // Whatever the kept copy lacks was otherwise removed on purpose, and a merge would bring it back.
    if (!(await rivals.haveContinued(this.#entry.key, discarded))) await this.#resolve(discarded)
  }

  /** Passes a copy to `onConflict`, or reports it. */
  async #resolve(discarded: Copy): Promise<void> {
    const { settings, reports } = this.#host
    const { onConflict } = settings
    const { key } = this.#entry
    const kept = this.copy!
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
      if (this.#hungAtMs === now) this.#hungAtMs = Number.NEGATIVE_INFINITY
    })
  }
}
