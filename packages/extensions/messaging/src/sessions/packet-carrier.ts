/**
 * Carries membership packets on open connections when the transport would open a connection for each packet. A
 * connection can fail silently, so the transport remains the fallback: it sends every packet that no healthy connection
 * can carry immediately, and a copy of every probe or ack that is not acknowledged in time.
 */
import type { Lane } from '@hearsay/transport'
import type { MessagingSystem } from '../system.ts'
import type { Counters, PacketFallback } from '../telemetry/metrics.ts'
import type { Call } from './call.ts'
import type { Connections } from './connections.ts'
import type { PacketEndpoint } from './host.ts'
import type { ConnectionsInput } from './inputs-effects.ts'

/** The largest cluster in which connections are opened solely to carry membership packets. */
export const MAX_FULLY_CONNECTED_MEMBERS = 33
/** Minimum time between attempts to open a connection for packets to one member. */
export const REDIAL_MS = 10_000
/** Minimum time between dials to a member that declined to carry packets. It may be replaced by a newer program. */
export const REDIAL_UNSUPPORTED_MS = 600_000
/**
 * Fraction of the probe timeout after which an unacknowledged probe or ack is resent. Both can be resent within one
 * probe.
 */
const RESEND_SHARE = 0.5

/** The interface that the carrier uses to reach the connections. */
export interface CarrierConnections {
  /** The name of the local member. */
  readonly name: string
  readonly system: MessagingSystem
  readonly counters: Counters
  readonly machine: Pick<Connections<Call>, 'packetFallback' | 'isDialling'>
  readonly driver: { input(input: ConnectionsInput<Call>): void }
}

export class PacketCarrier {
  readonly #connections: CarrierConnections
  readonly #endpoint: PacketEndpoint
  /** The earliest time of the next attempt to connect, for live members that were dialled. */
  readonly #dialAtMs = new Map<string, number>()
  #isClosed = false

  constructor(connections: CarrierConnections, endpoint: PacketEndpoint) {
    this.#connections = connections
    this.#endpoint = endpoint
  }

  /** Returns false to leave the packet to the transport. */
  send(member: string, to: string, packet: Uint8Array, lane: Lane): boolean {
    if (this.#isClosed) return false
    const { system, counters, machine, driver } = this.#connections
    const reason = machine.packetFallback(member, to, packet.length, system.now())
    if (reason !== undefined) {
      counters.packetFallback(reason)
      if (reason === 'no-connection') this.#dialIfDue(member)
      return false
    }
    counters.packetsSent++
    // Gossip is never resent: it is already redundant, and an unreliable application message must not arrive twice.
    const call = lane === 'probe' ? this.#resendUnlessAcknowledged(to, packet) : undefined
    driver.input({ kind: 'packet', member, packet, call })
    return true
  }

  /** Handles a packet from the address `from`. `packet` is borrowed: valid only during the call. */
  receive(from: string, packet: Uint8Array): void {
    this.#connections.counters.packetsReceived++
    this.#endpoint.receive(from, new Uint8Array(packet))
  }

  /** Delays the next dial to a member that supports only the memberlist protocol. */
  unsupported(member: string): void {
    if (this.#dialAtMs.has(member)) this.#dialAtMs.set(member, this.#connections.system.now() + REDIAL_UNSUPPORTED_MS)
  }

  /** Clears the redial delay of a member that has joined, failed or left. */
  forget(member: string): void {
    this.#dialAtMs.delete(member)
  }

  close(): void {
    this.#isClosed = true
  }

  #dialIfDue(member: string): void {
    const { name, system, machine, driver } = this.#connections
    // Only the member with the smaller name dials, to avoid duplicate connections. One connection carries packets in
    // both directions.
    if (member < name || this.#endpoint.memberCount() > MAX_FULLY_CONNECTED_MEMBERS) return
    const now = system.now()
    if (now < (this.#dialAtMs.get(member) ?? now)) return
    // The packet needs no connection, so a member that is busy connecting leaves the dial to a later packet.
    if (machine.isDialling) return
    this.#dialAtMs.set(member, now + REDIAL_MS)
    driver.input({ kind: 'open', member })
  }

  /** A call that resends a packet through the transport when the connection is lost, or its acknowledgement is late. */
  #resendUnlessAcknowledged(to: string, packet: Uint8Array): Call {
    const { system, counters } = this.#connections
    let isSettled = false
    const settle = (): void => {
      isSettled = true
      disarm()
    }
    const resend = (reason: PacketFallback): void => {
      if (isSettled) return
      settle()
      if (this.#isClosed) return
      counters.packetFallback(reason)
      this.#endpoint.resend(to, packet) // mutant: resend-probe
    }
    // Defers the resend until after I/O, because timers run first and the acknowledgement may be unread in the socket
    // buffer.
    const disarm = system.arm(RESEND_SHARE * this.#endpoint.probeTimeoutMs, () =>
      system.afterIo(() => resend('unacknowledged')),
    )
    return { resolve: settle, reject: () => resend('connection-lost') }
  }
}
