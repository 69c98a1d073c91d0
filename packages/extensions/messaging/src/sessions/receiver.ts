/** Turns the data and the packets of a received batch into effects, and counts what it ignores. */
import { type FramesRead, MAX_CARRIED_PACKET_BYTES, type NoticeFrame, type PacketFrame } from '../wire/frames.ts'
import { endRequests } from './failures.ts'
import type { CloseReason, ConnectionsEffect } from './inputs-effects.ts'
import type { Peers } from './peers.ts'
import type { Session } from './session.ts'

/** Memory for partially received large frames, across all members. A connection that exceeds it is closed. */
export const MAX_REASSEMBLED_BYTES = 512 * 1024 * 1024

export const wantsAck = (frame: PacketFrame): boolean => frame.wantsAck

type Effects<Call> = ConnectionsEffect<Call>[]
type IgnoredReason = Extract<ConnectionsEffect<unknown>, { kind: 'ignored' }>['reason']

/** Delivers the frames of a batch unless it is a retransmission. Returns the reason to close its connection, if any. */
export function receiveData<Call>(
  effects: Effects<Call>,
  session: Session<Call>,
  read: FramesRead,
  peers: Peers<Call>,
): CloseReason | undefined {
  const { sequence, notice, unknown } = read
  const isRepeated = sequence !== undefined && sequence <= session.received // mutant: skip-repeated
  if (isRepeated) return void ignore(effects, 'batch-repeated', 1)
  if (read.frames[0]?.kind === 'chunk' && reassembledBytes(peers) > MAX_REASSEMBLED_BYTES) {
    session.discardUnfinished()
    return 'overloaded'
  }
  if (notice) receiveNotice(effects, session, notice)
  const accepted = session.accept(read.frames)
  if (accepted === undefined) return 'malformed'
  session.received = sequence ?? session.received
  const { frames, strayAnswers, repeatedRequests } = accepted
  ignore(effects, 'frame-unknown', unknown)
  ignore(effects, 'answer-unknown', strayAnswers)
  ignore(effects, 'request-repeated', repeatedRequests)
  if (frames.length > 0) effects.push({ kind: 'frames', session, frames }) // mutant: hand-over
  return undefined
}

/** Delivers membership packets. `from` is `undefined` unless both sides have agreed to carry them. */
export function receivePackets<Call>(
  effects: Effects<Call>,
  from: string | undefined,
  frames: readonly PacketFrame[],
): void {
  if (from === undefined) return ignore(effects, 'packet-unexpected', frames.length)
  const packets = frames.map(({ body }) => body).filter(({ length }) => length <= MAX_CARRIED_PACKET_BYTES)
  ignore(effects, 'packet-too-large', frames.length - packets.length)
  effects.push({ kind: 'packets', from, packets, wantsAck: frames.some(wantsAck) })
}

function receiveNotice<Call>(effects: Effects<Call>, session: Session<Call>, notice: NoticeFrame): void {
  const { resetAt, deadIncarnation: incarnation } = notice
  if (incarnation !== undefined) effects.push({ kind: 'declared-dead', member: session.member, incarnation })
  if (resetAt === undefined) return
  const asked = session.requestIds(({ sequence }) => sequence > 0 && sequence <= resetAt)
  effects.push(endRequests(session, asked, false))
}

function ignore<Call>(effects: Effects<Call>, reason: IgnoredReason, count: number): void {
  if (count > 0) effects.push({ kind: 'ignored', reason, count })
}

function reassembledBytes<Call>(peers: Peers<Call>): number {
  let sum = 0
  for (const { session } of peers.active()) sum += session.unfinishedBytes
  return sum
}
