/**
 * Leases in a table of PostgreSQL. Each operation is one statement, without locks or settings that outlive it, so that it works behind a pooler of
 * transactions, too. A lease is free when those who wait have seen no renewal for as long as it lasts: see {@link Silence}.
 */
import { createHash } from 'node:crypto'
import { nodeClock, OptionProblems, unlessAborted } from '@hearsay/runtime'
import { assertOptions, checkedLater, each, hasMethods } from '@hearsay/runtime/internal'
import { invalidOptions, LeaseError, refuseWrongOptions, requireClient } from '../errors.ts'
import type { HeldLease } from '../hold.ts'
import type {
  AcquireRequest,
  LeaseState,
  LeaseStore,
  ReadRequest,
  ReleaseRequest,
  RenewRequest,
  SwapRecordRequest,
} from '../lease-store.ts'
import { decode, ignore, NOTIFICATION_MS, type PostgresClient, PostgresListener } from './postgres-listener.ts'
import { recordRowName, recordStatementsFor } from './postgres-records.ts'
import { type LeaseRecord, Silence } from './silence.ts'

/** What is used of a `Pool` of `pg`. */
export interface PostgresPool {
  connect(): Promise<PostgresClient>
  readonly options?: { readonly max?: number | undefined } | undefined
}

/** Options of {@link postgresLeases}. */
export interface PostgresLeasesOptions {
  /** The table, with its schema if that is not on the search path: `ops.leases`. Default `hearsay_leases`. */
  readonly table?: string | undefined
  /** Hears of changes in place of the first pool. Needed where that one goes through PgBouncer in transaction mode, which drops notifications. */
  readonly listenPool?: PostgresPool | undefined
}

/** Bytes of a name in PostgreSQL, which cuts off the rest. */
const MAX_IDENTIFIER_BYTES = 63
/** A statement is sent so often when others at the same moment made it fail. */
const MAX_ATTEMPTS = 5
/** Connections that were asked of a pool, and that nobody waits for any more: it may never answer. */
const MAX_ABANDONED_CONNECTS = 100
/** Where notifications do not arrive, this is found out again after so long. */
const DEAF_MS = 600_000
/** Everybody who begins to listen tells itself something here. */
const TEST_CHANNEL = 'hearsay_test'

const DEAF =
  'PostgreSQL sends no notifications through this pool, as behind PgBouncer in transaction mode: pass a `listenPool` that connects directly'
const DEFAULT_TABLE = 'hearsay_leases'

// States of PostgreSQL: what went wrong.
const UNDEFINED_TABLE = '42P01'
const DUPLICATE_TABLE = '42P07'
const DUPLICATE_TYPE = '42710'
const UNIQUE_VIOLATION = '23505'
const SERIALIZATION_FAILURE = '40001'
const INSUFFICIENT_PRIVILEGE = '42501'
const READ_ONLY = '25006'
const UNTRANSLATABLE_CHARACTER = '22P05'
const LOCK_NOT_AVAILABLE = '55P03'
const INVALID_SCHEMA = '3F000'
const IDLE_IN_TRANSACTION = '25P03'
const INVALID_AUTHORIZATION = '28000'
const INVALID_PASSWORD = '28P01'
const INVALID_DATABASE = '3D000'

/** The SQL that makes the table, for a service that may not make it itself. Its role needs SELECT, INSERT and UPDATE on the table. */
export const postgresLeasesSql = (table: string = DEFAULT_TABLE): string =>
  // Names are compared by their bytes: an index by the rules of a language breaks when the server's system changes them.
  `CREATE TABLE IF NOT EXISTS ${quoted(partsOf(table))} (
  name text COLLATE "C" PRIMARY KEY,
  holder text,
  fence bigint NOT NULL,
  renewals bigint NOT NULL,
  duration interval NOT NULL,
  renewed_at timestamptz NOT NULL
);`

/**
 * Leases in a table of PostgreSQL, through a `Pool` of `pg`. The table is made on first use, or beforehand with {@link postgresLeasesSql}. While
 * somebody waits for a lease, one connection of the pool listens for changes.
 */
