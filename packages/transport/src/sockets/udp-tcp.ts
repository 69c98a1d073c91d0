/** The transport of memberlist: packets over UDP and streams over TCP, on one port. */
import { createSocket, type RemoteInfo, type Socket as UdpSocket } from 'node:dgram'
import { isIPv4, type Socket } from 'node:net'
import { type Checks, checkedLater, count, Fifo, OrderedMap } from '@hearsay/runtime/internal'
import { listenFailed, systemCode } from '../errors.ts'
import {
  type Address,
  type AddressParts,
  type Counters,
  formatAddress,
  type Lane,
  parseAddress,
  type Transport,
  type TransportStats,
} from '../transport.ts'
import { isWildcard } from './advertised-address.ts'
import { type BindOptions, bindChecks } from './bind-options.ts'
import { type BindSocket, type BoundSocket, SocketTransport } from './socket-transport.ts'

/** Options of {@link udpTcpTransport}. */
export interface UdpTcpOptions extends BindOptions {
  /**
   * Maximum size of an outgoing packet. Gossip packets are filled only up to the member's `packetSizeBytes`. Default
   * 1400, as in memberlist.
   */
  readonly packetBudgetBytes?: number | undefined
  /** Requested size of the UDP receive buffer. It is halved until the operating system accepts it. Default 2 MiB. */
  readonly receiveBufferBytes?: number | undefined
}

/** The default of `packetBudgetBytes` for UDP. */
export const defaultUdpBudgetBytes = 1400

const optionChecks: Checks<UdpTcpOptions> = {
  ...bindChecks,
  packetBudgetBytes: checkedLater,
  receiveBufferBytes: count(1),
}

/**
 * Creates a {@link Transport} that sends packets over UDP and streams over TCP, on the same port. Throws a
 * {@link TransportError} with code `INVALID_ADDRESS`, `OPTION_UNKNOWN` or `OPTION_INVALID`; `listen` reports other
 * errors.
 */
export function udpTcpTransport(options: UdpTcpOptions = {}): Transport {
  return new UdpTcpTransport(options)
}

class UdpTcpTransport extends SocketTransport {
  readonly packetBudgetBytes: number
  protected readonly metrics = { outgoing_stream_errors_total: 0, accept_errors_total: 0, socket_errors_total: 0 }
  readonly #wantedBufferBytes: number
  #receiveBufferBytes = 0
  // Invariant: a sender is set exactly if a bound socket reaches its family.
  /** The sender for each address family, which uses its first bound socket, preferring the allowed networks. */
  #ipv4: DatagramSender | undefined
  #ipv6: DatagramSender | undefined

  constructor(options: UdpTcpOptions) {
    super(options, optionChecks)
    this.packetBudgetBytes = options.packetBudgetBytes ?? defaultUdpBudgetBytes
    this.#wantedBufferBytes = options.receiveBufferBytes ?? 2 * 1024 * 1024
  }

  stats(): TransportStats {
    return this.counters.stats({
      ...this.metrics,
      receive_buffer_bytes: this.#receiveBufferBytes,
      open_connections: this.connections.size,
      stream_bytes_sent_total: this.connections.bytesWritten,
      stream_bytes_received_total: this.connections.bytesRead,
    })
  }

  protected sendPacket(to: Address, packet: Uint8Array, lane: Lane): void {
    // Both senders drop packets with an invalid address, so a prefix check is enough to choose one.
    const sender = to.startsWith('[') && !to.startsWith('[::ffff:') ? this.#ipv6 : this.#ipv4
    if (sender !== undefined) sender.send(to, packet, lane)
    else this.counters.dropped('send-failed', to, 'no address of this family is bound')
  }

