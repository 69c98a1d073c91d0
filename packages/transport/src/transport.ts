/**
 * The transport interface, which provides unreliable packets and reliable streams between addresses, and the code that
 * all implementations share: counters, dial limits and option validation.
 */
import { isIPv4, isIPv6 } from 'node:net'
import type { ProblemFields } from '@hearsay/runtime'
import { assertOptions, type Checks, isUnknownOption } from '@hearsay/runtime/internal'
import { dialAborted, dialTimedOut, TransportError } from './errors.ts'
import type { Schedule } from './system.ts'

/**
 * `ip:port`, with brackets around IPv6: `10.0.0.1:7946`, `[2001:db8::1]:7946`. Compared as strings, in canonical form.
 */
export type Address = string

/** The parts of an {@link Address}. `ip` is in canonical form, without brackets. */
export interface AddressParts {
  readonly ip: string
  readonly port: number
  readonly family: 4 | 6
}

/** Maximum length of an address string. An IPv6 address with zone, brackets and port is far shorter. */
const MAX_ADDRESS_CHARS = 128

/**
 * Returns the canonical form of an IP address: IPv6 as in RFC 5952, and `::ffff:10.0.0.1` as IPv4. Returns `undefined`
 * for anything else, such as a host name.
 */
export function canonicalIp(text: string): string | undefined {
  if (text.length > MAX_ADDRESS_CHARS) return undefined
  if (isIPv4(text)) return text
  // Compiling the pattern of `isIPv6` takes about 10 ms, which a process without IPv6 addresses can save.
  if (!text.includes(':') || !isIPv6(text)) return undefined
  const [bare = '', zone] = text.split('%')
  // The URL standard specifies this form, so it is the same on every runtime. Bun's `SocketAddress` does not normalize
  // its input.
  const ip = new URL(`http://[${bare}]`).hostname.slice(1, -1)
  const mapped = /^::ffff:(\w+):(\w+)$/.exec(ip)
  if (mapped) return mapped.slice(1).map(dottedPair).join('.')
  return zone === undefined ? ip : `${ip}%${zone}`
}

/** Formats one 16-bit group of an IPv6 address as two dotted decimal bytes. */
function dottedPair(group: string): string {
  const value = Number.parseInt(group, 16)
  return `${value >> 8}.${value & 0xff}`
}

/** Formats an address as `ip:port`, with brackets around IPv6. */
export function formatAddress(ip: string, port: number): Address {
  return ip.includes(':') ? `[${ip}]:${port}` : `${ip}:${port}`
}

/** Parses `10.0.0.1:7946` or `[2001:db8::1]:7946`. Returns `undefined` for anything else. */
export function parseAddress(text: Address): AddressParts | undefined {
  if (text.length > MAX_ADDRESS_CHARS) return undefined
  const match = /^(?:\[([^\]]+)\]|([^:[\]]+)):(\d{1,5})$/.exec(text)
  if (match === null) return undefined
  const port = Number(match[3])
  const ip = canonicalIp(match[1] ?? match[2] ?? '')
  if (ip === undefined || port > 65535) return undefined
  // Brackets are needed for IPv6, and not allowed for IPv4.
  if (match[1] !== undefined && !match[1].includes(':')) return undefined
  return { ip, port, family: isIPv4(ip) ? 4 : 6 }
}

/** Returns whether `address` is an IP address with a non-zero port. */
export function isDialable(address: Address): boolean {
  return (parseAddress(address)?.port ?? 0) > 0
}

/**
 * The priority class of a packet. `probe` is for pings and their replies, and never queues behind `gossip`, which is
 * for everything else.
 */
export type Lane = 'probe' | 'gossip'

/**
 * Why a transport dropped a packet or connection. Drops are counted by reason and reported to
 * {@link TransportHandler.onDrop}.
 */
export type TransportDropReason =
  | 'queue-full' // the send queue for that peer or lane is full
  | 'send-failed' // the operating system rejected it: unreachable, message too long
  | 'no-writer' // dskit framing: no writer was free within acquireWriterTimeoutMs
  | 'dial-failed'
  | 'write-failed'
  | 'digest-mismatch' // dskit framing: the MD5 digest does not match
  | 'frame-malformed' // dskit framing: address or digest missing, unknown first byte
  | 'packet-too-large'
  | 'receive-timeout' // a peer sends too slowly
  | 'too-many-connections'
  | 'not-allowed' // the source address was rejected by `allows`
  | 'tls-failed' // a handshake failed or, if there is no peer, changed certificate files are invalid
  | 'closed'

