/** Admission control for a member's send queue. */
import { Flow, type Frame, frameRoom } from '../wire/frames.ts'
import type { SendProblem } from './inputs-effects.ts'
import { MAX_WAITING_BYTES, type Traffic } from './outbox.ts'
import type { Peer } from './peer.ts'
import type { Session } from './session.ts'

/**
 * Send queue limit while a member has paused messages. The extra capacity is for requests, answers and store traffic.
 */
const MAX_PAUSED_QUEUE_BYTES = 96 * 1024 * 1024
/**
 * Send queue limit including error replies. Above it, a member that keeps sending requests without reading is
 * disconnected.
 */
export const MAX_UNREAD_BYTES = 112 * 1024 * 1024

export function trafficOf(frame: Frame, isRetained: boolean): Traffic {
  if (isRetained) return 'retained'
  if (frame.kind === 'store') return 'store'
  return frame.kind === 'request' && frame.id !== 0 ? 'request' : 'message'
}

/** Returns the reason for rejecting a frame, or `undefined` if it may be queued. */
export function refusalOf<Call>(
  peer: Peer<Call>,
  frame: Frame,
  traffic: Traffic,
  now: number,
): SendProblem | undefined {
  if (peer.memberlistOnlyUntilMs > now) return 'memberlist-only'
  if (traffic === 'message' && peer.current?.peerFlow === Flow.stalled) return 'stalled'
  const limitBytes = traffic === 'request' || traffic === 'store' ? callLimitBytes(peer) : MAX_WAITING_BYTES
  return isFull(peer.session, frame, limitBytes) ? 'too-slow' : undefined
}

/** Returns the answer frame to queue, or a failure frame instead if the send queue is full. */
export function admittedAnswer<Call>(
  peer: Peer<Call>,
  session: Session<Call>,
  frame: Frame & { readonly id: number },
): Frame {
  if (frame.kind === 'failure' || !isFull(session, frame, callLimitBytes(peer))) return frame
  const message = 'its send queue for this member is full, since answers are read more slowly than they are produced'
  return { kind: 'failure', id: frame.id, code: 'MEMBER_SLOW', cause: '', message }
}

const callLimitBytes = <Call>({ current }: Peer<Call>): number =>
  current && current.peerFlow !== Flow.open ? MAX_PAUSED_QUEUE_BYTES : MAX_WAITING_BYTES

const isFull = ({ outbox }: Session<unknown>, frame: Frame, limitBytes: number): boolean =>
  !outbox.isEmpty && outbox.sizeBytes + frameRoom(frame) > limitBytes
