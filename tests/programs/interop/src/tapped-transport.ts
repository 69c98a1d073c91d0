/** A transport that records traffic, can drop the packets of individual peers, and can be disconnected. */
import {
  type Address,
  type DialOptions,
  type Lane,
  type Listening,
  type Transport,
  TransportError,
  type TransportHandler,
  type TransportStats,
  type TransportStream,
} from '@hearsay/transport'
import { decodePacket, type PacketMessage } from '@hearsay/wire'

/** Wraps a real transport and records its packets. Streams are affected only while it is cut off. */
export class TappedTransport implements Transport {
  /** Received and sent packets, including dropped ones. */
  readonly received: Uint8Array[] = []
  readonly sent: Uint8Array[] = []
  readonly #inner: Transport
  readonly #receivers: Address[] = []
  readonly #mute = new Set<Address>()
  #isCutOff = false
  /** Packets that were lost on purpose, both ways. */
  lost = 0

  constructor(inner: Transport) {
    this.#inner = inner
  }

  get packetBudgetBytes(): number {
    return this.#inner.packetBudgetBytes
  }

  /** From now on no packet to or from this address gets through. */
  mute(peer: Address): void {
    this.#mute.add(peer)
  }

  /** Sets whether all packets and new streams are blocked, in both directions. */
  cutOff(isCutOff: boolean): void {
    this.#isCutOff = isCutOff
  }

  /** Returns the messages sent to an address. Works only without labels and encryption. */
  messagesTo(peer: Address): PacketMessage[] {
    return this.sent.flatMap((packet, at) => (this.#receivers[at] === peer ? decodePacket(packet).messages : []))
  }

  listen(handler: TransportHandler): Promise<Listening> {
    return this.#inner.listen({
      onPacket: (from, bytes) => {
        this.received.push(bytes.slice())
        if (!this.#loses(from)) handler.onPacket(from, bytes)
      },
      onStream: (stream) => (this.#isCutOff ? stream.destroy() : handler.onStream(stream)),
      onDrop: (reason, peer, detail) => handler.onDrop(reason, peer, detail),
    })
  }

  send(to: Address, packet: Uint8Array, lane: Lane): void {
    this.sent.push(packet.slice())
    this.#receivers.push(to)
    if (!this.#loses(to)) this.#inner.send(to, packet, lane)
  }

  async dial(to: Address, options: DialOptions): Promise<TransportStream> {
    if (this.#isCutOff) throw new TransportError('DIAL_FAILED', 'cut off by the test', to)
    return this.#inner.dial(to, options)
  }

  stats(): TransportStats {
    return this.#inner.stats()
  }

  activity(): number {
    return this.#inner.activity?.() ?? 0
  }

  close(): Promise<void> {
    return this.#inner.close()
  }

  #loses(peer: Address): boolean {
    if (!this.#isCutOff && !this.#mute.has(peer)) return false
    this.lost++
    return true
  }
}
