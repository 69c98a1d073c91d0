/**
 * Loads and saves the copy of one key. With `save`, a copy has nothing that was acknowledged and is not in the row, so
 * it is dropped on any doubt.
 * The exception is a copy that was handed over with unsaved changes, which is saved first.
 * The key's entry runs these operations one at a time.
 */
import { isDeepStrictEqual } from 'node:util'
import { messageOf, shown } from '@hearsay/runtime/internal'
import { Copy } from '../copies/copy.ts'
import { decodeSnapshot } from '../copies/snapshots.ts'
import { isUnwritten } from '../errors.ts'
import type { Settings } from '../options.ts'
import type { PartitionWatch } from '../placement/partition-watch.ts'
import { Doubt } from '../protocol.ts'
import type { Reports } from '../reports.ts'
import { isNeverSaved, versionOf } from '../row-versions.ts'
import { TimeoutError } from '../time-limit.ts'

/** How long a save with an unknown outcome is assumed to be able to commit. */
export const MAX_UNSETTLED_MS = 300_000

export interface StoreHost {
  readonly settings: Settings
  readonly reports: Reports
  readonly partitions: PartitionWatch
  /** The failure of the latest save, if it failed. */
  failure: { readonly error: unknown; readonly atMs: number } | undefined
  /** Until when a save with an unknown outcome may commit, and so outdate a copy that was loaded meanwhile. */
  unsettledUntilMs: number
}

export interface StoreEntry {
  readonly key: string
  /** Runs a callback of the application, within `methodTimeoutMs`. `edited` keeps its row version. */
  callBack<T>(callback: () => T | PromiseLike<T>, edited?: Copy): Promise<T>
}

/** The row has certainly not been written. */
export class RefusedError extends Error {}

/** The objects whose save has failed. One that `load` returns again would pass off its changes as the row's. */
const unsavedStates = new WeakSet<object>()

export class KeyStore {
  readonly #entry: StoreEntry
  readonly #host: StoreHost
  copy: Copy | undefined
  /** The epoch of the partition watch that the copy's doubt accounts for. */
  #epoch = 0

  constructor(entry: StoreEntry, host: StoreHost) {
    this.#entry = entry
    this.#host = host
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
  }

