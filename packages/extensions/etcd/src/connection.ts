/** gRPC calls on one HTTP/2 connection to one member. */
import type { ClientHttp2Session, ClientHttp2Stream, IncomingHttpHeaders } from 'node:http2'
import type { Socket } from 'node:net'
import { unescape as decodePercents } from 'node:querystring'
import { nodeClock, whenAborted } from '@hearsay/runtime/internal'
import { EtcdError } from './errors.ts'
import { AttemptFailure, failureOf } from './failures.ts'
import { frame, messagesOf } from './framing.ts'
import type { Request } from './requests.ts'
import { type Decoder, decode } from './responses.ts'
import { type Endpoint, openSession, outsideHttp2Callbacks } from './system.ts'

/** A connection without calls is closed after this time, so that a client that is no longer used needs no `close()`. */
const IDLE_MS = 60_000
/** Bounds of {@link Connection.responseTimeoutMs}. */
export const MIN_RESPONSE_TIMEOUT_MS = 250
const MAX_RESPONSE_TIMEOUT_MS = 1000
/** HTTP/2 error codes. */
const REFUSED_STREAM = 7
const CANCEL = 8

/** Codes with which Node.js reports a certificate or a protocol version that one side does not accept. */
const TLS_ERROR = /^ERR_(SSL|TLS)_|CERT|^UNABLE_TO_|^INVALID_(CA|PURPOSE)$/

export class Connection {
  readonly endpoint: Endpoint
  readonly #socket: Socket
  readonly #session: ClientHttp2Session
  readonly #retiring = new AbortController()
  #openStreams = 0
  #cancelIdleTimer = (): void => {}
  #error: NodeJS.ErrnoException | undefined
  #isAwaitingAck = false
  #hasPeerSettings = false
  /** Moving average of call latency. */
  #latencyMs = 0