  protected finishSending(): void {
    this.#ipv4?.close()
    if (this.#ipv6 !== this.#ipv4) this.#ipv6?.close()
  }

  protected override bindMore(ip: string, ipv6Only: boolean): BindSocket[] {
    return [(port) => bindUdp(ip, port, ipv6Only)]
  }

  protected override bound(sockets: readonly BoundSocket[]): void {
    this.#ipv4 = undefined
    this.#ipv6 = undefined
    const rank = ({ ip }: BoundUdp): number => (this.sources?.isAllowedSource(ip) === false && !isWildcard(ip) ? 1 : 0)
    for (const { udp, reachesIpv4, reachesIpv6 } of sockets.filter(isUdp).sort((a, b) => rank(a) - rank(b))) {
      udp.on('error', () => this.metrics.socket_errors_total++)
      udp.on('message', (packet, remote) => this.#packet(packet, remote))
      this.#receiveBufferBytes = enlargeReceiveBuffer(udp, this.#wantedBufferBytes)
      enlargeSendBuffer(udp)
      const sender = new DatagramSender(udp, this.counters)
      if (reachesIpv4) this.#ipv4 ??= sender
      if (reachesIpv6) this.#ipv6 ??= sender
    }
  }

  protected accepted(socket: Socket, remote: Address): void {
    this.connections.track(socket)
    this.emitStream({ socket, raw: socket }, remote)
  }

  #packet(packet: Uint8Array, { address, port }: RemoteInfo): void {
    const { handler } = this
    const from = handler && this.allowed(address, port, 'packets')
    if (from === undefined) return
    if (packet.length === 0) return this.counters.dropped('frame-malformed', from, 'an empty datagram')
    this.counters.received(packet.length)
    handler?.onPacket(from, packet)
  }
}

/** A bound UDP socket, and the address families that it can send to. */
interface BoundUdp extends BoundSocket {
  readonly udp: UdpSocket
  readonly ip: string
  readonly reachesIpv4: boolean
  readonly reachesIpv6: boolean
}

const isUdp = (socket: BoundSocket): socket is BoundUdp => 'udp' in socket

/** Binds a UDP socket to `ip:port`. With `ipv6Only`, `::` excludes IPv4. Rejects with a {@link TransportError}. */
function bindUdp(ip: string, port: number, ipv6Only: boolean): Promise<BoundUdp> {
  const type = isIPv4(ip) ? 'udp4' : 'udp6'
  // Skip DNS, since all hosts are IP addresses. An IPv6 socket reaches IPv4 peers through mapped addresses.
  const lookup = (host: string, _family: unknown, found: (error: null, ip: string) => void) =>
    found(null, type === 'udp6' && isIPv4(host) ? `::ffff:${host}` : host)
  const udp = createSocket({ type, ipv6Only, lookup: lookup as never })
  return new Promise((resolve, reject) => {
    const fail = (error: Error) => {
      udp.close()
      reject(listenFailed(error, 'UDP', formatAddress(ip, port)))
    }
    udp.once('error', fail)
    udp.bind({ address: ip, port, exclusive: true }, () => {
      udp.off('error', fail)
      resolve({
        udp,
        ip,
        port: udp.address().port,
        reachesIpv4: type === 'udp4' || (ip === '::' && !ipv6Only),
        reachesIpv6: type === 'udp6',
        close: () => new Promise((closed) => udp.close(() => closed())),
      })
    })
  })
}

/**
 * Sets the receive buffer size, halving it until the operating system accepts it. Returns the actual size, which Linux
 * may cap.
 */
function enlargeReceiveBuffer(socket: UdpSocket, wantedBytes: number): number {
  for (let sizeBytes = wantedBytes; sizeBytes >= 1; sizeBytes = Math.floor(sizeBytes / 2)) {
    try {
      socket.setRecvBufferSize(sizeBytes)
      break
    } catch {
      // The size was rejected, so retry with half of it.
    }
  }
  return socket.getRecvBufferSize()
}

/** macOS refuses a datagram that is larger than the send buffer, whose default size is 9,216 bytes. */
function enlargeSendBuffer(socket: UdpSocket): void {
  try {
    if (socket.getSendBufferSize() < MIN_SEND_BUFFER_BYTES) socket.setSendBufferSize(MIN_SEND_BUFFER_BYTES)
  } catch {
    // Packets of the default size still fit, and a refused one is counted as `send-failed`.
  }
}

const MIN_SEND_BUFFER_BYTES = 64 * 1024

/** The largest payload of a UDP datagram over IPv4. */
export const MAX_DATAGRAM_BYTES = 65507

export const datagramSenderLimits = {
  /** Maximum number of gossip packets queued for the socket. */
  maxWaitingPackets: 1024,
  /** Maximum number of queued gossip packets for one peer. */
  maxWaitingPacketsPerPeer: 64,
  /** Maximum total size of the queued gossip packets. */
  maxWaitingBytes: 8 * 1024 * 1024,
  /** Length of the socket's send queue at which probe packets are dropped. */
  maxQueuedProbes: 256,
}

/** Maximum number of peers whose parsed addresses are cached. The oldest is evicted first. */
const MAX_KNOWN_PEERS = 8192

/** The methods of a `dgram.Socket` that are used. */
export interface DatagramSocket {
  send(packet: Uint8Array, port: number, ip: string, onSettled: (error: Error | null) => void): void
  /** Returns the number of datagrams in the socket's send queue. Deno's sockets do not have this method. */
  getSendQueueCount?(): number
}

/**
 * Sends datagrams, with priority for probes. The kernel usually accepts a datagram immediately; otherwise it waits in
 * the socket's send queue. Gossip is held in a separate queue until the socket's is empty, so that probes are not
 * delayed by a gossip backlog.
 */
export class DatagramSender {
  readonly #socket: DatagramSocket
  readonly #counters: Counters
  readonly #limits: typeof datagramSenderLimits
  readonly #peers = new OrderedMap<Address, Peer>()
  // Invariant: each packet is written once, dropped once, or in `#waiting`. Gossip is written in order.
  // Invariant: `#waitingBytes` and each peer's `waiting` count the packets in `#waiting`, and are within `#limits`.
  // Invariant: `#waiting` is empty unless `#unsettled` > 0, so a callback will drain it.
  readonly #waiting = new Fifo<{ readonly peer: Peer; readonly packet: Uint8Array }>()
  #waitingBytes = 0
  /** Datagrams whose `onSettled` has not been called. */
  #unsettled = 0