  /** Ensures that there is a copy on which methods may run. Rejects if `load` fails. */
  async open(): Promise<void> {
    const { epoch } = this.#host.partitions
    if (this.copy === undefined) this.install(await this.#load(), epoch)
  }

  /** Whether the copy cannot be saved, because it comes from a host whose `load` returns no version. */
  lacksVersion(): boolean {
    return this.#host.settings.save !== undefined && this.#versionOf(this.copy!) === undefined
  }

  dropIfDoubtful(isWrite: boolean): void {
    const { partitions, settings, unsettledUntilMs } = this.#host
    if (this.copy === undefined) return
    const isDoubtful =
      this.doubt() > Doubt.none ||
      partitions.isAlone ||
      partitions.isUncertain ||
      settings.system.now() < unsettledUntilMs ||
      (!isWrite && partitions.mayLackHost)
    if (isDoubtful) this.copy = undefined
  }

  /** Saves the copy if it has changed, and resolves with whether it had. After a failure, there is no copy. */
  async commit(): Promise<boolean> {
    const { copy } = this
    if (copy === undefined) throw new RefusedError('the holder has left')
    if (!copy.isDirty()) return false
    try {
      await this.#save(copy)
    } catch (error) {
      this.copy = undefined
      throw error
    }
    return true
  }

  /**
   * Saves an inherited copy, and leaves it to the next call to load the row. Keeps it if the database fails.
   */
  async saveInherited(): Promise<void> {
    const copy = this.copy!
    const bytes = copy.snapshot()
    try {
      if (this.#versionOf(copy) === undefined) throw new RefusedError('the state has no version')
      await this.#save(copy)
    } catch (error) {
      // `save` may have emptied a buffer, or may still be running.
      copy.detach(bytes)
      if (!(error instanceof RefusedError)) throw error
      await this.#reconcile(copy, bytes).finally(() => copy.detach(bytes))
    }
    this.copy = undefined
  }

  /**
   * The row has another version than an inherited copy. If the key has never been saved, the copy takes the row's
   * version. If the row has the copy's data, an earlier attempt has succeeded. Anything else is a conflict.
   */
  async #reconcile(copy: Copy, bytes: Uint8Array): Promise<void> {
    const { settings } = this.#host
    const row = await this.#load()
    const version = versionOf(row.restore(), settings.version!)
    const expected = Copy.received(this.#entry.key, bytes, copy.lineage, { revision: 0 }, settings)
    Object.assign(expected.restore(), version)
    if (!row.isOpaque && isDeepStrictEqual(decodeSnapshot(expected.snapshot()), decodeSnapshot(row.base!))) return
    if (isNeverSaved(this.#versionOf(row))) {
      Object.assign(copy.restore(), version)
      return this.#save(copy)
    }
    row.wasWritten = await this.#resolveConflict(row, copy)
    if (row.wasWritten && row.isDirty()) await this.#save(row)
  }

  async #save(copy: Copy): Promise<void> {
    const { save, system, version } = this.#host.settings
    const [state, before] = [copy.restore(), this.#versionOf(copy)]
    try {
      const result: unknown = await this.#entry.callBack(() => save!(this.#entry.key, state))
      if (result === false) throw new RefusedError('another writer has changed the row')
      if (result !== true)
        throw new TypeError(`save() must return true after a write, or false if it wrote nothing, not ${shown(result)}`)
      const after = this.#versionOf(copy)
      if (after === undefined || isDeepStrictEqual(before, after))
        throw new TypeError(`save() must set the property ${version} to the row's new version, as in state.version++`)
    } catch (error) {
      unsavedStates.add(state)
      if (error instanceof RefusedError) throw error
      if (!isUnwritten(error)) this.#host.unsettledUntilMs = system.now() + MAX_UNSETTLED_MS
      this.#host.failure = { error, atMs: system.now() }
      throw error
    }
    copy.markSaved()
    this.#host.failure = undefined
  }

  async deleteRow(): Promise<void> {
    const { settings } = this.#host
    try {
      await this.#entry.callBack(() => settings.delete?.(this.#entry.key))
    } catch (error) {
      this.#host.unsettledUntilMs = settings.system.now() + MAX_UNSETTLED_MS
      throw error
    }
  }

  /** Calls that change nothing have no save to expose an outdated copy, so this reads the row instead. */
  async assertCurrent(): Promise<void> {
    const [held, { epoch }] = [this.#versionOf(this.copy!), this.#host.partitions]
    this.copy = undefined
    const row = await this.#load().catch((error) =>
      Promise.reject(new RefusedError(`load() failed: ${messageOf(error)}`)),
    )
    if (!isDeepStrictEqual(held, this.#versionOf(row))) throw new RefusedError('another writer has changed the row')
    this.install(row, epoch)
  }

  /** Resolves the conflict with a second copy, which a handover has delivered. With `save`, the row decides. */
  async merge(arrived: Copy, epoch: number): Promise<void> {
    const own = this.copy!
    if (this.#host.settings.save && !own.isInherited && !arrived.isInherited) {
      this.copy = undefined
      return
    }
    const isDuplicate = arrived.isDuplicateOf(own)
    const [kept, discarded] = arrived.supersedes(own) ? [arrived, own] : [own, arrived]
    this.install(kept, epoch)
    if (!isDuplicate && discarded.isDirty()) await this.#resolveConflict(kept, discarded)
  }

  /** Resolves with whether `onConflict` has merged the copies. Otherwise the discarded one is reported. */
  async #resolveConflict(kept: Copy, discarded: Copy): Promise<boolean> {
    const { settings, reports } = this.#host
    const { key } = this.#entry
    const { onConflict } = settings
    try {
      if (onConflict) {
        await this.#entry.callBack(() => onConflict(key, kept.restore(), discarded.restore()), kept)
        return true
      }
    } catch (error) {
      reports.callback('onConflict', key, error)
      if (error instanceof TimeoutError) kept.detach()
    }
    reports.conflict(key)
    return false
  }

  /** Drops the copy, and reports it if it has acknowledged changes that no row has. */
  lose(cause: unknown): void {
    if (this.copy?.isOnlyRecord) this.#host.reports.loss(this.#entry.key, cause)
    this.copy = undefined
  }

  async #load(): Promise<Copy> {
    const { settings, partitions } = this.#host
    const { isAlone } = partitions
    const { key } = this.#entry
    const copy = Copy.loaded(key, await this.#entry.callBack(() => settings.load(key)), isAlone, settings)
    if (settings.save && this.#versionOf(copy) === undefined)
      throw new TypeError(
        `load() must return the row's version in the property ${settings.version}, or 0 for a new key`,
      )
    if (unsavedStates.has(copy.restore()))
      throw new TypeError('load() has returned an object whose save has failed. It must read the row into a new object')
    return copy
  }

  #versionOf(copy: Copy): unknown {
    return Reflect.get(copy.restore(), this.#host.settings.version!)
  }
}
