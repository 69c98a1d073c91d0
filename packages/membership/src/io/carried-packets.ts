/** Sends packets over persistent connections when the transport would otherwise open a connection per packet. */
import type { Address, CarriedPacketCounters, Lane, Transport } from '@hearsay/transport'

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

/** The member operations that {@link CarriedPackets} depends on. */
export interface CarryingMember {
  readonly transport: Transport
  readonly probeTimeoutMs: number
  memberCount(): number
  /**
   * Returns the name of the live member at an address, or `undefined` if packets to that address must use the
   * transport.
   */
  recipientAt(address: Address): string | undefined
  onPacket(from: Address, packet: Uint8Array): void
}

/** Addresses cached as reachable. Above the limit, the cache is cleared and addresses are verified again. */
export const MAX_PROVEN_ADDRESSES = 4096

/** Connects a carrier to a member, and adds the carried packets to the transport's counters. */
export class CarriedPackets implements PacketEndpoint {
  readonly probeTimeoutMs: number
  readonly #carrier: PacketCarrier
  readonly #member: CarryingMember
  readonly #counters: CarriedPacketCounters
  /** Addresses verified by an ack. */
  readonly #proven = new Set<Address>()

  constructor(carrier: PacketCarrier, member: CarryingMember, counters: CarriedPacketCounters) {
    this.probeTimeoutMs = member.probeTimeoutMs
    this.#carrier = carrier
    this.#member = member
    this.#counters = counters
  }

  /** Offers a packet to the carrier and returns whether it was accepted. */
  trySend(to: Address, packet: Uint8Array, lane: Lane, isPing: boolean): boolean {
    // A connection opened by the peer does not verify its advertised address. If that address is unreachable, probes
    // must fail so that the problem is reported.
    if (isPing && !this.#proven.has(to)) return false
    // The transport drops and counts a packet that exceeds its budget.
    if (packet.length > this.#member.transport.packetBudgetBytes) return false
    const name = this.#member.recipientAt(to)
    if (name === undefined || !this.#carrier.send(name, to, packet, lane)) return false
    this.#counters.sent(packet.length)
    return true
  }

  /** Marks an address as verified after an ack arrived from it. */
  answered(from: Address): void {
    if (this.#proven.size >= MAX_PROVEN_ADDRESSES) this.#proven.clear()
    this.#proven.add(from)
  }

  memberCount(): number {
    return this.#member.memberCount()
  }

  receive(from: Address, packet: Uint8Array): void {
    this.#counters.received(packet.length)
    this.#member.onPacket(from, packet)
  }

  resend(to: Address, packet: Uint8Array): void {
    this.#member.transport.send(to, packet, 'probe')
  }
}
