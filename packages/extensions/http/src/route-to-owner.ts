/** Intercepts the requests of a server, and decides which member serves each. */
import type { IncomingMessage, Server, ServerResponse } from 'node:http'
import type { Server as NetServer } from 'node:net'
import type { Duplex } from 'node:stream'
import { defineStream } from '@hearsay/messaging'
import type { HearsayNode, Ring } from '@hearsay/node'
import type { ComposedMember } from '@hearsay/runtime'
import {
  asNode,
  assertOptions,
  type Checks,
  callable,
  configError,
  detached,
  hasMethods,
  loggerOf,
  messageOf,
  mustWithoutValue,
  type NodeInternals,
  pause,
  required,
  shown,
  type TimeLimit,
  whenAborted,
} from '@hearsay/runtime/internal'
import { drainTimeouts } from './drain.ts'
import { EntryEnd, type EntryHost } from './entry.ts'
import { ForwardedSocket } from './forwarded-socket.ts'
import { Frame, Link } from './link.ts'
import type { Greeting } from './opening.ts'
import { OwnerEnd, type OwnerHost } from './owner.ts'
import { Pool } from './pool.ts'
import { urlOf } from './request-url.ts'
import { addPendingOutput, assertServer, connectionEvent, invalidConfig, watchTwins } from './system.ts'
import { reject, type Visitor } from './visitor.ts'

/** Options of {@link routeToOwner}. */
export interface RouteOptions {
  /** The node of this process. */
  readonly node: HearsayNode | ComposedMember
  /** A ring of that node. Every member that joins it must route a server with the same application. */
  readonly ring: Ring
  /**
   * Returns a request's key, or `undefined` or `null` to serve it on this member. It must be synchronous. Each segment of
   * `url.pathname` is spelled as `encodeURIComponent` would.
   */
  readonly key: (request: IncomingMessage, url: URL) => string | null | undefined
}

type Node = HearsayNode & NodeInternals

const PARTS = { messaging: 'new Messaging(memberlist)', rings: 'new MemberRings({ memberlist, store })' }
/** The events that carry a request and its response, and those that carry a request and its connection. */
const REQUEST_EVENTS = new Set<unknown>(['request', 'checkContinue', 'checkExpectation'])
const UPGRADE_EVENTS = new Set<unknown>(['upgrade', 'connect'])
/** The headers that a server of Node.js keeps, unless it has a `maxHeadersCount`. */
const DEFAULT_MAX_HEADERS = 1000
/** What a pipelined request counts as while it waits for its turn. With 64 of them, its connection is no longer read. */
const WAITING_REQUEST_BYTES = 1024
/** Interval at which a leave checks whether the forwarded requests have finished. */
const POLL_MS = 10

const checks: Checks<RouteOptions> = {
  node: required(
    mustWithoutValue('the result of createNode()', (node) => hasMethods(node, 'stream') || 'asNode' in Object(node)),
  ),
  ring: required(mustWithoutValue('the result of node.ring()', (ring) => hasMethods(ring, 'owns', 'stream'))),
  key: required(callable),
}

const routed = new WeakSet<object>()
const ignore = (): void => {}

/**
 * Makes a server of `node:http` or `node:https` pass each request and WebSocket to the same server on the owner of its
 * key. Call it before the ring is joined and the server listens. Throws CONFIG_INVALID, or HANDLER_EXISTS if another
 * server of this node is routed by the ring.
 */
export function routeToOwner(server: NetServer, options: RouteOptions): void {
  assertServer('routeToOwner', server)
  assertOptions(options, checks, configError('routeToOwner'))
  if (routed.has(server)) throw invalidConfig('routeToOwner: the server is routed already. Call it once for a server.')
  const node = asNode<Node>(options.node, PARTS, 'routeToOwner')
  const router = detached(() => new Router(server, node, options))
  intercept(server, router)
}

function intercept(server: Server, router: Router): void {
  if (routed.has(server)) return
  routed.add(server)
  // A listener could not keep a request from the others, which frameworks add and replace at any time.
  const emit = server.emit as (...args: unknown[]) => boolean
  server.emit = function (this: Server, ...args: unknown[]): boolean {
    const isRequest = REQUEST_EVENTS.has(args[0]) || UPGRADE_EVENTS.has(args[0])
    return (isRequest && !router.admits(visitorOf(args))) || emit.apply(this, args)
  }
}

function visitorOf([event, message, second, head]: unknown[]): Visitor {
  const request = message as IncomingMessage
  if (UPGRADE_EVENTS.has(event))
    return { request, response: undefined, socket: second as Duplex, head: head as Buffer, hasSentContinue: false }
  const hasSentContinue = event === 'request' && request.httpVersion === '1.1' && 'expect' in request.headers
  return { request, response: second as ServerResponse, socket: request.socket, head: undefined, hasSentContinue }
}

class Router implements EntryHost, OwnerHost {
  readonly pool: Pool
  readonly tunnels = new Set<Duplex>()
  readonly #server: Server
  readonly #node: Node
  readonly #ring: Ring
  readonly #key: RouteOptions['key']
  /** The upgraded connections that this member's application has, with their keys. */
  readonly #upgraded = new Map<Duplex, string>()
  /** The requests that the application has. It may emit one again, as a `checkContinue` listener does. */
  readonly #admitted = new WeakSet<IncomingMessage>()
  /** This member's ends of the links that others have opened. */
  readonly #ends = new Set<OwnerEnd>()
  readonly #stopWatching: () => void
  /** A framework may install its routes and hooks only just before it listens. */
  #hasListened: boolean

