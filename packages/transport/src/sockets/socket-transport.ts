/** The base class of socket-based transports: binding, admission of connections, and the open/close lifecycle. */
import { randomInt } from 'node:crypto'
import { isIPv4, type Socket } from 'node:net'
import { type Checks, isAccessDenied, permissionRemedy, shown } from '@hearsay/runtime/internal'
import { isPortDenied, isPortInUse, notOpen, TransportError } from '../errors.ts'
import { realSchedule } from '../system.ts'
import {
  type Address,
  type Admit,
  Counters,
  canonicalIp,
  checkOptions,
  DialBudget,
  type DialOptions,
  formatAddress,
  type Lane,
  type Listening,
  parseAddress,
  type Transport,
  type TransportHandler,
  type TransportStats,
  type TransportStream,
} from '../transport.ts'
import {
  chooseAdvertiseIp,
  defaultBindIp,
  hostDefaultRouteIp,
  hostInterfaces,
  hostIpTowards,
  ipProblem,
  isWildcard,
} from './advertised-address.ts'
import { type BindOptions, defaultPort } from './bind-options.ts'
import { DialSources } from './dial-sources.ts'
import { exposureOf } from './exposure.ts'
import { InboundConnections } from './inbound-connections.ts'
import { bindFirstFree, portRangeProblems } from './port-range.ts'
import { type Connection, Connections, dialTcp, SocketStream } from './tcp.ts'
import { TcpListener } from './tcp-listener.ts'
import type { TlsIdentity } from './tls.ts'

/** Maximum number of seeds whose route is looked up to choose the advertised address. */
export const MAX_SEED_ROUTES = 16

/** Maximum number of persistent inbound connections: 8,192 for the application's streams, and as many for members. */
export const MAX_KEPT_CONNECTIONS = 16_384

/** Grace period, when the transport closes, for packets that are being received and for ended streams with queued data. */
const FINISH_MS = 500

/** Maximum number of bind addresses of one transport. @limit */
const MAX_BIND_ADDRESSES = 64

/** A bound socket. */
export interface BoundSocket {
  readonly port: number
  /** Closes the socket, and resolves once it is closed. */
  close(): Promise<void>
}

/** Binds one of several sockets that share a port. */
export type BindSocket = (port: number) => Promise<BoundSocket>

/** A {@link Transport} whose streams are TCP connections. */
export abstract class SocketTransport implements Transport {
  abstract readonly packetBudgetBytes: number
  protected readonly counters = new Counters()
  protected readonly connections = new Connections()
  /** Transport-specific counters. */
  protected abstract readonly metrics: { outgoing_stream_errors_total: number; accept_errors_total: number }
  /** Set if the member has allowed networks. */
  protected sources: DialSources | undefined
  protected tls: TlsIdentity | undefined
  /**
   * Maximum number of connections accepted per event loop turn. Set only by a transport that receives one connection
   * per packet.
   */
  protected readonly maxAcceptsPerTurn: number | undefined
  readonly #options: BindOptions
  #ips: readonly string[]
  /** The member's filter, which applies in addition to the `allows` option. */
  #admits: ((ip: string) => boolean) | undefined
  /** The IP address that `advertiseAddress` specifies or selects. */
  readonly #configuredIp: string | undefined
  readonly #inbound: InboundConnections
  readonly #kept = new InboundConnections(MAX_KEPT_CONNECTIONS)
  /** The open streams, inbound and dialled, by their TCP socket. */
  readonly #streams = new Map<Socket, SocketStream>()
  readonly #dials = new DialBudget(realSchedule)
  #sockets: readonly BoundSocket[] = []
  // Invariant: the transport is `open` at most once, and `closed` is final. A packet sent in any other phase than
  // `open` is counted as dropped.
  #phase: 'new' | 'opening' | 'open' | 'closed' = 'new'
  #opening: Promise<unknown> = Promise.resolve()
  #closing: Promise<void> | undefined
  /** Whether `close` has destroyed the connections. Until then, the last packets may still be dialled. */
  #isReleased = false
  #handler: TransportHandler | undefined