/**
 * Receives inbound traffic. The methods are called one at a time, never synchronously from a transport method, and
 * never before `listen` has resolved or after `close` has resolved. They must not throw.
 */
export interface TransportHandler {
  /** Called for each received packet. The handler may retain and modify `bytes`. */
  onPacket(from: Address, bytes: Uint8Array): void
  /**
   * Called for each inbound stream. The stream is destroyed unless the handler calls `stream.receive` synchronously.
   */
  onStream(stream: TransportStream): void
  /**
   * Called when an inbound or outbound packet or connection is dropped. `isUnrecognized` is true for a failed TLS
   * handshake in which nothing shows that the client is a member.
   */
  onDrop(reason: TransportDropReason, peer: Address | undefined, detail: string, isUnrecognized?: boolean): void
  /** Called for a problem that an operator should fix. `fields.code` identifies it. */
  onWarning?(message: string, fields: ProblemFields): void
  /** @internal Called by a socket-based transport before it binds. If it throws, `listen` rejects with the error. */
  readonly admit?: Admit
}

/** What the options of a socket-based transport expose to the network. */
export interface Exposure {
  /** The configured bind addresses. Empty if the transport chooses one. */
  readonly bindIps: readonly string[]
  readonly advertisedIp: string | undefined
  /** Whether both ends of every connection verify the other's certificate. */
  readonly isMutualTls: boolean
}

/** Decides where a transport listens by default, and whose traffic it accepts. */
export type Admit = (exposure: Exposure) => {
  readonly isLoopbackOnly: boolean
  readonly allows: ((ip: string) => boolean) | undefined
}

/** Receives the data and events of a stream. */
export interface StreamHandler {
  /** Called for each chunk of data. The handler may retain `chunk`. */
  onData(chunk: Uint8Array): void
  /** The peer has finished sending. The stream can still be written to. */
  onEnd(): void
  /** Called exactly once, and last. `error` is set unless both sides had finished. */
  onClose(error?: Error): void
}

/** An ordered, reliable connection. */
export interface TransportStream {
  readonly remote: Address
  /**
   * Whether the stream runs over TLS. A peer that closes it without replying may then have rejected our certificate.
   */
  readonly usesTls?: boolean
  /** Starts reading. A second call throws `ALREADY_STARTED`. */
  receive(handler: StreamHandler): void
  /** Queues bytes for sending. Do not modify them afterwards. Ignored on a closed stream. */
  write(bytes: Uint8Array): void
  /** @internal Like a `write` of each piece, in one system call and without a copy. Disposes of them when they are sent. */
  readonly writeAll?: ((pieces: readonly Uint8Array[]) => void) | undefined
  /** @internal Whether the stream keeps no reference to a received chunk, so that its handler may free it. */
  readonly yieldsChunks?: boolean
  /** Half-closes the stream once the queued data has been sent. */
  end(): void
  /** Closes the stream without waiting for the peer, which gets an error instead of an end if data is discarded. */
  destroy(): void
  /**
   * Marks the stream as persistent rather than used for a single exchange. A transport that limits connections counts
   * persistent streams separately.
   */
  keepOpen?(): void
}

/** An inclusive range of ports. */
export interface PortRange {
  /** The lowest port, at least 1. */
  readonly first: number
  /** The highest port, inclusive. */
  readonly last: number
}

/** The addresses of an open transport. */
export interface Listening {
  /** The first bound address. */
  readonly bound: Address
  /** The address that peers should use. */
  readonly advertised: Address
  /** Set if the port was chosen from a range. The member then looks for peers on every port of the range. */
  readonly portRange?: PortRange
  /** @internal Set if the handler had no `admit`, as happens when a wrapper of the transport passes its own handler. */
  readonly admitLate?: (admit: Admit) => void
}

/**
 * Cumulative counters. Byte counts cover packet payloads only, excluding headers, digests and streams.
 *
 * `packetsSent` counts packets accepted by the network or, with dskit's framing, by a writer. Packets dropped earlier
 * appear only in `drops`. `packetsReceived` counts packets passed to the handler.
 */
