/** Storage in SQLite, through a synchronous driver. */
import { randomUUID } from 'node:crypto'
import { backoff, hasMethods, messageOf, must, nodeClock, OptionProblems, pause } from '@hearsay/runtime/internal'
import {
  assertValidOptions,
  firstRow,
  isStorableText,
  quoted,
  type StateStorage,
  type StorageOptions,
  tableStorage,
  untilSuccess,
} from './storage.ts'

/** The subset of a `node:sqlite` or `libsql` database that {@link sqliteStorage} uses. */
export interface SqliteDatabase {
  exec(sql: string): unknown
  prepare(sql: string): { all(...values: never[]): unknown[] }
}

const COLUMNS = 'key TEXT PRIMARY KEY, version INTEGER NOT NULL, etag TEXT NOT NULL, state BLOB NOT NULL'
const INCOMPATIBLE_TABLE = /no such column|ON CONFLICT clause|NOT NULL constraint|datatype mismatch|cannot store/
const LOCKED = /database is locked|SQLITE_BUSY/
/** Time for which SQLite itself waits for a lock, unless the application has set more. It blocks the event loop. */
const BUSY_TIMEOUT_MS = 5
/** Time for which the SQLite storage waits for a lock on the file, which is half the default `methodTimeoutMs`. */
export const MAX_LOCK_WAIT_MS = 5000
const MIN_BACKOFF_MS = 1
const MAX_BACKOFF_MS = 20
/** Has one row with a random id. Each storage replaces it once, so a copy of the file soon has another. */
const IDENTITY_TABLE = 'hearsay_identity'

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

  const setBusyTimeout = untilSuccess(async () => {
    if (Number(firstRow(run('PRAGMA busy_timeout', []))[0]) < BUSY_TIMEOUT_MS)
      database.exec(`PRAGMA busy_timeout = ${BUSY_TIMEOUT_MS}`)
  })
  // With a write-ahead log, readers and the writer do not block each other.
  const setJournalMode = untilSuccess(() => whenUnlocked(() => database.exec('PRAGMA journal_mode = WAL')))

  async function read(sql: string, values: unknown[]): Promise<unknown[]> {
    await setBusyTimeout()
    return whenUnlocked(() =>
      transaction(database, 'DEFERRED', () => {
        // Takes the read lock.
        database.exec('SELECT 1 FROM sqlite_master WHERE 0')
        return run(sql, values)
      }),
    )
  }

  async function commit<Result>(work: () => Result): Promise<Result> {
    await setBusyTimeout()
    await setJournalMode()
    return whenUnlocked(() => {
      // Each time, because the application may lower it for its own writes.
      database.exec('PRAGMA synchronous = FULL')
      return transaction(database, 'IMMEDIATE', work)
    })
  }

  const write = (sql: string, values: unknown[]): number => run(`${sql} RETURNING 1`, values).length
  const renewIdentity = untilSuccess(() =>
    commit(() => {
      database.exec(`CREATE TABLE IF NOT EXISTS ${IDENTITY_TABLE} (id TEXT NOT NULL)`)
      run(`REPLACE INTO ${IDENTITY_TABLE} (rowid, id) VALUES (1, ?) RETURNING 1`, [randomUUID()])
    }),
  )

  return tableStorage(
    {
      name,
      parameter: () => '?',
      columns: 'version, etag, state',
      read,
      write: (sql, values) => commit(() => write(sql, values)),
      writeGroup: (group) => commit(() => group.flatMap(({ sql, values, etag }) => (write(sql, values) ? [etag] : []))),
      isRejection: (error) => !LOCKED.test(messageOf(error)),
      isVolatile: async () =>
        (await read('SELECT 1 FROM sqlite_temp_master WHERE name = ? COLLATE NOCASE', [options.table])).length > 0,
      async identify() {
        await renewIdentity()
        return String(firstRow(await read(`SELECT id || lower(?) FROM ${IDENTITY_TABLE}`, [name]))[0])
      },
      isMissing: (error) => messageOf(error).includes('no such table'),
      isIncompatible: (error) => INCOMPATIBLE_TABLE.test(messageOf(error)),
      create: () => commit(() => database.exec(`CREATE TABLE IF NOT EXISTS ${name} (${COLUMNS})`)),
    },
    options.initial,
  )
}

/** Waits between attempts, because a long busy timeout would keep this member from answering probes. */
async function whenUnlocked<Result>(work: () => Result): Promise<Result> {
  const deadlineMs = nodeClock.now() + MAX_LOCK_WAIT_MS
  let nextDelayMs: (() => number) | undefined
  for (;;) {
    try {
      return work()
    } catch (error) {
      if (!LOCKED.test(messageOf(error)) || nodeClock.now() >= deadlineMs) throw error
    }
    nextDelayMs ??= backoff(MIN_BACKOFF_MS, MAX_BACKOFF_MS, nodeClock.random)
    await pause(nodeClock, nextDelayMs())
  }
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
