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
  firstRow,
  isStorableText,
  quoted,
  type StateStorage,
  type StorageOptions,
  tableStorage,
  type Write,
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

/** The errors after which a statement may have committed: those of the connection, a shutdown, or the server itself. */
const INDEFINITE = /^(08|40003|57P|58|XX)/
/** Time for which a group of inserts waits for another transaction, before its rows are tried alone. */
const GROUP_LOCK_TIMEOUT_MS = 100

/** Makes the commit of this transaction alone wait for the disk, and for a synchronous standby if there is one. */
const SYNCHRONOUS = `set_config('synchronous_commit', CASE WHEN current_setting('synchronous_commit') LIKE 'remote%'
  THEN current_setting('synchronous_commit') ELSE 'on' END, true)`
/** A table's partitions have their own persistence. */
const VOLATILE = `SELECT 1 FROM pg_class WHERE relpersistence <> 'p' AND oid IN
  (SELECT $1::text::regclass::oid UNION SELECT inhrelid FROM pg_inherits WHERE inhparent = $1::text::regclass)`
/** The start time tells a server from its clones and standbys, which have its system identifier and its OIDs. */
const IDENTITY = `SELECT concat_ws(' ', extract(epoch FROM pg_postmaster_start_time()), current_database(),
  $1::text::regclass::oid)`
/** Drivers differ in how they send arrays, so a group is JSON and the concatenation of its states. */
const GROUP = `WITH hearsay_group AS (SELECT key, version, etag, previous, substring($2::bytea FROM start FOR size) AS state
  FROM json_to_recordset($1::text::json) AS sent (key text, version bigint, etag text, previous text, start int, size int))`

/** Hosts insert in one order, so they cannot deadlock. */
const insertGroup = (name: string): string => `${GROUP}
  INSERT INTO ${name} (key, version, etag, state) SELECT key, version, etag, state FROM hearsay_group
  WHERE set_config('lock_timeout', '${GROUP_LOCK_TIMEOUT_MS}', true) IS NOT NULL ORDER BY key COLLATE "C"
  ON CONFLICT (key) DO NOTHING RETURNING etag, ${SYNCHRONOUS}`

/** Skips locked rows, so it neither deadlocks nor lets one row delay the others. */
const updateGroup = (name: string): string => `${GROUP}
  UPDATE ${name} AS stored SET version = sent.version, etag = sent.etag, state = sent.state FROM hearsay_group AS sent
  WHERE stored.key = sent.key AND stored.version = sent.version - 1 AND stored.etag = sent.previous
  AND stored.key = ANY (ARRAY(
    SELECT key FROM ${name} WHERE key = ANY (ARRAY(SELECT key FROM hearsay_group)) FOR NO KEY UPDATE SKIP LOCKED))
  RETURNING stored.etag, ${SYNCHRONOUS}`

function valuesOf(group: readonly Write[]): unknown[] {
  let end = 1
  const rows = group.map(({ key, version, etag, previousEtag, state }) => {
    end += state.length
    return { key, version, etag, previous: previousEtag, start: end - state.length, size: state.length }
  })
  return [JSON.stringify(rows), Buffer.concat(group.map(({ state }) => state))]
}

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

  const name = qualified(table)
  const [inserts, updates] = [insertGroup(name), updateGroup(name)]
  return tableStorage(
    {
      name,
      parameter: (position) => `$${position}`,
      // As text, which the application's parsers for bigint and bytea do not see.
      columns: "version::text, etag, encode(state, 'hex') AS state",
      read: async (sql, values) => (await query(sql, values)).rows,
      write: async (sql, values) => (await query(`${sql} RETURNING ${SYNCHRONOUS}`, values)).rowCount ?? 0,
      writeGroup: async (group) =>
        (await query(group[0]!.version === 1 ? inserts : updates, valuesOf(group))).rows.map(
          (row) => firstRow([row])[0],
        ),
      // Only an error from the server has a severity.
      isRejection: (error) => 'severity' in Object(error) && !INDEFINITE.test(String(codeOf(error))),
      isVolatile: async () => (await query(VOLATILE, [name])).rows.length > 0,
      identify: async () => JSON.stringify(firstRow((await query(IDENTITY, [name])).rows)),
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
    try {
      if (canPrepare)
        return await pool.query({
          name: names.getOrInsertComputed(
            text,
            () => `hearsay_${createHash('sha256').update(text).digest('base64url')}`,
          ),
          text,
          values,
        })
    } catch (error) {
      if (!SESSION_CHANGED.has(codeOf(error))) throw error
      canPrepare = false
    }
    return pool.query({ text, values })
  }
}

/**
 * Returns the SQL that creates the table of {@link postgresStorage}, for a service that is not allowed to create it.
 * The service's role needs SELECT, INSERT and UPDATE on the table, and DELETE if it deletes keys.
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