  /** Throws {@link TransportError} `OPTION_UNKNOWN`, `OPTION_INVALID`, or `INVALID_ADDRESS` for addresses and ports. */
  constructor(options: BindOptions, checks: Checks<BindOptions>) {
    checkOptions(options, checks)
    const { bindAddress = '', bindPort = defaultPort, advertisePort = 0, advertiseAddress } = options
    this.#options = options
    const addresses = typeof bindAddress === 'string' ? [bindAddress] : bindAddress
    this.#ips = checkAddresses(
      addresses.every((address) => address === '') ? [defaultBindIp(advertiseAddress, hostInterfaces())] : addresses,
    )
    for (const [name, port] of Object.entries({ bindPort, advertisePort }))
      if (!(Number.isInteger(port) && port >= 0 && port <= 65535))
        throw invalid(`${name} must be a whole number from 0 to 65535, not ${shown(port)}.`)
    for (const { path, message } of portRangeProblems(options)) throw invalid(`${path} ${message}.`)
    // Reject an invalid advertised address before any socket is opened.
    if (advertiseAddress) {
      const interfaces = canonicalIp(advertiseAddress) === undefined ? hostInterfaces() : {}
      this.#configuredIp = chooseAdvertiseIp({ advertiseAddress, bindAddress: this.#ips, interfaces })
    }
    this.#inbound = new InboundConnections(options.maxInboundConnections ?? 1024)
  }

  /** The handler for inbound traffic, or `undefined` unless the transport is open. */
  protected get handler(): TransportHandler | undefined {
    return this.#phase === 'open' ? this.#handler : undefined
  }

  protected get listeners(): readonly TcpListener[] {
    return this.#sockets.filter((socket) => socket instanceof TcpListener)
  }

  /** Binds the sockets and starts listening. May be called again after a failure. */
  async listen(handler: TransportHandler): Promise<Listening> {
    if (this.#phase === 'closed') throw notOpen()
    if (this.#phase !== 'new') throw new TransportError('ALREADY_STARTED', 'listen was already called.')
    this.#phase = 'opening'
    const attempt = this.#open(handler.admit)
    this.#opening = attempt.catch(() => {})
    try {
      const listening = await attempt
      if (this.#isClosed()) throw notOpen()
      this.#phase = 'open'
      this.#handler = handler
      this.counters.reportTo(handler)
      return listening
    } catch (error) {
      await this.#release()
      if (!this.#isClosed()) this.#phase = 'new'
      throw error
    }
  }

  send(to: Address, packet: Uint8Array, lane: Lane): void {
    if (this.#phase === 'open') this.sendPacket(to, packet, lane)
    else this.counters.dropped('closed', to, 'the transport is not open')
  }

  async dial(to: Address, options: DialOptions): Promise<TransportStream> {
    if (this.#phase !== 'open') throw notOpen(to)
    try {
      const connection = await this.#dials.within(to, options, async () => {
        // The transport may have closed while the dial was queued.
        if (this.#phase !== 'open') throw notOpen(to)
        return this.connect(to, options)
      })
      if (this.#isClosed()) {
        connection.socket.destroy()
        throw notOpen(to)
      }
      this.counters.streamsOpened++
      this.counters.activity++
      return this.#track(connection, this.dialled(connection, to))
    } catch (error) {
      this.metrics.outgoing_stream_errors_total++
      throw error
    }
  }

  abstract stats(): TransportStats

  activity(): number {
    return this.counters.activity
  }

  close(): Promise<void> {
    this.#phase = 'closed'
    this.#closing ??= this.#opening.then(async () => {
      // Stop listening first: dskit logs a warning for a connection that is closed early, but not for one that is
      // refused.
      const { closed } = await this.#stopListening()
      const streamsClosed = this.#closeStreams()
      await this.finishSending()
      await Promise.all([this.#inbound.idle(FINISH_MS), streamsClosed])
      this.#isReleased = true
      await Promise.all([this.#release(), closed])
      this.#handler = undefined
      this.counters.reportTo(undefined)
    })
    return this.#closing
  }

  /** Opens a connection for a stream or a packet. Rejects like {@link dialTcp}. */
  protected async connect(to: Address, options: DialOptions): Promise<Connection> {
    const ip = this.sources && parseAddress(to)?.ip
    const localAddress = ip && (await this.sources?.towards(ip))
    if (this.#isReleased) throw notOpen(to)
    return dialTcp(to, { ...options, localAddress }, this.connections, this.tls)
  }

  protected abstract sendPacket(to: Address, packet: Uint8Array, lane: Lane): void

  /** Called before the sockets are closed. */
  protected abstract finishSending(): Promise<void> | void

  /** Returns functions that bind the additional sockets for an address, such as a UDP socket. */
  protected bindMore(_ip: string, _ipv6Only: boolean): BindSocket[] {
    return []
  }

  /** Called when all sockets are bound. */
  protected bound(_sockets: readonly BoundSocket[]): void {}

  /** Wraps a newly dialled socket in a stream. */
  protected dialled(connection: Connection, to: Address): SocketStream {
    return new SocketStream(connection, to, this.counters)
  }

  /** Called for each accepted connection. */
  protected abstract accepted(socket: Socket, remote: Address): void

  /** Passes an inbound stream to the handler. */
  protected emitStream(connection: Connection, remote: Address): void {
    const { socket, raw } = connection
    const { handler } = this
    if (handler === undefined) return void socket.destroy()
    this.counters.streamsAccepted++
    const stream = new SocketStream(connection, remote, this.counters, undefined, () => {
      this.#inbound.remove(raw, remote)
      if (!raw.destroyed) this.#count(this.#kept, raw, remote)
    })
    handler.onStream(this.#track(connection, stream))
    if (!stream.isReceiving) stream.destroy()
  }

  /** Returns the peer's address if `allows` accepts it. Otherwise counts a drop and returns `undefined`. */
  protected allowed(rawIp: string, port: number, what: 'packets' | 'connections'): Address | undefined {
    const { allows } = this.#options
    const ip = canonicalIp(rawIp) ?? '0.0.0.0'
    const from = formatAddress(ip, port)
    const admits = this.#admits
    if (allows === undefined && admits === undefined) return from
    const [bare = ip] = ip.split('%')
    if ((allows?.(bare) ?? true) && (admits?.(bare) ?? true)) return from
    this.counters.dropped('not-allowed', from, `${what} from this address are not allowed`)
    return undefined
  }

  async #open(admit: Admit | undefined): Promise<Listening> {
    const { bindPort = defaultPort, bindPortRange, advertisePort = 0 } = this.#options
    const advertiseAddress = this.#configuredIp
    const exposure = exposureOf(this.#options)
    const admission = admit?.(exposure)
    if (admission?.isLoopbackOnly && exposure.bindIps.length === 0) this.#ips = [advertiseAddress ?? '127.0.0.1']
    const ips = this.#ips
    const restrictTo = (allows: ReturnType<Admit>['allows']): void => {
      this.#admits = allows
      this.sources = allows && new DialSources(ips, allows)
    }
    restrictTo(admission?.allows)
    const admitLate = (admit: Admit): void => restrictTo(admit({ ...exposure, bindIps: ips }).allows)
    const isIpv6Only = (ip: string) => ip === '::' && ips.some((other) => isIPv4(other))
    const binds = [
      ...ips.map((ip) => (port: number) => this.#listenTcp(ip, port, isIpv6Only(ip))),
      ...ips.flatMap((ip) => this.bindMore(ip, isIpv6Only(ip))),
    ]
    const bind = (port: number): Promise<BoundSocket[]> => bindSharedPort(port, binds)
    this.#sockets = await (bindPortRange ? bindFirstFree(bindPortRange, bind) : bind(bindPort))
    this.bound(this.#sockets)
    const { port } = this.#sockets[0]!
    const first = ips[0]!
    const needsChoice = !advertiseAddress && isWildcard(first)
    const ip = chooseAdvertiseIp({
      advertiseAddress,
      bindAddress: ips,
      interfaces: needsChoice ? hostInterfaces() : {},
      defaultRouteIp: needsChoice ? await hostDefaultRouteIp() : undefined,
      seedRouteIps: needsChoice ? await this.#seedRouteIps() : [],
    })
    return {
      bound: formatAddress(first, port),
      advertised: formatAddress(ip, advertisePort || port),
      ...(bindPortRange && { portRange: { ...bindPortRange } }),
      ...(!admit && { admitLate }),
    }
  }

  async #seedRouteIps(): Promise<string[]> {
    const seeds = (await this.#options.seedIps?.()) ?? []
    const routes = await Promise.all(seeds.slice(0, MAX_SEED_ROUTES).map(hostIpTowards))
    return routes.filter((ip) => ip !== undefined)
  }

  #listenTcp(ip: string, port: number, ipv6Only: boolean): Promise<BoundSocket> {
    return TcpListener.listen({
      ip,
      port,
      ipv6Only,
      maxAcceptsPerTurn: this.maxAcceptsPerTurn,
      onConnection: (socket) => this.#accept(socket),
      onError: () => this.metrics.accept_errors_total++,
      onDuplicationError: (error) => {
        this.metrics.accept_errors_total++
        this.handler?.onWarning?.('connections are queueing, and only one can be accepted per event loop turn', {
          error: isAccessDenied(error) ? permissionRemedy('--allow-child-process') : error.message,
          code: 'HEARSAY_ACCEPT_BACKLOG',
        })
      },
    })
  }

  #accept(socket: Socket): void {
    const remote = this.#handler && this.allowed(socket.remoteAddress ?? '', socket.remotePort ?? 0, 'connections')
    if (remote === undefined) return void socket.destroy()
    this.#count(this.#inbound, socket, remote)
    this.counters.activity++
    this.accepted(socket, remote)
  }

  /** Adds a connection to `connections`, and closes the evicted one if the limit is exceeded. */
  #count(connections: InboundConnections, socket: Socket, remote: Address): void {
    const surplus = connections.add(socket, remote)
    if (surplus === undefined) return
    const [oldest, peer] = surplus
    this.counters.dropped('too-many-connections', peer, `closed in favour of a new connection from ${remote}`)
    const evicted = this.#streams.get(oldest) ?? oldest
    evicted.destroy()
  }

  #track({ raw }: Connection, stream: SocketStream): SocketStream {
    if (raw.destroyed) return stream
    this.#streams.set(raw, stream)
    raw.once('close', () => this.#streams.delete(raw))
    return stream
  }

  #closeStreams(): Promise<unknown> {
    return Promise.all(Array.from(this.#streams.values(), (stream) => stream.close(FINISH_MS)))
  }

  /** Stops accepting connections. The returned `closed` promise resolves when all accepted connections have closed. */
  async #stopListening(): Promise<{ readonly closed: Promise<unknown> }> {
    // Wait one turn, so that connections already in the accept queue are accepted.
    await new Promise((resolve) => setImmediate(resolve))
    const listeners = this.#sockets.slice(0, this.#ips.length)
    this.#sockets = this.#sockets.slice(this.#ips.length)
    return { closed: Promise.all(listeners.map((listener) => listener.close())) }
  }

  async #release(): Promise<void> {
    const sockets = this.#sockets
    this.#sockets = []
    const closed = [...sockets.map((socket) => socket.close()), this.connections.destroyAll()]
    // A connection whose TLS handshake is in flight may not be among `connections` yet.
    this.#inbound.destroyAll()
    await Promise.all(closed)
  }

  // This is a method because TypeScript would keep `#phase` narrowed across an `await`.
  #isClosed(): boolean {
    return this.#phase === 'closed'
  }
}

const invalid = (message: string, address?: string) => new TransportError('INVALID_ADDRESS', message, address)

/** Validates the bind addresses and returns them in canonical form, without duplicates. */
function checkAddresses(addresses: readonly string[]): string[] {
  if (addresses.length > MAX_BIND_ADDRESSES)
    throw invalid(`bindAddress must list at most ${MAX_BIND_ADDRESSES} addresses, not ${addresses.length}.`)
  const ips = new Set<string>()
  for (const address of addresses) {
    const ip = canonicalIp(address === '' ? '0.0.0.0' : address)
    if (ip === undefined) throw invalid(`bindAddress ${ipProblem(address)}.`, address)
    ips.add(ip)
  }
  for (const wildcard of ['0.0.0.0', '::']) {
    if (!ips.has(wildcard)) continue
    const inside = [...ips].find((ip) => ip !== wildcard && isIPv4(ip) === isIPv4(wildcard))
    // The operating system would report only that the address is in use, which is misleading.
    if (inside !== undefined)
      throw invalid(`bindAddress lists ${inside}, which ${wildcard} already covers: remove one of them.`, inside)
  }
  return [...ips]
}

/** Maximum number of attempts to find a port that is free for all of the transport's sockets. */
export const MAX_PORT_ATTEMPTS = 10

/** Returns a port of the dynamic range of RFC 6335. */
const randomDynamicPort = (): number => randomInt(49_152, 65_536)

/**
 * Binds the first socket, then the others to the same port. With `port` 0, the port that the operating system picks may
 * be unavailable to the other sockets, so up to {@link MAX_PORT_ATTEMPTS} ports are tried. On failure, closes all
 * sockets and rejects with the last error.
 */
export async function bindSharedPort<Socket extends BoundSocket>(
  port: number,
  binds: readonly ((port: number) => Promise<Socket>)[],
): Promise<Socket[]> {
  let wanted = port
  for (let attempt = 1; ; attempt++) {
    const bound: Socket[] = []
    try {
      for (const bind of binds) bound.push(await bind(bound[0]?.port ?? wanted))
      return bound
    } catch (error) {
      await Promise.all(bound.map((socket) => socket.close()))
      const mayTryAnother = port === 0 && (isPortInUse(error) || isPortDenied(error))
      if (!mayTryAnother || attempt >= MAX_PORT_ATTEMPTS) throw error
      // Windows reserves ports in blocks and assigns them in sequence, so its next choice would be denied too.
      if (wanted !== 0 || isPortDenied(error)) wanted = randomDynamicPort()
    }
  }
}
