/** Opens dedicated connections with `pg`, using the settings of the application's pool. */
import { hasMethods, unlessAborted } from '@hearsay/runtime/internal'
import { type Connection, type Connector, ignore, valuesOf } from './connection.ts'
import type { PostgresClient, PostgresPool } from './drivers.ts'
import { sqlStateOf, TOO_MANY_CONNECTIONS } from './errors.ts'

type QueryResult = Awaited<ReturnType<PostgresClient['query']>>

interface PgClient extends Pick<PostgresClient, 'on'> {
  readonly processID?: number | null
  connect(): Promise<unknown>
  query(config: { readonly text: string; readonly types: object }): Promise<QueryResult | QueryResult[]>
  end(): Promise<void>
  ref?(): void
  unref?(): void
}

/** A real `pg.Pool`, as opposed to a wrapper that offers only `connect`. */
interface PgPool extends PostgresPool {
  readonly Client: new (options: object) => PgClient
  readonly options: {
    readonly max?: number
    readonly onConnect?: (client: PgClient) => unknown
    readonly verify?: (client: PgClient, done: (error?: Error) => void) => void
  }
  rawListeners(event: 'connect'): ((client: PgClient) => unknown)[]
  emit(event: 'remove', client: PgClient): unknown
}

/** Bypasses the type parsers that the application has installed. */
const RAW_TEXT = { getTypeParser: () => (text: string) => text }

const isPgPool = (pool: PostgresPool): pool is PgPool =>
  hasMethods(pool, 'Client', 'rawListeners') && typeof pool.options === 'object'

/**
 * Returns a connector for a `pg` pool. `onSource` is called before each attempt with whether the connection is
 * borrowed.
 */
export function pgConnector(pool: PostgresPool, onSource: (isBorrowing: boolean) => void): Connector {
  return async (signal) => {
    if (isPgPool(pool))
      try {
        onSource(false)
        return await open(pool, signal)
      } catch (error) {
        // If the server's connection limit is reached, borrow from the application's pool, which may hold all the
        // connections.
        if (sqlStateOf(error) !== TOO_MANY_CONNECTIONS) throw error
      }
    onSource(true)
    return borrow(pool)
  }
}

async function open(pool: PgPool, signal: AbortSignal): Promise<Connection> {
  const client = new pool.Client(pool.options)
  const closing = new AbortController()
  const end = (): void => {
    // Unref the socket, because it never finishes closing during a network partition.
    client.unref?.()
    client.end().catch(ignore)
  }
  client.on('error', (error) => closing.abort(error))
  try {
    await unlessAborted(client.connect(), signal)
  } catch (error) {
    end()
    throw error
  }
  closing.signal.addEventListener('abort', () => {
    end()
    pool.emit('remove', client)
  })
  return withEvents(client, closing, {
    isBorrowed: false,
    closed: closing.signal,
    runHooks: hooksOf(pool, client),
    announcedPid: client.processID ?? undefined,
    onNotification: ignore,
    query: async (text) => lastValues(await client.query({ text, types: RAW_TEXT })),
    setIdle: (isIdle) => (isIdle ? client.unref?.() : client.ref?.()),
    close: () => closing.abort(new Error('the connection was closed')),
  })
}

/**
 * Returns a function that runs the pool's connection hooks, if it has any. They often set the role or the search path.
 */
function hooksOf(pool: PgPool, client: PgClient): (() => Promise<void>) | undefined {
  const { onConnect, verify } = pool.options
  // Skip listeners added with `once`, which are meant for one of the pool's own connections.
  const listeners = pool.rawListeners('connect').filter((listener) => !('listener' in listener))
  if (!onConnect && !verify && listeners.length === 0) return undefined
  return async () => {
    await onConnect?.(client)
    await Promise.all(listeners.map((listener) => listener.call(pool, client)))
    if (verify)
      await new Promise<void>((resolve, reject) => verify(client, (error) => (error ? reject(error) : resolve())))
  }
}

async function borrow(pool: PostgresPool): Promise<Connection> {
  const client = await pool.connect()
  const closing = new AbortController()
  const onError = (error: Error): void => closing.abort(error)
  client.on('error', onError)
  let isReleased = false
  let hasEvents = false
  const connection: Connection = {
    isBorrowed: true,
    closed: closing.signal,
    announcedPid: undefined,
    onNotification: ignore,
    async query(text) {
      // Attach event handlers only for LISTEN, whose connection is never returned. On other pooled clients they would
      // accumulate.
      if (!hasEvents && connection.onNotification !== ignore) {
        hasEvents = true
        withEvents(client, closing, connection)
      }
      return lastValues(await client.query(text))
    },
    setIdle: ignore,
    close(isReusable = false) {
      if (isReleased) return
      isReleased = true
      closing.abort(new Error('the connection was closed'))
      client.removeListener('error', onError)
      client.release(!isReusable)
    },
  }
  return connection
}

function withEvents(client: Pick<PostgresClient, 'on'>, closing: AbortController, connection: Connection): Connection {
  client.on('end', () => closing.abort(new Error('the connection ended')))
  client.on('notification', ({ channel, payload = '' }) => connection.onNotification(channel, payload))
  return connection
}

/** `pg` returns an array of results for a message with several statements. */
const lastValues = (result: QueryResult | QueryResult[]): readonly string[] =>
  valuesOf((Array.isArray(result) ? result.at(-1)! : result).rows)
