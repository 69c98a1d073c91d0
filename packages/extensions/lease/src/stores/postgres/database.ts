/**
 * Access to the database of an application's pool. All stores and fenced transactions on that pool share one instance
 * and its connections.
 */
import { nodeClock, unlessAborted, untraced, withTimeout } from '@hearsay/runtime/internal'
import type { Connection, Connector } from './connection.ts'
import { ConnectionPool } from './connection-pool.ts'
import { type Driver, isPostgresJs, type PostgresJsFactory } from './drivers.ts'
import { PoolEndedError } from './errors.ts'
import { pgConnector } from './pg-connector.ts'
import { postgresJsConnector } from './postgres-js-connector.ts'
import { preamble, type Session, startSession } from './session.ts'

/** Timeout for connecting, logging in and running the application's connection hooks. */
const CONNECT_TIMEOUT_MS = 30_000
/** Default limit on waiting for a lock. Without one, the server would keep waiting after the caller has given up. */
export const LOCK_TIMEOUT_MS = 5000

/** Options for running statements. */
export interface ExecuteOptions {
  readonly signal: AbortSignal
  /** The kind of access. `urgent-write` is for renewals and releases, which may use the reserved connection. */
  readonly access: 'read' | 'write' | 'urgent-write'
  readonly lockTimeoutMs?: number | undefined
}

const databases = new WeakMap<Driver, Database>()

export class Database {
  /** The default export of `postgres`, if the application has passed it. */
  factory: PostgresJsFactory | undefined
  /** The configured session, available once the store has opened a connection of its own. */
  session: Session | undefined
  /** Whether the most recent connection was requested from the application's pool. */
  isBorrowing = false
  readonly #connect: Connector
  readonly #pool = new ConnectionPool(() => this.open())
  readonly #ending = new AbortController()

  static of(driver: Driver): Database {
    return databases.getOrInsertComputed(driver, () => new Database(driver))
  }

  private constructor(driver: Driver) {
    this.#connect = isPostgresJs(driver)
      ? postgresJsConnector(driver, () => this.factory)
      : pgConnector(driver, (isBorrowing) => {
          this.isBorrowing = isBorrowing
        })
    const end = (): void => {
      this.#ending.abort(new PoolEndedError())
      this.#pool.close()
    }
    if ('ending' in driver && driver.ending === true) end()
    else beforeEnd(driver, end)
  }

  /** Aborts when the application ends its pool. */
  get ended(): AbortSignal {
    return this.#ending.signal
  }

  /** Runs statements as one transaction in one round trip, so that a process that stalls never holds a lock. */
  async execute(statements: string, options: ExecuteOptions): Promise<readonly string[]> {
    const { signal, access, lockTimeoutMs = LOCK_TIMEOUT_MS } = options
    this.ended.throwIfAborted()
    return this.#pool.use(access === 'urgent-write' ? 'urgent' : 'ordinary', signal, (connection) =>
      connection.query(`${preamble(this.session, access !== 'read', lockTimeoutMs)}; ${statements}`),
    )
  }

  /** Opens a connection that the caller must close. */
  async open(): Promise<Connection> {
    this.ended.throwIfAborted()
    return withTimeout(nodeClock, CONNECT_TIMEOUT_MS, this.ended, async (signal) => {
      // The connection outlives this caller, and the application's connect hooks must not see its context.
      const connection = await untraced(() => this.#connect(signal))
      if (connection.isBorrowed) return connection
      try {
        const session = await unlessAborted(startSession(connection), signal)
        this.session ??= session
        return connection
      } catch (error) {
        connection.close()
        throw error
      }
    })
  }
}

/**
 * Calls `run` when the application ends its pool. Neither driver emits an event for that, so their `end` methods are
 * wrapped.
 */
function beforeEnd(driver: Driver, run: () => void): void {
  const methods = driver as unknown as Record<PropertyKey, unknown>
  for (const name of ['end', Symbol.asyncDispose]) {
    const original = methods[name]
    if (typeof original !== 'function') continue
    const value = (...args: unknown[]): unknown => {
      run()
      return original.apply(driver, args)
    }
    Reflect.defineProperty(driver, name, { value, writable: true, configurable: true })
  }
}
