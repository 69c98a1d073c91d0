/**
 * Opens dedicated connections with postgres.js. Each is a separate `sql` instance with the settings of the
 * application's instance.
 */
import { unlessAborted } from '@hearsay/runtime/internal'
import { LeaseError } from '../../errors.ts'
import { type Connection, type Connector, ignore, valuesOf } from './connection.ts'
import type { PostgresJs, PostgresJsFactory } from './drivers.ts'

interface Instance extends PostgresJs {
  end(options?: { readonly timeout: number }): Promise<void>
  unsafe(text: string): Promise<readonly unknown[] & { readonly state?: { readonly pid?: number } }>
}

/** `factory` returns the default export of `postgres` if the application has passed it. */
export function postgresJsConnector(sql: PostgresJs, factory: () => PostgresJsFactory | undefined): Connector {
  // Import once the store is constructed. A later import could lack a file descriptor, and its failure would be final.
  const imported = Promise.resolve()
    .then(() => factory() ?? importFactory())
    .catch(() => undefined)
  return async (signal) => {
    const create = factory() ?? (await imported) ?? (await importFactory())
    const closing = new AbortController()
    const close = (): void => closing.abort(new Error('the connection was closed'))
    let connection: Connection | undefined
    const instance = create({
      ...sql.options,
      // Without `shared`, the options are parsed again, and the copy shares no state with the original.
      shared: undefined,
      shared_types: undefined,
      types: {},
      transform: undefined,
      fetch_types: false,
      max: 1,
      min: 0,
      idle_timeout: null,
      max_lifetime: null,
      onnotice: ignore,
      onparameter: undefined,
      onnotify: (channel: string, payload: string) => connection?.onNotification(channel, payload),
      // Ignore closes before the first response, when the driver may still be trying the other hosts in its list.
      onclose: () => connection && closing.abort(new Error('the connection ended')),
    } as never) as Instance
    closing.signal.addEventListener('abort', () => void instance.end({ timeout: 0 }).catch(ignore))
    try {
      // Reject a factory from another major version, which would silently drop settings, including those for
      // authentication.
      if (Object.keys(sql.options).some((name) => !(name in instance.options))) throw cannotImport()
      const { state } = await unlessAborted(instance.unsafe('SELECT 1'), signal)
      connection = {
        isBorrowed: false,
        closed: closing.signal,
        announcedPid: state?.pid,
        onNotification: ignore,
        async query(text) {
          const result = await instance.unsafe(text)
          // A message with several statements yields an array of results.
          const last = result.at(-1)
          return valuesOf(Array.isArray(last) ? last : result)
        },
        setIdle: ignore,
        close,
      }
      return connection
    } catch (error) {
      close()
      throw error
    }
  }
}

async function importFactory(): Promise<PostgresJsFactory> {
  // Import by variable, so that bundlers do not require the package in applications that use another driver.
  const name: string = 'postgres'
  try {
    return (await import(/* webpackIgnore: true */ /* @vite-ignore */ name)).default
  } catch (cause) {
    throw cannotImport(cause)
  }
}

function cannotImport(cause?: unknown): LeaseError {
  const message =
    'the store cannot load the version of `postgres` that created this instance: pass it, as in `postgresLeases(sql, { postgres })`'
  return new LeaseError('STORE_UNUSABLE', message, { cause })
}