  constructor(socket: DatagramSocket, counters: Counters, limits = datagramSenderLimits) {
    this.#socket = socket
    this.#counters = counters
    this.#limits = limits
  }

  /** Sends or queues a datagram, or counts it as dropped. Never throws. */
  send(to: Address, packet: Uint8Array, lane: Lane): void {
    const peer = this.#peers.get(to) ?? this.#addPeer(to)
    if (peer === undefined) this.#counters.dropped('send-failed', to, 'not an IP address with a port')
    else if (packet.length > MAX_DATAGRAM_BYTES)
      this.#counters.dropped('packet-too-large', to, `the packet is too large for a datagram: ${packet.length} bytes`)
    else this.#sendTo(peer, packet, lane)
  }

  /** Drops all queued gossip packets. */
  close(): void {
    while (this.#waiting.length > 0)
      this.#counters.dropped('closed', this.#dequeue().peer.address, 'the transport closed')
  }

  #sendTo(peer: Peer, packet: Uint8Array, lane: Lane): void {
    const queued = this.#queued()
    if (lane === 'probe') {
      if (queued < this.#limits.maxQueuedProbes) this.#write(peer, packet)
      else this.#counters.dropped('queue-full', peer.address, `${queued} packets are queued for the socket`)
    } else if (queued === 0 && this.#waiting.length === 0) {
      this.#write(peer, packet)
    } else {
      this.#wait(peer, packet)
    }
  }

  #queued(): number {
    return this.#socket.getSendQueueCount?.() ?? this.#unsettled
  }

  #addPeer(to: Address): Peer | undefined {
    const parts = parseAddress(to)
    if (parts === undefined || parts.port === 0) return undefined
    if (this.#peers.size >= MAX_KNOWN_PEERS) this.#peers.delete(this.#peers.oldest![0])
    // Allocate one callback per peer instead of one per packet.
    const peer: Peer = { address: to, parts, waiting: 0, onSettled: (error) => this.#settled(peer, error) }
    this.#peers.set(to, peer)
    return peer
  }

  #write(peer: Peer, packet: Uint8Array): void {
    this.#counters.sent(packet.length)
    this.#unsettled++
    this.#socket.send(packet, peer.parts.port, peer.parts.ip, peer.onSettled)
  }

  #wait(peer: Peer, packet: Uint8Array): void {
    const { maxWaitingPackets, maxWaitingPacketsPerPeer, maxWaitingBytes } = this.#limits
    if (
      this.#waiting.length >= maxWaitingPackets ||
      peer.waiting >= maxWaitingPacketsPerPeer ||
      this.#waitingBytes + packet.length > maxWaitingBytes
    ) {
      this.#counters.dropped('queue-full', peer.address, `${this.#waiting.length} packets are queued for the socket`)
    } else {
      peer.waiting++
      this.#waitingBytes += packet.length
      this.#waiting.push({ peer, packet })
    }
  }

  #settled(peer: Peer, error: Error | null): void {
    this.#unsettled--
    if (error) this.#counters.dropped('send-failed', peer.address, systemCode(error))
    while (this.#waiting.length > 0 && this.#queued() === 0) {
      const next = this.#dequeue()
      this.#write(next.peer, next.packet)
    }
  }

  #dequeue(): { readonly peer: Peer; readonly packet: Uint8Array } {
    const next = this.#waiting.shift()!
    next.peer.waiting--
    this.#waitingBytes -= next.packet.length
    return next
  }
}

interface Peer {
  readonly address: Address
  readonly parts: AddressParts
  waiting: number
  readonly onSettled: (error: Error | null) => void
}
