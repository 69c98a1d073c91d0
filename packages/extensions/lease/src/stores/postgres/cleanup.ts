/** Deletes the rows of leases that are no longer used. It runs after releases, so an idle store costs nothing. */

import type { ProblemLogger } from '@hearsay/runtime'
import { messageOf, nodeClock, REPEAT_WARNING_MS, TimeLimit } from '@hearsay/runtime/internal'
import { Silence } from '../silence.ts'
import type { ExecuteOptions } from './database.ts'
import { DUPLICATE_OBJECT, INSUFFICIENT_PRIVILEGE, LOCK_NOT_AVAILABLE, PoolEndedError, sqlStateOf } from './errors.ts'
import { deleteRows, hasFloor, installFloor } from './fence-floor.ts'
import { text } from './sql-text.ts'
import { decodeNamed, NAMED_RECORD } from './statements.ts'
import type { Table, TableLocation } from './table.ts'

/**
 * Number of most recently used free leases that keep their rows. A service with few fixed names never needs DELETE or
 * the trigger.
 */
const KEPT_ROWS = 100
const RELEASES_PER_SWEEP = 100
/**
 * Time after which the next release starts a sweep, even if there have been fewer than {@link RELEASES_PER_SWEEP}
 * releases.
 */
const SWEEP_INTERVAL_MS = 60_000
/** Maximum number of unused lease rows deleted in one transaction. */
const MAX_ROWS_PER_BATCH = 1000
/** Maximum number of delete batches in one sweep. A larger backlog is left to later sweeps. */
const MAX_BATCHES_PER_SWEEP = 10
const SWEEP_TIMEOUT_MS = 30_000
/**
 * Maximum time that a release waits for its sweep, so that cleanup still runs in a script that ends its pool right
 * afterwards.
 */
const RELEASE_DELAY_MS = 100
/** Lock timeout of a sweep. It is short, because acquisitions queue behind a sweep that is waiting for a lock. */
const LOCK_TIMEOUT_MS = 50

/**
 * SQL condition for a lease that is released, or overdue by the server's clock. It excludes internal rows, whose
 * duration is 0.
 */
const UNUSED = "duration > interval '0' AND (holder IS NULL OR renewed_at + duration < clock_timestamp())"

export class Cleanup {
  readonly #table: Table
  readonly #logger: Pick<ProblemLogger, 'warn'>
  /**
   * Detects expiry with the local clock. The server's clock only selects candidates: a dead holder's row is deleted
   * once this process has seen it unchanged for the lease duration.
   */
  readonly #silence = new Silence()
  #releases = 0
  #sweptAt = Number.NEGATIVE_INFINITY
  #isSweeping = false
  #isInstallDenied = false
  readonly #reportedAt = new Map<'setup' | 'failure', number>()

  constructor(table: Table, logger: Pick<ProblemLogger, 'warn'>) {
    this.#table = table
    this.#logger = logger
  }

