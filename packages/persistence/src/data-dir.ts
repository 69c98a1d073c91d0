/** The directory in which a member keeps its store, its tokens and its incarnation. */
import { createHash } from 'node:crypto'
import { join } from 'node:path'
import type { KvStore } from '@hearsay/kv'
import type { IncarnationStore } from '@hearsay/membership'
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
  required,
} from '@hearsay/runtime/internal'
import { IncarnationFile, StoreFile, TokensFile } from './data-files.ts'
import type { Disk, PersistenceSystem, Processes } from './host.ts'
import { DataDirLock } from './lock.ts'
import { nodeSystem } from './system.ts'

/** Options of {@link DataDir}. */
export interface DataDirOptions {
  /** The directory. It is created if it does not exist. */
  readonly path: string
  /** The member's name, which is reported to another process that finds the directory locked. */
  readonly name: string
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

/** A data directory that one member locks exclusively from {@link open} until {@link close}. */
export class DataDir {
  /** Pass this as the `incarnationStore` option of a `Memberlist`. */
  readonly incarnationStore: IncarnationStore
  readonly #path: string
  readonly #logger: ProblemLogger
  readonly #disk: Disk
  readonly #storeFile: StoreFile
  readonly #lock: DataDirLock

  /** Throws a `TypeError` with the code `CONFIG_INVALID`, listing every invalid option. */
  constructor(options: DataDirInit) {
    assertOptions(options, checks, configError('DataDir'))
    const { path, name, store, snapshotIntervalMs = 5000 } = options
    const system = completeSystem(options.system)
    const logger = loggerOf(options.logger)
    this.incarnationStore = new IncarnationFile(path, logger, system.disk)
    this.#path = path
    this.#logger = logger
    this.#disk = system.disk
    this.#storeFile = new StoreFile(path, store, { snapshotIntervalMs, logger, system })
    this.#lock = new DataDirLock(path, { name, logger, system }, () => this.#storeFile.abandon())
  }

  /**
   * Locks the directory, restores the store and starts saving it periodically. If another process holds the lock,
   * nothing is read and `holder` describes that process. Rejects with any file system error.
   */
  async open(): Promise<{ readonly ok: true } | { readonly ok: false; readonly holder: string }> {
    const holder = await this.#lock.take()
    if (holder !== undefined) return { ok: false, holder }
    await this.#storeFile.open()
    return { ok: true }
  }

  /** Returns a value for the `tokenStore` option of a `Ring`. */
  tokenStore(ringKey: string, instanceId: string): TokenStore {
    const path = join(this.#path, 'tokens', fileName(ringKey), `${fileName(instanceId)}.json`)
    return new TokensFile(path, instanceId, this.#logger, this.#disk, true)
  }

  /**
   * Saves the store's latest changes and releases the lock. Close the memberlist first, because it writes its
   * incarnation here.
   */
  async close(): Promise<void> {
    await this.#storeFile.close()
    await this.#lock.release()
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
