/** Sends packets over persistent connections when the transport would otherwise open a connection per packet. */
import type { Address, Lane, Transport } from '@hearsay/transport'

/** Sends packets over persistent connections. `@hearsay/messaging` provides an implementation. */
export interface PacketCarrier {
  /**
   * Returns false to let the transport send the packet instead. `packet` is already labelled and encrypted, and is
   * never modified.
   */
  send(member: string, to: Address, packet: Uint8Array, lane: Lane): boolean
}

/** The membership operations available to a {@link PacketCarrier}. */
export interface PacketEndpoint {
  /** Timeout for the ack of a ping. */
  readonly probeTimeoutMs: number
  /** The number of live members, including the local one. */
  memberCount(): number
  /** Delivers a packet that arrived on a connection. Membership may retain and modify `packet`. */
  receive(from: Address, packet: Uint8Array): void
  /** Resends a probe-lane packet through the transport. */
  resend(to: Address, packet: Uint8Array): void
}

/** Addresses cached as reachable. Above the limit, the cache is cleared and addresses are verified again. */
export const MAX_PROVEN_ADDRESSES = 4096

/** Decides which outbound packets to offer to a carrier, and adds the carried ones to the transport's counters. */
export class CarriedPackets {
  readonly #carrier: PacketCarrier
  readonly #transport: Transport
  readonly #recipientAt: (address: Address) => string | undefined
  // Invariant: there are at most `MAX_PROVEN_ADDRESSES`, including the latest.
  /** Addresses verified by an ack. */
  readonly #proven = new Set<Address>()

  /**
   * `recipientAt` returns the name of the live member at an address, or `undefined` if packets to that address must use
   * the transport.
   */
  constructor(carrier: PacketCarrier, transport: Transport, recipientAt: (address: Address) => string | undefined) {
    this.#carrier = carrier
    this.#transport = transport
    this.#recipientAt = recipientAt
  }

  /** Offers a packet to the carrier and returns whether it was accepted. */
  trySend(to: Address, packet: Uint8Array, lane: Lane, isPing: boolean): boolean {
    // A connection opened by the peer does not verify its advertised address. If that address is unreachable, probes
    // must fail so that the problem is reported.
    if (isPing && !this.#proven.has(to)) return false
    // The transport drops and counts a packet that exceeds its budget.
    if (packet.length > this.#transport.packetBudgetBytes) return false
    const name = this.#recipientAt(to)
    if (name === undefined || !this.#carrier.send(name, to, packet, lane)) return false
    this.#transport.carriedPackets?.sent(packet.length)
    return true
  }

  /** Marks an address as verified after an ack arrived from it. */
  answered(from: Address): void {
    if (this.#proven.size >= MAX_PROVEN_ADDRESSES) this.#proven.clear()
    this.#proven.add(from)
  }
}
