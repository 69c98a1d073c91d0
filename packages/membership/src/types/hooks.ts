/** The hooks through which the state machine consults the application, and the types of their arguments. */
import type { Member } from './members.ts'

/** The origin of a user message. The wire format does not include the sender's name. */
export interface MessageSource {
  /** Source address of the datagram or stream. */
  readonly from: string
  readonly channel: 'packet' | 'stream'
  /**
   * Name of the member at that address. Set for packets and for replies to a push/pull that this member initiated.
   * Inbound streams come from ephemeral ports, so their member is unknown.
   */
  readonly member?: string | undefined
  /** @internal Set for the state that a first join fetches, if the other members have it already. */
  readonly isDisseminated?: boolean
}

/**
 * What is known about the recipient of a push/pull state: `unknown` for a request, and `dskit` for a reply to a member
 * that has dskit members in its cluster.
 */
export type StateRecipient = 'unknown' | 'dskit'

/** The other side of a push/pull. */
export interface StatePeer {
  /** Whether the member lists prove that it runs hearsay. */
  runsHearsay(): boolean
  /** The application state of its request, if it has sent one. Borrowed. */
  readonly state?: Uint8Array
}

/**
 * Hooks that the machine calls while handling an input. They must be synchronous and must not throw. Pure notifications
 * are effects instead.
 */
export interface MachineHooks {
  /**
   * Returns whether to accept an `alive` message. Called for every such message, including stale ones, but never for
   * the local member.
   */
  readonly alive?: (candidate: Member) => boolean
  /** Payload of an ack. */
  readonly ackPayload?: () => Uint8Array
  /** Whether to emit `ping-complete` effects. Default false. */
  readonly tellsPings?: boolean
  /**
   * Returns whether application state can be omitted from periodic push/pulls with a member. Default: it is always
   * sent.
   */
  readonly keepsUp?: (member: string) => boolean
  /** @internal Returns whether a persistent connection to a member is open. */
  readonly isConnected?: (member: string) => boolean
  /** Returns whether a join exchanges application state with every seed. Default: with one seed per cluster. */
  readonly needsState?: () => boolean
  /** @internal See `Delegate.onServerJoin`. */
  readonly onServerJoin?: () => void
  /** @internal See `Delegate.tombstoneLifetimeMs`. Default: dskit's five minutes. */
  readonly tombstoneLifetimeMs?: number | undefined
  /** Whether to emit `merge-ask` before merging a peer's members during a join. Default false. */
  readonly asksBeforeMerge?: boolean
}