export interface TransportStats {
  readonly packetsSent: number
  readonly packetsReceived: number
  readonly packetBytesSent: number
  readonly packetBytesReceived: number
  readonly streamsOpened: number
  readonly streamsAccepted: number
  readonly drops: Readonly<Partial<Record<TransportDropReason, number>>>
  /** Additional counters by metric name. With dskit's framing, they use dskit's names. */
  readonly detail?: Readonly<Record<string, number>>
}

/**
 * Counts packets that were sent or received over a persistent stream instead of through the transport, so that its
 * statistics cover all packets.
 */
export interface CarriedPacketCounters {
  sent(sizeBytes: number): void
  received(sizeBytes: number): void
}

/** Options of one dial. */
export interface DialOptions {
  /** Connect timeout, after which the promise rejects with `DIAL_TIMEOUT`. */
  readonly timeoutMs: number
  /** Aborts the attempt. */
  readonly signal?: AbortSignal | undefined
}

/**
 * Carries packets and streams between addresses.
 *
 * A packet is delivered at most once, complete and unchanged. Packets may be reordered. A stream is ordered and
 * reliable until it closes. No method throws because of a peer: `send` drops and counts the packet, and `dial` rejects
 * with a {@link TransportError}.
 */
export interface Transport {
  /** Maximum size of an outgoing packet: 1400 bytes for UDP, 10 MiB for dskit's framing. */
  readonly packetBudgetBytes: number
  /**
   * Present if the transport opens a connection per packet. Members then send packets over persistent streams instead,
   * and count them here.
   */
  readonly carriedPackets?: CarriedPacketCounters
  /** @internal Whether all members run in this process, as in samples and tests. */
  readonly isInProcess?: boolean
  /**
   * Starts listening; may be called only once. Rejects with a {@link TransportError} (`ADDRESS_IN_USE`,
   * `ADDRESS_NOT_AVAILABLE`, …).
   */
  listen(handler: TransportHandler): Promise<Listening>
  /** Sends a packet. Do not modify it afterwards. */
  send(to: Address, packet: Uint8Array, lane: Lane): void
  /**
   * Opens a stream. Rejects with a {@link TransportError}: `DIAL_…`, `TLS_FAILED`, `ABORTED`, `INVALID_ADDRESS`,
   * `CLOSED`.
   */
  dial(to: Address, options: DialOptions): Promise<TransportStream>
  stats(): TransportStats
  /**
   * Returns a counter that increases with every inbound packet, connection, chunk or end of stream. Before declaring a
   * peer dead, a caller can wait for it to stop increasing to be sure that all received data has been read.
   */
  activity?(): number
  /**
   * Returns whether received packets may need further event loop turns to be read, such as connections in an accept
   * queue.
   */
  hasBacklog?(): boolean
  /**
   * Stops listening and closes every stream and socket. Resolves when all are closed. A stream's peer gets an error
   * instead of an end if data is discarded.
   */
  close(): Promise<void>
}

/** Maximum number of drops reported to the handler per event loop turn. Further ones are only counted. */
const MAX_PENDING_DROP_NOTICES = 1024

/** The traffic counters of a transport. Drops are reported to the handler asynchronously, in a microtask. */
export class Counters {
  packetsSent = 0
  packetsReceived = 0
  packetBytesSent = 0
  packetBytesReceived = 0
  streamsOpened = 0
  streamsAccepted = 0
  /** See {@link Transport.activity}. */
  activity = 0
  // Invariant: `#drops` counts every drop. `#notices` holds the first `MAX_PENDING_DROP_NOTICES` of those not yet
  // reported, in order, and a report is scheduled whenever it is not empty.
  readonly #drops: Partial<Record<TransportDropReason, number>> = {}
  #notices: Parameters<TransportHandler['onDrop']>[] = []
  #handler: TransportHandler | undefined

  /** Sets the handler to which drops are reported. */
  reportTo(handler: TransportHandler | undefined): void {
    this.#handler = handler
  }

  sent(sizeBytes: number): void {
    this.packetsSent++
    this.packetBytesSent += sizeBytes
  }

  received(sizeBytes: number): void {
    this.packetsReceived++
    this.packetBytesReceived += sizeBytes
    this.activity++
  }

