/**
 * Saves the values of a store as a snapshot. For a large store, it writes only the keys that changed, but only directly
 * after a successful save of this process.
 */
import { dirname } from 'node:path'
import type { UnixMs } from '@hearsay/kv'
import {
  type EncodedPair,
  encodePair,
  encodeSnapshotInSteps,
  type SavedStore,
  type SavedValues,
  type Snapshot,
} from '@hearsay/kv/internal'
import type { Disk } from './host.ts'
import { PatchedFile } from './patched-file.ts'
import { yieldToIo } from './read-files.ts'
import { SnapshotLayout } from './snapshot-patches.ts'

/** Size of a snapshot from which a save writes only the changes. */
const LARGE_STORE_BYTES = 64 * 1024
/** Each changed key rewrites a disk block, so a save with more keys than blocks writes the whole snapshot. */
const BLOCK_BYTES = 4096
/** Maximum number of changed keys that are tracked between two saves to `dataDir`. Beyond it, all keys are saved. */
const MAX_CHANGED_KEYS = 65_536

/** Captures the values at once, and returns the function that writes them together with `logPair`. */
export type PrepareSave = (logPair: Uint8Array) => () => Promise<void>

/** A snapshot that the next save may patch. */
interface Saved {
  readonly layout: SnapshotLayout
  readonly sizeBytes: number
  readonly unmergedRevision: number
}

export class ValueFile {
  readonly #directory: string
  readonly #store: SavedStore
  readonly #disk: Disk
  readonly #file: PatchedFile
  /** The snapshot on disk, or `undefined` during a save and after a failed one. */
  #saved: Saved | undefined
  /** The time of the last save. */
  #takenAt: UnixMs | undefined
  #isSpareFreed = false
  /** The keys that changed since the last capture, up to the limit. */
  readonly #changedKeys = new Set<string>()
  readonly #onKey = (key: string): void => {
    if (this.#changedKeys.size < MAX_CHANGED_KEYS) this.#changedKeys.add(key)
  }

  constructor(path: string, store: SavedStore, disk: Disk) {
    this.#directory = dirname(path)
    this.#store = store
    this.#disk = disk
    this.#file = new PatchedFile(disk, path)
  }

  attach(): void {
    this.#store.values.keyListeners.add(this.#onKey)
  }

  detach(): void {
    this.#store.values.keyListeners.delete(this.#onKey)
  }

  /** Prepares a save of the current values. With `isLast`, it writes a whole snapshot instead of a patch. */
  async nextSave(isLast: boolean): Promise<PrepareSave> {
    const { values } = this.#store
    const saved = this.#saved
    this.#saved = undefined
    const isPatchable = saved !== undefined && !isLast && (await this.#file.isPatchable())
    return (logPair) =>
      isPatchable &&
      values.unmergedRevision() === saved.unmergedRevision &&
      isFew(this.#changedKeys.size, saved.sizeBytes) &&
      saved.layout.accepts(logPair)
        ? this.#preparePatch(values, saved, logPair)
        : this.#prepareSnapshot(logPair, !isLast)
  }

  /** Makes the next save write a whole snapshot. */
  forgetSaved(): void {
    this.#saved = undefined
  }

  /** Gives up the spare copy for the life of the process, to free its space. Resolves with whether there was one. */
  async freeSpare(): Promise<boolean> {
    if (!this.#file.hasSpare) return false
    this.#isSpareFreed = true
    await this.#file.removeSpare()
    return true
  }

  /** Returns a save that only removes replaced pairs and the spare copy, and therefore keeps the values' age. */
  compaction(): PrepareSave | undefined {
    return this.#file.hasSpare ? (logPair) => this.#prepareSnapshot(logPair, false, this.#takenAt) : undefined
  }

  /** Returns a save of restored values. */
  rewrite({ pairs, takenAt }: Snapshot): PrepareSave {
    return (logPair) => async () =>
      this.#file.replace(await this.#run(encodeSnapshotInSteps([logPair, ...pairs.map(encodePair)], takenAt)), false)
  }

  #prepareSnapshot(logPair: Uint8Array, mayPatchNext: boolean, savedAt?: UnixMs): () => Promise<void> {
    const { values } = this.#store
    const all = values.captureAll()
    const takenAt = savedAt ?? all.takenAt
    const unmergedRevision = values.unmergedRevision()
    const changedCount = this.#changedKeys.size
    this.#changedKeys.clear()
    return async () => {
      const layout = new SnapshotLayout(logPair, takenAt)
      const pairs: EncodedPair[] = [logPair]
      await this.#run(
        all.encode((pair, key) => {
          pairs.push(pair)
          layout.add(pair, key)
        }),
      )
      const bytes = await this.#run(encodeSnapshotInSteps(pairs, takenAt))
      // A store that changes too much for patches would pay for the spare copy in every save.
      const isPatchedNext =
        mayPatchNext && !this.#isSpareFreed && bytes.length >= LARGE_STORE_BYTES && isFew(changedCount, bytes.length)
      const content = isPatchedNext ? await this.#run(layout.finish(bytes, logPair, takenAt)) : bytes
      await this.#file.replace(content, isPatchedNext)
      this.#saved = isPatchedNext ? { layout, sizeBytes: bytes.length, unmergedRevision } : undefined
      this.#takenAt = takenAt
    }
  }

  #preparePatch(values: SavedValues, saved: Saved, logPair: Uint8Array): () => Promise<void> {
    const changes = new Map<string, EncodedPair | undefined>(Array.from(this.#changedKeys, (key) => [key, undefined]))
    const { takenAt, encode } = values.capture(this.#changedKeys)
    this.#changedKeys.clear()
    return async () => {
      await this.#run(encode((pair, key) => changes.set(key!, pair)))
      await this.#file.patch(saved.layout.patch(changes, logPair, takenAt))
      this.#saved = saved
      this.#takenAt = takenAt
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

const isFew = (keyCount: number, sizeBytes: number): boolean =>
  keyCount < MAX_CHANGED_KEYS && keyCount * BLOCK_BYTES <= sizeBytes
