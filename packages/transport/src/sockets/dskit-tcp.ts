/** The transport of dskit's memberlist KV, which opens one TCP connection for each packet and each stream. */
import type { Socket } from 'node:net'
import { performance } from 'node:perf_hooks'
import { type Checks, checkedLater, count, nodeClock, TimeLimit } from '@hearsay/runtime/internal'
import { invalidAddress, systemCode, TransportError } from '../errors.ts'
import { realSchedule, socketTimeout } from '../system.ts'
import {
  type Address,
  assertBytes,
  type CarriedPacketCounters,
  type DialOptions,
  isDialable,
  type Lane,
  type Listening,
  type Transport,
  type TransportHandler,
  type TransportStats,
  type TransportStream,
} from '../transport.ts'
import { type BindOptions, bindChecks } from './bind-options.ts'
import { encodePacketFrame, PacketReader, type PacketReaderEvents, streamConnection } from './dskit-packets.ts'
import { SocketTransport } from './socket-transport.ts'
import { type Connection, SocketStream } from './tcp.ts'
import { acceptTls, afterDialError, TlsIdentity } from './tls.ts'
import type { TlsOptions } from './tls-options.ts'
import { type WaitingPacket, WriterPool } from './writer-pool.ts'

/** Options of {@link tcpTransport}. Names and defaults follow dskit's flags where they exist. */
export interface TcpOptions extends BindOptions {
  /** TLS for packets and streams. Default: none. */
  readonly tls?: TlsOptions | undefined
  /** Maximum size of an outgoing packet. Default 10 MiB, as in dskit. */
  readonly packetBudgetBytes?: number | undefined
  /**
   * Maximum number of gossip packets being dialled or written concurrently. Default 3; values below 1 are treated as 1.
   */
  readonly maxConcurrentWrites?: number | undefined
  /**
   * Maximum number of probe packets being dialled or written concurrently. Probes have their own writers. Default 16,
   * not counting up to 256 dials in flight, so that unreachable members cannot delay the probes of the others.
   */
  readonly maxConcurrentProbeWrites?: number | undefined
  /** How long a packet waits for a writer before it is dropped. Default 250 ms. */
  readonly acquireWriterTimeoutMs?: number | undefined
  /** Connect timeout for a packet. Default 2000 ms. */
  readonly packetDialTimeoutMs?: number | undefined
  /** Write timeout for a packet, once connected. Default 5000 ms; 0 for no limit. */
  readonly packetWriteTimeoutMs?: number | undefined
  /**
   * Maximum size of a received packet, including its framing. Default 16 MiB, and always at least 1 KiB more than the
   * budget.
   */
  readonly maxPacketBytes?: number | undefined
  /** Timeout for the first byte of an inbound connection, and for the TLS handshake. Default 10 s. */
  readonly firstByteTimeoutMs?: number | undefined
  /** Idle timeout while receiving a packet. Default 10 s. */
  readonly receiveIdleTimeoutMs?: number | undefined
  /** Total timeout for receiving a packet. Default 30 s. */
  readonly receiveTotalTimeoutMs?: number | undefined
  /**
   * Maximum number of connections accepted per event loop turn. Node.js accepts only one per listening handle, so when
   * connections have been queued for a second, a short-lived child process duplicates the handle to reach this number.
   * It has no effect on Windows, where one handle accepts 32. Default 32; 1 never starts a process.
   */
  readonly maxAcceptsPerTurn?: number | undefined
  /** How long `close` waits for packets in flight. Default 500 ms. */
  readonly closeLingerMs?: number | undefined
}

const optionChecks: Checks<TcpOptions> = {
  ...bindChecks,
  tls: checkedLater,
  packetBudgetBytes: checkedLater,
  maxConcurrentWrites: checkedLater,
  maxConcurrentProbeWrites: checkedLater,
  acquireWriterTimeoutMs: checkedLater,
  packetDialTimeoutMs: checkedLater,
  packetWriteTimeoutMs: checkedLater,
  maxPacketBytes: checkedLater,
  firstByteTimeoutMs: checkedLater,
  receiveIdleTimeoutMs: checkedLater,
  receiveTotalTimeoutMs: checkedLater,
  maxAcceptsPerTurn: count(1),
  closeLingerMs: checkedLater,
}

