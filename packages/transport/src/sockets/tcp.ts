/** Dials and tracks TCP connections, and wraps sockets as streams. */
import { connect, type Socket } from 'node:net'
import { dispose, isDisposable, nodeClock, untraced } from '@hearsay/runtime/internal'
import {
  alreadyReceiving,
  closedEarly,
  dialAborted,
  dialFailed,
  dialRefused,
  dialTimedOut,
  invalidAddress,
  notOpen,
  TransportError,
} from '../errors.ts'
import { socketTimeout } from '../system.ts'
import {
  type Address,
  type Counters,
  type DialOptions,
  MAX_STREAM_QUEUE_BYTES,
  parseAddress,
  type StreamHandler,
  type TransportStream,
} from '../transport.ts'
import { connectTls, dialTlsError, type TlsIdentity } from './tls.ts'

/** A connection. Without TLS, both sockets are the same. */
export interface Connection {
  /** The socket that is read and written. */
  readonly socket: Socket
  /** The TCP socket, which alone can be reset. */
  readonly raw: Socket
}

/**
 * Connects a socket that is paused, may be half open, has no Nagle delay and is tracked in `connections`. With `tls`
 * the peer is verified, too. Rejects with a {@link TransportError}: `DIAL_REFUSED`, `DIAL_TIMEOUT`, `DIAL_FAILED`,
 * `TLS_FAILED`, `ABORTED`, `INVALID_ADDRESS`, or `CLOSED` when the transport was closed meanwhile.
 */
export function dialTcp(
  to: Address,
  options: DialOptions & { readonly localAddress?: string | undefined },
  connections: Connections,
  tls?: TlsIdentity,
): Promise<Connection> {
  const parts = parseAddress(to)
  if (parts === undefined || parts.port === 0) return Promise.reject(invalidAddress(to))
  const { timeoutMs, signal, localAddress } = options
  if (signal?.aborted) return Promise.reject(dialAborted(to, signal))
  return new Promise((resolve, reject) => {
    const { ip: host, port } = parts
    const raw = untraced(() => connect({ host, port, localAddress, allowHalfOpen: true, noDelay: true }))
    const socket = tls === undefined ? raw : untraced(() => connectTls(raw, parts, tls))
    socket.pause()
    connections.track(socket)
    let error: TransportError | undefined
    let connected = false
    const fail = (reason: TransportError) => {
      error ??= reason
      socket.destroy()
    }
    const onAbort = () => fail(dialAborted(to, signal!))
    const onTimeout = () => fail(connected ? handshakeTimedOut(to, timeoutMs) : dialTimedOut(to, timeoutMs))
    const cancelTimeout = socketTimeout(timeoutMs, onTimeout)
    signal?.addEventListener('abort', onAbort, { once: true })
    const settle = () => {
      cancelTimeout()
      signal?.removeEventListener('abort', onAbort)
    }
    socket.on('error', (cause) =>
      fail(connected && tls !== undefined ? dialTlsError(to, cause, tls) : dialFailed(to, cause)),
    )
    const onClose = () => {
      settle()
      reject(error ?? notOpen(to))
    }
    socket.once('close', onClose)
    const done = () => {
      settle()
      socket.off('close', onClose)
      resolve({ socket, raw })
    }
    socket.once('connect', () => {
      // On an ephemeral port without a listener, TCP can connect a socket to itself.
      if (socket.localPort === socket.remotePort && socket.localAddress === socket.remoteAddress)
        return fail(dialRefused(to))
      connected = true
      if (tls === undefined) done()
    })
    if (tls !== undefined) socket.once('secureConnect', done)
  })
}

const handshakeTimedOut = (to: Address, timeoutMs: number) =>
  new TransportError('DIAL_TIMEOUT', `${to} did not finish the TLS handshake within ${timeoutMs} ms.`, to)

/** Converts a system error to a descriptive one. `hasReceivedData` is true if the peer has sent any data. */
export type ExplainError = (error: Error, hasReceivedData: boolean) => Error

