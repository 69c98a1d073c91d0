/** Receives the notifications of PostgreSQL: one connection for all watched leases of a store. */
import { nodeClock, unlessAborted, whenAborted } from '@hearsay/runtime/internal'
import { uniqueText } from '../../system.ts'
import { ChangeListener } from '../change-listener.ts'
import type { LeaseRecord } from '../silence.ts'
import { type Connection, ignore } from './connection.ts'
import { decode } from './statements.ts'

/** Timeout after which a notification counts as lost. */
export const NOTIFICATION_MS = 5000
/** Interval between pings, which detect a connection that was cut without a reset. */
const PING_MS = 120_000

/** Passes the notifications on one connection to the watchers of their channels. */
export class PostgresListener extends ChangeListener<LeaseRecord | undefined> {
  /** A unique payload, sent as a test to find out whether notifications arrive. */
  readonly token: string = uniqueText()
  /** The schema of the table. A table of the same name in another schema uses the same channels. */
  schema = ''
  readonly #connection: Connection
  readonly #tokenReceived = new AbortController()
  /** The tail of the statement queue. Statements run one at a time. */
  #queue: Promise<unknown> = Promise.resolve()
  #disarm: () => void = () => {}

  /** The listener closes when `ended` aborts. */
  constructor(connection: Connection, ended: AbortSignal, onClose: () => void) {
    super()
    this.#connection = connection
    const stopListening = whenAborted(ended, () => this.close(ended.reason))
    whenAborted(this.closing, () => {
      this.#disarm()
      stopListening()
      onClose()
      connection.close()
    })
    whenAborted(connection.closed, () => this.close(connection.closed.reason))
    connection.onNotification = (channel, payload) => this.#notified(channel, payload)
    this.#pingLater()
  }

  /** Resolves to whether the test notification arrives before `signal` aborts. */
  async isHearing(signal: AbortSignal): Promise<boolean> {
    await unlessAborted(undefined, signal, this.#tokenReceived.signal, this.closing).catch(ignore)
    this.closing.throwIfAborted()
    return this.#tokenReceived.signal.aborted
  }

  ask(text: string): Promise<unknown> {
    const answer = this.#queue.then(() => this.#connection.query(text))
    this.#queue = answer.catch(ignore)
    return answer
  }

  protected subscribe(channel: string): Promise<unknown> {
    return this.ask(`LISTEN ${channel}`)
  }

  protected unsubscribe(channel: string): Promise<unknown> {
    // Ignore errors, because a failed connection closes itself.
    return this.ask(`UNLISTEN ${channel}`).catch(ignore)
  }

  #notified(channel: string, payload: string): void {
    if (payload === this.token) return this.#tokenReceived.abort()
    const watchers = this.watchersOf(channel)
    if (watchers.length === 0) return
    try {
      const { schema, record } = decode(payload)
      if (schema === this.schema) for (const watcher of watchers) watcher(record)
    } catch (error) {
      // The payload may be malformed, because any session can send notifications to this channel.
      this.close(error)
    }
  }

  #pingLater(): void {
    this.#disarm = nodeClock.arm(
      PING_MS,
      () => {
        unlessAborted(this.ask('SELECT 1'), AbortSignal.timeout(NOTIFICATION_MS)).then(
          () => this.closing.aborted || this.#pingLater(),
          (error) => this.close(error),
        )
      },
      false,
    )
  }
}
