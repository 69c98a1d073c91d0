/** A listening TCP socket, which accepts more connections in each turn of the event loop once it has fallen behind. */
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net'
import { performance } from 'node:perf_hooks'
import { assertNetworkAllowed } from '@hearsay/runtime/internal'
import { listenFailed } from '../errors.ts'
import { realSchedule } from '../system.ts'
import { formatAddress } from '../transport.ts'
import { AcceptBacklog } from './accept-backlog.ts'
import { duplicateHandles, type ListeningHandle } from './duplicate-handles.ts'
import type { BoundSocket } from './socket-transport.ts'

export interface TcpListenerOptions {
  readonly ip: string
  /** 0 picks a free one. */
  readonly port: number
  /** For `::`: do not accept IPv4. */
  readonly ipv6Only: boolean
  /** How many handles listen on the socket after a persistent backlog. `undefined`: one, and no backlog is detected. */
  readonly maxAcceptsPerTurn: number | undefined
  /** The socket is paused, may be half open, and has no Nagle delay. */
  onConnection(socket: Socket): void
  /** A connection could not be accepted. */
  onError(error: Error): void
  /** Handles could not be added. */
  onDuplicationError(error: Error): void
}

/** Connections that may wait to be accepted. The system takes less if it has a smaller bound, as it does for Go. */
const LISTEN_BACKLOG = 65_535

export class TcpListener implements BoundSocket {
  readonly #options: TcpListenerOptions
  /** One for each handle. The first one has bound the socket. */
  readonly #servers: Server[] = []
  readonly #backlog: AcceptBacklog | undefined
  #cancelDuplication: (() => Promise<void>) | undefined
  #port = 0
  #isClosed = false

  /** Resolves when bound. Rejects with a `TransportError`. */
  static async listen(options: TcpListenerOptions): Promise<TcpListener> {
    const listener = new TcpListener(options)
    await listener.#bind()
    return listener
  }

  private constructor(options: TcpListenerOptions) {
    this.#options = options
    if (options.maxAcceptsPerTurn === undefined) return
    this.#backlog = new AcceptBacklog({
      now: () => performance.now(),
      schedule: realSchedule,
      handleCount: () => this.handleCount,
      onPersistent: () => this.#addHandles(),
    })
  }

  get port(): number {
    return this.#port
  }

  /** The number of connections that can be accepted in one turn. */
  get handleCount(): number {
    return this.#servers.length
  }

  /** Whether connections may be waiting to be accepted. */
  get hasBacklog(): boolean {
    return this.#backlog?.exists ?? false
  }

  /** Resolves when the accepted connections are closed, too. */
  async close(): Promise<void> {
    this.#isClosed = true
    const closed = this.#servers.map((server) => new Promise((resolve) => server.close(resolve)))
    await Promise.all([...closed, this.#cancelDuplication?.()])
  }

  #bind(): Promise<void> {
    const { ip, port, ipv6Only, onError } = this.#options
    const server = this.#addServer()
    return new Promise((resolve, reject) => {
      const fail = (error: Error): void => {
        server.close(() => {})
        reject(listenFailed(error, 'TCP', formatAddress(ip, port)))
      }
      try {
        assertNetworkAllowed()
      } catch (error) {
        return fail(error as Error)
      }
      server.once('error', fail)
      // Otherwise the workers of `cluster` would share the port, and be several members with one address.
      server.listen({ host: ip, port, ipv6Only, exclusive: true, backlog: LISTEN_BACKLOG }, () => {
        server.off('error', fail).on('error', onError)
        this.#port = (server.address() as AddressInfo).port
        resolve()
      })
    })
  }

  #addServer(): Server {
    const server = createServer({ allowHalfOpen: true, noDelay: true, pauseOnConnect: true }, (socket) => {
      // Without a listener a reset connection would end the process.
      socket.on('error', () => {})
      this.#backlog?.accepted()
      this.#options.onConnection(socket)
    })
    this.#servers.push(server)
    return server
  }

  /** Tried once. The handles stay, since a process that was slow once is likely to be slow again. */
  #addHandles(): void {
    const { maxAcceptsPerTurn = 1, onError, onDuplicationError } = this.#options
    if (this.#isClosed || this.#cancelDuplication !== undefined || maxAcceptsPerTurn === 1) return
    const onHandle = (handle: ListeningHandle): void =>
      void this.#addServer().on('error', onError).listen(handle, LISTEN_BACKLOG)
    this.#cancelDuplication = duplicateHandles(this.#servers[0]!, maxAcceptsPerTurn - 1, {
      onHandle,
      onError: onDuplicationError,
    })
  }
}
