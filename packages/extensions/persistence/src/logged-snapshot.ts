/**
 * A snapshot whose deletion log is in files beside it, so that a save writes only the records that changed.
 *
 * A save writes a log file, then the values with the number of that file, and then removes the files that the new one
 * replaces. Writing the values commits both. Without the number, a crash could leave the record of a deletion but not
 * the write that followed it.
 */
import { dirname, join } from 'node:path'
import {
  concatLogs,
  EMPTY_LOG,
  encodePair,
  type KvPair,
  LOG_PAIR,
  type SavedStore,
  type Snapshot,
} from '@hearsay/kv/internal'
import type { ProblemLogger } from '@hearsay/runtime'
import { codeOf } from '@hearsay/runtime/internal'
import { replaceFile } from './atomic-files.ts'
import type { Disk } from './host.ts'
import { CorruptLogError, encodeLogFile, listLogFiles, logFileName, readLogFile, type SaveRange } from './log-files.ts'
import { setAside, TooLargeError, versionOf, yieldToIo } from './read-files.ts'
import { type PrepareSave, ValueFile } from './value-file.ts'

/** Maximum number of deletion log files in `dataDir`. Beyond it, they are compacted into one. */
const MAX_LOG_FILES = 512
/**
 * Size up to which new records are added to the newest log file, so that infrequent deletions do not create many small
 * files.
 */
const TAIL_BYTES = 32 * 1024

const FULL_DISK_CODES: readonly unknown[] = ['ENOSPC', 'EDQUOT']

const COMMIT_KEY = `${LOG_PAIR.key}/`

/**
 * The pair that names the last log file.
 */
const commitPair = (last: number): KvPair => ({ ...LOG_PAIR, key: `${COMMIT_KEY}${last}`, deletionLog: EMPTY_LOG })

/**
 * Returns the number of the last log file that a snapshot commits, or `undefined` for a snapshot that contains its
 * log.
 */
function committedNumber({ pairs: [first] }: Snapshot): number | undefined {
  return first?.deletionLog && first.key.startsWith(COMMIT_KEY) ? Number(first.key.slice(COMMIT_KEY.length)) : undefined
}

interface LogFile extends SaveRange {
  readonly sizeBytes: number
  /** The result of {@link versionOf} when the file was read or written. */
  readonly version: string
}

export class LoggedSnapshot {
  readonly #path: string
  readonly #directory: string
  readonly #store: SavedStore
  readonly #disk: Disk
  readonly #logger: ProblemLogger | undefined
  readonly #values: ValueFile
  /** The deletion log files that the current snapshot refers to. */
  #files: readonly LogFile[] = []
  /** The result of {@link versionOf} for the snapshot, or `undefined` if that failed. */
  #version: string | undefined
  /** Log files of unknown content, which the next save replaces. */
  #strays: readonly SaveRange[] = []
  /** The number of the last committed save. */
  #last = 0
  /** The revision of the deletion log that has been saved. */
  #savedRevision = 0
  /**
   * The records since save number `first`, which the next log file must repeat. `undefined` if the next file must
   * contain the whole log.
   */
  #tail: { readonly first: number; readonly log: Uint8Array } | undefined

  constructor(path: string, store: SavedStore, disk: Disk, logger: ProblemLogger | undefined) {
    this.#path = path
    this.#directory = dirname(path)
    this.#store = store
    this.#disk = disk
    this.#logger = logger
    this.#values = new ValueFile(path, store, disk)
  }

