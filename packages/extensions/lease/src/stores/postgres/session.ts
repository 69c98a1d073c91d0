/**
 * Shields the store from session state. Behind a pooler in transaction mode, even a new connection inherits whatever
 * other clients have `SET`, so every transaction sets what it depends on, and only for itself.
 */
import type { Connection } from './connection.ts'
import { integer, text } from './sql-text.ts'

/**
 * The session that the application has configured: the defaults of the server, database, role and connection string,
 * then the pool's hooks.
 */
export interface Session {
  readonly role: string
  readonly searchPath: string
  /** Whether the connection goes through a pooler or proxy. */
  readonly isBehindPooler: boolean
}

const USE_DEFAULTS = 'SET LOCAL statement_timeout = 0; SET LOCAL role TO DEFAULT; SET LOCAL search_path TO DEFAULT'
const READ_SESSION =
  "SELECT json_build_array(current_setting('role'), current_setting('search_path'), pg_backend_pid())::text AS value"

/** Runs the application's hooks on a new connection, and returns the resulting session. */
export async function startSession(connection: Connection): Promise<Session> {
  const read = async (before: string, after = ''): Promise<Session> => {
    const [value] = await connection.query(`${before}${READ_SESSION}`)
    if (after) await connection.query(after)
    const [role, searchPath, pid] = JSON.parse(value!) as [string, string, number]
    return { role, searchPath, isBehindPooler: pid !== (connection.announcedPid ?? pid) }
  }
  const defaults = await read(`${USE_DEFAULTS}; `)
  if (!connection.runHooks) return defaults
  // Behind a pooler, run the hooks in one transaction, so that they all use the same server connection.
  if (defaults.isBehindPooler) await connection.query(`BEGIN; ${USE_DEFAULTS}`)
  await connection.runHooks()
  return read('', defaults.isBehindPooler ? 'COMMIT' : '')
}

/**
 * SQL to run after `READ WRITE`. It restores a read-only default that an operator has configured, for example to retire
 * a primary.
 */
export const KEEP_CONFIGURED_READ_ONLY = `SET LOCAL default_transaction_read_only TO DEFAULT;
  SELECT set_config('transaction_read_only', current_setting('default_transaction_read_only'), true)`

/**
 * SQL that forces a synchronous commit, because a write lost in a crash could leave two holders. Renewals need it too,
 * since waiters measure expiry from the last renewal that they saw.
 */
const COMMIT_SYNCHRONOUSLY = `SELECT set_config('synchronous_commit', 'on', true)
  WHERE current_setting('synchronous_commit') NOT LIKE 'remote%'`

export const setRole = (role: string): string => `SELECT set_config('role', ${text(role)}, true)`

/** The statements that open a transaction of the store. Without a `session`, the connection keeps its role. */
export function preamble(session: Session | undefined, isWrite: boolean, lockTimeoutMs: number): string {
  return [
    'SET LOCAL statement_timeout = 0',
    `SET LOCAL lock_timeout = ${integer(lockTimeoutMs)}`,
    // At a stricter level, renewals would conflict with the application's serializable transactions.
    `SET TRANSACTION ISOLATION LEVEL READ COMMITTED${isWrite ? ', READ WRITE' : ''}`,
    ...(isWrite ? [KEEP_CONFIGURED_READ_ONLY, COMMIT_SYNCHRONOUSLY] : []),
    ...(session ? [setRole(session.role)] : []),
  ].join('; ')
}
