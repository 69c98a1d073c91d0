/** Adapts the handler to a `node:http` request listener, which Express, Fastify and other frameworks can also mount. */
import type { IncomingMessage, ServerResponse } from 'node:http'
import { getRequestListener, RequestError } from '@hono/node-server'
import type { Admin } from './admin.ts'
import { HEARTBEAT_MS, MAX_MISSED_HEARTBEATS } from './http/event-stream.ts'
import { ProblemError, problemResponse } from './http/requests.ts'

/** Idle timeout for connections. Event streams stay open because they send heartbeats. */
const IDLE_MS = (MAX_MISSED_HEARTBEATS + 1) * HEARTBEAT_MS

export interface ListenerOptions {
  /**
   * The mount path, such as `/gossip`, if the framework leaves it in the request URL. Fastify does; Express strips it.
   * Default none.
   */
  readonly prefix?: string | undefined
}

/** A request listener for `node:http`. */
export type NodeListener = (request: IncomingMessage, response: ServerResponse) => Promise<void>

/** Adapts the handler to `node:http`. Mount it before body parsers, because it reads the body itself. */
export function requestListener(admin: Pick<Admin, 'fetch'>, { prefix = '' }: ListenerOptions = {}): NodeListener {
  const listener = getRequestListener((request) => admin.fetch(request), {
    overrideGlobalObjects: false,
    errorHandler: (error) =>
      problemResponse(
        error instanceof RequestError
          ? new ProblemError('request-malformed', error.message)
          : new ProblemError('internal', 'the request failed with an internal error'),
      ),
  })
  return async (request, response) => {
    const path = (request.url ?? '').slice(prefix.length).replace(/^(?=\?|$)/, '/')
    const place = segmentWithoutSlash(request, path)
    if (place !== undefined)
      return void response.writeHead(308, { location: `./${place}/${path.replace(/^[^?]*/, '')}` }).end()
    // Load balancers send HTTP/1.0 health checks without a Host header, so there is no host name to validate.
    if (request.httpVersion === '1.0') request.headers.host ??= 'localhost'
    response.setTimeout(IDLE_MS, () => {
      // A client that waits for the result of a long request, such as a restore, is not idle.
      if (!request.complete || response.headersSent) response.destroy()
    })
    request.url = path
    await listener(request, response)
  }
}

/** Returns the last path segment if the page was requested without a trailing slash, which its relative links need. */
function segmentWithoutSlash(request: IncomingMessage, path: string): string | undefined {
  const { originalUrl = request.url } = request as IncomingMessage & { readonly originalUrl?: string }
  const [outer = ''] = (originalUrl ?? '').split('?')
  return path.split('?')[0] === '/' && !outer.endsWith('/') ? outer.split('/').at(-1) : undefined
}