export function postgresLeases(pool: PostgresPool, options: PostgresLeasesOptions = {}): LeaseStore {
  const problems = new OptionProblems()
  const { listenPool } = options
  for (const [path, given] of Object.entries({ pool, ...(listenPool !== undefined && { listenPool }) })) {
    if (!requireClient(problems, given, path, ['connect'], 'a `Pool` of `pg`')) continue
    // One connection cannot be given back and taken again.
    problems.require(!('connectionParameters' in given), path, 'must be a `Pool` of `pg`, not a `Client`')
  }
  refuseWrongOptions('postgresLeases', options, each(['table', 'listenPool'], checkedLater), problems)
  return new PostgresLeases(pool, options)
}

/** Options of {@link fencedTransaction}. */
export interface FencedTransactionOptions {
  /** The table of the leases. Default `hearsay_leases`. */
  readonly table?: string | undefined
  /**
   * The server ends a transaction that does nothing for so long, since no other process can have the lease before that: its own may stand still.
   * Default 10,000.
   */
  readonly idleMs?: number | undefined
}

/**
 * Runs a transaction that only the holder of a lease can commit, for data in the same database as the leases. Rejects with `LOST` if another process
 * has had the lease since. While it runs, nobody else gets the lease.
 */
export async function fencedTransaction<Client extends PostgresClient, Result>(
  // The second signature is there for the compiler, which finds the type of the client by it.
  pool: { connect(): Promise<Client>; connect(callback: never): unknown },
  lease: Pick<HeldLease, 'name' | 'fence'>,
  work: (client: Client) => Promise<Result>,
  options: FencedTransactionOptions = {},
): Promise<Result> {
  assertOptions(options, each(['table', 'idleMs'], checkedLater), invalidOptions('fencedTransaction'))
  if (hasMethods(lease, 'then'))
    throw new LeaseError('CONFIG_INVALID', 'fencedTransaction: the lease is a promise: await it first')
  const { table = DEFAULT_TABLE, idleMs = 10_000 } = options
  const tableName = quoted(partsOf(table))
  const client = await pool.connect()
  let wasIdle = false
  const onError = (error: unknown): void => {
    wasIdle ||= codeOf(error) === IDLE_IN_TRANSACTION
  }
  client.on('error', onError)
  let isDone = false
  try {
    await client.query(`BEGIN; SET LOCAL idle_in_transaction_session_timeout = ${Math.ceil(Number(idleMs))}`)
    // Lets the holder renew its lease, and keeps others from taking it.
    const lock = `SELECT 1 FROM ${tableName} WHERE name = $1 AND fence = $2 FOR KEY SHARE`
    const { rows } = await client.query(lock, [lease.name, lease.fence])
    if (rows.length === 0) throw await refusalOf(client, lease.name, table)
    const result = await work(client)
    const { command } = await client.query('COMMIT')
    if (command === 'ROLLBACK') throw new Error('nothing was committed, because a statement of the transaction failed')
    isDone = true
    return result
  } catch (error) {
    if (!wasIdle) throw error
    const advice = 'do slow work before it, or raise `idleMs`'
    throw new Error(`the server ended the transaction, because it did nothing for ${idleMs} ms: ${advice}`, {
      cause: error,
    })
  } finally {
    client.removeListener('error', onError)
    // A closed connection ends its transaction.
    client.release(!isDone)
  }
}

/** Why a transaction may not begin: the table has the lease with another fence, or has no such lease. */
async function refusalOf(client: PostgresClient, lease: string, table: string): Promise<LeaseError> {
  const { rows } = await client.query(`SELECT 1 FROM ${quoted(partsOf(table))} WHERE name = $1`, [lease])
  if (rows.length > 0) return new LeaseError('LOST', `another process has had the lease ${lease} since`)
  const advice = 'pass the lease that `run` hands over, and the pool and table of its `postgresLeases`'
  return new LeaseError('CONFIG_INVALID', `the table ${table} has no lease ${lease}: ${advice}`)
}

class PostgresLeases implements LeaseStore {
  readonly name = 'PostgreSQL'
  readonly #pool: PostgresPool
  readonly #listenPool: PostgresPool
  readonly #table: string
  /** Quoted. */
  readonly #tableName: string
  readonly #sql: Statements
  /** The part of a channel's name that this table has of its own. */
  readonly #topic: string
  readonly #silence = new Silence()
  #abandoned = 0
  #listener: Promise<PostgresListener> | undefined
  #deafUntil = 0

