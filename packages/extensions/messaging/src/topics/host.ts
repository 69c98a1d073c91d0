/** The interface that the topic components use to reach their node. */
import type { MessagingError } from '../errors.ts'
import type { RetainedCall } from '../sessions/call.ts'
import type { MessagingSystem } from '../system.ts'
import type { Counters } from '../telemetry/metrics.ts'

/**
 * How long `subscribe` and `publish` wait for a member that does not respond to a subscription exchange. That member
 * catches up later.
 */
export const TOPIC_SYNC_MS = 3000

export interface TopicsHost {
  /** The local member. */
  readonly name: string
  readonly system: MessagingSystem
  readonly counters: Counters
  /** The other members that are alive or suspect. */
  liveMembers(): readonly string[]
  isLive(member: string): boolean
  /** Extra time allowed for a member's responses because of latency and congestion. */
  toleranceMs(member: string): number
  /**
   * Sends a subscription update. `done` receives the reply's flags and bytes, or the error, and may be called
   * synchronously.
   */
  ask(
    member: string,
    update: Uint8Array,
    timeoutMs: number,
    done: (reply: number | MessagingError, bytes?: Uint8Array) => void,
  ): void
  /** Queues a frame with the delivery guarantees of a broadcast. The frame must not be modified afterwards. */
  send(member: string, frame: Uint8Array, call: RetainedCall): void
  /** Called when `publish` stops waiting for a member whose subscriptions are unknown, or discards its messages. */
  released(member: string): void
}