/**
 * Dials in flight for probe packets. A search for a relay dials up to 128 members, most of which may be unreachable.
 */
const MAX_PROBE_DIALS = 256
/** Maximum number of packets queued for a writer in one lane. */
const MAX_WAITING_PACKETS = 1024
/** Maximum total size of the packets queued for a writer in one lane. */
const MAX_WAITING_BYTES = 64 * 1024 * 1024
/** Maximum total size of partially received packets across all connections. */
const MAX_UNFINISHED_BYTES = 128 * 1024 * 1024
/** How long a peer counts as slow after a failed dial. memberlist gossips to a dead member for this long. */
const slowPeerMs = 30_000
/** How long a connection waits for the peer to finish after a packet was written. */
const lingerMs = 5000
/**
 * Maximum number of connections waiting for the peer to close after a packet was written. Further ones are closed
 * immediately.
 */
const MAX_LINGERING_CONNECTIONS = 2048

interface WriteFailure {
  readonly reason: 'dial-failed' | 'tls-failed' | 'write-failed'
  readonly detail: string
}

/**
 * Creates a {@link Transport} that is byte-compatible with dskit's TCP transport. Unlike dskit, it drops packets with a
 * wrong digest, limits what peers may send, and has separate writers for probes. Throws a {@link TransportError} with
 * code `INVALID_ADDRESS`, `OPTION_UNKNOWN` or `OPTION_INVALID`; `listen` reports other errors.
 */
export function tcpTransport(options: TcpOptions = {}): Transport {
  return new DskitTcpTransport(options)
}

class DskitTcpTransport extends SocketTransport {
  readonly packetBudgetBytes: number
  protected override readonly maxAcceptsPerTurn: number
  // Invariant: the packets and bytes sent equal those of `counters`, and there are no more errors than packets.
  /** Counters named as in dskit, without its `memberlist_tcp_transport_` prefix. dskit has no `accept_errors_total`. */
  protected readonly metrics = {
    incoming_streams_total: 0,
    outgoing_streams_total: 0,
    outgoing_stream_errors_total: 0,
    packets_received_total: 0,
    packets_received_bytes_total: 0,
    packets_received_errors_total: 0,
    packets_dropped_total: 0,
    packets_sent_total: 0,
    packets_sent_bytes_total: 0,
    packets_sent_errors_total: 0,
    unknown_connections_total: 0,
    accept_errors_total: 0,
  }
  readonly carriedPackets: CarriedPacketCounters = {
    sent: (sizeBytes) => this.#countSent(sizeBytes),
    received: (sizeBytes) => {
      this.counters.received(sizeBytes)
      this.metrics.packets_received_total++
      this.metrics.packets_received_bytes_total += sizeBytes
    },
  }
  readonly #options: TcpOptions
  readonly #writers: Readonly<Record<Lane, WriterPool>>
  readonly #reader: PacketReader
  // Invariant: at most `MAX_LINGERING_CONNECTIONS`, and 0 once all sockets have closed.
  #lingeringCount = 0
  #advertised: Address = ''

