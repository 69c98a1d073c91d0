/** The files of `dataDir`: the store, the tokens of instances in rings, and the incarnation. */
import { dirname, join, resolve } from 'node:path'
import type { KvStore } from '@hearsay/kv'
import type { SavedStore, Snapshot } from '@hearsay/kv/internal'
import type { IncarnationStore, MemberProblem } from '@hearsay/membership'
import { RingError, type TokenStore } from '@hearsay/ring'
import {
  formatTokensFile,
  MAX_TOKENS_FILE_BYTES,
  parseTokensFile,
  parseTokensOfAnyId,
  type SavedTokens,
} from '@hearsay/ring/internal'
import type { ProblemLogger } from '@hearsay/runtime'
import { backoff, hexDigits, messageOf, pause } from '@hearsay/runtime/internal'
import { makeDirectory, replaceFile, syncDirectory, textOf } from './atomic-files.ts'
import type { Disk, PersistenceSystem } from './host.ts'
import { KeptFile } from './kept-file.ts'
import { LoggedSnapshot } from './logged-snapshot.ts'
import { makePrivate } from './modes.ts'
import { isCorruptSnapshot, readWithin, setAside, TooLargeError, unlessMissing, warnOfRepair } from './read-files.ts'
import type { RecordFile } from './record-file.ts'
import { readSnapshot } from './snapshot-file.ts'
import { nodeSystem } from './system.ts'
import { isInUse } from './windows-disk.ts'

interface StoreSettings {
  readonly snapshotIntervalMs: number
  readonly logger: ProblemLogger | undefined
  readonly system: PersistenceSystem
  /** Runs at every interval before the store is saved, and may abandon the file. A rejection fails the save. */
  readonly checkDirectory?: () => Promise<void>
}

/** Maximum size of an incarnation file to read. Valid files are much smaller. */
const MAX_INCARNATION_FILE_BYTES = 4096
/** The highest incarnation that a member saves. A file with a higher one is corrupt, and must not fail the start. */
const HIGHEST_INCARNATION = 2 ** 32 - 2
/** Initial backoff after a failed save of the store. It doubles up to the snapshot interval. */
const MIN_RETRY_PAUSE_MS = 100
/** Number of retries of the final save. They delay closing by less than a second. */
const CLOSING_RETRIES = 2

/**
 * Persists a store in a file, so that a restarted member has its values. A saved file is never overwritten without
 * being read: a corrupt file is renamed, and an unreadable one fails the start. A failed save is retried with backoff,
 * and logged once until a save succeeds.
 */
export class StoreFile {
  readonly #disk: Disk
  readonly #path: string
  readonly #store: KvStore
  readonly #logged: LoggedSnapshot
  readonly #saved: SavedStore
  readonly #settings: StoreSettings
  readonly #closing = new AbortController()
  /** The store revision in the file, or `undefined` if the file has not been read yet and must not be replaced. */
  #written: number | undefined
  /** The store's `writeCount` in the last successful save. */
  #savedWrites = 0
  /** The error of the latest save, if it has failed. */
  #failure: Error | undefined
  #writing: Promise<void> = Promise.resolve()

  constructor(directory: string, store: KvStore, settings: StoreSettings) {
    this.#path = join(directory, 'store.snapshot')
    this.#disk = settings.system.disk
    this.#store = store
    this.#settings = settings
    this.#saved = store.savedStore()
    this.#logged = new LoggedSnapshot(this.#path, this.#saved, this.#disk, settings.logger)
  }

