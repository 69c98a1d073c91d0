/** The servers of Node.js, and the private names of theirs that this package relies on. */
import { Server as HttpServer, type ServerResponse } from 'node:http'
import { Server as HttpsServer } from 'node:https'
import { Server as NetServer, type Socket } from 'node:net'
import type { Duplex } from 'node:stream'
import { shown } from '@hearsay/runtime/internal'

/** Frameworks type their server as a union with those of HTTP/2, so the signatures accept any `net.Server`. */
export function assertServer(caller: string, server: unknown): asserts server is HttpServer {
  if (server instanceof HttpServer || server instanceof HttpsServer) return
  const given = server instanceof NetServer ? 'a server of another protocol' : shown(server)
  const remedy = "Pass what Express's app.listen() or Hono's serve() returns, or Fastify's app.server."
  throw invalidConfig(`${caller}: needs a server of node:http or node:https, not ${given}. ${remedy}`)
}

export const invalidConfig = (message: string): Error =>
  Object.assign(new TypeError(message), { code: 'CONFIG_INVALID' })

/** Returns the event on which a server begins to parse a connection. */
export const connectionEvent = (server: NetServer): string =>
  server instanceof HttpsServer ? 'secureConnection' : 'connection'

/**
 * Stops listening, and calls `closed` when the last connection has closed. The `close` of an HTTP server would also cut
 * idle connections, including those whose next request is in flight, or whose response has not been flushed.
 */
export function stopListening(server: NetServer, closed: () => void): void {
  NetServer.prototype.close.call(server, closed)
}

/** Makes a response send nothing of its own, because its bytes are written directly to its socket. */
export function markHeadersSent(response: ServerResponse): void {
  Object.assign(response, { _header: '\r\n', _headerSent: true })
}

/** Whether this is the last request that `maxRequestsPerSocket` allows. */
export const isLastAllowed = (response: ServerResponse): boolean =>
  (response as { maxRequestsOnConnectionReached?: boolean }).maxRequestsOnConnectionReached === true

/** Whether a connection has left the HTTP parser. */
export const isUpgraded = (socket: Socket): boolean => !(socket as { parser?: unknown }).parser

/** Resets a connection, because a client takes a normal close for the end of a body that has no length. */
export function reset(socket: Duplex): void {
  try {
    ;((socket as { _parent?: Socket })._parent ?? (socket as Socket)).resetAndDestroy()
  } catch {
    // Only TCP has a reset.
  }
  socket.destroy()
}
