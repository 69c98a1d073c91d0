/** Finds the lease table, creates it if necessary, and runs statements on it by its schema-qualified name. */
import { LeaseError } from '../../errors.ts'
import type { Database, ExecuteOptions } from './database.ts'
import {
  DUPLICATE_OBJECT,
  DUPLICATE_TABLE,
  explained,
  INSUFFICIENT_PRIVILEGE,
  sqlStateOf,
  UNDEFINED_TABLE,
  UNIQUE_VIOLATION,
} from './errors.ts'
import { DEFAULT_TABLE, partsOf, quoted, text } from './sql-text.ts'

/** Maximum number of attempts to run a statement while the table is being dropped and recreated. */
const MAX_ATTEMPTS = 5
/** Maximum number of same-named tables in other schemas that an error lists. */
const MAX_NAMESAKES = 5

/**
 * Returns the SQL that creates the lease table, for a service that is not allowed to create it. The service's role
 * needs SELECT, INSERT and UPDATE on the table.
 */
export const postgresLeasesSql = (table: string = DEFAULT_TABLE): string =>
  // Names use byte order, because a locale-dependent index is corrupted when the server's collation rules change.
  `CREATE TABLE IF NOT EXISTS ${quoted(partsOf(table))} (
  name text COLLATE "C" PRIMARY KEY,
  holder text,
  fence bigint NOT NULL,
  renewals bigint NOT NULL,
  duration interval NOT NULL,
  renewed_at timestamptz NOT NULL
);`

/** The resolved location of a lease table. */
export interface TableLocation {
  /** The schema name, quoted if necessary, as in notifications. */
  readonly schema: string
  /** The table name, schema-qualified and quoted. */
  readonly name: string
}

const tables = new WeakMap<Database, Map<string, Table>>()

export class Table {
  /** The table name as the application passed it. */
  readonly givenName: string
  readonly parts: readonly string[]
  readonly #database: Database
  /**
   * The cached location, set only once the table exists. Until then, another process may create it in any schema of the
   * search path.
   */
  #location: TableLocation | undefined
  #hasWritten = false

  static of(database: Database, name: string): Table {
    return tables
      .getOrInsertComputed(database, () => new Map())
      .getOrInsertComputed(name, () => new Table(database, name))
  }

  private constructor(database: Database, name: string) {
    this.#database = database
    this.givenName = name
    this.parts = partsOf(name)
  }

  /** Runs statements on the table. Errors that a retry cannot fix become `STORE_UNUSABLE`. */
  async execute(statements: (table: TableLocation) => string, options: ExecuteOptions): Promise<readonly string[]> {
    for (let attempt = 1; ; attempt++)
      try {
        const location = (await this.locate(options.signal)) ?? (await this.#create(options.signal))
        const rows = await this.#database.execute(statements(location), options)
        this.#hasWritten ||= options.access !== 'read'
        return rows
      } catch (error) {
        if (sqlStateOf(error) !== UNDEFINED_TABLE || attempt === MAX_ATTEMPTS)
          throw explained(error, this.givenName, this.#hasWritten)
        this.#location = undefined
      }
  }

  /** Resolves to `undefined` if the table does not exist. Rejects if it cannot keep leases exclusive. */
  async locate(signal: AbortSignal): Promise<TableLocation | undefined> {
    if (this.#location) return this.#location
    // Open a connection first, to learn the configured search path.
    if (!this.#database.session) await this.#database.execute('SELECT', { signal, access: 'read' })
    let location = await this.#lookUp(this.#setSearchPath(), signal)
    // A wrapped pool hides its hooks, which may set the search path. Retry with the connection's current path.
    if (!location && !this.#database.session) location = await this.#lookUp('', signal)
    this.#location ??= location
    return this.#location
  }

  #setSearchPath(): string {
    const { session } = this.#database
    return `SELECT set_config('search_path', ${session ? text(session.searchPath) : 'NULL'}, true);`
  }

  async #lookUp(setSearchPath: string, signal: AbortSignal): Promise<TableLocation | undefined> {
    const [row] = await this.#database.execute(
      `${setSearchPath} SELECT json_build_array(relnamespace::regnamespace::text, relpersistence = 'p', ARRAY(
        SELECT other.relnamespace::regnamespace::text FROM pg_class AS other
        WHERE other.relname = found.relname AND other.oid <> found.oid AND other.relkind IN ('r', 'p')
          AND other.relnamespace IN (SELECT oid FROM pg_namespace WHERE nspname = ANY (current_schemas(false)))
        LIMIT ${MAX_NAMESAKES}))::text AS value
      FROM pg_class AS found WHERE found.oid = to_regclass(${text(quoted(this.parts))})`,
      { signal, access: 'read' },
    )
    if (row === undefined) return undefined
    const [schema, isLogged, namesakes] = JSON.parse(row) as [string, boolean, string[]]
    const name = `${schema}.${quoted(this.parts.slice(-1))}`
    if (this.parts.length === 1 && namesakes.length > 0)
      throw new LeaseError(
        'STORE_UNUSABLE',
        `the search path has a lease table ${this.givenName} in each of the schemas ${[schema, ...namesakes].join(', ')}, and processes that use different ones do not exclude each other: drop all but one, or name the schema, as in \`table: '${schema}.${this.givenName}'\``,
      )
    if (!isLogged)
      throw new LeaseError(
        'STORE_UNUSABLE',
        `the lease table ${name} is unlogged or temporary, so a crash of PostgreSQL would free held leases: run \`ALTER TABLE ${name} SET LOGGED\`, or pass another \`table\``,
      )
    return { schema, name }
  }

  async #create(signal: AbortSignal): Promise<TableLocation> {
    try {
      const statements = `${this.#setSearchPath()} ${postgresLeasesSql(this.givenName)}`
      await this.#database.execute(statements, { signal, access: 'write' })
    } catch (error) {
      const code = sqlStateOf(error)
      if (code === INSUFFICIENT_PRIVILEGE) {
        const remedy = 'let the owner of the database run the SQL that `postgresLeasesSql()` returns'
        const message = `PostgreSQL does not let this role create the table ${this.givenName}: ${remedy}`
        throw new LeaseError('STORE_UNUSABLE', message, { cause: error })
      }
      // These codes mean that another process created the table concurrently.
      if (code !== DUPLICATE_TABLE && code !== DUPLICATE_OBJECT && code !== UNIQUE_VIOLATION) throw error
    }
    const location = await this.locate(signal)
    if (!location) throw new Error(`the table ${this.givenName} was dropped just after it was created`)
    return location
  }
}
