/** The directory in which a member keeps its store, its tokens and its incarnation. */
import { createHash } from 'node:crypto'
import { join, resolve } from 'node:path'
import { KvError, type KvStore } from '@hearsay/kv'
import type { IncarnationStore, MemberProblem } from '@hearsay/membership'
import type { TokenStore } from '@hearsay/ring'
import type { Logger, ProblemLogger } from '@hearsay/runtime'
import {
  assertOptions,
  type Checks,
  configError,
  given,
  hasMethods,
  loggerOf,
  loggerWith,
  must,
  nonEmptyString,
  number,
  objectWith,
  oneOf,
  required,
} from '@hearsay/runtime/internal'
import { ClusterFile, ForeignDirectoryError } from './cluster-file.ts'
import { memberClaim, optionsClaim } from './cluster-record.ts'
import { IncarnationFile, makeTokensPrivate, StoreFile, TokensFile } from './data-files.ts'
import type { Disk, PersistenceSystem, Processes } from './host.ts'
import type { KeptFile } from './kept-file.ts'
import { DataDirLock } from './lock.ts'
import { makeOwnFilesPrivate } from './own-files.ts'
import { warnOfRepair } from './read-files.ts'
import { RecordFile } from './record-file.ts'
import { nodeSystem } from './system.ts'
import { unusableError } from './unusable.ts'

/** Options of {@link DataDir}. */
export interface DataDirOptions {
  /** The directory. It is created if it does not exist. A relative path is resolved at once. */
  readonly path: string
  /** The member's name, which is reported to another process that finds the directory locked. */
  readonly name: string
  /**
   * A label that the directory records, so that it refuses another one. Default: none. A replicated store has the
   * label, label mode and keys of its `Memberlist` in any case.
   */
  readonly label?: string | undefined
  /**
   * The label mode, for a store that is not replicated. With `ignore`, the directory adopts a new label. Default
   * `strict`.
   */
  readonly labelMode?: 'strict' | 'stripped-by-proxy' | 'ignore' | undefined
  /**
   * Returns the fingerprints of the cluster's keys, for a store that is not replicated. The directory records them, and
   * refuses a start with none of them. With `undefined`, it accepts any keys, and records none. Default: none.
   */
  readonly keyFingerprints?: (() => readonly string[] | undefined) | undefined
  /** The store to restore and save. */
  readonly store: KvStore
  /** Interval in milliseconds between saves of a changed store. Default 5000. */
  readonly snapshotIntervalMs?: number | undefined
  /** Receives warnings; `false` disables them. Default: process warnings. */
  readonly logger?: Logger | false | undefined
  /** Clock, disk and processes. Default: those of Node.js. */
  readonly system?: PersistenceSystem | undefined
}

/** The argument of `new DataDir`, whose `system` may be that of a `Memberlist`. */
export interface DataDirInit extends Omit<DataDirOptions, 'system'> {
  /** Clock, disk and processes. Default: those of Node.js. */
  readonly system?: PartialSystem | undefined
}

interface PartialSystem extends Omit<PersistenceSystem, 'disk' | 'processes'> {
  /** The file system. Default: that of Node.js. */
  readonly disk?: Disk | undefined
  /** Identifies the process that holds a lock. Default: that of Node.js. */
  readonly processes?: Processes | undefined
}

const checks: Checks<DataDirInit> = {
  path: required(nonEmptyString),
  name: required(nonEmptyString),
  label: must('a string', (value) => typeof value === 'string'),
  labelMode: oneOf('strict', 'stripped-by-proxy', 'ignore'),
  keyFingerprints: must('a function', (value) => typeof value === 'function'),
  store: required(must('a KvStore', (value) => hasMethods(value, 'get', 'update'))),
  snapshotIntervalMs: number(0),
  logger: loggerWith('debug', 'info', 'warn', 'error'),
  system: objectWith(),
}

/**
 * Fills in the missing parts of a `system` option. A complete one is not copied, because a copy would lose class
 * methods.
 */
const completeSystem = (system: DataDirInit['system']): PersistenceSystem =>
  system?.disk && system.processes ? (system as PersistenceSystem) : { ...nodeSystem, ...given(system ?? {}) }

type Opened = Awaited<ReturnType<DataDir['open']>>