  /** Starts a sweep if one is due. Never rejects. */
  async afterRelease(): Promise<void> {
    const now = nodeClock.now()
    const isDue = ++this.#releases >= RELEASES_PER_SWEEP || now >= this.#sweptAt + SWEEP_INTERVAL_MS
    if (!isDue || this.#isSweeping) return
    this.#releases = 0
    this.#sweptAt = now
    this.#isSweeping = true
    const sweep = this.#sweep(AbortSignal.timeout(SWEEP_TIMEOUT_MS))
      .catch((error: unknown) => this.#failed(error))
      .finally(() => {
        this.#isSweeping = false
      })
    await new TimeLimit(nodeClock, RELEASE_DELAY_MS).allows(sweep)
  }

  async #sweep(signal: AbortSignal): Promise<void> {
    const read: ExecuteOptions = { signal, access: 'read' }
    const write: ExecuteOptions = { signal, access: 'write', lockTimeoutMs: LOCK_TIMEOUT_MS }
    if (!(await this.#prepare(read, write))) return
    for (let batch = 0; batch < MAX_BATCHES_PER_SWEEP; batch++) {
      const rows = await this.#table.execute(
        ({ name }) => `SELECT ${NAMED_RECORD} FROM (
          SELECT tableoid, * FROM ${name} WHERE ${UNUSED} ORDER BY renewed_at DESC OFFSET ${KEPT_ROWS} LIMIT ${MAX_ROWS_PER_BATCH}
        ) AS leases`,
        read,
      )
      const free = rows
        .map(decodeNamed)
        .filter(([lease, record]) => !record.holder || this.#silence.stateOf(lease, record).holder === undefined)
      if (free.length === 0) return
      const [names, versions] = [free.map(([lease]) => lease), free.map(([, { version }]) => version)]
      await this.#table.execute(({ name }) => deleteRows(name, names, versions), write)
      if (rows.length < MAX_ROWS_PER_BATCH) return
    }
  }

  /** Whether there are rows to delete, and deleting them is permitted and safe. */
  async #prepare(read: ExecuteOptions, write: ExecuteOptions): Promise<boolean> {
    const status = async (): Promise<readonly boolean[]> => {
      const [value] = await this.#table.execute(
        ({ name }) => `SELECT json_build_array(EXISTS (SELECT FROM ${name} WHERE ${UNUSED} OFFSET ${KEPT_ROWS}),
          has_table_privilege(${text(name)}, 'DELETE'), ${hasFloor(name)})::text AS value`,
        read,
      )
      return JSON.parse(value!)
    }
    let [hasExcess, mayDelete, isSafe] = await status()
    if (!hasExcess) return false
    if (mayDelete && !isSafe && !this.#isInstallDenied) {
      await this.#install(write)
      isSafe = (await status())[2]
    }
    if (mayDelete && isSafe) return true
    const steps = [
      ...(isSafe ? [] : ['let its owner run the SQL that `postgresLeasesCleanupSql()` returns']),
      ...(mayDelete ? [] : ['grant DELETE on it to the role of this service']),
    ]
    this.#warn('setup', `${steps.join(', and ')}. Pass \`cleanup: false\` to keep the rows`)
    return false
  }

  async #install(write: ExecuteOptions): Promise<void> {
    // The lock serializes processes that install the trigger at the same moment.
    const install = ({ name, schema }: TableLocation): string =>
      `LOCK ${name} IN SHARE ROW EXCLUSIVE MODE; ${installFloor(name, schema, this.#table.parts.at(-1)!)}`
    try {
      await this.#table.execute(install, write)
    } catch (error) {
      const code = sqlStateOf(causeOf(error))
      if (code === INSUFFICIENT_PRIVILEGE) this.#isInstallDenied = true
      else if (code !== DUPLICATE_OBJECT) throw error
    }
  }

  #failed(error: unknown): void {
    // Ignore a lock timeout, since the next sweep retries, and an ended pool, since the process is shutting down.
    if (sqlStateOf(error) === LOCK_NOT_AVAILABLE || causeOf(error) instanceof PoolEndedError) return
    this.#warn('failure', 'see `error`; the store tries again after later releases', messageOf(causeOf(error)))
  }

  #warn(kind: 'setup' | 'failure', remedy: string, error?: string): void {
    const now = nodeClock.now()
    if (now - (this.#reportedAt.get(kind) ?? Number.NEGATIVE_INFINITY) < REPEAT_WARNING_MS) return
    this.#reportedAt.set(kind, now)
    const table = this.#table.givenName
    const message = `the rows of unused leases cannot be deleted from the table ${table}: ${remedy}`
    this.#logger.warn(message, { table, ...(error && { error }), code: 'HEARSAY_LEASE_CLEANUP_FAILED' })
  }
}

/** Unwraps the original server error, because the wrapper's advice applies only to lease operations. */
const causeOf = (error: unknown): unknown => (error as Error | undefined)?.cause ?? error
