/** A standalone `node:http` server for the handler, with limits on the resources that clients can hold. */
import { once } from 'node:events'
import { createServer, type IncomingMessage, type RequestListener, type Server, STATUS_CODES } from 'node:http'
import { type AddressInfo, isIPv6, type Socket } from 'node:net'
import { assertNetworkAllowed, nodeClock } from '@hearsay/runtime/internal'
import type { Admin } from './admin.ts'
import { type NodeListener, requestListener } from './node.ts'

/**
 * Maximum number of open HTTP connections. A new connection beyond this replaces the one that has been idle longest.
 * @limit
 */
const MAX_CONNECTIONS = 512
/** Maximum number of pipelined requests on one connection. A client that sends more is disconnected. @limit */
const MAX_PIPELINED_REQUESTS = 16
/** Time that a client has to read the error response to a malformed request before its connection is destroyed. */
const REFUSAL_GRACE_MS = 1000
/** How long requests in progress may take when the server closes. */
const CLOSING_GRACE_MS = 500

export interface HttpServer {
  /** The bound address, as `http://ip:port`. */
  readonly url: string
  /** Stops accepting connections, gives in-flight requests 500 ms to finish, and closes. Idempotent. */
  close(): Promise<void>
}

/** Listens on `host:port`; port 0 selects a free port. Rejects with the system error if listening fails. */
export async function serveHttp(host: string, port: number, admin: Pick<Admin, 'fetch'>): Promise<HttpServer> {
  assertNetworkAllowed()
  const timeouts = {
    requestTimeout: 30_000,
    headersTimeout: 10_000,
    keepAliveTimeout: 5000,
    connectionsCheckingInterval: 5000,
  }
  // The listener rejects a request without a Host header itself, so that the response is a JSON problem.
  const server = createServer({ ...timeouts, requireHostHeader: false }, serializeRequests(requestListener(admin)))
  server.on('clientError', refuse)
  limitConnections(server)
  await once(server.listen(host === '' ? { port } : { host, port }), 'listening')
  // A later error, such as a failed accept, must not end the process.
  server.on('error', () => {})
  const bound = server.address() as AddressInfo
  const address = isIPv6(bound.address) ? `[${bound.address}]` : bound.address
  let closing: Promise<void> | undefined
  return {
    url: `http://${address}:${bound.port}`,
    close: () => {
      closing ??= close(server)
      return closing
    },
  }
}

/**
 * Handles a connection's pipelined requests sequentially, so that responses do not accumulate for a client that does
 * not read.
 */
function serializeRequests(listener: NodeListener): RequestListener {
  /** The queued requests of each connection that has a request in progress. */
  const waiting = new WeakMap<Socket, (() => void)[]>()
  return (request, response) => {
    const { socket } = request
    const answer = () => {
      response.once('close', () => {
        if (socket.destroyed) return
        const next = waiting.get(socket)?.shift()
        if (next) next()
        else waiting.delete(socket)
      })
      void listener(request, response)
    }
    const others = waiting.get(socket)
    if (others === undefined) {
      waiting.set(socket, [])
      answer()
    } else if (others.length < MAX_PIPELINED_REQUESTS) others.push(answer)
    else socket.destroy()
  }
}

/**
 * Enforces {@link MAX_CONNECTIONS}. Evicts connections that are waiting on their client, so that idle clients cannot
 * lock others out.
 */
function limitConnections(server: Server): void {
  /** Open connections, each with its request in progress, if any. The least recently active come first. */
  const open = new Map<Socket, IncomingMessage | undefined>()
  const move = (socket: Socket, request?: IncomingMessage) => open.delete(socket) && open.set(socket, request)
  server.on('connection', (socket: Socket) => {
    if (open.size >= MAX_CONNECTIONS) {
      const silent = [...open].find(([waiting, request]) => !request?.complete || waiting.writableLength > 0)
      if (silent === undefined) return void socket.destroy()
      open.delete(silent[0])
      silent[0].destroy()
    }
    open.set(socket, undefined)
    socket.once('close', () => open.delete(socket))
  })
  server.prependListener('request', (request, response) => {
    move(request.socket, request)
    response.once('close', () => open.get(request.socket) === request && move(request.socket))
  })
}

/** Responds to a malformed request with a JSON problem, as the API does. */
function refuse({ code = '', message }: NodeJS.ErrnoException, socket: Socket): void {
  if (!socket.writable || code === 'ECONNRESET') return void socket.destroy()
  const status = { HPE_HEADER_OVERFLOW: 431, ERR_HTTP_REQUEST_TIMEOUT: 408 }[code] ?? 400
  const title = STATUS_CODES[status]
  const problem = { type: 'urn:hearsay:problem:request-malformed', title, status, detail: message }
  const head = [`HTTP/1.1 ${status} ${title}`, 'Content-Type: application/problem+json', 'Connection: close']
  socket.end(`${head.join('\r\n')}\r\n\r\n${JSON.stringify(problem)}`)
  // Destroy the socket after a grace period, because the client may never close its side.
  const cancelGrace = nodeClock.arm(REFUSAL_GRACE_MS, () => socket.destroy())
  socket.once('close', cancelGrace)
}

function close(server: Server): Promise<void> {
  return new Promise((resolve) => {
    const cancelGrace = nodeClock.arm(CLOSING_GRACE_MS, () => server.closeAllConnections())
    server.close(() => {
      cancelGrace()
      resolve()
    })
  })
}