  constructor(pool: PostgresPool, { table = DEFAULT_TABLE, listenPool = pool }: PostgresLeasesOptions) {
    const parts = partsOf(table)
    this.#pool = pool
    this.#listenPool = listenPool
    this.#table = table
    this.#tableName = quoted(parts)
    this.#sql = statementsFor(this.#tableName)
    this.#topic = parts.at(-1)!
  }

  problemOf(lease: string): string | undefined {
    return lease.includes('\0') ? 'the name of a lease in PostgreSQL must not contain the character 0' : undefined
  }

  async acquire({ lease, holder, durationMs, signal }: AcquireRequest): Promise<LeaseState> {
    const values = [lease, this.#channelOf(lease), holder, durationMs, this.#silence.endedVersion(lease) ?? '']
    const taken = await this.#ask(this.#sql.take, values, signal)
    return taken ? this.#silence.stateOf(lease, taken) : this.read({ lease, signal })
  }

  async renew({ lease, holder, durationMs, fence, signal }: RenewRequest): Promise<LeaseState> {
    const values = [lease, this.#channelOf(lease), holder, durationMs, fence]
    const renewed = await this.#ask(this.#sql.renew, values, signal)
    return renewed ? this.#silence.stateOf(lease, renewed) : this.read({ lease, signal })
  }

  async release({ lease, holder, signal }: ReleaseRequest): Promise<void> {
    await this.#ask(this.#sql.release, [lease, this.#channelOf(lease), holder], signal)
  }

  async read({ lease, signal }: ReadRequest): Promise<LeaseState> {
    return this.#silence.stateOf(lease, await this.#ask(this.#sql.read, [lease], signal))
  }

  async readRecord({ lease, signal }: ReadRequest): Promise<string | undefined> {
    const [row] = await this.#run(recordStatementsFor(this.#tableName).read, [recordRowName(lease)], signal)
    return (row as { readonly value: string } | undefined)?.value
  }

  async swapRecord({ lease, expected, value, signal }: SwapRecordRequest): Promise<string | undefined> {
    const { create, swap } = recordStatementsFor(this.#tableName)
    const values = [recordRowName(lease), value]
    const [row] = await (expected === undefined
      ? this.#run(create, values, signal)
      : this.#run(swap, [...values, expected], signal))
    return (row as { readonly value: string } | undefined)?.value
  }

  async watch(lease: string, onChange: (state: LeaseState) => void, signal: AbortSignal): Promise<void> {
    if (signal.aborted) return
    this.#listener ??= this.#listen()
    const read = (): Promise<LeaseRecord | undefined> => this.#ask(this.#sql.read, [lease], signal)
    const tell = (record: LeaseRecord | undefined): void => onChange(this.#silence.stateOf(lease, record))
    try {
      const listener = await unlessAborted(this.#listener, signal)
      await listener.hear(this.#channelOf(lease), read, tell, signal)
    } catch (error) {
      if (!signal.aborted) throw error
    }
  }

  #channelOf(lease: string): string {
    return `hearsay_${createHash('sha256').update(`${this.#topic}\0${lease}`).digest('hex').slice(0, 40)}`
  }

  async #ask(text: string, values: unknown[], signal: AbortSignal): Promise<LeaseRecord | undefined> {
    const [row] = await this.#run(text, values, signal)
    return row === undefined ? undefined : decode((row as { readonly record: string }).record).record
  }

  /** Runs a statement; makes the table if there is none. */
  async #run(text: string, values: unknown[], signal: AbortSignal): Promise<readonly unknown[]> {
    for (let attempt = 1; ; attempt++) {
      try {
        return await this.#query(text, values, signal)
      } catch (error) {
        const code = codeOf(error)
        if (attempt === MAX_ATTEMPTS || !(code === UNDEFINED_TABLE || code === SERIALIZATION_FAILURE))
          throw this.#explained(error)
        if (code === UNDEFINED_TABLE) await this.#create(signal)
      }
    }
  }

  async #create(signal: AbortSignal): Promise<void> {
    try {
      await this.#query(postgresLeasesSql(this.#table), [], signal)
    } catch (error) {
      const code = codeOf(error)
      // Another process made it at the same moment.
      if (code === DUPLICATE_TABLE || code === DUPLICATE_TYPE || code === UNIQUE_VIOLATION) return
      if (code !== INSUFFICIENT_PRIVILEGE) throw this.#explained(error)
      const advice = 'let the owner of the database run the SQL that `postgresLeasesSql()` returns'
      const message = `PostgreSQL does not let this role make the table ${this.#table}: ${advice}`
      throw new LeaseError('STORE_UNUSABLE', message, { cause: error })
    }
  }

  /**
   * One statement on a connection of the pool. A connection that gave no answer in time is closed, since it may be a dead one, and so is one to a
   * server that only reads: it was the primary before.
   */
  async #query(text: string, values: unknown[], signal: AbortSignal): Promise<readonly unknown[]> {
    const client = await this.#connect(this.#pool, signal)
    // An error of the connection is one of the statement, too.
    client.on('error', ignore)
    let isAlive = false
    try {
      const { rows } = await unlessAborted(client.query(text, values), signal)
      isAlive = true
      return rows
    } catch (error) {
      const code = codeOf(error)
      isAlive = code !== undefined && code !== READ_ONLY
      throw error
    } finally {
      client.removeListener('error', ignore)
      client.release(!isAlive)
    }
  }

  async #connect(pool: PostgresPool, signal: AbortSignal): Promise<PostgresClient> {
    signal.throwIfAborted()
    if (this.#abandoned >= MAX_ABANDONED_CONNECTS) throw new Error('the pool has given no connection for some time')
    const connecting = pool.connect()
    try {
      return await unlessAborted(connecting, signal)
    } catch (error) {
      if (signal.aborted) {
        this.#abandoned++
        const isOver = (): void => void this.#abandoned--
        connecting.then((client) => client.release()).then(isOver, isOver)
      }
      throw error
    }
  }

  /** Opens the connection that hears of changes, and finds out whether it does. */
  async #listen(): Promise<PostgresListener> {
    const forget = (): void => {
      this.#listener = undefined
    }
    // So that also what fails at once is forgotten after it was noted.
    await undefined
    let listener: PostgresListener | undefined
    try {
      if (nodeClock.now() < this.#deafUntil) throw new LeaseError('STORE_UNUSABLE', DEAF)
      if (this.#listenPool === this.#pool && this.#pool.options?.max === 1)
        throw new LeaseError('STORE_UNUSABLE', 'a pool of one connection has none to hear of changes: allow it two')
      const signal = AbortSignal.timeout(NOTIFICATION_MS)
      listener = new PostgresListener(await this.#connect(this.#listenPool, signal), forget)
      await unlessAborted(listener.ask(`LISTEN ${TEST_CHANNEL}`), signal)
      const values = [TEST_CHANNEL, listener.token, this.#tableName]
      const [row] = await this.#run(testSql, values, signal)
      listener.schema = (row as { readonly schema: string }).schema
      if (!(await listener.isHearing(signal))) {
        this.#deafUntil = nodeClock.now() + DEAF_MS
        throw new LeaseError('STORE_UNUSABLE', DEAF)
      }
      listener.closeWhenIdle()
      return listener
    } catch (error) {
      listener?.close(error)
      forget()
      throw error
    }
  }

  /** Says what to do about an error that stays. */
  #explained(error: unknown): unknown {
    const code = codeOf(error)
    const text = String((error as Error | undefined)?.message)
    if (error instanceof LeaseError) return error
    if (code === LOCK_NOT_AVAILABLE) return new Error('a transaction of the former holder goes on', { cause: error })
    let advice: string | undefined
    if (code === INSUFFICIENT_PRIVILEGE) advice = 'grant SELECT, INSERT and UPDATE on it to the role of this service'
    else if (code === INVALID_SCHEMA) advice = 'make its schema first, or pass another `table`'
    else if (code === undefined && /after calling end on the pool/.test(text))
      advice = 'call `leases.close()` before `pool.end()`, and await both'
    else if (isCredentials(code) || (code === undefined && /client password must be/.test(text)))
      advice = 'give the pool the right user, password and database'
    else if (code === UNTRANSLATABLE_CHARACTER) advice = "use only characters of the database's encoding in names"
    // Wrong data, a broken constraint, or a name that is not there.
    else if (code !== undefined && /^(22|23|42)/.test(code))
      advice = 'it must be as `postgresLeasesSql()` makes it; rename the one that is there, or pass another `table`'
    if (advice === undefined) return error
    const message = `PostgreSQL cannot keep leases in the table ${this.#table} (${text}): ${advice}`
    return new LeaseError('STORE_UNUSABLE', message, { cause: error })
  }
}

const isCredentials = (code: string | undefined): boolean =>
  code === INVALID_AUTHORIZATION || code === INVALID_PASSWORD || code === INVALID_DATABASE

type Statements = Readonly<Record<'take' | 'read' | 'renew' | 'release', string>>

/**
 * The statements on a table. `$1` is the lease, `$2` its channel, `$3` the holder, `$4` the duration in milliseconds. Each returns the lease as text,
 * and tells the same to all who listen.
 */
function statementsFor(table: string): Statements {
  const milliseconds = (interval: string): string => `ceil(extract(epoch FROM ${interval}) * 1000)`
  const record = `json_build_array(
    (SELECT relnamespace::regnamespace::text FROM pg_class WHERE pg_class.oid = leases.tableoid), leases.holder, leases.fence, leases.renewals,
    ${milliseconds('leases.duration')}, ${milliseconds('clock_timestamp() - leases.renewed_at')})::text AS record`
  const telling = (change: string): string =>
    `WITH changed AS (${change} RETURNING ${record}) SELECT record, pg_notify($2, record) FROM changed`
  // $5: the version whose holder was silent for as long as the lease lasts.
  const isFree = "(leases.holder IS NULL OR leases.holder = $3 OR leases.fence || '.' || leases.renewals = $5)"
  const duration = "$4::float8 * interval '1 millisecond'"
  return {
    // FOR UPDATE waits for transactions of the former holder that have locked its fence, as `fencedTransaction` does; not for longer than somebody
    // may wait for the answer. The fence grows also when the row was lost, as long as the clock was not set back.
    take: telling(`WITH patience AS (SELECT set_config('lock_timeout', ceil(greatest($4::float8 / 10, 200))::text, true)),
        free AS (SELECT FROM patience, ${table} AS leases WHERE name = $1 AND ${isFree} FOR UPDATE OF leases)
      INSERT INTO ${table} AS leases (name, holder, fence, renewals, duration, renewed_at)
      SELECT $1, $3, floor(extract(epoch FROM clock_timestamp()) * 1000), 0, ${duration}, clock_timestamp()
      WHERE EXISTS (SELECT FROM free) OR NOT EXISTS (SELECT FROM ${table} WHERE name = $1)
      ON CONFLICT (name) DO UPDATE SET
        holder = excluded.holder,
        fence = CASE WHEN leases.holder = $3 THEN leases.fence ELSE greatest(leases.fence + 1, excluded.fence) END,
        renewals = leases.renewals + 1,
        duration = excluded.duration,
        renewed_at = clock_timestamp()
      WHERE ${isFree}`),
    read: `SELECT ${record} FROM ${table} AS leases WHERE name = $1`,
    renew: telling(`UPDATE ${table} AS leases SET
        renewals = renewals + 1, duration = ${duration}, renewed_at = clock_timestamp()
      WHERE name = $1 AND holder = $3 AND fence = $5`),
    release: telling(`UPDATE ${table} AS leases SET holder = NULL, renewals = renewals + 1
      WHERE name = $1 AND holder = $3`),
  }
}

const testSql = `SELECT pg_notify($1, $2), relnamespace::regnamespace::text AS schema FROM pg_class WHERE oid = $3::text::regclass`

/** The SQLSTATE of an error of the server. */
function codeOf(error: unknown): string | undefined {
  const code = (Object(error) as { readonly code?: unknown }).code
  return typeof code === 'string' && /^[0-9A-Z]{5}$/.test(code) ? code : undefined
}

/** Schema and name of a table. */
function partsOf(table: string): readonly string[] {
  const parts = String(table).split('.')
  const problems = new OptionProblems()
  problems.require(parts.length <= 2, 'table', 'must be a name, or a schema and a name with a dot between them')
  for (const part of parts) problems.text(part, 'each part of table', 1, MAX_IDENTIFIER_BYTES)
  problems.require(!table.includes('\0'), 'table', 'must not contain the character 0')
  const [problem] = problems.all
  if (problem) throw new LeaseError('CONFIG_INVALID', `postgresLeases: ${problem.path} ${problem.message}`)
  return parts
}

const quoted = (parts: readonly string[]): string => parts.map((part) => `"${part.replaceAll('"', '""')}"`).join('.')
