/** Stops a server without failing a request. */
import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import type { Server, ServerResponse } from 'node:http'
import type { Server as NetServer, Socket } from 'node:net'
import {
  assertOptions,
  type Checks,
  configError,
  must,
  nodeClock,
  number,
  required,
  whenAborted,
} from '@hearsay/runtime/internal'
import { ForwardedSocket } from './forwarded-socket.ts'
import { assertServer, connectionEvent, isTwin, isUpgraded, stopListening } from './system.ts'

/** Options of {@link drain}. */
export interface DrainOptions {
  /** When to begin: at one of these signals of the process, or when this `AbortSignal` aborts. */
  readonly on: readonly NodeJS.Signals[] | AbortSignal
  /**
   * How long running requests and WebSockets then have, before their connections are cut. Forwarded requests have as long
   * from the start of the node's leave. Default 5 s.
   */
  readonly timeoutMs?: number | undefined
}

const DEFAULT_TIMEOUT_MS = 5000
/** An idle connection is closed only after this silence, because a busy client's next request may be in flight. */
const QUIET_MS = 500
/** Unlike the `request` event, this channel also reports the requests that are forwarded or have an expectation. */
const REQUEST_START = 'http.server.request.start'

const isSignalName = (name: unknown): boolean => typeof name === 'string' && /^SIG(?!KILL$|STOP$)[A-Z\d]+$/.test(name)

const checks: Checks<DrainOptions> = {
  on: required(
    must(
      "an AbortSignal, or signals such as ['SIGINT', 'SIGTERM']",
      (on) => on instanceof AbortSignal || (Array.isArray(on) && on.length > 0 && on.every(isSignalName)),
    ),
  ),
  timeoutMs: number(0),
}

/** The `timeoutMs` of each server that is drained, which also applies to its forwarded requests. */
export const drainTimeouts: WeakMap<NetServer, number> = new WeakMap()

interface Connection {
  /** The latest response. */
  response?: ServerResponse
  /** The bytes that it had received at the previous check, if it was idle then. */
  idleAtBytes?: number | undefined
}

/**
 * Waits for a signal, stops listening, lets running requests finish, and resolves when the server's connections have
 * closed. Call it when the server starts, so that it knows them all. The server still serves requests that other members
 * forward to it. Throws CONFIG_INVALID.
 */
export function drain(server: NetServer, options: DrainOptions): Promise<void> {
  assertServer('drain', server)
  assertOptions(options ?? {}, checks, configError('drain'))
  const { on, timeoutMs = DEFAULT_TIMEOUT_MS } = options
  const connections = new Connections(server)
  drainTimeouts.set(server, timeoutMs)
  const signalled = new Promise<unknown>((resolve) => {
    if (on instanceof AbortSignal) whenAborted(on, () => resolve(undefined))
    // The listeners stay, so that a second signal does not end the process in the middle of its leave.
    else for (const name of on) process.on(name, resolve)
  })
  return signalled.then(() => connections.drain(timeoutMs))
}

class Connections {
  readonly #server: Server
  /** The server, and its twins that have had a request. */
  readonly #servers = new Set<Server>()
  /** The connections that carry HTTP. */
  readonly #parsed = new Map<Socket, Connection>()
  /** Those of TCP, including any whose TLS handshake is incomplete. */
  readonly #accepted = new Set<Socket>()
  #isDraining = false

  constructor(server: Server) {
    this.#server = server
    this.#servers.add(server)
    server.on('connection', (socket: Socket) => {
      if (socket instanceof ForwardedSocket) return
      this.#accepted.add(socket)
      socket.once('close', () => this.#accepted.delete(socket))
    })
    server.on(connectionEvent(server), (socket: Socket) => this.#track(socket))
    subscribe(REQUEST_START, this.#requestStarted)
  }

  async drain(timeoutMs: number): Promise<void> {
    this.#isDraining = true
    for (const { response } of this.#parsed.values()) if (response) response.shouldKeepAlive = false
    let stopChecks: (() => void) | undefined
    const check = (): void => {
      this.#closeQuiet()
      stopChecks = nodeClock.arm(QUIET_MS, check)
    }
    const { promise, resolve } = Promise.withResolvers<void>()
    const stopDeadline = nodeClock.arm(timeoutMs, resolve)
    const closed = [...this.#servers].map((server) => new Promise<void>((done) => stopListening(server, done)))
    void Promise.all(closed).then(() => resolve())
    check()
    await promise
    stopChecks?.()
    stopDeadline()
    unsubscribe(REQUEST_START, this.#requestStarted)
    for (const socket of [...this.#parsed.keys(), ...this.#accepted]) socket.destroy()
  }

  #track(socket: Socket): Connection | undefined {
    if (socket instanceof ForwardedSocket) return undefined
    return this.#parsed.getOrInsertComputed(socket, () => {
      socket.once('close', () => this.#parsed.delete(socket))
      return {}
    })
  }

  readonly #requestStarted = (message: unknown): void => {
    const { server, socket, response } = message as { server: Server; socket: Socket; response: ServerResponse }
    if (!this.#servers.has(server) && isTwin(this.#server, server)) this.#servers.add(server)
    const connection = this.#servers.has(server) ? this.#track(socket) : undefined
    if (!connection) return
    connection.response = response
    if (this.#isDraining) response.shouldKeepAlive = false
  }

  #closeQuiet(): void {
    for (const [socket, connection] of this.#parsed) {
      const isIdle = (connection.response?.writableFinished ?? true) && !isUpgraded(socket)
      if (isIdle && connection.idleAtBytes === socket.bytesRead) socket.destroy()
      connection.idleAtBytes = isIdle ? socket.bytesRead : undefined
    }
  }
}