/** Maximum number of bytes that Node.js reads from a socket in one call. */
const FULL_READ_BYTES = 65_536
/** Time after which a run of full reads yields to the event loop. Each turn costs an acknowledgement. */
const READ_TURN_MS = 0.5

/** Time that `destroy` allows for writes over TLS, which count as queued for a few turns after they were sent. */
const TLS_WRITE_MS = 50

/** A {@link TransportStream} backed by a socket, which must be paused initially. */
export class SocketStream implements TransportStream {
  readonly remote: Address
  readonly yieldsChunks = true
  readonly #socket: Socket
  readonly #raw: Socket
  readonly #counters: Counters
  #onKept: (() => void) | undefined
  // Invariant: `#handler` is set at most once. It receives data in order, at most one `onEnd`, and finally one
  // `onClose`, which has no error only if both directions ended.
  #handler: StreamHandler | undefined
  #error: Error | undefined
  /** Whether any data was received. `bytesRead` cannot be used, since it includes the TLS handshake on Deno. */
  #sawData = false
  #sawEnd = false
  /** Whether this end has closed the stream. The socket may stay open a little longer, to send queued data. */
  #isClosing = false
  #closed = false

  constructor(
    { socket, raw }: Connection,
    remote: Address,
    counters: Counters,
    explain: ExplainError = (error) => error,
    onKept?: () => void,
  ) {
    this.remote = remote
    this.#socket = socket
    this.#raw = raw
    this.#counters = counters
    this.#onKept = onKept
    socket.on('error', (error) => {
      this.#error ??= explain(error, this.#sawData || socket.readableLength > 0)
    })
    socket.once('close', () => {
      this.#closed = true
      this.#handler?.onClose(this.#outcome())
    })
  }

  get usesTls(): boolean {
    return 'encrypted' in this.#socket
  }

  /** Whether `receive` was called. */
  get isReceiving(): boolean {
    return this.#handler !== undefined
  }

