/** Runs a transaction on a connection of the application, through either driver. */
import { nodeClock } from '@hearsay/runtime/internal'
import type { PostgresJs, PostgresPool } from './drivers.ts'

/** An open transaction. */
export interface Transaction {
  /** The client that is passed to the application's callback. */
  readonly client: unknown
  /**
   * Runs a statement and counts its rows. The values are not read, so the application's type parsers and transforms do
   * not matter.
   */
  count(statement: string, values: unknown[]): Promise<number>
}

/** How a transaction is started and observed. */
export interface TransactionSettings {
  /** The transaction modes that follow `BEGIN`. */
  readonly mode: string
  /** Statements that run first. */
  readonly setup: string
  /** Receives an error that ended the connection between two statements. */
  readonly onConnectionError: (error: unknown) => void
}

export async function pgTransaction<Result>(
  pool: PostgresPool,
  { mode, setup, onConnectionError }: TransactionSettings,
  work: (transaction: Transaction) => Promise<Result>,
): Promise<Result> {
  const client = await pool.connect()
  client.on('error', onConnectionError)
  let isDone = false
  try {
    await client.query(`BEGIN ${mode}; ${setup}`)
    const result = await work({ client, count: async (text, values) => (await client.query(text, values)).rows.length })
    const { command } = await client.query('COMMIT')
    if (command === 'ROLLBACK') throw new Error('nothing was committed, because a statement of the transaction failed')
    isDone = true
    return result
  } finally {
    client.removeListener('error', onConnectionError)
    // Closing the connection rolls the transaction back.
    client.release(!isDone)
  }
}

interface TransactionSql {
  unsafe(text: string, values?: unknown[]): Promise<readonly unknown[]>
}

/**
 * Version 3 of postgres.js keeps using a transaction's connection after it has closed and reconnected, so statements
 * would run outside the transaction and commit without a fence. Once `begin` has rejected, neither the work nor the
 * driver's own COMMIT or ROLLBACK may reach it.
 */
export async function postgresJsTransaction<Result>(
  sql: PostgresJs,
  { mode, setup }: TransactionSettings,
  work: (transaction: Transaction) => Promise<Result>,
): Promise<Result> {
  const ended = new AbortController()
  const run = async (transaction: unknown): Promise<Result> => {
    const client = guarded(transaction as TransactionSql, ended.signal)
    await client.unsafe(setup)
    return work({ client, count: async (text, values) => (await client.unsafe(text, values)).length })
  }
  let working: Promise<Result> | undefined
  try {
    await sql.begin(mode, (transaction) => {
      working = run(transaction)
      return unlessEnded(working, ended.signal)
    })
    return await working!
  } catch (error) {
    ended.abort(error)
    throw error
  }
}

/** Returns the outcome of `promise`, but stays pending forever if the transaction has ended in the meantime. */
async function unlessEnded<Result>(promise: Promise<Result>, ended: AbortSignal): Promise<Result> {
  await Promise.allSettled([promise])
  // Wait one turn, because a closing connection rejects the running statement before it rejects `begin`.
  await new Promise<void>((resolve) => nodeClock.afterIo(resolve))
  return ended.aborted ? new Promise(() => {}) : promise
}

/** A view of `sql` whose calls throw once the transaction has ended, including the `sql` of its savepoints. */
function guarded<Sql extends object>(sql: Sql, ended: AbortSignal): Sql {
  return new Proxy(sql, {
    apply(target, self, args) {
      ended.throwIfAborted()
      return Reflect.apply(target as () => unknown, self, args)
    },
    get(target, name) {
      const member = Reflect.get(target, name) as unknown
      if (typeof member !== 'function') return member
      if (name === 'unsafe' || name === 'file' || name === 'notify') return guarded(member, ended)
      if (name !== 'savepoint') return member
      const guardCallback = (argument: unknown): unknown =>
        typeof argument === 'function'
          ? (inner: object) => unlessEnded(resultOf(argument(guarded(inner, ended))), ended)
          : argument
      return guarded((...args: unknown[]) => member(...args.map(guardCallback)), ended)
    },
  })
}

/** Awaits a callback's result, or each query if it is an array. postgres.js runs a query only when it is awaited. */
export const resultOf = (returned: unknown): Promise<unknown> =>
  Array.isArray(returned) ? Promise.all(returned) : Promise.resolve(returned)