  constructor(server: Server, node: Node, { ring, key }: RouteOptions) {
    const definition = defineStream(`hearsay.http:${ring.key}`)
    this.#server = server
    this.#node = node
    this.#ring = ring
    this.#key = key
    this.pool = new Pool(node, ring, definition)
    node.stream(definition).handle((stream, { moved }) => this.#serve(stream, moved))
    this.#hasListened = server.listening
    server.once('listening', () => (this.#hasListened = true))
    this.#stopWatching = watchTwins(server, (twin) => intercept(twin, this))
    node.addClient?.({ leave: (limit) => this.#leave(limit), close: () => this.#stop() })
    this.#follow(ring.changes({ initial: false, of: 'owner' })).catch(ignore)
  }

  /** Returns true if this member's application is to serve the request. Otherwise it is forwarded or rejected. */
  admits(visitor: Visitor): boolean {
    const { request, response, socket } = visitor
    if (this.#admitted.has(request)) return true
    let key = request.socket instanceof ForwardedSocket ? request.socket.claim(response) : undefined
    if (key === undefined) {
      const route = this.#route(visitor)
      if (route === false) return false
      key = route
    }
    if (!response || 'expect' in request.headers) this.#admitted.add(request)
    if (!response && key !== undefined) {
      this.#upgraded.set(socket, key)
      socket.once('close', () => this.#upgraded.delete(socket))
    }
    return true
  }

  accepts(key: string): boolean {
    return this.#hasListened && this.#ring.owns(key)
  }

  connect(socket: ForwardedSocket): void {
    this.#server.emit(connectionEvent(this.#server), socket)
  }

  unreachable(error: unknown): void {
    this.#warn('a request got status 503, because the owner of its key was not reached', error)
  }

  /** Returns the key of a request that is served here, if it has one, and otherwise false. */
  #route(visitor: Visitor): string | undefined | false {
    const { request, response, socket } = visitor
    let status: 400 | 431 | 500 | undefined = 400
    let key: string | undefined
    try {
      const url = urlOf(request)
      if (url) {
        key = this.#key(request, url) ?? undefined
        if (key !== undefined && typeof key !== 'string') {
          // A promise that rejects would end the process.
          Promise.resolve(key).catch(ignore)
          throw new TypeError(`key must return a string, undefined or null, not ${shown(key)}`)
        }
        if (key === undefined || this.#ring.owns(key)) return key
        status = this.#hasLostHeaders(request) ? 431 : undefined
      }
    } catch (error) {
      // `decodeURIComponent` throws for a path that is not UTF-8.
      if (!(error instanceof URIError)) {
        status = 500
        this.#warn('a request got status 500, because the key function of routeToOwner failed', error)
      }
    }
    // The server has removed its own listener from the connection of an upgrade.
    if (!response) socket.on('error', ignore)
    if (status) reject(visitor, status)
    else this.#forward(visitor, key!)
    return false
  }

  #forward(visitor: Visitor, key: string): void {
    const { response } = visitor
    const entry = new EntryEnd(visitor, key, this)
    if (!response || response.socket) return entry.start()
    addPendingOutput(response, WAITING_REQUEST_BYTES)
    // A pipelined response gets the socket in its turn, and then first flushes a 100 Continue that it may have.
    response.once('socket', () =>
      process.nextTick(() => {
        addPendingOutput(response, -WAITING_REQUEST_BYTES)
        entry.start()
      }),
    )
  }

  /** The server drops the headers beyond its limit, which may be those that delimit the body. */
  #hasLostHeaders({ rawHeaders }: IncomingMessage): boolean {
    const most = this.#server.maxHeadersCount ?? DEFAULT_MAX_HEADERS
    return most > 0 && rawHeaders.length >= 2 * most
  }

  async #serve(stream: Duplex, moved: AbortSignal): Promise<void> {
    const link = new Link(stream)
    const owner = new OwnerEnd(link, this)
    link.sendJson(Frame.greeting, { member: this.#node.name, instance: this.#ring.instance.id } satisfies Greeting)
    // `moved` is the only notice of a leave, for which an idle link would count as a running handler.
    const unwatch = whenAborted(moved, () => owner.retire())
    this.#ends.add(owner)
    await new Promise((resolve) => stream.once('close', resolve))
    this.#ends.delete(owner)
    unwatch()
  }

  async #follow(changes: AsyncIterable<unknown>): Promise<void> {
    for await (const _ of changes)
      for (const [socket, key] of this.#upgraded) if (!this.#ring.owns(key)) socket.destroy()
  }

  /** Gives the forwarded requests as long as `drain` has given the direct ones, and then cuts them as it does. */
  async #leave(limit: TimeLimit): Promise<void> {
    this.#stop()
    const timeoutMs = drainTimeouts.get(this.#server)
    if (timeoutMs === undefined) return
    const running = (): OwnerEnd[] => [...this.#ends].filter(({ socket }) => socket)
    // Requests that arrive until the ring has been left have the time of the leave's other handlers.
    const first = new Set(running().map(({ socket }) => socket))
    await limit.part(timeoutMs).run(async (signal) => {
      while (running().length > 0 && !signal.aborted) await pause(limit.timers, POLL_MS, signal)
    })
    for (const end of running()) if (first.has(end.socket)) end.cut()
  }

  #stop(): void {
    this.#stopWatching()
    this.pool.close()
    for (const socket of [...this.tunnels, ...this.#upgraded.keys()]) socket.destroy()
  }

  #warn(message: string, error: unknown): void {
    const fields = { ring: this.#ring.key, error: messageOf(error), code: 'HEARSAY_HTTP_NOT_ROUTED' } as const
    loggerOf(this.#node.sharedLogger ?? false).warn(message, fields)
  }
}
