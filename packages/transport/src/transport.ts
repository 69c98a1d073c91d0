/**
 * The interface of every transport: unreliable packets and reliable streams between addresses. Below it is what all
 * implementations share: counters, the bound on dials, and checks of options.
 */
import { isIPv4, isIPv6, SocketAddress } from 'node:net'
import { assertOptions, type Checks, isUnknownOption } from '@hearsay/runtime/internal'
import { dialAborted, dialTimedOut, TransportError } from './errors.ts'
import type { Schedule } from './system.ts'

/** `ip:port`, with brackets around IPv6: `10.0.0.1:7946`, `[2001:db8::1]:7946`. Compared as strings, in canonical form. */
export type Address = string

/** The parts of an {@link Address}. `ip` is in canonical form, without brackets. */
export interface AddressParts {
  readonly ip: string
  readonly port: number
  readonly family: 4 | 6
}

/** Longest address. IPv6 with a zone, brackets and a port is far shorter. */
const MAX_ADDRESS_CHARS = 128

/**
 * The canonical form of an IP address: IPv6 as in RFC 5952, and `::ffff:10.0.0.1` as IPv4. Undefined for anything else, such as a
 * host name.
 */
export function canonicalIp(text: string): string | undefined {
  if (text.length > MAX_ADDRESS_CHARS) return undefined
  if (isIPv4(text)) return text
  if (!isIPv6(text)) return undefined
  const [bare = '', zone] = text.split('%')
  const ip = new SocketAddress({ address: bare, family: 'ipv6' }).address
  const mapped = ip.startsWith('::ffff:') ? ip.slice(7) : ''
  if (isIPv4(mapped)) return mapped
  return zone === undefined ? ip : `${ip}%${zone}`
}

/** `ip:port`, with brackets around IPv6. */
export function formatAddress(ip: string, port: number): Address {
  return ip.includes(':') ? `[${ip}]:${port}` : `${ip}:${port}`
}

/** The parts of `10.0.0.1:7946` or `[2001:db8::1]:7946`. Undefined for anything else. */
export function parseAddress(text: Address): AddressParts | undefined {
  if (text.length > MAX_ADDRESS_CHARS) return undefined
  const match = /^(?:\[([^\]]+)\]|([^:[\]]+)):(\d{1,5})$/.exec(text)
  if (match === null) return undefined
  const port = Number(match[3])
  const ip = canonicalIp(match[1] ?? match[2] ?? '')
  if (ip === undefined || port > 65535) return undefined
  // Brackets are needed for IPv6, and not allowed for IPv4.
  if ((match[1] !== undefined) !== isIPv6(match[1] ?? match[2] ?? '')) return undefined
  return { ip, port, family: isIPv4(ip) ? 4 : 6 }
}

/** Whether this is an IP address with a port that is not 0. */
export function isDialable(address: Address): boolean {
  return (parseAddress(address)?.port ?? 0) > 0
}

/** `probe` is for pings and their answers, which never wait behind `gossip`, which is everything else. */
export type Lane = 'probe' | 'gossip'

/** Why a transport dropped something. Counted by reason, and reported to {@link TransportHandler.onDrop}. */
export type TransportDropReason =
  | 'queue-full' // too much is waiting for that peer or lane
  | 'send-failed' // the operating system refused it: unreachable, message too long
  | 'no-writer' // dskit framing: no writer was free within acquireWriterTimeoutMs
  | 'dial-failed'
  | 'write-failed'
  | 'digest-mismatch' // dskit framing: the MD5 digest is wrong
  | 'frame-malformed' // dskit framing: address or digest missing, unknown first byte
  | 'packet-too-large'
  | 'receive-timeout' // a peer sends too slowly
  | 'too-many-connections'
  | 'not-allowed' // from an address that `allows` refuses
  | 'tls-failed' // a handshake failed; without a peer: changed certificate files cannot be used
  | 'closed'

/**
 * Gets what arrives. The methods are called one at a time, never from inside a method of the transport, nor before `listen` has
 * resolved or after `close` has. They must not throw.
 */
