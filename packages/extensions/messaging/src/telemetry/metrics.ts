/** The counters of messaging. */
import type { MessagingErrorCode } from '../errors.ts'
import { type RequestMetrics, RequestsByName } from './request-metrics.ts'

/**
 * A live member that this one cannot connect to directly, although a third member has reached both, or whose link drops
 * large packets.
 */
export interface BrokenLink {
  readonly member: string
  /** The member that relays the connection, or `undefined` while none is open. */
  readonly relay: string | undefined
  /** Set if connections open, but stall at their first large packet (a path MTU black hole). */
  readonly dropsLargePackets?: true
}

/** Gauges, and counters since startup. */
export interface MessagingMetrics {
  readonly openConnections: number
  /** The streams that this member has opened or accepted, and that still have a connection. */
  readonly openStreams: number
  readonly messagesSent: number
  readonly messagesReceived: number
  /** Requests sent, including notifications. */
  readonly requestsSent: number
  readonly requestsReceived: number
  /** Messages that this member published to topics, with or without subscribers. */
  readonly topicMessagesPublished: number
  /** Calls of the listeners of local subscriptions. */
  readonly topicMessagesDelivered: number
  /** Number of times that a local subscription may have lost messages. */
  readonly topicGaps: number
  /** Subscriptions of this member. */
  readonly subscriptions: number
  /** Topics that other members subscribe to, summed over those members. 0 until this member first publishes. */
  readonly remoteSubscriptions: number
  readonly bytesSent: number
  readonly bytesReceived: number
  /** The links that `HEARSAY_LINK_BROKEN` currently names. */
  readonly brokenLinks: readonly BrokenLink[]
  /** Connections that this member relays between others. */
  readonly relayedConnections: number
  /** Bytes that this member has relayed between others. */
  readonly bytesRelayed: number
  /**
   * Membership packets sent over persistent connections. Always 0 unless the transport opens a connection for each
   * packet.
   */
  readonly packetsSent: number
  readonly packetsReceived: number
  /**
   * Membership packets sent through the transport instead of, or in addition to, a persistent connection, by reason.
   */
  readonly packetFallbacks: ReadonlyMap<string, number>
  /**
   * Input that this member rejected or abandoned, by reason. Rejected requests are counted under the error code
   * returned to the caller.
   */
  readonly drops: ReadonlyMap<string, number>
  /** Failed messages and requests sent by this member, by error code. */
  readonly failures: ReadonlyMap<string, number>
  /**
   * Requests of this member by name, timed from the call to the answer. Notifications are not included. Names beyond
   * the first 100 share the key `_OTHER`.
   */
  readonly sentByName: ReadonlyMap<string, RequestMetrics>
  /**
   * Calls of this member's handlers by name, notifications included. Names without a handler, and those beyond the
   * first 100, share the key `_OTHER`.
   */
  readonly handledByName: ReadonlyMap<string, RequestMetrics>
  /**
   * The members that `HEARSAY_CLOCK_SKEW` currently names, with the milliseconds by which each clock is ahead of the
   * majority's (negative if behind). Without a majority, the reference is the local clock. Only a node compares clocks.
   */
  readonly clockSkewsMs?: ReadonlyMap<string, number>
}

export class Counters {
  messagesSent = 0
  messagesReceived = 0
  requestsSent = 0
  requestsReceived = 0
  topicMessagesPublished = 0
  topicMessagesDelivered = 0
  topicGaps = 0
  bytesSent = 0
  bytesReceived = 0
  bytesRelayed = 0
  packetsSent = 0
  packetsReceived = 0
  readonly #packetFallbacks = new Map<string, number>()
  readonly #drops = new Map<string, number>()
  readonly #failures = new Map<string, number>()
  readonly #sent = new RequestsByName()
  readonly #handled = new RequestsByName()

  get sent(): RequestsByName {
    return this.#sent
  }

  get handled(): RequestsByName {
    return this.#handled
  }

  drop(reason: string, count = 1): void {
    this.#drops.set(reason, (this.#drops.get(reason) ?? 0) + count)
  }

  packetFallback(reason: PacketFallback): void {
    this.#packetFallbacks.set(reason, (this.#packetFallbacks.get(reason) ?? 0) + 1)
  }

  fail(code: MessagingErrorCode, count = 1): void {
    this.#failures.set(code, (this.#failures.get(code) ?? 0) + count)
  }

  all(openConnections: number): Omit<MessagingMetrics, 'brokenLinks' | 'relayedConnections'> {
    return {
      openConnections,
      openStreams: 0,
      subscriptions: 0,
      remoteSubscriptions: 0,
      // Copies the counters, which are the only public fields.
      ...this,
      packetFallbacks: new Map(this.#packetFallbacks),
      drops: new Map(this.#drops),
      failures: new Map(this.#failures),
      sentByName: this.#sent.read(),
      handledByName: this.#handled.read(),
    }
  }
}

/** The reason why a membership packet was sent through the transport instead of a persistent connection. */
export type PacketFallback =
  | 'no-connection'
  /** The member does not accept packets on its connection, or its address has changed. */
  | 'unsupported'
  /** The packet is larger than `MAX_CARRIED_PACKET_BYTES`. */
  | 'too-large'
  /** The packet would have been delayed by queued data. */
  | 'backlogged'
  /** An acknowledgement on the connection is overdue. */
  | 'stalled'
  /** A probe or ack was resent, since it was not acknowledged in time. */
  | 'unacknowledged'
  /** A probe or ack was resent, since its connection closed. */
  | 'connection-lost'