  /** Restores the log, and returns the values to restore. Rejects with the file system's error. */
  async load(snapshot: Snapshot | undefined): Promise<Snapshot | undefined> {
    const names = await this.#disk.readdir(this.#directory)
    this.#version = await versionOf(this.#disk, this.#path)
    this.#values.attach()
    const { log } = this.#store
    const committed = snapshot && committedNumber(snapshot)
    const wasEmpty = log.isEmpty
    const isComplete = await this.#loadFiles(listLogFiles(names), committed)
    if (isComplete && wasEmpty) {
      log.takeChanges()
      this.#savedRevision = log.revision
      this.#tail = { first: this.#last + 1, log: EMPTY_LOG }
    } else this.#savedRevision = -1
    if (snapshot === undefined) return undefined
    for (const { deletionLog } of snapshot.pairs) if (deletionLog) await this.#merge(deletionLog)
    const { takenAt } = snapshot
    const pairs = snapshot.pairs.filter(({ deletionLog }) => deletionLog === undefined)
    // Write the log file number into the snapshot before the log changes, because a snapshot without one would accept
    // uncommitted log files after a crash. If this fails, the next save reports the error.
    if (committed !== this.#last || !isComplete)
      await this.#commit(this.#values.rewrite({ pairs, takenAt })).catch(() => {})
    return { pairs, takenAt }
  }

  /**
   * Saves the store. On failure, rejects with the file system's error; the previous save is intact, and the next one
   * has the changes. `onCapture` is called at the moment whose state is saved.
   */
  async save(isLast: boolean, onCapture?: () => void): Promise<void> {
    try {
      const prepare = await this.#values.nextSave(isLast)
      onCapture?.()
      await this.#commit(prepare)
    } catch (error) {
      if (!FULL_DISK_CODES.includes(codeOf(error)) || !(await this.#values.freeSpare())) throw error
      await this.save(isLast, onCapture)
    }
  }

  /**
   * Resolves with whether another program has removed or changed a saved file. The next save then builds on none of
   * them.
   */
  async detectChange(): Promise<boolean> {
    const found = listLogFiles(await this.#disk.readdir(this.#directory))
    if (await this.#isIntact()) return false
    this.#strays = found
    this.#files = []
    this.#tail = undefined
    this.#savedRevision = -1
    this.#version = undefined
    // A restored directory may have log files with higher numbers, which a start would take for the newest.
    this.#last = Math.max(this.#last, found[0]?.last ?? 0)
    this.#values.forgetSaved()
    return true
  }

  async #isIntact(): Promise<boolean> {
    if (this.#version !== undefined && this.#version !== (await versionOf(this.#disk, this.#path))) return false
    for (const file of this.#files) if (file.version !== (await versionOf(this.#disk, this.#pathOf(file)))) return false
    return true
  }

  /** Removes deleted values and the spare copy from the disk. If that fails, the saved values are still intact. */
  async compact(): Promise<void> {
    const compaction = this.#values.compaction()
    if (compaction) await this.#commit(compaction).catch(() => {})
  }

  /** Stops following the store's changes. */
  detach(): void {
    this.#values.detach()
  }

  async #commit(prepare: PrepareSave): Promise<void> {
    const { revision } = this.#store.log
    // The log and the values are read in the same turn, so that they are consistent.
    const next = revision === this.#savedRevision ? undefined : this.#nextFile()
    const write = prepare(encodePair(commitPair(next?.last ?? this.#last)))
    const writeValues = (): Promise<void> =>
      write().finally(async () => {
        this.#version = await versionOf(this.#disk, this.#path).catch(() => undefined)
      })
    if (next === undefined) return writeValues()
    const { first, last, log } = next
    await yieldToIo(this.#disk, this.#directory)
    await replaceFile(this.#disk, this.#pathOf(next), encodeLogFile(log))
    const version = await versionOf(this.#disk, this.#pathOf(next))
    await writeValues()
    const replaced = [...this.#strays, ...this.#files.filter((file) => file.last >= first)]
    this.#strays = []
    this.#files = [...this.#files.filter((file) => file.last < first), { first, last, sizeBytes: log.length, version }]
    this.#last = last
    this.#savedRevision = revision
    this.#tail = log.length < TAIL_BYTES ? { first, log } : { first: last + 1, log: EMPTY_LOG }
    // If a removal fails, the next start removes the file.
    for (const file of replaced) await this.#remove(file).catch(() => {})
  }

  /**
   * Returns the next file: the changes, or the whole log once half of the saved bytes are obsolete. This bounds write
   * amplification.
   */
  #nextFile(): SaveRange & { readonly log: Uint8Array } {
    const { log } = this.#store
    const changes = log.takeChanges()
    const tail = changes && this.#tail && { ...this.#tail, log: concatLogs(this.#tail.log, changes) }
    const fileBytes = this.#files.reduce((sum, { sizeBytes }) => sum + sizeBytes, tail?.log.length ?? 0)
    const isWasteful = fileBytes > 2 * (log.sizeBytes + TAIL_BYTES) || this.#files.length >= MAX_LOG_FILES
    // Keep the tail for the next attempt, in case this save fails.
    this.#tail = isWasteful || (tail && tail.log.length > log.sizeBytes) ? undefined : tail
    return { last: this.#last + 1, ...(this.#tail ?? { first: 1, log: log.encode() }) }
  }

  /** Merges the committed files, and removes the others. Returns whether none is corrupt or missing. */
  async #loadFiles(found: readonly SaveRange[], committed: number | undefined): Promise<boolean> {
    const newest = found[0]?.last ?? 0
    // A save was interrupted if exactly one log file follows the snapshot's own. After a restore from backup, that file
    // is missing or several follow.
    const isInterrupted = committed === newest - 1 && (committed === 0 || found.some(({ last }) => last === committed))
    this.#last = isInterrupted ? newest - 1 : Math.max(newest, committed ?? 0)
    let expected = this.#last
    let hasGap = false
    let isIntact = true
    // Load the newest file first, so that its eviction time filters out the evicted records in older files.
    for (const file of found) {
      if (file.last > expected) {
        await this.#remove(file)
        continue
      }
      hasGap ||= file.last < expected
      expected = file.first - 1
      if (!(await this.#loadFile(file))) isIntact = false
    }
    if (!hasGap && expected === 0) return isIntact
    this.#logger?.warn(
      'a file of the saved deletion log is missing; its records can be recovered only from other members',
      {
        file: join(this.#directory, 'deletions-*.log'),
        code: 'HEARSAY_DELETION_LOG_DAMAGED',
      },
    )
    return false
  }

  /** Merges one deletion log file into the store. Returns false if the file is corrupt. */
  async #loadFile(range: SaveRange): Promise<boolean> {
    const path = this.#pathOf(range)
    try {
      const log = await readLogFile(this.#disk, path)
      await this.#merge(log)
      this.#files = [...this.#files, { ...range, sizeBytes: log.length, version: await versionOf(this.#disk, path) }]
      return true
    } catch (error) {
      if (!(error instanceof CorruptLogError || error instanceof TooLargeError)) throw error
      const file = await setAside(this.#disk, path)
      const what =
        'the saved deletion log is corrupt and was renamed; its records can be recovered only from other members'
      this.#logger?.warn(what, { why: error.message, file, code: 'HEARSAY_DELETION_LOG_DAMAGED' })
      return false
    }
  }

  async #merge(encoded: Uint8Array): Promise<void> {
    for (const _step of this.#store.mergeLog(encoded)) await yieldToIo(this.#disk, this.#directory)
  }

  #remove(file: SaveRange): Promise<void> {
    return this.#disk.rm(this.#pathOf(file), { force: true })
  }

  #pathOf(file: SaveRange): string {
    return join(this.#directory, logFileName(file))
  }
}
