/**
 * Saves the values of a store: as a snapshot, or for a large store as the keys that changed since the last save.
 *
 * Changes are written only directly after a successful save of this process. In every other case, such as after a start
 * or a failure, the save is a snapshot, which depends on nothing in the directory.
 */
import { dirname, join } from 'node:path'
import type { UnixMs } from '@hearsay/kv'
import {
  type CapturedValues,
  type EncodedPair,
  encodePair,
  encodeSnapshotInSteps,
  fullStateBytes,
  type SavedStore,
  type Snapshot,
} from '@hearsay/kv/internal'
import type { ProblemLogger } from '@hearsay/runtime'
import { hexDigits } from '@hearsay/runtime/internal'
import { replaceFile } from './atomic-files.ts'
import { type ChangeFile, changeFileName, HEAD, listChangeFiles, markerPair } from './change-files.ts'
import { ChangeReader, MAX_CHANGE_FILES } from './change-reader.ts'
import type { Disk } from './host.ts'
import { unlessMissing, yieldToIo } from './read-files.ts'
import { nodeSystem } from './system.ts'

/** Size of the values from which a save writes only the changes. */
const LARGE_STORE_BYTES = 64 * 1024
/** Size at which the changes in the head move to a sealed file. A smaller write would still occupy a disk block. */
const HEAD_BYTES = 4096
/** Share of the snapshot's size that the changes may reach before a new snapshot replaces them. */
const CHANGED_SHARE = 1 / 2
/** Maximum number of changed keys that are tracked between two saves to `dataDir`. Beyond it, all keys are saved. */
const MAX_CHANGED_KEYS = 65_536

/** Captures the values at once, and returns the function that writes them together with `logPair`. */
export type PrepareSave = (logPair: Uint8Array) => () => Promise<void>

/** The change files of the current snapshot. */
interface Series {
  readonly id: string
  /** The snapshot's size and modification time, which reveal that it was removed or replaced. */
  readonly snapshot: { readonly size: number; readonly mtimeMs: number }
  readonly unmergedRevision: number | undefined
  readonly sealedCount: number
  /** The size of all pairs that have been written. */
  readonly sizeBytes: number
  readonly headPairs: readonly EncodedPair[]
}

export class ValueFiles {
  readonly #path: string
  readonly #directory: string
  readonly #store: SavedStore
  readonly #disk: Disk
  readonly #logger: ProblemLogger | undefined
  /** The series that the next save may extend. It is `undefined` during a save, and stays so if that fails. */
  #series: Series | undefined
  /** The id of the series that the snapshot on disk names. */
  #id: string | undefined
  /** The id for the next series. Failed attempts share it, so that they leave at most one file. */
  #nextId: string | undefined
  /** The ids of the series whose files are still to be removed. */
  #obsoleteIds: readonly string[] = []
  /** The time of the last save. */
  #takenAt: UnixMs | undefined
  /** The keys that changed since the last capture, up to the limit. */
  readonly #changedKeys = new Set<string>()
  readonly #onKey = (key: string): void => {
    if (this.#changedKeys.size < MAX_CHANGED_KEYS) this.#changedKeys.add(key)
  }

  constructor(path: string, store: SavedStore, disk: Disk, logger: ProblemLogger | undefined) {
    this.#path = path
    this.#directory = dirname(path)
    this.#store = store
    this.#disk = disk
    this.#logger = logger
  }

  /** Whether the snapshot on disk is incomplete without its change files. */
  get hasChangeFiles(): boolean {
    return this.#id !== undefined
  }