  constructor(options: TcpOptions) {
    super(options, optionChecks)
    this.#options = options
    this.maxAcceptsPerTurn = options.maxAcceptsPerTurn ?? 32
    this.packetBudgetBytes = options.packetBudgetBytes ?? 10 * 1024 * 1024
    this.#reader = new PacketReader({
      maxPacketBytes: Math.max(options.maxPacketBytes ?? 16 * 1024 * 1024, this.packetBudgetBytes + 1024),
      maxUnfinishedBytes: MAX_UNFINISHED_BYTES,
      firstByteTimeoutMs: options.firstByteTimeoutMs ?? 10_000,
      idleTimeoutMs: options.receiveIdleTimeoutMs ?? 10_000,
      totalTimeoutMs: options.receiveTotalTimeoutMs ?? 30_000,
    })
    this.#writers = {
      gossip: this.#writerPool(options.maxConcurrentWrites ?? 3),
      probe:
        options.maxConcurrentProbeWrites === undefined
          ? this.#writerPool(16, MAX_PROBE_DIALS)
          : this.#writerPool(options.maxConcurrentProbeWrites),
    }
  }

  override async listen(handler: TransportHandler): Promise<Listening> {
    const { tls } = this.#options
    if (tls !== undefined && this.tls === undefined)
      this.tls = new TlsIdentity(tls, (detail) => this.counters.dropped('tls-failed', undefined, detail))
    const listening = await super.listen(handler)
    this.#advertised = listening.advertised
    return listening
  }

  override async dial(to: Address, options: DialOptions): Promise<TransportStream> {
    if (this.handler !== undefined) {
      if (!isDialable(to)) throw invalidAddress(to)
      this.metrics.outgoing_streams_total++
    }
    try {
      return await super.dial(to, options)
    } catch (error) {
      // The peer sees only a hang-up, which it cannot tell from a health check.
      if (error instanceof TransportError && error.isCertificateRejected)
        this.counters.dropped('tls-failed', to, error.message)
      throw error
    }
  }

  stats(): TransportStats {
    const { tls, connections } = this
    return this.counters.stats({
      ...this.metrics,
      sent_bytes_total: connections.bytesWritten,
      received_bytes_total: connections.bytesRead,
      open_connections: connections.size,
      listening_handles: this.listeners.reduce((sum, { handleCount }) => sum + handleCount, 0),
      ...(tls && { tls_reloads_total: tls.reloads, tls_reload_errors_total: tls.reloadErrors }),
    })
  }

  hasBacklog(): boolean {
    return this.listeners.some((listener) => listener.hasBacklog)
  }

  protected sendPacket(to: Address, packet: Uint8Array, lane: Lane): void {
    assertBytes(packet, 'A packet')
    if (!isDialable(to)) this.counters.dropped('send-failed', to, 'not an IP address with a port')
    else if (packet.length > this.packetBudgetBytes)
      this.counters.dropped(
        'packet-too-large',
        to,
        `the packet is too large: ${packet.length} bytes exceed the packet budget`,
      )
    else this.#writers[lane].send(to, packet)
  }

  /**
   * Waits up to `closeLingerMs` for pending writes, since the last packet usually announces that the member is leaving.
   */
  protected async finishSending(): Promise<void> {
    const writers = Object.values(this.#writers)
    const linger = new TimeLimit(nodeClock, this.#options.closeLingerMs ?? 500)
    await linger.allows(Promise.all(writers.map((pool) => pool.idle())))
    for (const pool of writers) pool.close()
  }

  protected override dialled(connection: Connection, to: Address): SocketStream {
    const { tls } = this
    connection.socket.write(Uint8Array.of(streamConnection))
    const explain = tls && ((error: Error, hasReceivedData: boolean) => afterDialError(to, error, hasReceivedData, tls))
    return new SocketStream(connection, to, this.counters, explain)
  }

  protected accepted(raw: Socket, remote: Address): void {
    const { tls } = this
    const read = (socket: Socket) => this.#reader.accept(socket, this.#events(remote, raw))
    if (tls === undefined) {
      this.connections.track(raw)
      return read(raw)
    }
    if (!tls.hasCertificate) {
      this.counters.dropped('tls-failed', remote, 'this member has no certificate: set certPath and keyPath')
      return void raw.destroy()
    }
    acceptTls(raw, tls, this.#options.firstByteTimeoutMs ?? 10_000, {
      created: (socket) => this.connections.track(socket),
      secured: read,
      failed: (detail, isUnrecognized) =>
        this.handler && this.counters.dropped('tls-failed', remote, detail, isUnrecognized),
      silent: () => this.counters.activity++,
    })
  }

  #countSent(sizeBytes: number): void {
    this.counters.sent(sizeBytes)
    this.metrics.packets_sent_total++
    this.metrics.packets_sent_bytes_total += sizeBytes
  }

  #writerPool(maxConcurrentWrites: number, maxConcurrentDials?: number): WriterPool {
    const options = this.#options
    const { metrics, counters } = this
    const limits = {
      maxConcurrentWrites,
      maxConcurrentDials,
      acquireWriterTimeoutMs: options.acquireWriterTimeoutMs ?? 250,
      maxWaitingPackets: MAX_WAITING_PACKETS,
      maxWaitingBytes: MAX_WAITING_BYTES,
      slowPeerMs,
    }
    return new WriterPool(limits, {
      now: () => performance.now(),
      schedule: realSchedule,
      dropped: (reason, peer, detail) => {
        if (reason === 'no-writer') metrics.packets_dropped_total++
        counters.dropped(reason, peer, detail)
      },
      write: async (packet, connected, done) => {
        this.#countSent(packet.payload.length)
        const failure = await this.#write(packet, connected)
        if (failure !== undefined) {
          metrics.packets_sent_errors_total++
          counters.dropped(failure.reason, packet.to, failure.detail)
        }
        done(failure === undefined || failure.reason === 'write-failed')
      },
    })
  }

  /**
   * Dials, writes a packet and half-closes the connection. Resolves when the kernel has accepted all bytes, or with the
   * reason for a failure. The socket stays open until the peer closes it or `lingerMs` elapses, since a reset would
   * make a Go peer lose the packet.
   */
  async #write({ to, payload }: WaitingPacket, connected: () => void): Promise<WriteFailure | undefined> {
    const { packetDialTimeoutMs: timeoutMs = 2000, packetWriteTimeoutMs = 5000 } = this.#options
    const { tls } = this
    let socket: Socket
    try {
      socket = (await this.connect(to, { timeoutMs })).socket
    } catch (error) {
      const { code, message } = error as TransportError
      return { reason: code === 'TLS_FAILED' ? 'tls-failed' : 'dial-failed', detail: message }
    }
    connected()
    // Encode before starting the write timeout, since hashing several megabytes is slow.
    const frame = encodePacketFrame(this.#advertised, payload)
    return new Promise((resolve) => {
      let failure: WriteFailure = {
        reason: 'write-failed',
        detail: 'the connection closed before all bytes were written',
      }
      const giveUp = () => {
        failure = { reason: 'write-failed', detail: `not written within ${packetWriteTimeoutMs} ms` }
        socket.destroy()
      }
      const cancelTimeout = packetWriteTimeoutMs > 0 ? socketTimeout(packetWriteTimeoutMs, giveUp) : undefined
      socket.on('error', (cause) => {
        const isWritten = socket.writableFinished
        // Once all data is written, a closed connection alone does not indicate a TLS failure.
        const error = tls === undefined ? cause : afterDialError(to, cause, isWritten, tls)
        if (!(error instanceof TransportError)) failure = { ...failure, detail: systemCode(error) }
        else failure = { reason: 'tls-failed', detail: error.message }
        // With TLS 1.3, a peer may reject our certificate after all data has been written.
        if (failure.reason === 'tls-failed' && isWritten) this.counters.dropped('tls-failed', to, failure.detail)
      })
      socket.once('close', () => {
        cancelTimeout?.()
        resolve(socket.writableFinished ? undefined : failure)
      })
      socket.once('finish', () => {
        cancelTimeout?.()
        resolve(undefined)
        if (this.#lingeringCount >= MAX_LINGERING_CONNECTIONS) return void socket.destroy()
        this.#lingeringCount++
        const timer = setTimeout(() => socket.destroy(), lingerMs)
        socket.once('close', () => {
          this.#lingeringCount--
          clearTimeout(timer)
        })
      })
      // The socket must be reading in order to detect that the peer has closed the connection.
      socket.resume()
      socket.end(frame)
    })
  }

  #events(remote: Address, raw: Socket): PacketReaderEvents {
    const { metrics, counters } = this
    return {
      packetBegun: () => metrics.packets_received_total++,
      packetEnded: (payloadBytes, valid) => {
        metrics.packets_received_bytes_total += payloadBytes
        if (!valid) metrics.packets_received_errors_total++
      },
      packet: (from, payload) => {
        const { handler } = this
        if (handler === undefined) return
        counters.received(payload.length)
        handler.onPacket(from, payload)
      },
      stream: (socket) => {
        if (this.handler !== undefined) metrics.incoming_streams_total++
        this.emitStream({ socket, raw }, remote)
      },
      unknown: () => metrics.unknown_connections_total++,
      dropped: (reason, detail) => counters.dropped(reason, remote, detail),
      active: () => counters.activity++,
    }
  }
}
