/** Storage in SQLite, through a synchronous driver. */
import { hasMethods, messageOf, must, OptionProblems } from '@hearsay/runtime/internal'
import {
  assertValidOptions,
  isStorableText,
  quoted,
  type StateStorage,
  type StorageOptions,
  tableStorage,
} from './storage.ts'

/** The subset of a `node:sqlite` or `libsql` database that {@link sqliteStorage} uses. */
export interface SqliteDatabase {
  exec(sql: string): unknown
  prepare(sql: string): { all(...values: never[]): unknown[] }
}

const COLUMNS = 'key TEXT PRIMARY KEY, version INTEGER NOT NULL, etag TEXT NOT NULL, state BLOB NOT NULL'
const INCOMPATIBLE_TABLE = /no such column|ON CONFLICT clause|NOT NULL constraint|datatype mismatch|cannot store/

/**
 * Returns a conditional `load` and `save` on a SQLite table, from a database of `node:sqlite` or `libsql`. All hosts
 * must open the same file. The table is created on first use. Throws a {@link ShardingError} CONFIG_INVALID.
 */
export function sqliteStorage<State extends object>(
  database: SqliteDatabase,
  options: StorageOptions<State>,
): StateStorage<State> {
  const problems = new OptionProblems()
  problems.require(
    hasMethods(database, 'exec', 'prepare'),
    'database',
    'must be a database of `node:sqlite` or `libsql`',
  )
  assertValidOptions('sqliteStorage', problems, options, must('a table name', isStorableText))
  const name = quoted(options.table)

  function run(sql: string, values: unknown[]): unknown[] {
    const rows: unknown = database.prepare(sql).all?.(...(values as never[]))
    if (Array.isArray(rows)) return rows
    throw new TypeError('sqliteStorage needs a synchronous driver, such as `node:sqlite` or `libsql`')
  }

  return tableStorage(
    {
      name,
      parameter: () => '?',
      columns: 'version, etag, state',
      read: async (sql, values) =>
        transaction(database, 'DEFERRED', () => {
          // Takes the read lock.
          database.exec('SELECT 1 FROM sqlite_master WHERE 0')
          return run(sql, values)
        }),
      write: async (sql, values) => transaction(database, 'IMMEDIATE', () => run(`${sql} RETURNING 1`, values).length),
      isMissing: (error) => messageOf(error).includes('no such table'),
      isIncompatible: (error) => INCOMPATIBLE_TABLE.test(messageOf(error)),
      create: async () =>
        transaction(database, 'IMMEDIATE', () => database.exec(`CREATE TABLE IF NOT EXISTS ${name} (${COLUMNS})`)),
    },
    options.initial,
  )
}

/**
 * A lone statement would join a transaction that the application has left open. Locks are taken through `exec`, because
 * libsql leaves a prepared statement active after SQLITE_BUSY, which then keeps later locks and prevents commits.
 */
function transaction<Result>(database: SqliteDatabase, mode: 'DEFERRED' | 'IMMEDIATE', work: () => Result): Result {
  database.exec(`BEGIN ${mode}`)
  try {
    const result = work()
    database.exec('COMMIT')
    return result
  } catch (error) {
    try {
      database.exec('ROLLBACK')
    } catch {
      // SQLite has rolled back by itself, as it does when the disk is full.
    }
    throw error
  }
}