/** A data directory that one member locks exclusively from {@link open} until {@link close}. */
export class DataDir {
  /** The default `incarnationStore` of the `Memberlist` that replicates the store. */
  readonly incarnationStore: IncarnationStore
  readonly #store: KvStore
  readonly #path: string
  readonly #logger: ProblemLogger
  readonly #disk: Disk
  readonly #storeFile: StoreFile
  readonly #lock: DataDirLock
  readonly #cluster: ClusterFile
  readonly #incarnation: IncarnationFile
  readonly #tokens = new Map<string, TokensFile>()
  /** Why the directory is no longer this member's. */
  #takeover: Error | undefined
  #isOpen = false
  #opening: Promise<void> | undefined
  #inFlight: Promise<Opened> | undefined
  #admitting: Promise<undefined> | undefined
  #closing: Promise<void> | undefined

  /** Throws a `TypeError` with the code `CONFIG_INVALID`, listing every invalid option. */
  constructor(options: DataDirInit) {
    assertOptions(options, checks, configError('DataDir'))
    const { name, store, snapshotIntervalMs = 5000 } = options
    const system = completeSystem(options.system)
    // Another disk, such as a simulated one, has no working directory.
    const path = system.disk === nodeSystem.disk ? resolve(options.path) : options.path
    const logger = loggerOf(options.logger)
    this.#incarnation = new IncarnationFile(path, logger, system.disk)
    this.incarnationStore = this.#incarnation
    const claim = () => (store.member ? memberClaim(store.member, options) : optionsClaim(options))
    this.#cluster = new ClusterFile(path, claim, system.disk)
    this.#store = store
    this.#path = path
    this.#logger = logger
    this.#disk = system.disk
    this.#storeFile = new StoreFile(path, store, {
      snapshotIntervalMs,
      logger,
      system,
      checkDirectory: () => this.#check(),
    })
    this.#lock = new DataDirLock(path, { name, logger, system }, (file) =>
      this.#abandon('another node has taken over the dataDir lock', file),
    )
    store.files = {
      path,
      incarnationStore: this.incarnationStore,
      tokenStore: (ringKey, instanceId) => this.tokenStore(ringKey, instanceId),
      open: () => (this.#opening = this.#openAtStart()),
      save: () => this.#storeFile.saveNow(),
      problems: () => this.problems(),
      close: () => this.#closeOnce().then(() => this.#whyUnsaved()),
      dispose: () => this.close(),
    }
  }

  /**
   * Locks the directory, restores the store and starts saving it periodically. If another process holds the lock,
   * nothing is read and `holder` describes that process. Rejects with the code `DATA_DIR_FOREIGN` if the directory
   * has data of a cluster with another label or other keys, and with any file system error. If the store is
   * replicated, `memberlist.start()` does this, and rejects with `DATA_DIR_IN_USE` if the lock is held, and with
   * `DATA_DIR_UNUSABLE` for a file system error.
   */
  open(): Promise<{ readonly ok: true } | { readonly ok: false; readonly holder: string }> {
    // Shared, because the memberlist's start may open the directory at the same time as the application.
    this.#inFlight ??= this.#open().finally(() => (this.#inFlight = undefined))
    return this.#inFlight
  }

  async #open(): Promise<Opened> {
    // The first check leaves a foreign directory untouched. The second sees what the lock's last holder has recorded.
    await this.#cluster.admit()
    const holder = await this.#lock.take()
    if (holder !== undefined) return { ok: false, holder }
    await this.#cluster.adopt()
    await makeOwnFilesPrivate(this.#disk, this.#path)
    await makeTokensPrivate(this.#disk, join(this.#path, 'tokens'))
    await this.#storeFile.open()
    this.#isOpen = true
    return { ok: true }
  }

  async #openAtStart(): Promise<void> {
    const opened = await (this.#isOpen ? this.#admitMember() : this.open()).catch((error: unknown) => {
      throw Object(error).code === 'DATA_DIR_FOREIGN' ? error : unusableError(this.#path, error)
    })
    if (opened?.ok !== false) return
    const message = `dataDir ${this.#path} is used by ${opened.holder}; give each member its own directory`
    throw Object.assign(new Error(message), { code: 'DATA_DIR_IN_USE' })
  }

  /** Checks the member of a store that was replicated after {@link open}. Nothing of a foreign member is saved. */
  #admitMember(): Promise<undefined> {
    if (!this.#cluster.hasNewMember) return Promise.resolve(undefined)
    this.#admitting ??= this.#cluster.adopt().then(
      () => undefined,
      (error: unknown) => {
        if (error instanceof ForeignDirectoryError) this.#stopWriting(error)
        else this.#admitting = undefined
        throw error
      },
    )
    return this.#admitting
  }

  /** Returns a value for the `tokenStore` option of a `Ring`. `MemberRings` uses it by default. */
  tokenStore(ringKey: string, instanceId: string): TokenStore {
    const path = join(this.#path, 'tokens', fileName(ringKey), `${fileName(instanceId)}.json`)
    const file = this.#tokens.getOrInsertComputed(
      path,
      () => new TokensFile(path, instanceId, this.#logger, this.#disk, true),
    )
    const recordPath = join(this.#path, 'replicas', fileName(ringKey), `${fileName(instanceId)}.json`)
    file.record ??= new RecordFile(this.#disk, recordPath)
    if (this.#takeover) for (const { kept } of [file, file.record]) kept.abandon()
    return file
  }

  /** Returns what keeps the store from being saved. A failing save is listed until a save succeeds. */
  problems(): readonly MemberProblem[] {
    if (!this.#takeover) return this.#storeFile.problems()
    const message = `the store is not saved: ${this.#takeover.message}; restart this member with a directory of its own`
    return [{ code: 'HEARSAY_DATA_DIR_TAKEN', message }]
  }

  /**
   * Saves the store's latest changes and releases the lock. If the store is replicated, `memberlist.leave()` and
   * `memberlist.close()` do this last, because the memberlist writes its incarnation here, and `leave()` reports a loss.
   * Otherwise the store rejects further writes, and the first call rejects with WRITES_UNCONFIRMED if a write is in no save.
   */
  async close(): Promise<void> {
    const { isAttached, member } = this.#store
    if (this.#isOpen && !member)
      this.#store.rejectWrites('the DataDir of this store was closed, so a write would not be saved')
    const isRepeated = this.#closing !== undefined
    await this.#closeOnce()
    const cause = isAttached || isRepeated ? undefined : this.#whyUnsaved()
    if (cause === undefined) return
    const remedy = 'Open a directory that is writable and has free space, and repeat the writes.'
    throw new KvError('WRITES_UNCONFIRMED', `the latest writes could not be saved: ${cause.message}. ${remedy}`, {
      cause,
    })
  }

  #closeOnce(): Promise<void> {
    this.#closing ??= this.#close()
    return this.#closing
  }

  async #close(): Promise<void> {
    // A start that is still opening the directory would otherwise take the lock after it was released.
    if (this.#opening) await this.#opening.catch(() => {})
    await this.#storeFile.close()
    await this.#lock.release()
  }

  /** Returns the cause if a write or a deletion of this member is in no save. */
  #whyUnsaved(): Error | undefined {
    if (!this.#storeFile.hasUnsavedWrites) return undefined
    return this.#takeover ?? this.#storeFile.failure ?? new Error(`dataDir ${this.#path} was not open`)
  }

  /** Writes again what another program has removed or changed, unless the directory is no longer this member's. */
  async #check(): Promise<void> {
    if (!(await this.#lock.verify())) return
    await this.#admitMember()
    const record = await this.#cluster.repair()
    if (record === 'foreign') return this.#abandon('dataDir now belongs to another cluster', this.#cluster.path)
    if (record === 'repaired') warnOfRepair(this.#logger, this.#cluster.path)
    for (const file of this.#keptFiles()) if (await file.repair()) warnOfRepair(this.#logger, file.path)
  }

  #abandon(reason: string, file: string): void {
    this.#logger.error(`${reason}; this node has stopped writing to the directory`, {
      file,
      code: 'HEARSAY_DATA_DIR_TAKEN',
    })
    this.#stopWriting(new Error(reason))
  }

  #stopWriting(cause: Error): void {
    this.#takeover = cause
    this.#storeFile.abandon()
    for (const file of this.#keptFiles()) file.abandon()
  }

  #keptFiles(): KeptFile[] {
    const ofRings = [...this.#tokens.values()].flatMap((file) => [file, file.record!])
    return [this.#incarnation, ...ofRings].map(({ kept }) => kept)
  }
}

/**
 * Characters that `encodeURIComponent` keeps, but some systems forbid in file names: leading or trailing dots, and
 * asterisks.
 */
const FORBIDDEN = /^\.+|\.+$|\*/g
const percentEncode = (text: string): string =>
  text.replace(/./g, (character) => `%${character.charCodeAt(0).toString(16).toUpperCase()}`)

/** Converts a string to a file name: percent-encoded, or hashed if that would be too long. */
function fileName(text: string): string {
  const name = encodeURIComponent(Buffer.from(text).toString()).replace(FORBIDDEN, percentEncode)
  return name.length <= 150 ? name : createHash('sha256').update(text).digest('hex')
}