  /**
   * Returns the snapshot with its changes applied. `names` lists the directory. Rejects with the file system's error.
   */
  async load(base: Snapshot | undefined, names: readonly string[]): Promise<Snapshot | undefined> {
    const reader = new ChangeReader(this.#directory, this.#disk, this.#logger)
    const { snapshot, id, obsoleteIds } = await reader.load(base, names)
    this.#id = id
    this.#obsoleteIds = obsoleteIds
    this.#takenAt = snapshot?.takenAt
    await this.#removeObsolete()
    this.#store.values?.keyListeners.add(this.#onKey)
    return snapshot
  }

  detach(): void {
    this.#store.values?.keyListeners.delete(this.#onKey)
  }

  /** Returns a save of the store's current values. The last one starts no new series. */
  async nextSave(isLast: boolean): Promise<PrepareSave> {
    const { values } = this.#store
    const series = this.#series
    this.#series = undefined
    const file = series && (await unlessMissing(this.#disk.stat(this.#path)))
    return (logPair) => {
      const isExtended =
        values &&
        series &&
        file?.size === series.snapshot.size &&
        file.mtimeMs === series.snapshot.mtimeMs &&
        values.unmergedRevision() === series.unmergedRevision &&
        this.#changedKeys.size < MAX_CHANGED_KEYS &&
        series.sealedCount < MAX_CHANGE_FILES &&
        series.sizeBytes < CHANGED_SHARE * file.size
      if (!isExtended) return this.#prepareSnapshot(logPair, !isLast)
      const changes = values.capture(this.#changedKeys)
      this.#changedKeys.clear()
      return () => this.#writeChanges(series, logPair, changes)
    }
  }

  /** Returns a save that only moves the saved changes into the snapshot, and therefore keeps their age. */
  compaction(): PrepareSave {
    return (logPair) => this.#prepareSnapshot(logPair, false, this.#takenAt)
  }

  /** Returns a save of the values that {@link load} has returned. */
  rewrite({ pairs, takenAt }: Snapshot): PrepareSave {
    return (logPair) => () => this.#writeSnapshot(logPair, pairs.map(encodePair), takenAt)
  }

  #prepareSnapshot(logPair: Uint8Array, mayStartSeries: boolean, takenAt?: UnixMs): () => Promise<void> {
    const { values } = this.#store
    if (values === undefined) {
      const bytes = this.#store.snapshot(logPair)
      return () => this.#replaceSnapshot(bytes, undefined)
    }
    const all = values.captureAll()
    const unmergedRevision = values.unmergedRevision()
    this.#changedKeys.clear()
    return async () => {
      const pairs = await this.#run(all.encode())
      if (!mayStartSeries || fullStateBytes(pairs) < LARGE_STORE_BYTES)
        return this.#writeSnapshot(logPair, pairs, takenAt ?? all.takenAt)
      this.#nextId ??= hexDigits(nodeSystem, 16)
      const id = this.#nextId
      await this.#writeChangeFile({ id, number: HEAD }, [], all.takenAt)
      await this.#writeSnapshot(logPair, pairs, all.takenAt, id)
      // The save is committed, and must not be reported as failed.
      const snapshot = await this.#disk.stat(this.#path).catch(() => undefined)
      this.#series = snapshot && { id, snapshot, unmergedRevision, sealedCount: 0, sizeBytes: 0, headPairs: [] }
    }
  }

  async #writeSnapshot(
    logPair: Uint8Array,
    pairs: readonly EncodedPair[],
    takenAt: UnixMs,
    id?: string,
  ): Promise<void> {
    const markers: EncodedPair[] = this.#idsExcept(id).map((replaced) => markerPair('replaces', replaced))
    if (id !== undefined) markers.push(markerPair('next', id))
    const bytes = await this.#run(encodeSnapshotInSteps([logPair, ...markers].concat(pairs), takenAt))
    await this.#replaceSnapshot(bytes, id)
    this.#takenAt = takenAt
  }

  async #replaceSnapshot(bytes: Uint8Array, id: string | undefined): Promise<void> {
    await replaceFile(this.#disk, this.#path, bytes)
    this.#obsoleteIds = this.#idsExcept(id)
    this.#id = id
    this.#nextId = undefined
    await this.#removeObsolete()
  }

  /** Returns the ids of the other series that may have files. */
  #idsExcept(id: string | undefined): string[] {
    return [...this.#obsoleteIds, this.#id, this.#nextId]
      .filter((other) => other !== undefined)
      .filter((other) => other !== id)
  }

  async #writeChanges(series: Series, logPair: Uint8Array, changes: CapturedValues): Promise<void> {
    const { id } = series
    const { takenAt } = changes
    const pairs = await this.#run(changes.encode())
    let { sealedCount } = series
    let headPairs = series.headPairs.concat(pairs)
    if (fullStateBytes(headPairs) >= HEAD_BYTES) {
      await this.#writeChangeFile({ id, number: ++sealedCount }, headPairs, takenAt)
      headPairs = []
    }
    await this.#writeChangeFile(
      { id, number: HEAD },
      [logPair, markerPair('sealed', sealedCount), ...headPairs],
      takenAt,
    )
    this.#takenAt = takenAt
    this.#series = { ...series, sealedCount, headPairs, sizeBytes: series.sizeBytes + fullStateBytes(pairs) }
  }

  async #writeChangeFile(file: ChangeFile, pairs: readonly EncodedPair[], takenAt: UnixMs): Promise<void> {
    const bytes = await this.#run(encodeSnapshotInSteps(pairs, takenAt))
    await replaceFile(this.#disk, join(this.#directory, changeFileName(file)), bytes)
  }

  async #removeObsolete(): Promise<void> {
    if (this.#obsoleteIds.length === 0) return
    try {
      for (const file of listChangeFiles(await this.#disk.readdir(this.#directory)))
        if (this.#obsoleteIds.includes(file.id))
          await this.#disk.rm(join(this.#directory, changeFileName(file)), { force: true })
      this.#obsoleteIds = []
    } catch {
      // The next snapshot names these series again, and then their removal is retried.
    }
  }

  /** Runs each step in its own turn of the event loop. */
  async #run<Result>(steps: Generator<unknown, Result>): Promise<Result> {
    for (let step = steps.next(); ; step = steps.next()) {
      if (step.done) return step.value
      await yieldToIo(this.#disk, this.#directory)
    }
  }
}
