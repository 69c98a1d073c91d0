/** Hears of the changes of leases in PostgreSQL: one connection for all leases of a store that somebody watches. */
import { nodeClock, unlessAborted, whenAborted } from '@hearsay/runtime'
import { uniqueText } from '../system.ts'
import { ChangeListener } from './change-listener.ts'
import type { LeaseRecord } from './silence.ts'

/** What is used of a client from the pool of `pg`. */
export interface PostgresClient {
  query(text: string, values?: unknown[]): Promise<{ readonly rows: readonly unknown[]; readonly command?: string }>
  on(event: 'notification', listener: (message: PostgresNotification) => void): unknown
  on(event: 'error', listener: (error: Error) => void): unknown
  on(event: 'end', listener: () => void): unknown
  removeListener(event: 'error', listener: (error: Error) => void): unknown
  /** `true` closes the connection. */
  release(destroy?: boolean): void
}

/** What a server tells those who listen. */
export interface PostgresNotification {
  readonly channel: string
  readonly payload?: string | undefined
}

/** A notification that takes longer is held to be lost. */
export const NOTIFICATION_MS = 5000
/** A connection that hears nothing is tried so often, since a cut one may stay silent for ever. */
const PING_MS = 120_000

export const ignore = (): void => {}

/** Reads what a statement returned, or a notification. */
export function decode(text: string): { readonly schema: string; readonly record: LeaseRecord } {
  const [schema, holder, fence, renewals, durationMs, ageMs] = JSON.parse(text) as readonly [
    string,
    string | null,
    ...(readonly number[]),
  ]
  const record = { holder: holder ?? undefined, fence, version: `${fence}.${renewals}`, durationMs, ageMs }
  return { schema, record: record as LeaseRecord }
}

/** See the file's comment. */
export class PostgresListener extends ChangeListener<LeaseRecord | undefined> {
  /** Tells itself this, to find out whether it hears anything. */
  readonly token: string = uniqueText()
  /** The schema of the table. Others may have a table of the same name. */
  schema = ''
  readonly #client: PostgresClient
  readonly #heard = new AbortController()
  /** One statement after the other. */
  #asked: Promise<unknown> = Promise.resolve()
  #disarm: () => void = () => {}

  constructor(client: PostgresClient, onClose: () => void) {
    super()
    this.#client = client
    whenAborted(this.closing, () => {
      this.#disarm()
      onClose()
      client.release(true)
    })
    client.on('error', (error) => this.close(error))
    client.on('end', () => this.close(new Error('the connection ended')))
    client.on('notification', ({ channel, payload = '' }) => this.#notified(channel, payload))
    this.#pingLater()
  }

  /** Whether the token arrives before `signal` aborts. */
  async isHearing(signal: AbortSignal): Promise<boolean> {
    await unlessAborted(undefined, signal, this.#heard.signal, this.closing).catch(ignore)
    this.closing.throwIfAborted()
    return this.#heard.signal.aborted
  }

  ask(text: string): Promise<unknown> {
    const answer = this.#asked.then(() => this.#client.query(text))
    this.#asked = answer.catch(ignore)
    return answer
  }

  protected subscribe(channel: string): Promise<unknown> {
    return this.ask(`LISTEN ${channel}`)
  }

  protected unsubscribe(channel: string): Promise<unknown> {
    // A connection that fails closes by itself.
    return this.ask(`UNLISTEN ${channel}`).catch(ignore)
  }

  #notified(channel: string, payload: string): void {
    if (payload === this.token) return this.#heard.abort()
    const watchers = this.watchersOf(channel)
    if (watchers.length === 0) return
    try {
      const { schema, record } = decode(payload)
      if (schema === this.schema) for (const watcher of watchers) watcher(record)
    } catch (error) {
      // Anybody may send notifications to this channel.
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