  /**
   * Restores the store from the file, if it exists, and starts saving periodically. Rejects with the file system's
   * error.
   */
  async open(): Promise<void> {
    const isUnused = this.#store.revision === 0
    const restore = await this.#load()
    // Keys that were written before the restore still need to be saved.
    const isSaved = isUnused && this.#store.keys().length === 0
    restore()
    this.#written = isSaved ? this.#store.revision : -1
    const keys = this.#store.hints().length
    if (keys > 0)
      this.#settings.logger?.info('the saved store is stale; some of its values wait for those of other members', {
        keys,
        file: this.#path,
      })
    void this.#keep()
  }

  get failure(): Error | undefined {
    return this.#failure
  }

  problems(): MemberProblem[] {
    if (!this.#failure) return []
    const message = `the store cannot be saved: ${this.#failure.message}; free disk space, or make ${dirname(this.#path)} writable`
    return [{ code: 'HEARSAY_STORE_UNSAVED', message }]
  }

  /** Resolves with whether the store, as it is now, has been saved. */
  async saveNow(): Promise<boolean> {
    const { revision } = this.#store
    await this.#save(false)
    return (this.#written ?? -1) >= revision
  }

  /** Whether a write or a deletion of this member is in no save. The values of other members do not count. */
  get hasUnsavedWrites(): boolean {
    return this.#store.writeCount > this.#savedWrites
  }

  /** Stops saving, because another process has taken over the directory. */
  abandon(): void {
    this.#written = undefined
    this.#logged.detach()
    this.#closing.abort()
  }

  /** Stops the periodic saves, and saves the remaining changes. */
  async close(): Promise<void> {
    if (this.#closing.signal.aborted) return this.#writing
    this.#closing.abort()
    await this.#save(true)
    const { system, logger } = this.#settings
    const nextPauseMs = backoff(MIN_RETRY_PAUSE_MS, Number.POSITIVE_INFINITY, system.random)
    for (let retry = 0; this.#failure && retry < CLOSING_RETRIES; retry++) {
      await pause(system, nextPauseMs())
      await this.#save(true)
    }
    this.#logged.detach()
    if (!this.#failure) return
    const what = 'the store was closed with unsaved changes, which survive only if other members have them'
    logger?.warn(what, { file: this.#path, code: 'HEARSAY_STORE_UNSAVED' })
  }

  async #keep(): Promise<void> {
    const { signal } = this.#closing
    const { system, snapshotIntervalMs } = this.#settings
    let nextRetryPauseMs: (() => number) | undefined
    while (!signal.aborted) {
      await pause(system, nextRetryPauseMs?.() ?? snapshotIntervalMs, signal, false)
      if (!signal.aborted) await this.#save(false)
      if (!this.#failure) nextRetryPauseMs = undefined
      else
        nextRetryPauseMs ??= backoff(
          MIN_RETRY_PAUSE_MS,
          Math.max(MIN_RETRY_PAUSE_MS, snapshotIntervalMs),
          system.random,
        )
    }
  }

  /** Reads the files, and returns the function that restores their values. */
  async #load(): Promise<() => void> {
    await makeDirectory(this.#disk, dirname(this.#path))
    const snapshot = await this.#logged.load(await this.#read())
    return () => snapshot && this.#saved.restore(snapshot)
  }

  async #read(): Promise<Snapshot | undefined> {
    try {
      return await readSnapshot(this.#disk, this.#path)
    } catch (error) {
      if (!isCorruptSnapshot(error)) throw error
      const file = await setAside(this.#disk, this.#path)
      const what = 'the saved store is corrupt and was renamed; its values can be recovered only from other members'
      this.#settings.logger?.warn(what, { why: error.message, file, code: 'HEARSAY_STORE_DAMAGED' })
      return undefined
    }
  }

  /** Saves the store if it has changed, or if its files have. Saves run one at a time. */
  #save(isLast: boolean): Promise<void> {
    this.#writing = this.#writing.then(async () => {
      if (this.#written === undefined) return
      try {
        await this.#settings.checkDirectory?.()
        const isChanged = this.#written !== undefined && (await this.#logged.detectChange())
        if (this.#written === undefined) return
        if (isChanged) {
          this.#written = -1
          this.#savedWrites = 0
          warnOfRepair(this.#settings.logger, this.#path)
        }
        let { revision, writeCount } = this.#store
        if (revision !== this.#written) await this.#logged.save(isLast, () => ({ revision, writeCount } = this.#store))
        if (this.#written === undefined) return
        this.#written = revision
        this.#savedWrites = writeCount
        if (isLast) await this.#logged.compact()
        this.#failure = undefined
      } catch (error) {
        const fields = { why: messageOf(error), file: this.#path, code: 'HEARSAY_STORE_UNSAVED' } as const
        if (!this.#failure)
          this.#settings.logger?.warn('failed to save the store; keeping the previous snapshot and retrying', fields)
        this.#failure = error instanceof Error ? error : new Error(fields.why, { cause: error })
      }
    })
    return this.#writing
  }
}

/**
 * Persists an instance's tokens in dskit's format, so that either program can start with the other's file. A corrupt
 * file is renamed and treated as missing. A file of another instance is rejected and left unchanged. File system errors
 * are thrown.
 */
export class TokensFile implements TokenStore {
  readonly #disk: Disk
  readonly #path: string
  readonly #instanceId: string
  readonly #hasOwnDirectory: boolean
  readonly #logger: ProblemLogger | undefined
  /**
   * A unique suffix for temporary files. A `tokensFile` has no lock, so two processes may write it during an
   * overlapping restart.
   */
  readonly #writerId = hexDigits(nodeSystem, 8)
  /** @internal */
  readonly kept: KeptFile
  /** @internal Set by a `DataDir`. */
  record: RecordFile | undefined

  /** `instanceId` is the id in the ring. `hasOwnDirectory` means that the files beside this one are of earlier ids. */
  constructor(
    path: string,
    instanceId: string,
    logger: ProblemLogger | undefined,
    disk: Disk = nodeSystem.disk,
    hasOwnDirectory = false,
  ) {
    this.#hasOwnDirectory = hasOwnDirectory
    this.#disk = disk
    this.#path = disk === nodeSystem.disk ? resolve(path) : path
    this.#instanceId = instanceId
    this.kept = new KeptFile(disk, this.#path, (text) => this.#write(text))
    this.#logger = logger
  }

  /** Rejects with `RingError` TOKENS_FILE_FOREIGN when the file belongs to another instance. */
  load(): Promise<Uint32Array | undefined> {
    return this.#read(this.#path, parseTokensFile)
  }

  /** @internal Prefers this id's tokens to the latest ones. `instance` is the id of the latest save in either case. */
  async loadOfAnyId(): Promise<SavedTokens | undefined> {
    const own = await this.#read(this.#path, parseTokensOfAnyId)
    const latestPath = this.#hasOwnDirectory ? await this.#latestPath() : this.#path
    const latest = latestPath === this.#path ? own : await this.#read(latestPath, parseTokensOfAnyId)
    return own && latest ? { ...latest, tokens: own.tokens } : (own ?? latest)
  }

  async #latestPath(): Promise<string> {
    const directory = dirname(this.#path)
    const names = (await unlessMissing(this.#disk.readdir(directory))) ?? []
    let latest = { path: this.#path, mtimeMs: Number.NEGATIVE_INFINITY }
    for (const name of names.filter((each) => each.endsWith('.json')).sort()) {
      const path = join(directory, name)
      const { mtimeMs } = await this.#disk.stat(path)
      const isLater = mtimeMs > latest.mtimeMs
      if (isLater && (path === this.#path || (await holdsTokens(this.#disk, path)))) latest = { path, mtimeMs }
    }
    return latest.path
  }

  async #read<Saved>(path: string, parse: (instanceId: string, text: string) => Saved): Promise<Saved | undefined> {
    try {
      const content = await readWithin(this.#disk, path, MAX_TOKENS_FILE_BYTES)
      if (!content) return undefined
      const saved = parse(this.#instanceId, textOf(content))
      if (path === this.#path) this.kept.remember(textOf(content))
      await makePrivate(this.#disk, path)
      return saved
    } catch (error) {
      if (!(error instanceof RingError || error instanceof TooLargeError)) throw error
      if (error.code === 'TOKENS_FILE_FOREIGN')
        throw new RingError(error.code, `${path}: ${error.message}`, { cause: error })
      const file = await setAside(this.#disk, path)
      const fields = {
        instance: this.#instanceId,
        why: error.message,
        file,
        code: 'HEARSAY_TOKENS_DAMAGED',
      } as const
      this.#logger?.warn('the saved tokens are corrupt and the file was renamed; generating new tokens', fields)
      return undefined
    }
  }

  save(tokens: Uint32Array): Promise<void> {
    return this.kept.set(formatTokensFile(this.#instanceId, tokens))
  }

  remove(): Promise<void> {
    return this.kept.set(undefined)
  }

  async #write(text: string | undefined): Promise<void> {
    const directory = dirname(this.#path)
    if (text === undefined) {
      await this.#disk.rm(this.#path, { force: true })
      return unlessMissing(syncDirectory(this.#disk, directory))
    }
    await makeDirectory(this.#disk, directory)
    await replaceFile(this.#disk, this.#path, text, this.#writerId)
  }
}

/** Whether a file holds tokens. Another file in a directory of tokens may be an application's. */
async function holdsTokens(disk: Disk, path: string): Promise<boolean> {
  try {
    const content = await readWithin(disk, path, MAX_TOKENS_FILE_BYTES)
    return content !== undefined && parseTokensOfAnyId('', textOf(content)).tokens.length > 0
  } catch {
    return false
  }
}

/** Makes the files of tokens private, in each ring's directory within `root`. */
export async function makeTokensPrivate(disk: Disk, root: string): Promise<void> {
  const pathsIn = async (directory: string): Promise<string[]> =>
    (await disk.readdir(directory).catch(() => [])).map((name) => join(directory, name))
  for (const ring of await pathsIn(root))
    for (const path of await pathsIn(ring))
      if (/\.json\.damaged(-\d+)?$/.test(path) || (await holdsTokens(disk, path))) await makePrivate(disk, path)
}

/**
 * Persists the incarnation as `{"incarnation":…}`, so that it never goes backwards. A corrupt file is renamed and
 * treated as missing. File system errors are thrown.
 */
export class IncarnationFile implements IncarnationStore {
  /** @internal */
  readonly kept: KeptFile
  readonly #disk: Disk
  readonly #path: string
  readonly #logger: ProblemLogger | undefined

  constructor(directory: string, logger: ProblemLogger | undefined, disk: Disk = nodeSystem.disk) {
    this.#disk = disk
    this.#path = join(directory, 'incarnation.json')
    this.kept = new KeptFile(disk, this.#path, (text) => this.#write(text!))
    this.#logger = logger
  }

  async load(): Promise<number | undefined> {
    await makeDirectory(this.#disk, dirname(this.#path))
    try {
      const content = await readWithin(this.#disk, this.#path, MAX_INCARNATION_FILE_BYTES)
      if (!content) return undefined
      const { incarnation } = JSON.parse(textOf(content)) as { incarnation?: unknown }
      const isValid = Number.isInteger(incarnation) && (incarnation as number) >= 0
      if (isValid && (incarnation as number) <= HIGHEST_INCARNATION) return incarnation as number
    } catch (error) {
      // A TypeError means that the JSON is `null`, which also counts as corrupt.
      if (!(error instanceof SyntaxError || error instanceof TypeError || error instanceof TooLargeError)) throw error
    }
    const file = await setAside(this.#disk, this.#path)
    this.#logger?.warn(
      'the saved incarnation is corrupt and the file was renamed; deriving the incarnation from the clock',
      {
        file,
        code: 'HEARSAY_INCARNATION_DAMAGED',
      },
    )
    return undefined
  }

  save(incarnation: number): Promise<void> {
    return this.kept.set(`${JSON.stringify({ incarnation })}\n`)
  }

  async #write(text: string): Promise<void> {
    try {
      await replaceFile(this.#disk, this.#path, text)
    } catch (error) {
      if (!isInUse(error) || (error as NodeJS.ErrnoException).syscall !== 'rename') throw error
      await this.#overwrite(text).catch(() => Promise.reject(error))
    }
  }

  /**
   * Writes in place, which Windows allows while another program reads the file. A crash cannot tear one write within a
   * disk sector, so the text is padded instead of the file being truncated.
   */
  async #overwrite(text: string): Promise<void> {
    const file = await this.#disk.open(this.#path, 'r+')
    try {
      await file.write(text.padEnd((await file.readFile()).length), 0)
      await file.sync()
    } finally {
      await file.close()
    }
  }
}
