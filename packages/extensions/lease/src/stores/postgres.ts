/**
 * Leases in a table of PostgreSQL. Each operation is one transaction, without locks or settings that outlive it, so
 * that it also works behind a pooler in transaction mode. A lease expires when waiters have seen no renewal for its
 * whole duration: see {@link Silence}.
 */
import { type Logger, ThrottledLogger } from '@hearsay/runtime'
import {
  type Checks,
  callable,
  checkedLater,
  flag,
  loggerOf,
  loggerWith,
  nodeClock,
  OptionProblems,
} from '@hearsay/runtime/internal'
import { assertValidOptions, requireClient } from '../errors.ts'
import type {
  AcquireRequest,
  LeaseState,
  LeaseStore,
  ReadRequest,
  ReleaseRequest,
  RenewRequest,
  SwapRecordRequest,
} from '../lease-store.ts'
import { Cleanup } from './postgres/cleanup.ts'
import { Database, type ExecuteOptions } from './postgres/database.ts'
import {
  type Driver,
  isPostgresJs,
  type PostgresJs,
  type PostgresJsFactory,
  type PostgresPool,
} from './postgres/drivers.ts'
import { INSUFFICIENT_PRIVILEGE, LOCK_NOT_AVAILABLE, sqlStateOf } from './postgres/errors.ts'
import { readRecord, swapRecord } from './postgres/records.ts'
import { DEFAULT_TABLE } from './postgres/sql-text.ts'
import { channelOf, decode, decodeNamed, evict, read, release, renew, take } from './postgres/statements.ts'
import { Table, type TableLocation } from './postgres/table.ts'
import { Watcher } from './postgres/watcher.ts'
import { type LeaseRecord, Silence } from './silence.ts'

/** Options of {@link postgresLeases}. */
export interface PostgresLeasesOptions {
  /**
   * The table name. Include the schema if it is not on the search path, as in `ops.leases`. Default `hearsay_leases`.
   */
  readonly table?: string | undefined
  /**
   * A pool that connects directly, for notifications. Without one, waiters poll if the main pool goes through PgBouncer
   * in transaction mode.
   */
  readonly listenPool?: PostgresPool | PostgresJs | undefined
  /** Whether the rows of unused leases are deleted once there are more than 100. Default true. */
  readonly cleanup?: boolean | undefined
  /** The default export of `postgres`, for a bundled application in which the store cannot import that package. */
  readonly postgres?: PostgresJsFactory | undefined
  /** Receives warnings about the table and connections; `false` disables them. Default: `process.emitWarning`. */
  readonly logger?: Pick<Logger, 'warn'> | false | undefined
}

/**
 * Lock timeout of an acquisition, as a fraction of the lease duration. It is shorter than the caller's request timeout.
 */
const LOCK_WAIT_PART = 1 / 10
const MIN_LOCK_WAIT_MS = 100
/** Maximum number of attempts to acquire a lease that is found free again after each failed attempt. */
const MAX_TAKE_ATTEMPTS = 3

const checks: Checks<PostgresLeasesOptions> = {
  table: checkedLater,
  listenPool: checkedLater,
  cleanup: flag,
  postgres: callable,
  logger: loggerWith('warn'),
}

/**
 * Creates a lease store in a PostgreSQL table, from a `pg` `Pool` or a `postgres` `sql` instance. The table is created
 * on first use, or in advance with {@link postgresLeasesSql}. The store opens its own connections with the pool's
 * settings and closes them when the pool is ended.
 */
export function postgresLeases(pool: PostgresPool | PostgresJs, options: PostgresLeasesOptions = {}): LeaseStore {
  const problems = new OptionProblems()
  const { listenPool } = options
  for (const [path, given] of Object.entries({ pool, ...(listenPool !== undefined && { listenPool }) })) {
    if (isPostgresJs(given)) {
      problems.require('options' in given && 'end' in given, path, 'must be the `sql` of a pool, not of a transaction')
    } else if (requireClient(problems, given, path, ['connect'], 'a `Pool` of `pg` or an `sql` of `postgres`')) {
      // A `Client` is a single connection, which cannot be released and checked out again.
      problems.require(!('connectionParameters' in given), path, 'must be a `Pool` of `pg`, not a `Client`')
    }
  }
  assertValidOptions('postgresLeases', options, checks, problems)
  return new PostgresLeases(pool, options)
}

class PostgresLeases implements LeaseStore {
  readonly name = 'PostgreSQL'
  readonly #database: Database
  readonly #table: Table
  readonly #silence = new Silence()
  readonly #watcher: Watcher
  readonly #cleanup: Cleanup | undefined
  readonly #warnings: ThrottledLogger

  constructor(pool: Driver, options: PostgresLeasesOptions) {
    const { table = DEFAULT_TABLE, listenPool = pool, cleanup = true } = options
    const logger = loggerOf(options.logger)
    this.#database = Database.of(pool)
    for (const driver of [pool, listenPool]) Database.of(driver).factory ??= options.postgres
    this.#table = Table.of(this.#database, table)
    this.#warnings = new ThrottledLogger(nodeClock, logger)
    this.#cleanup = cleanup ? new Cleanup(this.#table, logger) : undefined
    const read = this.#readAll.bind(this)
    this.#watcher = new Watcher({ table: this.#table, pool, listenPool, silence: this.#silence, read })
  }

