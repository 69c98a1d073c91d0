/** Classifies the errors of PostgreSQL, and adds a remedy to those that a retry cannot fix. */
import { messageOf } from '@hearsay/runtime/internal'
import { LeaseError } from '../../errors.ts'

export const UNDEFINED_TABLE = '42P01'
export const DUPLICATE_TABLE = '42P07'
export const DUPLICATE_OBJECT = '42710'
export const UNIQUE_VIOLATION = '23505'
export const SERIALIZATION_FAILURE = '40001'
export const INSUFFICIENT_PRIVILEGE = '42501'
export const LOCK_NOT_AVAILABLE = '55P03'
export const IDLE_IN_TRANSACTION = '25P03'
export const TOO_MANY_CONNECTIONS = '53300'
const UNTRANSLATABLE_CHARACTER = '22P05'
const INVALID_SCHEMA = '3F000'
/** SQLSTATEs for an invalid user, password or database. */
const INVALID_CREDENTIALS = /^(28000|28P01|3D000)$/
/** SQLSTATEs for a write to a read-only database, and for `READ WRITE` on a standby. */
const READ_ONLY = /^(25006|0A000)$/
/** SQLSTATE classes for invalid data, a violated constraint, or a missing column or privilege. */
const INVALID_TABLE = /^(22|23|42)/

/** Returns the SQLSTATE of a server error. Requiring a digit distinguishes it from a system error such as `EPIPE`. */
export function sqlStateOf(error: unknown): string | undefined {
  const { code } = Object(error) as { readonly code?: unknown }
  return typeof code === 'string' && /^(?=.*\d)[0-9A-Z]{5}$/.test(code) ? code : undefined
}

/**
 * Whether the connection can be reused after an error. Unlisted errors may mean that it is dead, or leads to a demoted
 * primary.
 */
export function isConnectionUsableAfter(error: unknown): boolean {
  const code = sqlStateOf(error) ?? ''
  return code === LOCK_NOT_AVAILABLE || INVALID_TABLE.test(code)
}

export class PoolEndedError extends Error {
  constructor() {
    super('the pool was ended')
  }
}

/** Returns a `STORE_UNUSABLE` error with a remedy, or `error` itself if it may be temporary. */
export function explained(error: unknown, table: string, hasWritten: boolean): unknown {
  const remedy = error instanceof LeaseError ? undefined : remedyFor(error, hasWritten)
  if (remedy === undefined) return error
  const message = `PostgreSQL cannot keep leases in the table ${table} (${messageOf(error)}): ${remedy}`
  return new LeaseError('STORE_UNUSABLE', message, { cause: error })
}

function remedyFor(error: unknown, hasWritten: boolean): string | undefined {
  const code = sqlStateOf(error) ?? ''
  const clientMessage = code === '' ? messageOf(error) : ''
  if (code === INSUFFICIENT_PRIVILEGE) return 'grant SELECT, INSERT and UPDATE on it to the role of this service'
  // A database that has accepted writes before is in a failover, which a retry outlasts.
  if (READ_ONLY.test(code) && !hasWritten) return 'connect to a primary that accepts writes'
  if (code === INVALID_SCHEMA) return 'create its schema first, or pass another `table`'
  if (error instanceof PoolEndedError || /after calling end on the pool/.test(clientMessage))
    return 'call `leases.close()` before `pool.end()`, and await both'
  if (INVALID_CREDENTIALS.test(code) || /client password must be/.test(clientMessage))
    return 'check the user, password and database of the pool'
  if (code === UNTRANSLATABLE_CHARACTER) return "use only characters of the database's encoding in names"
  if (INVALID_TABLE.test(code))
    return 'it must match the definition from `postgresLeasesSql()`; rename the existing table, or pass another `table`'
  return undefined
}