  dropped(...notice: Parameters<TransportHandler['onDrop']>): void {
    const [reason] = notice
    this.#drops[reason] = (this.#drops[reason] ?? 0) + 1
    if (this.#handler === undefined || this.#notices.length >= MAX_PENDING_DROP_NOTICES) return
    // Defer the report: drops often occur inside `send`, and handlers must not be called from within a transport
    // method.
    if (this.#notices.push(notice) === 1) queueMicrotask(() => this.#report())
  }

  stats(detail?: Readonly<Record<string, number>>): TransportStats {
    return {
      packetsSent: this.packetsSent,
      packetsReceived: this.packetsReceived,
      packetBytesSent: this.packetBytesSent,
      packetBytesReceived: this.packetBytesReceived,
      streamsOpened: this.streamsOpened,
      streamsAccepted: this.streamsAccepted,
      drops: { ...this.#drops },
      ...(detail === undefined ? {} : { detail }),
    }
  }

  #report(): void {
    const notices = this.#notices
    this.#notices = []
    for (const notice of notices) this.#handler?.onDrop(...notice)
  }
}

/** Maximum number of unsent bytes queued on one stream: twice the largest accepted state. */
export const MAX_STREAM_QUEUE_BYTES = 128 * 1024 * 1024

/** Maximum number of concurrent dials to one peer. Further ones are queued. */
export const MAX_DIALS_PER_PEER = 256
/** Maximum number of queued dials to one peer. Further ones fail with `DIAL_FAILED`. */
const MAX_WAITING_DIALS = 16_384

/** Limits the number of concurrent dials to each peer. */
export class DialBudget {
  readonly #schedule: Schedule
  // Invariant: a peer is listed only while 1 <= `inFlight` <= `MAX_DIALS_PER_PEER`. Dials wait only while it is at that
  // limit, and start in order. Each waiting dial has one timer and one abort listener.
  readonly #peers = new Map<Address, { inFlight: number; readonly waiting: Set<() => void> }>()

  constructor(schedule: Schedule) {
    this.#schedule = schedule
  }

  /**
   * Runs `dial` once fewer than {@link MAX_DIALS_PER_PEER} dials to `to` are in flight. The timeout and signal also
   * apply to the wait.
   */
  async within<T>(to: Address, options: DialOptions, dial: () => Promise<T>): Promise<T> {
    const peer = this.#peers.getOrInsertComputed(to, () => ({ inFlight: 0, waiting: new Set() }))
    if (peer.inFlight < MAX_DIALS_PER_PEER) peer.inFlight++
    else await this.#waitForSlot(to, options, peer.waiting)
    try {
      return await dial()
    } finally {
      const [next] = peer.waiting
      if (next) next()
      else if (--peer.inFlight === 0) this.#peers.delete(to)
    }
  }

  /** Queues a dial, and resolves when a finished dial hands over its slot. */
  #waitForSlot(to: Address, { timeoutMs, signal }: DialOptions, waiting: Set<() => void>): Promise<void> {
    return new Promise((resolve, reject) => {
      if (waiting.size >= MAX_WAITING_DIALS)
        throw new TransportError('DIAL_FAILED', `Too many dials to ${to} are queued: ${waiting.size}.`, to)
      if (signal?.aborted) throw dialAborted(to, signal)
      const end = (error?: TransportError): void => {
        waiting.delete(start)
        cancelTimer()
        signal?.removeEventListener('abort', onAbort)
        if (error) reject(error)
        else resolve()
      }
      const start = (): void => end()
      const onAbort = (): void => end(dialAborted(to, signal!))
      const cancelTimer = this.#schedule(timeoutMs, () => end(dialTimedOut(to, timeoutMs)))
      signal?.addEventListener('abort', onAbort, { once: true })
      waiting.add(start)
    })
  }
}

/** Throws {@link TransportError} `OPTION_INVALID` for text, a number or a `DataView`, whose copy has other bytes. */
export function assertBytes(bytes: Uint8Array, name: string): void {
  if (typeof bytes === 'object' && (bytes.length !== undefined || bytes instanceof ArrayBuffer)) return
  throw new TransportError('OPTION_INVALID', `${name} must be a Uint8Array: convert text with Buffer.from(text).`)
}

/**
 * Throws {@link TransportError} with all problems: `OPTION_UNKNOWN` if an option does not exist, otherwise
 * `OPTION_INVALID`.
 */
export function checkOptions<Options extends object>(options: Options, checks: Checks<Options>): void {
  assertOptions(
    options,
    checks,
    (message, problems) =>
      new TransportError(problems.some(isUnknownOption) ? 'OPTION_UNKNOWN' : 'OPTION_INVALID', message),
  )
}