  constructor(endpoint: Endpoint) {
    this.endpoint = endpoint
    const { socket, session } = openSession(endpoint)
    this.#socket = socket
    this.#session = session
    const onError = (error: Error): void => {
      this.#error ??= error
      this.retire()
    }
    socket.on('error', onError)
    session.on('error', onError)
    session.once('remoteSettings', () => (this.#hasPeerSettings = true))
    session.on('goaway', () => this.retire()).on('close', () => this.retire())
  }

  /** Aborts when the connection stops accepting new calls. */
  get retired(): AbortSignal {
    return this.#retiring.signal
  }

  /**
   * Time to wait for a response before suspecting the member. It adapts to latency, so a distant or busy member is not
   * always suspected.
   */
  get responseTimeoutMs(): number {
    return Math.min(Math.max(3 * this.#latencyMs, MIN_RESPONSE_TIMEOUT_MS), MAX_RESPONSE_TIMEOUT_MS)
  }

  /** Stops accepting calls, and closes the connection once the calls in flight have ended. */
  retire(): void {
    this.#retiring.abort()
    this.#cancelIdleTimer()
    if (this.#openStreams > 0) return
    outsideHttp2Callbacks(() => {
      this.#session.destroy()
      this.#socket.destroy()
    })
  }

  /**
   * Requests an acknowledgement from the peer. Returns false if the previous one is still outstanding.
   *
   * An empty SETTINGS frame is used because etcd, by default, closes connections that send a PING more often than every
   * five seconds.
   */
  heartbeat(): boolean {
    if (this.#isAwaitingAck || this.#session.destroyed) return false
    this.#isAwaitingAck = true
    this.#session.settings({}, () => {
      this.#isAwaitingAck = false
    })
    return true
  }

  /** Sends a request that has exactly one response. */
  async call<Result>(request: Request, decoder: Decoder<Result>, token: string, signal: AbortSignal): Promise<Result> {
    const sentAt = nodeClock.now()
    let response: Uint8Array | undefined
    for await (const message of this.stream(request, token, signal, 'half-close')) {
      if (response) throw new AttemptFailure('indeterminate', 'more than one response to a request')
      response = message
    }
    if (!response) throw new AttemptFailure('indeterminate', 'the call ended without a response')
    this.#latencyMs = (this.#latencyMs + Math.min(nodeClock.now() - sentAt, MAX_RESPONSE_TIMEOUT_MS)) / 2
    return decode(response, decoder)
  }

  /** Sends a request and yields its responses. The caller's pace applies backpressure. An empty `token` is left out. */
  async *stream(
    { method, body }: Request,
    token: string,
    signal: AbortSignal,
    afterRequest: 'half-close' | 'keep-open',
  ): AsyncGenerator<Uint8Array, void> {
    signal.throwIfAborted()
    const stream = this.#open(method, token)
    const cancel = (): void =>
      outsideHttp2Callbacks(() => {
        stream.close(CANCEL)
        stream.destroy()
      })
    const stopListening = whenAborted(signal, cancel)
    // The status is in the trailers, or in the headers of a response without a body.
    let metadata: IncomingHttpHeaders = {}
    stream.on('trailers', (trailers) => (metadata = trailers))
    let notGrpc: AttemptFailure | undefined
    stream.on('response', (headers) => {
      metadata = headers
      if (headers['content-type']?.startsWith('application/grpc')) return
      notGrpc = new AttemptFailure('indeterminate', `HTTP status ${headers[':status']} instead of a gRPC response`)
      cancel()
    })
    try {
      if (afterRequest === 'half-close') stream.end(frame(body))
      else stream.write(frame(body))
      yield* messagesOf(stream.iterator({ destroyOnReturn: false }))
      const status = metadata['grpc-status']
      if (status === undefined) throw new Error('the connection closed before the response')
      if (status !== '0') throw failureOf(Number(status), decodePercents(String(metadata['grpc-message'] ?? '')))
    } catch (error) {
      signal.throwIfAborted()
      if (notGrpc) throw notGrpc
      if (error instanceof AttemptFailure || error instanceof EtcdError) throw error
      throw this.#failure(stream.rstCode === REFUSED_STREAM ? 'refused' : 'indeterminate', error)
    } finally {
      stopListening()
      cancel()
    }
  }

  #open(method: string, token: string): ClientHttp2Stream {
    let stream: ClientHttp2Stream
    try {
      if (this.retired.aborted) throw new Error('the connection is closed')
      stream = this.#session.request({
        ':method': 'POST',
        ':path': method,
        'content-type': 'application/grpc',
        te: 'trailers',
        // Makes a member without a leader refuse calls and end watches, instead of staying silent.
        hasleader: 'true',
        ...(token ? { token } : {}),
      })
    } catch (error) {
      this.retire()
      throw this.#failure('refused', error)
    }
    this.#openStreams++
    this.#cancelIdleTimer()
    // The stream's reader receives its errors. This listener only prevents an uncaught exception while there is no
    // reader.
    stream.on('error', () => {})
    stream.once('close', () => {
      if (--this.#openStreams > 0) return
      if (this.retired.aborted) this.retire()
      else this.#cancelIdleTimer = nodeClock.arm(IDLE_MS, () => this.retire(), false)
    })
    return stream
  }

  /** Classifies a stream failure, preferring the connection's error, which is more informative than the stream's. */
  #failure(kind: 'refused' | 'indeterminate', streamError: unknown): AttemptFailure {
    const { code = '', message, reason } = (this.#error ?? streamError) as NodeJS.ErrnoException & { reason?: string }
    // A TLS error on an established connection does not prove that a request in flight went unprocessed.
    const isHandshake = TLS_ERROR.test(code) && !this.#hasPeerSettings
    // Prefer OpenSSL's `reason`, since its message is mostly source locations. An `AggregateError` has no message, so
    // its code is used.
    const text = (code.startsWith('ERR_SSL_') && reason) || message || code
    return new AttemptFailure(isHandshake ? 'tls' : kind, text)
  }
}
