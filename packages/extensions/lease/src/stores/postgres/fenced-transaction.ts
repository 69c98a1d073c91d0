/** Transactions that only the holder of a lease can commit. */
import { assertOptions, checkedLater, hasMethods, nodeClock, oneOf } from '@hearsay/runtime/internal'
import { invalidOptions, LeaseError } from '../../errors.ts'
import type { HeldLease } from '../../hold.ts'
import { Database } from './database.ts'
import { type Driver, isPostgresJs, type PostgresClient, type PostgresJs } from './drivers.ts'
import { IDLE_IN_TRANSACTION, SERIALIZATION_FAILURE, sqlStateOf } from './errors.ts'
import { mayHaveDeleted } from './fence-floor.ts'
import { KEEP_CONFIGURED_READ_ONLY, setRole } from './session.ts'
import { DEFAULT_TABLE, integer } from './sql-text.ts'
import { markTransaction } from './statements.ts'
import { Table } from './table.ts'
import { pgTransaction, postgresJsTransaction, resultOf, type Transaction } from './transactions.ts'

/** Options of {@link fencedTransaction}. */
export interface FencedTransactionOptions {
  /** The lease table. Default `hearsay_leases`. */
  readonly table?: string | undefined
  /** The server ends the transaction when it has been idle for this time. Default 10,000. */
  readonly idleMs?: number | undefined
  /** The isolation level. Default: that of the connection. */
  readonly isolation?: 'read committed' | 'repeatable read' | 'serializable' | undefined
}

/**
 * Maximum number of attempts to lock the lease's row. Above READ COMMITTED, the lock fails if the holder changed after
 * the snapshot.
 */
const MAX_LOCK_ATTEMPTS = 5
/** Timeout for locating the lease table, which is necessary only if no store on the same pool has located it yet. */
const LOCATE_TIMEOUT_MS = 30_000
/** Matches the messages with which the server and both drivers report a terminated connection. */
const TERMINATED = /terminat|CONNECTION_CLOSED|ECONNRESET|EPIPE|not queryable|server conn crashed/i
const IDLE_REMEDY = 'do slow work before it, or raise `idleMs`'

export type Fenced = Pick<HeldLease, 'name' | 'fence'> & Partial<Pick<HeldLease, 'isHeld'>>

const checks = {
  table: checkedLater,
  idleMs: checkedLater,
  isolation: oneOf('read committed', 'repeatable read', 'serializable'),
}

/**
 * Runs a transaction that only the lease holder can commit, for data in the same database as the leases. Rejects with
 * `LOST` if another process has acquired the lease in the meantime. No other process gets the lease while the
 * transaction is open: one that takes over an expired lease terminates the transaction first.
 */
export function fencedTransaction<Sql, Result>(
  pool: PostgresJs<Sql>,
  lease: Pick<HeldLease, 'name' | 'fence'>,
  work: (sql: Sql) => Promise<Result>,
  options?: FencedTransactionOptions,
): Promise<Result>
/**
 * Runs a transaction that only the lease holder can commit, for data in the same database as the leases. Rejects with
 * `LOST` if another process has acquired the lease in the meantime. No other process gets the lease while the
 * transaction is open: one that takes over an expired lease terminates the transaction first.
 */