export interface TransportHandler {
  /** A packet arrived. The handler may keep and change `bytes`. */
  onPacket(from: Address, bytes: Uint8Array): void
  /** A peer has dialled. The stream is destroyed unless the handler calls `stream.receive` at once. */
  onStream(stream: TransportStream): void
  /** A packet or connection was dropped, in either direction. */
  onDrop(reason: TransportDropReason, peer: Address | undefined, detail: string): void
}

/** Gets what arrives on a stream. */
export interface StreamHandler {
  /** The handler may keep `chunk`. */
  onData(chunk: Uint8Array): void
  /** The peer has finished sending. The stream can still be written to. */
  onEnd(): void
  /** Called exactly once, and last. `error` is set unless both sides had finished. */
  onClose(error?: Error): void
}

/** An ordered, reliable connection. */
export interface TransportStream {
  readonly remote: Address
  /** Starts to read. A second call throws `ALREADY_STARTED`. */
  receive(handler: StreamHandler): void
  /** Queues bytes for sending. They must not be changed afterwards. Ignored on a closed stream. */
  write(bytes: Uint8Array): void
  /** Finishes sending once the queue is empty. */
  end(): void
  /** Closes at once and drops what is queued. */
  destroy(): void
  /**
   * Says that the stream is to stay open, unlike one for a single exchange. A transport that closes connections when there are too many
   * counts it apart from the others.
   */
  keepOpen?(): void
}

/** Consecutive ports. */
export interface PortRange {
  /** The lowest port, at least 1. */
  readonly first: number
  /** The highest port, which is included. */
  readonly last: number
}

/** The addresses of an open transport. */
export interface Listening {
  /** The first bound address. */
  readonly bound: Address
  /** The address that peers should use. */
  readonly advertised: Address
  /** Set if the port was taken from a range. A member then looks for others on all of its ports. */
  readonly portRange?: PortRange
}

/**
 * Counters since the start. Sizes are those of payloads, without headers, digests and streams.
 *
 * `packetsSent` counts packets that the network, or a writer of dskit's framing, has accepted. Packets that were dropped before are
 * only in `drops`. `packetsReceived` counts packets given to the handler.
 */
export interface TransportStats {
  readonly packetsSent: number
  readonly packetsReceived: number
  readonly packetBytesSent: number
  readonly packetBytesReceived: number
  readonly streamsOpened: number
  readonly streamsAccepted: number
  readonly drops: Readonly<Partial<Record<TransportDropReason, number>>>
  /** Further counters by metric name. With dskit's framing they are dskit's own. */
  readonly detail?: Readonly<Record<string, number>>
}

/** Counts packets that bypassed a transport on one of its open streams, so that its statistics cover all packets. */
export interface CarriedPacketCounters {
  sent(sizeBytes: number): void
  received(sizeBytes: number): void
}

/** Options of one dial. */
export interface DialOptions {
  /** Until connected, or the promise rejects with code `DIAL_TIMEOUT`. */
  readonly timeoutMs: number
  /** Gives up the attempt when it aborts. */
  readonly signal?: AbortSignal | undefined
}

/**
 * Packets and streams between addresses.
 *
 * A packet arrives complete, once and unchanged, or not at all. Packets may change their order. A stream is ordered and reliable
 * until it closes. No method throws because of a peer: `send` drops and counts, and `dial` rejects with a {@link TransportError}.
 */
export interface Transport {
  /** The largest packet that should be sent: 1400 bytes for UDP, 10 MiB for dskit's framing. */
  readonly packetBudgetBytes: number
  /** Present if each packet costs a connection. Members then carry packets on streams that stay open, and count them here. */
  readonly carriedPackets?: CarriedPacketCounters
  /** Starts to listen, once. Rejects with a {@link TransportError} (`ADDRESS_IN_USE`, `ADDRESS_NOT_AVAILABLE`, …). */
  listen(handler: TransportHandler): Promise<Listening>
  /** Sends a packet. Its bytes must not be changed afterwards. */
  send(to: Address, packet: Uint8Array, lane: Lane): void
  /** Opens a stream. Rejects with a {@link TransportError}: `DIAL_…`, `TLS_FAILED`, `ABORTED`, `INVALID_ADDRESS`, `CLOSED`. */
  dial(to: Address, options: DialOptions): Promise<TransportStream>
  stats(): TransportStats
  /**
   * A number that grows with everything that arrives: a packet, a connection, bytes, an end. Before a caller takes a peer for dead, it
   * can wait until this number stops to grow, so that everything has been read.
   */
  activity?(): number
  /** Whether packets may have arrived that take further turns of the event loop to read, such as connections in an accept queue. */
  hasBacklog?(): boolean
  /** Stops listening and closes every stream and socket. Resolves when all are closed. */
  close(): Promise<void>
}

