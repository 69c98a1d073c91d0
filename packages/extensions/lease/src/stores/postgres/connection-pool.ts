/** A pool of the store's own connections. They are opened on demand, and one is reserved for renewals and releases. */
import { nodeClock, unlessAborted } from '@hearsay/runtime/internal'
import { type Connection, ignore } from './connection.ts'
import { isConnectionUsableAfter } from './errors.ts'

/** Maximum number of connections on which the PostgreSQL store runs statements concurrently. */
const MAX_CONNECTIONS = 4
/**
 * Maximum number of connections for non-urgent statements. An acquisition can wait for a lock, and must not delay a
 * renewal.
 */
const MAX_ORDINARY_CONNECTIONS = MAX_CONNECTIONS - 1
/** An unused connection is closed after this time. */
const IDLE_MS = 10_000
/**
 * Maximum number of connection attempts that continue after their caller timed out. Connecting can take longer than a
 * request may.
 */
const MAX_ABANDONED_CONNECTS = 100

/** Runs statements on at most {@link MAX_CONNECTIONS} connections. */
export class ConnectionPool {
  readonly #open: () => Promise<Connection>
  /** Each idle connection, with a function that cancels its idle timer. The most recently used one is last. */
  readonly #idle: { readonly connection: Connection; readonly disarm: () => void }[] = []
  readonly #waiting = { urgent: new Set<() => void>(), ordinary: new Set<() => void>() }
  readonly #active = { urgent: 0, ordinary: 0 }
  #abandoned = 0
  #isClosed = false

  constructor(open: () => Promise<Connection>) {
    this.#open = open
  }

  async use<Result>(
    priority: 'urgent' | 'ordinary',
    signal: AbortSignal,
    work: (connection: Connection) => Promise<Result>,
  ): Promise<Result> {
    signal.throwIfAborted()
    let hasTurn = false
    let start = ignore
    const turn = new Promise<void>((resolve) => {
      start = () => {
        hasTurn = true
        resolve()
      }
    })
    this.#waiting[priority].add(start)
    this.#admit()
    try {
      await unlessAborted(turn, signal)
      return await this.#run(await this.#take(signal), signal, work)
    } finally {
      this.#waiting[priority].delete(start)
      if (hasTurn) this.#active[priority]--
      this.#admit()
    }
  }

  /** Closes idle connections now, and the others when their statements end. */
  close(): void {
    this.#isClosed = true
    this.#closeIdle()
  }

  get #activeCount(): number {
    return this.#active.urgent + this.#active.ordinary
  }

  #admit(): void {
    for (const priority of ['urgent', 'ordinary'] as const)
      for (const start of this.#waiting[priority]) {
        if (this.#activeCount >= MAX_CONNECTIONS) return
        if (priority === 'ordinary' && this.#active.ordinary >= MAX_ORDINARY_CONNECTIONS) return
        this.#waiting[priority].delete(start)
        this.#active[priority]++
        start()
      }
  }

  async #take(signal: AbortSignal): Promise<Connection> {
    for (let idle = this.#idle.pop(); idle; idle = this.#idle.pop()) {
      idle.disarm()
      if (idle.connection.closed.aborted) continue
      idle.connection.setIdle(false)
      return idle.connection
    }
    if (this.#abandoned >= MAX_ABANDONED_CONNECTS)
      throw new Error(`${MAX_ABANDONED_CONNECTS} connection attempts are still pending`)
    const opening = this.#open()
    try {
      return await unlessAborted(opening, signal)
    } catch (error) {
      this.#abandoned++
      void opening.then((connection) => this.#keep(connection), ignore).finally(() => this.#abandoned--)
      throw error
    }
  }

  async #run<Result>(
    connection: Connection,
    signal: AbortSignal,
    work: (connection: Connection) => Promise<Result>,
  ): Promise<Result> {
    try {
      const result = await unlessAborted(work(connection), signal)
      this.#keep(connection)
      return result
    } catch (error) {
      if (isConnectionUsableAfter(error)) this.#keep(connection)
      else {
        connection.close()
        // After a network partition or a failover the idle connections are dead too, and trying each one would cost a
        // request timeout.
        this.#closeIdle()
      }
      throw error
    }
  }

  #keep(connection: Connection): void {
    if (connection.isBorrowed || this.#isClosed || this.#idle.length >= MAX_CONNECTIONS) return connection.close(true)
    const expire = (): void => {
      this.#idle.splice(this.#idle.indexOf(idle), 1)
      connection.close()
    }
    const idle = { connection, disarm: nodeClock.arm(IDLE_MS, expire, false) }
    connection.setIdle(true)
    this.#idle.push(idle)
  }

  #closeIdle(): void {
    for (const { connection, disarm } of this.#idle.splice(0)) {
      disarm()
      connection.close()
    }
  }
}