export function fencedTransaction<Client extends PostgresClient, Result>(
  // The second signature of `connect` lets the compiler infer the type of the client.
  pool: { connect(): Promise<Client>; connect(callback: never): unknown },
  lease: Pick<HeldLease, 'name' | 'fence'>,
  work: (client: Client) => Promise<Result>,
  options?: FencedTransactionOptions,
): Promise<Result>
export async function fencedTransaction(
  pool: Driver,
  lease: Fenced,
  work: (client: never) => Promise<unknown>,
  options: FencedTransactionOptions = {},
): Promise<unknown> {
  assertOptions(options, checks, invalidOptions('fencedTransaction'))
  if (hasMethods(lease, 'then'))
    throw new LeaseError('CONFIG_INVALID', 'fencedTransaction: the lease is a promise: await it first')
  const { table: givenName = DEFAULT_TABLE, idleMs = 10_000, isolation } = options
  const database = Database.of(pool)
  const table = (await Table.of(database, givenName).locate(AbortSignal.timeout(LOCATE_TIMEOUT_MS)))?.name
  if (table === undefined) throw noSuchLease(givenName, lease)

  const startedAt = nodeClock.now()
  let wasIdle = false
  let isLocked = false
  const settings = {
    mode: `${isolation ? `ISOLATION LEVEL ${isolation} ` : ''}READ WRITE`,
    setup: [
      `SET LOCAL idle_in_transaction_session_timeout = ${integer(idleMs)}`,
      KEEP_CONFIGURED_READ_ONLY,
      markTransaction(table, lease.name, lease.fence),
      // The connection's current role may have no access to the lease table. `lock` restores it for the work.
      "SELECT set_config('hearsay.work_role', current_setting('role'), true)",
      ...(database.session ? [setRole(database.session.role)] : []),
    ].join('; '),
    onConnectionError: (error: unknown): void => {
      wasIdle ||= sqlStateOf(error) === IDLE_IN_TRANSACTION
    },
  }
  const run = async (transaction: Transaction): Promise<unknown> => {
    await lock(transaction, table, givenName, lease)
    isLocked = true
    const returned = work(transaction.client as never)
    return isPostgresJs(pool) ? resultOf(returned) : returned
  }

  for (let attempt = 1; ; attempt++)
    try {
      return await (isPostgresJs(pool)
        ? postgresJsTransaction(pool, settings, run)
        : pgTransaction(pool, settings, run))
    } catch (cause) {
      if (!isLocked && sqlStateOf(cause) === SERIALIZATION_FAILURE && attempt < MAX_LOCK_ATTEMPTS) continue
      if (wasIdle || sqlStateOf(cause) === IDLE_IN_TRANSACTION) {
        throw new Error(`the server ended the transaction, because it was idle for ${idleMs} ms: ${IDLE_REMEDY}`, {
          cause,
        })
      }
      if (lease.isHeld === false && TERMINATED.test(String(cause)))
        throw new LeaseError('LOST', `the lease ${lease.name} was lost, and its transaction was terminated`, { cause })
      // Version 3 of postgres.js drops the reason that the server gives for closing an idle connection.
      if (/CONNECTION_CLOSED/.test(String(cause)) && nodeClock.now() - startedAt >= idleMs)
        throw new Error(
          `the connection closed during the transaction. If it was idle for ${idleMs} ms, ${IDLE_REMEDY}`,
          { cause },
        )
      throw cause
    }
}

/** Locks the lease row with FOR KEY SHARE, which lets the holder renew the lease but blocks takeovers. */
async function lock({ count }: Transaction, table: string, givenName: string, lease: Fenced): Promise<void> {
  const { name, fence } = lease
  // The subquery keeps the role from being restored for a row that then fails the lock's recheck.
  const statement = `SELECT set_config('role', current_setting('hearsay.work_role'), true)
    FROM (SELECT FROM ${table} WHERE name = $1 AND fence = $2 FOR KEY SHARE) AS locked`
  if ((await count(statement, [name, fence])) > 0) return
  if ((await count(`SELECT 1 FROM ${table} WHERE name = $1`, [name])) > 0)
    throw new LeaseError('LOST', `another process has acquired the lease ${name} in the meantime`)
  if (lease.isHeld !== true && (await count(mayHaveDeleted(table), [fence])) > 0)
    throw new LeaseError('LOST', `the lease ${name} has ended, and its row was deleted from the table ${givenName}`)
  throw noSuchLease(givenName, lease)
}

function noSuchLease(table: string, { name }: Fenced): LeaseError {
  const remedy = 'pass the lease that `run` provides, and the same pool and table as for `postgresLeases`'
  return new LeaseError('CONFIG_INVALID', `the table ${table} has no lease ${name}: ${remedy}`)
}