/** Drops of one turn of the event loop that are reported. Further ones are only counted. */
const MAX_PENDING_DROP_NOTICES = 1024

/** Counts what a transport does. Drops are reported to the handler after the current call stack. */
export class Counters {
  packetsSent = 0
  packetsReceived = 0
  packetBytesSent = 0
  packetBytesReceived = 0
  streamsOpened = 0
  streamsAccepted = 0
  /** See {@link Transport.activity}. */
  activity = 0
  readonly #drops: Partial<Record<TransportDropReason, number>> = {}
  #notices: Parameters<TransportHandler['onDrop']>[] = []
  #handler: TransportHandler | undefined

  /** Sets who gets drops from now on. */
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

  dropped(reason: TransportDropReason, peer: Address | undefined, detail: string): void {
    this.#drops[reason] = (this.#drops[reason] ?? 0) + 1
    if (this.#handler === undefined || this.#notices.length >= MAX_PENDING_DROP_NOTICES) return
    // Drops often happen inside `send`, and a handler is never called from inside a method.
    if (this.#notices.push([reason, peer, detail]) === 1) queueMicrotask(() => this.#report())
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

/** Unsent bytes of one stream: twice the largest state that is accepted. */
export const MAX_STREAM_QUEUE_BYTES = 128 * 1024 * 1024

/** Dials to one peer at the same time. Further ones wait for their turn. */
export const MAX_DIALS_PER_PEER = 256
/** Dials to one peer that may wait. Further ones are refused as `DIAL_FAILED`. */
const MAX_WAITING_DIALS = 16_384

/** Bounds the dials to each peer. */
export class DialBudget {
  readonly #schedule: Schedule
  readonly #peers = new Map<Address, { underWay: number; readonly waiting: Set<() => void> }>()

  constructor(schedule: Schedule) {
    this.#schedule = schedule
  }

  /** Runs `dial` when fewer than {@link MAX_DIALS_PER_PEER} are under way to `to`. Waiting has the same limits as the dial itself. */
  async within<T>(to: Address, options: DialOptions, dial: () => Promise<T>): Promise<T> {
    const peer = this.#peers.get(to) ?? { underWay: 0, waiting: new Set() }
    this.#peers.set(to, peer)
    if (peer.underWay < MAX_DIALS_PER_PEER) peer.underWay++
    else await this.#turn(to, options, peer.waiting)
    try {
      return await dial()
    } finally {
      const [next] = peer.waiting
      if (next) next()
      else if (--peer.underWay === 0) this.#peers.delete(to)
    }
  }

  /** Resolves when a dial that has ended leaves its place to this one. */
  #turn(to: Address, { timeoutMs, signal }: DialOptions, waiting: Set<() => void>): Promise<void> {
    return new Promise((resolve, reject) => {
      if (waiting.size >= MAX_WAITING_DIALS)
        throw new TransportError('DIAL_FAILED', `${waiting.size} dials to ${to} are waiting already.`, to)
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

/** Throws {@link TransportError} with all problems: `OPTION_UNKNOWN` if an option does not exist, otherwise `OPTION_INVALID`. */
export function checkOptions<Options extends object>(options: Options, checks: Checks<Options>): void {
  assertOptions(
    options,
    checks,
    (message, problems) =>
      new TransportError(problems.some(isUnknownOption) ? 'OPTION_UNKNOWN' : 'OPTION_INVALID', message),
  )
}
