/**
 * The parts of the packages `pg` and `postgres` that the store uses. Neither package is needed to compile against these
 * types.
 */

/** The subset of a pooled `pg` client that the store uses. */
export interface PostgresClient {
  query(text: string, values?: unknown[]): Promise<{ readonly rows: readonly unknown[]; readonly command?: string }>
  on(event: 'notification', listener: (message: PostgresNotification) => void): unknown
  on(event: 'error', listener: (error: Error) => void): unknown
  on(event: 'end', listener: () => void): unknown
  removeListener(event: 'error', listener: (error: Error) => void): unknown
  /** Returns the client to its pool, or closes the connection if `destroy` is true. */
  release(destroy?: boolean): void
}

/** A notification, as `pg` reports it. */
export interface PostgresNotification {
  readonly channel: string
  readonly payload?: string | undefined
}

/** The subset of a `pg` `Pool` that the store uses. */
export interface PostgresPool {
  connect(): Promise<PostgresClient>
  readonly options?: { readonly max?: number | undefined } | undefined
}

/**
 * The subset of a `postgres` (postgres.js) `sql` instance that the store uses. `Transaction` is the `sql` that `begin`
 * passes to its callback.
 */
export interface PostgresJs<Transaction = unknown> {
  readonly options: object
  begin(mode: string, work: (transaction: Transaction) => Promise<unknown>): Promise<unknown>
  end(): Promise<void>
}

/** The default export of `postgres`. */
export type PostgresJsFactory = (options: never) => PostgresJs

/** The pool or `sql` instance through which the application reaches its database. */
export type Driver = PostgresPool | PostgresJs

/** An `sql` instance is a tag function, whereas a pool is an object. */
export const isPostgresJs = (driver: unknown): driver is PostgresJs => typeof driver === 'function' && 'begin' in driver