  receive(handler: StreamHandler): void {
    if (this.#handler !== undefined) throw alreadyReceiving(this.remote)
    this.#handler = handler
    if (this.#closed) return queueMicrotask(() => handler.onClose(this.#outcome()))
    const socket = this.#socket
    /** When the current run of full reads began. */
    let startMs: number | undefined
    socket.on('data', (chunk: Uint8Array) => {
      if (socket.destroyed || this.#isClosing) return
      this.#sawData = true
      this.#counters.activity++
      // The handler may free the chunk.
      const isFull = chunk.length >= FULL_READ_BYTES
      if (isFull) startMs ??= nodeClock.now()
      handler.onData(chunk)
      // Node.js would otherwise read up to 2 MB before polling other sockets, delaying acks.
      if (isFull && nodeClock.now() - startMs! >= READ_TURN_MS) {
        socket.pause()
        setImmediate(() => socket.resume())
      }
      if (!isFull || socket.isPaused()) startMs = undefined
    })
    socket.once('end', () => {
      if (socket.destroyed || this.#isClosing) return
      this.#sawEnd = true
      this.#counters.activity++
      handler.onEnd()
    })
    socket.resume()
  }

  write(bytes: Uint8Array): void {
    this.#write(bytes, undefined)
  }

  writeAll(pieces: readonly Uint8Array[]): void {
    this.#socket.cork()
    // After an error, the operating system may not have let go of the piece yet.
    for (const piece of pieces) this.#write(piece, isDisposable(piece) ? (error) => error || dispose(piece) : undefined)
    this.#socket.uncork()
  }

  #write(bytes: Uint8Array, onSent: ((error?: Error | null) => void) | undefined): void {
    const socket = this.#socket
    if (socket.destroyed || socket.writableEnded || bytes.length === 0) return
    if (socket.writableLength + bytes.length > MAX_STREAM_QUEUE_BYTES) {
      this.#counters.dropped(
        'queue-full',
        this.remote,
        `more than ${MAX_STREAM_QUEUE_BYTES} bytes are queued on one stream`,
      )
      this.#error ??= new TransportError(
        'CLOSED',
        `The send queue for ${this.remote} is full: the peer is not reading.`,
        this.remote,
      )
      this.#reset()
      return
    }
    socket.write(bytes, onSent)
  }

  end(): void {
    if (!this.#socket.destroyed) this.#socket.end()
  }

  destroy(): void {
    this.#closeWithin(this.usesTls ? TLS_WRITE_MS : 0)
  }

  /** Like `destroy`, but a stream that was ended gets `graceMs` to send its queued data. Resolves when it has closed. */
  async close(graceMs: number): Promise<void> {
    if (this.#socket.writableEnded) this.#closeWithin(graceMs)
    else this.destroy()
    if (!this.#closed) await new Promise((resolve) => this.#socket.once('close', resolve))
  }

  keepOpen(): void {
    if (!this.#closed) this.#onKept?.()
    this.#onKept = undefined
  }

  /** Closes the socket once its queue is empty, or resets it after `graceMs`. */
  #closeWithin(graceMs: number): void {
    const socket = this.#socket
    if (socket.destroyed || this.#isClosing) return
    this.#isClosing = true
    // The operating system still sends what it has accepted. Go members log a reset, so none is sent needlessly.
    // On Deno and Bun, a TLS socket reports a write as done while the TCP socket still has it queued.
    const isSent = (): boolean => socket.writableLength + this.#raw.writableLength === 0
    const finish = (): void => void (isSent() ? socket.destroy() : this.#reset())
    if (isSent() || graceMs === 0) return finish()
    if (!socket.writableEnded) this.#error ??= closedEarly(this.remote)
    socket.once('close', socketTimeout(graceMs, finish))
    for (const each of new Set([socket, this.#raw])) each.once('finish', () => isSent() && finish())
    socket.end()
  }

  /** Closes the socket so that the peer gets an error. It would take an ordinary close for the end of the data. */
  #reset(): void {
    if (!this.#raw.destroyed) this.#raw.resetAndDestroy()
    this.#socket.destroy()
  }

  #outcome(): Error | undefined {
    if (this.#error !== undefined) return this.#error
    if (this.#sawEnd && this.#socket.writableFinished) return undefined
    return closedEarly(this.remote)
  }
}

/** The open TCP connections of one transport. */
export class Connections {
  // Invariant: each tracked socket's bytes are counted once: in `#open` until it closes, and then in the closed totals.
  // `#whenEmpty` is empty if `#open` is.
  readonly #open = new Set<Socket>()
  #closedBytesRead = 0
  #closedBytesWritten = 0
  #whenEmpty: (() => void)[] = []

  /** Tracks `socket` until it closes. */
  track(socket: Socket): void {
    this.#open.add(socket)
    socket.once('close', () => {
      this.#open.delete(socket)
      this.#closedBytesRead += socket.bytesRead
      this.#closedBytesWritten += socket.bytesWritten
      if (this.#open.size === 0) for (const resolve of this.#whenEmpty.splice(0)) resolve()
    })
  }

  get size(): number {
    return this.#open.size
  }

  /** Bytes received on all connections since the start. */
  get bytesRead(): number {
    return [...this.#open].reduce((sum, socket) => sum + socket.bytesRead, this.#closedBytesRead)
  }

  /** Bytes sent on all connections since the start. */
  get bytesWritten(): number {
    return [...this.#open].reduce((sum, socket) => sum + socket.bytesWritten, this.#closedBytesWritten)
  }

  /** Destroys all connections, and resolves when they have closed. */
  destroyAll(): Promise<void> {
    for (const socket of this.#open) socket.destroy()
    if (this.#open.size === 0) return Promise.resolve()
    return new Promise((resolve) => this.#whenEmpty.push(resolve))
  }
}
