/** The interface that the presence senders and receivers use to reach other members. */
import type { MessagingSystem } from '../system.ts'

export interface PresenceLink {
  readonly system: MessagingSystem
  /** The other members that are alive or suspect. */
  readonly live: ReadonlySet<string>
  /** Aborts when this member stops sending requests. */
  readonly stopped: AbortSignal
  /** Sends a presence request. Rejects with a `MessagingError`. */
  ask(member: string, message: object): Promise<unknown>
  /** Reports that replication from or to a member is failing. */
  warn(member: string, reason: string): void
}

/**
 * Maximum interval between updates from a member that has entries. The heartbeat detects a receiver that has lost its
 * replica.
 */
export const HEARTBEAT_MS = 10_000
/** The timer resolution for heartbeats, retries and liveness checks. */
export const TICK_MS = 1000
