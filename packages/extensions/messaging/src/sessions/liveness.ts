/** Decides what a new connection is for, whether an open one still works, and what the loss of one proves. */
import type { Connection } from './connection.ts'

/** A connection without traffic is closed after this time. */
export const IDLE_MS = 60_000
/** A connection is closed when the other side has acknowledged nothing for this long. */
export const STALL_MS = 30_000
/**
 * A replacement connection is dialled when an acknowledgement is overdue by this long, beyond {@link toleranceMs}. The
 * timeout doubles with each consecutive replacement that receives no acknowledgement.
 */
export const REPLACE_AFTER_MS = 1500
/** Time without an acknowledgement after which a keepalive is sent, if only the peer is expected to send. */
const KEEPALIVE_MS = 2000
/**
 * Lowest throughput that still counts as progress. Acknowledgements cover whole batches, so a large batch gets more
 * time.
 */
const SLOWEST_BYTES_PER_MS = 100
/** A link is tested with large packets when an acknowledgement is overdue by this long, beyond {@link toleranceMs}. */
const TEST_PATH_AFTER_MS = 1000
/** Maximum extra time allowed for an acknowledgement on a slow link. */
const MAX_TOLERANCE_MS = 10_000
/** How long a link counts as congested after the last sign of it. */
const CONGESTED_MS = 2000
/** The TCP segment size that every path carries. */
const SMALL_SEGMENT_BYTES = 536

/** Decides what a connection that has just opened is used for. `current` is the one that the session writes to. */
export function roleOf(
  { isRelayed }: { readonly isRelayed: boolean },
  current: { readonly isRelayed: boolean } | undefined,
  wasDialledToReplace: boolean,
): 'first' | 'new-route' | 'replacement' | 'spare' {
  if (current === undefined) return 'first'
  // A relayed connection opens only when the direct link has failed, and a direct one only when it has recovered, so
  // both sides switch immediately.
  if (isRelayed !== current.isRelayed) return 'new-route'
  return wasDialledToReplace ? 'replacement' : 'spare'
}

/** Decides whether a broken connection shows that the member's process has crashed, or why it does not. */
export function judgeBreak(
  { isClosing, isRelayed }: Pick<Connection<unknown>, 'isClosing' | 'isRelayed'>,
  { open, wasSilent }: { readonly open: { readonly size: number }; readonly wasSilent: boolean },
): 'crash' | 'expected' | 'relayed' | 'still-connected' | 'was-silent' {
  if (isClosing) return 'expected'
  // The relay may have failed instead.
  if (isRelayed) return 'relayed'
  if (open.size > 0) return 'still-connected'
  // If the member was already unresponsive, the close does not prove that all earlier data arrived.
  return wasSilent ? 'was-silent' : 'crash'
}

/**
 * - `stalled`: the peer has acknowledged nothing for too long.
 * - `idle`: the connection is closing, and the peer has not agreed in time.
 * - `unused`: the connection has carried nothing for a long time.
 * - `silent`: only the other side has something to send, so a failure would go unnoticed.
 */
export function judge<Call>(
  connection: Connection<Call>,
  now: number,
): 'stalled' | 'idle' | 'unused' | 'silent' | undefined {
  const { isUnconfirmed, isQuiet, isClosing, usedAtMs, waitsSinceMs } = connection
  if (overdueMs(connection, now) >= STALL_MS) return 'stalled'
  if (isQuiet && now - usedAtMs >= (isClosing ? STALL_MS : IDLE_MS)) return isClosing ? 'idle' : 'unused'
  const isSilent = !isUnconfirmed && !isQuiet && now - waitsSinceMs >= KEEPALIVE_MS
  return isSilent ? 'silent' : undefined
}

/**
 * Whether a connection may have been dropped by the network without a reset. Membership packets have their own
 * fallback.
 *
 * @param replacements Connections in a row that were replaced without an acknowledgement.
 */
export function isOverdue<Call>(connection: Connection<Call>, replacements: number, now: number): boolean {
  const timeoutMs = REPLACE_AFTER_MS * 2 ** replacements + toleranceMs(connection, now)
  return !connection.session.isQuiet && overdueMs(connection, now) >= timeoutMs
}

/**
 * Returns the extra time allowed for an acknowledgement. A congested link gets the maximum, because TCP's
 * retransmissions queue behind other data and are lost again.
 */
export function toleranceMs<Call>({ roundTripMs = 0, session }: Connection<Call>, now: number): number {
  const isCongested = now - session.congestedAtMs < CONGESTED_MS
  return isCongested ? MAX_TOLERANCE_MS : Math.min(2 * roundTripMs, MAX_TOLERANCE_MS)
}

/**
 * Whether a direct connection may have stalled because its link drops large packets. A congested link must not be
 * tested, because it loses the echo too.
 */
export const needsPathTest = <Call>(connection: Connection<Call>, now: number): boolean =>
  !connection.isRelayed &&
  connection.unconfirmedBytes > SMALL_SEGMENT_BYTES &&
  overdueMs(connection, now) >= TEST_PATH_AFTER_MS + toleranceMs(connection, now)

/** How long the next acknowledgement is overdue, after allowing for the transfer time of its batch. */
export const overdueMs = <Call>(
  { isUnconfirmed, waitsSinceMs, oldestUnconfirmedBytes }: Connection<Call>,
  now: number,
): number => (isUnconfirmed ? now - waitsSinceMs - oldestUnconfirmedBytes / SLOWEST_BYTES_PER_MS : 0)
