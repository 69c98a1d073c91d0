/** Reports lease changes from LISTEN/NOTIFY, and falls back to polling if notifications do not arrive. */
import { nodeClock, pause, unlessAborted } from '@hearsay/runtime/internal'
import { LeaseError } from '../../errors.ts'
import type { LeaseState } from '../../lease-store.ts'
import type { LeaseRecord, Silence } from '../silence.ts'
import { ignore } from './connection.ts'
import { Database } from './database.ts'
import type { Driver } from './drivers.ts'
import { NOTIFICATION_MS, PostgresListener } from './listener.ts'
import { Poller, type ReadLeases } from './poller.ts'
import { text } from './sql-text.ts'
import { channelOf } from './statements.ts'
import type { Table } from './table.ts'

/** Delay before notifications are tried again after they have failed to arrive. */
const DEAF_MS = 600_000
/** How long polling continues after `watch` has rejected, to bridge the caller's delay before it watches again. */
const RETRY_GAP_MS = 1500
/** The channel on which a new listener sends itself a test notification. */
const TEST_CHANNEL = 'hearsay_test'
const NO_NOTIFICATIONS =
  'PostgreSQL sends no notifications through this pool, as behind PgBouncer in transaction mode: pass a `listenPool` that connects directly'
const NO_CONNECTION = 'a pool with one connection has none left for notifications: allow at least two'

/** What a watcher needs from its store. */
export interface WatcherSettings {
  readonly table: Table
  readonly pool: Driver
  readonly listenPool: Driver
  readonly silence: Silence
  readonly read: ReadLeases
}

export class Watcher {
  readonly #settings: WatcherSettings
  readonly #poller: Poller
  /**
   * The signals of callers that already received the error about missing notifications. Their next `watch` polls
   * instead of rejecting.
   */
  readonly #informed = new WeakSet<AbortSignal>()
  #listener: Promise<PostgresListener> | undefined
  #deaf: { readonly until: number; readonly error: LeaseError } | undefined

  constructor(settings: WatcherSettings) {
    this.#settings = settings
    this.#poller = new Poller(settings.read)
  }

  async watch(lease: string, onChange: (state: LeaseState) => void, signal: AbortSignal): Promise<void> {
    if (signal.aborted) return
    const { table, silence, read } = this.#settings
    const reporter = reporterOf((record) => silence.stateOf(lease, record), onChange)
    // Poll while the listener starts, because detecting dropped notifications takes seconds, during which the holder
    // may die.
    const stopPolling = this.#poller.subscribe(lease, reporter.report)
    try {
      while (this.#informed.has(signal) && this.#deaf && nodeClock.now() < this.#deaf.until) {
        await pause(nodeClock, this.#deaf.until - nodeClock.now(), signal)
        if (signal.aborted) return
      }
      this.#listener ??= this.#listen()
      const listener = await unlessAborted(this.#listener, signal)
      stopPolling()
      const current = async (): Promise<LeaseRecord | undefined> => (await read([lease], signal)).get(lease)
      await listener.hear(channelOf(table.parts.at(-1)!, lease), current, reporter.report, signal)
    } catch (error) {
      if (signal.aborted) return
      if (error === this.#deaf?.error) this.#informed.add(signal)
      const stop = this.#poller.subscribe(lease, (record) => void silence.stateOf(lease, record))
      void pause(nodeClock, RETRY_GAP_MS, signal).then(stop)
      throw error
    } finally {
      stopPolling()
      reporter.stop()
    }
  }

  /** Opens the connection for notifications, and tests whether they arrive. */
  async #listen(): Promise<PostgresListener> {
    const { table, pool, listenPool } = this.#settings
    const forget = (): void => {
      this.#listener = undefined
    }
    // Yield once, so that the caller has stored this promise before a failure clears it.
    await undefined
    let listener: PostgresListener | undefined
    try {
      if (this.#deaf && nodeClock.now() < this.#deaf.until) throw this.#deaf.error
      const signal = AbortSignal.timeout(NOTIFICATION_MS)
      const database = Database.of(listenPool)
      const opening = database.open()
      const connection = await unlessAborted(opening, signal).catch((error: unknown) => {
        opening.then((late) => late.close(true), ignore)
        throw error
      })
      if (connection.isBorrowed && listenPool === pool && (pool.options as { max?: number } | undefined)?.max === 1) {
        connection.close(true)
        throw this.#becomeDeaf(NO_CONNECTION)
      }
      const opened = new PostgresListener(connection, database.ended, forget)
      listener = opened
      await unlessAborted(opened.ask(`LISTEN ${TEST_CHANNEL}`), signal)
      await table.execute(
        ({ schema }) => {
          opened.schema = schema
          return `SELECT pg_notify('${TEST_CHANNEL}', ${text(opened.token)})`
        },
        { signal, access: 'read' },
      )
      if (!(await opened.isHearing(signal))) throw this.#becomeDeaf(NO_NOTIFICATIONS)
      opened.closeWhenIdle()
      return opened
    } catch (error) {
      listener?.close(error)
      forget()
      throw error
    }
  }

  #becomeDeaf(reason: string): LeaseError {
    this.#deaf = { until: nodeClock.now() + DEAF_MS, error: new LeaseError('STORE_UNUSABLE', reason) }
    return this.#deaf.error
  }
}

/**
 * Reports each version of a lease once. Also reports the lease as free when it expires, because a dead holder does not
 * update the table.
 */
function reporterOf(
  stateOf: (record: LeaseRecord | undefined) => LeaseState,
  onChange: (state: LeaseState) => void,
): { readonly report: (record: LeaseRecord | undefined) => void; readonly stop: () => void } {
  let reported: string | undefined
  let isStopped = false
  let disarm = ignore
  const report = (record: LeaseRecord | undefined): void => {
    const version = record?.version ?? ''
    if (isStopped || version === reported) return
    reported = version
    disarm()
    const state = stateOf(record)
    // Handle pending I/O first: after a process pause, a renewal notification may be waiting in the socket.
    const expire = (): void =>
      nodeClock.afterIo(() => {
        if (!isStopped && reported === version) onChange({ holder: undefined, fence: state.fence, expiresInMs: 0 })
      })
    // Timers can fire up to a millisecond early, when the lease cannot be taken yet.
    if (state.holder !== undefined) disarm = nodeClock.arm(state.expiresInMs + 1, expire, false)
    onChange(state)
  }
  const stop = (): void => {
    isStopped = true
    disarm()
  }
  return { report, stop }
}
