/**
 * A listening TCP socket that accepts more connections per event loop turn once its accept queue has a persistent
 * backlog.
 */
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net'
import { performance } from 'node:perf_hooks'
import { assertNetworkAllowed } from '@hearsay/runtime/internal'
import { listenFailed } from '../errors.ts'
import { cpuWaitMs, realSchedule } from '../system.ts'
import { formatAddress } from '../transport.ts'
import { AcceptBacklog } from './accept-backlog.ts'
import { duplicateHandles, type ListeningHandle } from './duplicate-handles.ts'

export interface TcpListenerOptions {
  readonly ip: string
  /** The port to bind; 0 picks a free one. */
  readonly port: number
  /** Whether a socket bound to `::` excludes IPv4. */
  readonly ipv6Only: boolean
  /**
   * Number of listening handles after a persistent backlog. If `undefined`, there is one handle and no backlog
   * detection.
   */
  readonly maxAcceptsPerTurn: number | undefined
  /**
   * Called for each accepted socket, which is paused, allows half-open connections and has Nagle's algorithm disabled.
   */
  onConnection(socket: Socket): void
  /** Called when a connection cannot be accepted. */
  onError(error: Error): void
  /** Called when the listening handle cannot be duplicated. */
  onDuplicationError(error: Error): void
}

/** Requested length of the accept queue. The kernel caps it at its own limit, which is the length that Go uses. */
const LISTEN_BACKLOG = 65_535

/** On Windows, libuv keeps this many accepts pending on one handle. Elsewhere, a handle accepts once per turn. */
const WINDOWS_ACCEPTS_PER_TURN = 32

export class TcpListener {
  readonly #options: TcpListenerOptions
  /** One server per listening handle. The first one bound the socket. */
  readonly #servers: Server[] = []
  readonly #backlog: AcceptBacklog | undefined
  // Invariant: handles are requested at most once, never after `close`, and `maxAcceptsPerTurn` in total.
  #cancelDuplication: (() => Promise<void>) | undefined
  #port = 0
  #isClosed = false

  /** Creates a listener and resolves once it is bound. Rejects with a `TransportError`. */
  static async listen(options: TcpListenerOptions): Promise<TcpListener> {
    const listener = new TcpListener(options)
    await listener.#bind()
    return listener
  }

  private constructor(options: TcpListenerOptions) {
    this.#options = options
    if (options.maxAcceptsPerTurn === undefined) return
    const isWindows = process.platform === 'win32'
    this.#backlog = new AcceptBacklog({
      now: () => performance.now(),
      cpuWaitMs,
      schedule: realSchedule,
      acceptsPerTurn: () => (isWindows ? WINDOWS_ACCEPTS_PER_TURN : this.handleCount),
      onPersistent: () => {
        if (!isWindows) this.#addHandles()
      },
    })
  }

  get port(): number {
    return this.#port
  }

  /** The number of handles that listen on the socket. */
  get handleCount(): number {
    return this.#servers.length
  }

  /** Whether connections may be waiting to be accepted. */
  get hasBacklog(): boolean {
    return this.#backlog?.exists ?? false
  }

  /** Stops listening, and resolves once all accepted connections have also closed. */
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
      // Without `exclusive`, `cluster` workers would share the port, and several members would have the same address.
      server.listen({ host: ip, port, ipv6Only, exclusive: true, backlog: LISTEN_BACKLOG }, () => {
        try {
          this.#port = (server.address() as AddressInfo).port
        } catch (error) {
          return fail(error as Error)
        }
        server.off('error', fail).on('error', onError)
        resolve()
      })
    })
  }

  #addServer(): Server {
    const server = createServer({ allowHalfOpen: true, noDelay: true, pauseOnConnect: true }, (socket) => {
      // Without an error listener, a connection reset would crash the process.
      socket.on('error', () => {})
      this.#backlog?.accepted()
      this.#options.onConnection(socket)
    })
    this.#servers.push(server)
    return server
  }

  /**
   * Duplicates the listening handle, at most once. The handles are kept, since a process that was slow is likely to be
   * slow again.
   */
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
