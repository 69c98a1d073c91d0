/** Storage in PostgreSQL. Each operation is one statement, so it works behind a pooler in transaction mode. */
import { createHash } from 'node:crypto'
import {
  assertOptions,
  backoff,
  codeOf,
  hasMethods,
  must,
  nodeClock,
  OptionProblems,
  pause,
  required,
} from '@hearsay/runtime/internal'
import { ShardingError } from '../errors.ts'
import {
  assertValidOptions,
  isStorableText,
  quoted,
  type StateStorage,
  type StorageOptions,
  tableStorage,
} from './storage.ts'

/** The subset of a `pg` `Pool` that {@link postgresStorage} uses. */
export interface PostgresPool {
  query(statement: {
    name?: string
    text: string
    values: unknown[]
  }): Promise<{ readonly rows: readonly unknown[]; readonly rowCount: number | null }>
}

/** The subset of a `postgres` (postgres.js) `sql` instance that {@link postgresStorage} uses. */
export interface PostgresJs {
  unsafe(
    text: string,
    values: never[],
    options: { prepare: boolean },
  ): PromiseLike<readonly unknown[] & { readonly count: number }>
  end(): Promise<void>
}

type Query = (sql: string, values: unknown[]) => ReturnType<PostgresPool['query']>

/** Maximum length of a schema or table name, in bytes. PostgreSQL truncates longer identifiers. */
const MAX_IDENTIFIER_BYTES = 63
const UNDEFINED_TABLE = '42P01'
const INSUFFICIENT_PRIVILEGE = '42501'
/** The errors of creating a table while another session does: duplicate table, object or catalog row. */
const CREATED_CONCURRENTLY: ReadonlySet<unknown> = new Set(['42P07', '42710', '23505'])
/** The errors of a prepared statement that the session lacks, or has already. The statement has not run. */
const SESSION_CHANGED: ReadonlySet<unknown> = new Set(['26000', '42P05'])
/** The errors of a missing column, a missing primary key, another required column, and columns of other types. */
const INCOMPATIBLE_TABLE: ReadonlySet<unknown> = new Set(['42703', '42P10', '23502', '42804', '42883', '22P02'])
/** The errors of a serialization failure and a deadlock. The statement has had no effect. */
const ROLLED_BACK: ReadonlySet<unknown> = new Set(['40001', '40P01'])
/** Attempts of a statement that PostgreSQL rolls back. Their pauses take under half the default `methodTimeoutMs`. */
const MAX_ATTEMPTS = 50
const MIN_BACKOFF_MS = 2
const MAX_BACKOFF_MS = 100

const tableName = must(`a table name or schema.table, each of 1 to ${MAX_IDENTIFIER_BYTES} bytes`, (value) => {
  if (!isStorableText(value)) return false
  const parts = value.split('.')
  return parts.length <= 2 && parts.every((part) => part !== '' && Buffer.byteLength(part) <= MAX_IDENTIFIER_BYTES)
})

const qualified = (table: string): string => table.split('.').map(quoted).join('.')

/**
 * Returns a conditional `load` and `save` on a PostgreSQL table, from a `pg` `Pool` or a `postgres` `sql` instance. The
 * table is created on first use, or in advance with {@link postgresStorageSql}. Throws a {@link ShardingError}
 * CONFIG_INVALID.
 */
export function postgresStorage<State extends object>(
  pool: PostgresPool | PostgresJs,
  options: StorageOptions<State>,
): StateStorage<State> {
  const problems = new OptionProblems()
  // On a single connection, a save could become part of a transaction that the application rolls back.
  problems.require(
    hasMethods(pool, 'unsafe', 'end') || (hasMethods(pool, 'query') && !('connectionParameters' in pool)),
    'pool',
    'must be a `Pool` of `pg` or an `sql` of `postgres`, not a single connection or a transaction',
  )
  assertValidOptions('postgresStorage', problems, options, tableName)
  const { table, initial } = options
  const query = retrying(
    'unsafe' in pool
      ? async (sql, values) =>
          pool.unsafe(sql, values as never[], { prepare: true }).then((rows) => ({ rows, rowCount: rows.count }))
      : preparing(pool),
  )

  async function create(): Promise<void> {
    try {
      await query(postgresStorageSql(table), [])
    } catch (cause) {
      if (CREATED_CONCURRENTLY.has(codeOf(cause))) return
      if (codeOf(cause) !== INSUFFICIENT_PRIVILEGE) throw cause
      const remedy = 'let the owner of the database run the SQL that `postgresStorageSql(table)` returns'
      throw new Error(`PostgreSQL does not let this role create the table ${table}: ${remedy}`, { cause })
    }
  }

  return tableStorage(
    {
      name: qualified(table),
      parameter: (position) => `$${position}`,
      // As text, which the application's parsers for bigint and bytea do not see.
      columns: "version::text, etag, encode(state, 'hex') AS state",
      read: async (sql, values) => (await query(sql, values)).rows,
      write: async (sql, values) => (await query(sql, values)).rowCount ?? 0,
      isMissing: (error) => codeOf(error) === UNDEFINED_TABLE,
      isIncompatible: (error) => INCOMPATIBLE_TABLE.has(codeOf(error)),
      create,
    },
    initial,
  )
}

/** Repeats a statement that was rolled back. At SERIALIZABLE, even the saves of different keys conflict. */
function retrying(query: Query): Query {
  return async (sql, values) => {
    let nextDelayMs: (() => number) | undefined
    for (let attempt = 1; ; attempt++) {
      try {
        return await query(sql, values)
      } catch (error) {
        if (attempt === MAX_ATTEMPTS || !ROLLED_BACK.has(codeOf(error))) throw error
      }
      nextDelayMs ??= backoff(MIN_BACKOFF_MS, MAX_BACKOFF_MS, nodeClock.random)
      await pause(nodeClock, nextDelayMs())
    }
  }
}

/** Prepares statements, which saves planning each one, until an error shows that a pooler does not support that. */
function preparing(pool: PostgresPool): Query {
  const names = new Map<string, string>()
  let canPrepare = true
  return async (text, values) => {
    // A pooler shares sessions among processes, so a name must mean the same statement in all of them.
    if (!names.has(text)) names.set(text, `hearsay_${createHash('sha256').update(text).digest('base64url')}`)
    try {
      if (canPrepare) return await pool.query({ name: names.get(text)!, text, values })
    } catch (error) {
      if (!SESSION_CHANGED.has(codeOf(error))) throw error
      canPrepare = false
    }
    return pool.query({ text, values })
  }
}

/**
 * Returns the SQL that creates the table of {@link postgresStorage}, for a service that is not allowed to create it.
 * The service's role needs SELECT, INSERT and UPDATE on the table.
 */
export function postgresStorageSql(table: string): string {
  const invalid = (message: string): Error => new ShardingError('CONFIG_INVALID', `postgresStorageSql: ${message}`)
  assertOptions({ table }, { table: required(tableName) }, invalid)
  // Keys use byte order, because a locale-dependent index is corrupted when the server's collation rules change.
  // Free space in each page allows HOT updates, which leave the index unchanged.
  return `CREATE TABLE IF NOT EXISTS ${qualified(table)} (
  key text COLLATE "C" PRIMARY KEY,
  version bigint NOT NULL,
  etag text NOT NULL,
  state bytea NOT NULL
) WITH (fillfactor = 70);`
}