  problemOf(lease: string): string | undefined {
    return lease.includes('\0') ? 'a PostgreSQL lease name must not contain a NUL character' : undefined
  }

  async acquire(request: AcquireRequest): Promise<LeaseState> {
    for (let attempt = 1; ; attempt++) {
      const state = await this.#reportingStalls(request, () => this.#take(request))
      // The lease was released, expired or deleted between the attempt and the read that followed it.
      if (state.holder !== undefined || attempt === MAX_TAKE_ATTEMPTS) return state
    }
  }

  renew(request: RenewRequest): Promise<LeaseState> {
    const options = { signal: request.signal, access: 'urgent-write' } as const
    return this.#reportingStalls(request, () =>
      this.#change(request, ({ name }) => renew(name, this.#channelOf(request), request), options),
    )
  }

  async release(request: ReleaseRequest): Promise<void> {
    const options = { signal: request.signal, access: 'urgent-write' } as const
    const released = await this.#table.execute(({ name }) => release(name, this.#channelOf(request), request), options)
    if (released.length === 0) return
    this.#silence.stateOf(request.lease, undefined)
    await this.#cleanup?.afterRelease()
  }

  async read({ lease, signal }: ReadRequest): Promise<LeaseState> {
    return this.#silence.stateOf(lease, (await this.#readAll([lease], signal)).get(lease))
  }

  watch(lease: string, onChange: (state: LeaseState) => void, signal: AbortSignal): Promise<void> {
    return this.#watcher.watch(lease, onChange, signal)
  }

  async readRecord({ lease, signal }: ReadRequest): Promise<string | undefined> {
    return (await this.#table.execute(({ name }) => readRecord(name, lease), { signal, access: 'read' }))[0]
  }

  async swapRecord(request: SwapRecordRequest): Promise<string | undefined> {
    const { signal } = request
    return (await this.#table.execute(({ name }) => swapRecord(name, request), { signal, access: 'write' }))[0]
  }

  async #take(request: AcquireRequest): Promise<LeaseState> {
    const { lease, durationMs, signal } = request
    const endedVersion = this.#silence.endedVersion(lease)
    const mayEvict = endedVersion === undefined || (await this.#evict(request, endedVersion))
    const lockTimeoutMs = Math.max(durationMs * LOCK_WAIT_PART, MIN_LOCK_WAIT_MS)
    const statement = ({ name }: TableLocation): string => take(name, this.#channelOf(request), request, endedVersion)
    try {
      return await this.#change(request, statement, { signal, access: 'write', lockTimeoutMs })
    } catch (cause) {
      if (sqlStateOf(cause) !== LOCK_NOT_AVAILABLE) throw cause
      // Read the lease to start its local expiry timer, so that the former holder's transaction is terminated after one
      // lease duration.
      await this.read(request)
      const remedy = mayEvict
        ? ', or another session has locked the table'
        : ', and this role may not terminate it: log in with the same role in all processes, or grant pg_signal_backend'
      throw new Error(`a transaction of the former holder is still open${remedy}`, { cause })
    }
  }

  /** Terminates the fenced transactions of an expired lease. Resolves to false if the server does not permit that. */
  async #evict({ lease, signal }: ReadRequest, endedVersion: string): Promise<boolean> {
    try {
      await this.#table.execute(({ name }) => evict(name, lease, endedVersion), { signal, access: 'read' })
      return true
    } catch (error) {
      if (sqlStateOf((error as Error | undefined)?.cause) === INSUFFICIENT_PRIVILEGE) return false
      throw error
    }
  }

  /** Runs a statement that may change a lease, and returns the state afterwards. */
  async #change(
    request: ReadRequest,
    statement: (table: TableLocation) => string,
    options: ExecuteOptions,
  ): Promise<LeaseState> {
    const [changed] = await this.#table.execute(statement, options)
    return changed === undefined ? this.read(request) : this.#silence.stateOf(request.lease, decode(changed).record)
  }

  async #readAll(leases: readonly string[], signal: AbortSignal): Promise<ReadonlyMap<string, LeaseRecord>> {
    const rows = await this.#table.execute(({ name }) => read(name, leases), { signal, access: 'read' })
    return new Map(rows.map(decodeNamed))
  }

  #channelOf({ lease }: ReadRequest): string {
    return channelOf(this.#table.parts.at(-1)!, lease)
  }

  /**
   * Logs the likely cause when a request times out in a queue shared with the application. The caller sees only a
   * timeout.
   */
  async #reportingStalls(
    { lease, durationMs, signal }: AcquireRequest,
    run: () => Promise<LeaseState>,
  ): Promise<LeaseState> {
    const startedAt = nodeClock.now()
    try {
      return await run()
    } catch (error) {
      const { isBorrowing, session } = this.#database
      const hasStalled = signal.aborted && nodeClock.now() - startedAt >= durationMs * LOCK_WAIT_PART
      if (hasStalled && (isBorrowing || session?.isBehindPooler)) {
        const cause = isBorrowing
          ? "it shares the application's pool, because that is a wrapper or the server allows no more connections. Pass the `pg.Pool` itself, and leave five connections free for the store"
          : 'it goes through a pooler, whose server connections may all be busy. Give `postgresLeases` a pool that connects directly, or through a database entry of its own'
        this.#warnings.warn('busy', `a request of the lease store timed out: ${cause}`, {
          lease,
          code: 'HEARSAY_LEASE_POOL_BUSY',
        })
      }
      throw error
    }
  }
}
