/** The servers of Node.js, and the private names of theirs that this package relies on. */
import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import { Server as HttpServer, type ServerResponse } from 'node:http'
import { Server as HttpsServer } from 'node:https'
import { type AddressInfo, Server as NetServer, type Socket } from 'node:net'
import type { Duplex } from 'node:stream'
import { shown } from '@hearsay/runtime/internal'

const LISTENED = 'tracing:net.server.listen:asyncEnd'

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

/** Counts bytes among the unsent output of a response's connection, which the server stops reading while that is full. */
export function addPendingOutput(response: ServerResponse, bytes: number): void {
  ;(response as unknown as { _onPendingData(bytes: number): void })._onPendingData(bytes)
}

const portOf = (server: NetServer): number | undefined => (server.address() as AddressInfo | null)?.port

/** Whether `other` serves the same application on the same port, as Fastify's server for a second address of `localhost`. */
export const isTwin = (server: NetServer, other: NetServer): boolean =>
  other !== server &&
  other.listeners('request').some((each) => server.listeners('request').includes(each)) &&
  portOf(other) !== undefined &&
  portOf(other) === portOf(server)

/** Calls back for each twin that begins to listen. Returns a function that stops watching. */
export function watchTwins(server: HttpServer, found: (twin: HttpServer) => void): () => void {
  const listened = (message: unknown): void => {
    const { server: other } = message as { server: HttpServer }
    if (isTwin(server, other)) found(other)
  }
  subscribe(LISTENED, listened)
  return () => void unsubscribe(LISTENED, listened)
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
