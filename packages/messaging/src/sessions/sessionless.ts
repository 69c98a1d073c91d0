/**
 * The protocol for members of a release without sessions. They retransmit nothing, so each connection has its own
 * {@link Session}, which ends with it, and epochs keep frames in order across connections.
 */
import { type FramesRead, isInOrder } from '../wire/frames.ts'
import type { Connection } from './connection.ts'
import { failSession } from './failures.ts'
import type { ConnectionsEffect, SendProblem } from './inputs-effects.ts'
import { REPLACE_AFTER_MS, STALL_MS } from './liveness.ts'
import type { Peer } from './peer.ts'
import { Session } from './session.ts'

/** Returns the session for a new connection. Only the first one takes over the frames that are already queued. */
export const openSession = <Call>({ current, session, name }: Peer<Call>): Session<Call> =>
  current === undefined ? session : new Session(name)

/** Fails all calls of a lost connection, including broadcasts. */
export const endSession = <Call>(session: Session<Call>, problem: SendProblem): ConnectionsEffect<Call>[] =>
  failSession(session, { problem, retains: false })

/**
 * Records the epoch of a batch. Returns false if the member has since written to a newer connection, so that the frames
 * would be out of order.
 */
export function acceptEpoch<Call>(peer: Peer<Call>, connection: Connection<Call>, read: FramesRead): boolean {
  if (read.epoch !== undefined) connection.peerEpoch = read.epoch
  const isLate = connection.peerEpoch < peer.epoch && read.frames.some(isInOrder) // mutant: too-late
  if (!connection.session.isResumable) peer.epoch = Math.max(peer.epoch, connection.peerEpoch)
  return !isLate
}

/**
 * Switching to a replacement loses the frames in flight, so an unresponsive connection gets this grace period in case
 * it is only slow. `dialMs` is the time that the replacement took to open.
 */
export const graceMs = (dialMs: number): number => Math.min(2 * dialMs + REPLACE_AFTER_MS / 3, STALL_MS / 2)
