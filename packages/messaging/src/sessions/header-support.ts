/** Handles queued requests when the handshake shows that their recipient does not support headers or ring keys. */
import { FRAME_HEADER_BYTES, FrameKind, uint32 } from '../wire/frames.ts'
import type { ConnectionsEffect } from './inputs-effects.ts'
import type { Segment } from './outbox.ts'
import type { Session } from './session.ts'

/** Discards the queued frames that must not arrive without their headers, and fails their calls. */
export function failCallsWithHeaders<Call>(session: Session<Call>): ConnectionsEffect<Call>[] {
  const discarded = new Set<Segment<Call>>()
  const calls: Call[] = []
  session.filter((segment) => {
    if (!segment.needsHeaders) return true
    discarded.add(segment)
    for (const call of segment.calls) calls.push(call)
    return false
  })
  for (const [id, segment] of Array.from(session.asked)) if (discarded.has(segment)) session.asked.delete(id)
  return calls.length > 0
    ? [{ kind: 'not-taken', calls, member: session.member, problem: 'no-headers', detail: '' }]
    : []
}

/** Splits encoded frames into the ranges that a release without ring rules understands. */
export function supportedFrames(frames: Uint8Array, { hasHeaders, hasRingKeys }: Session<unknown>): Uint8Array[] {
  const runs: Uint8Array[] = []
  let start = 0
  for (let at = 0; at < frames.length; ) {
    const end = at + FRAME_HEADER_BYTES + uint32(frames, at + 1)
    const kind = frames[at]
    if (
      kind === FrameKind.ringRules ||
      (kind === FrameKind.ringKey && !hasRingKeys) ||
      (kind === FrameKind.headers && !hasHeaders)
    ) {
      runs.push(frames.subarray(start, at))
      start = end
    }
    at = end
  }
  runs.push(frames.subarray(start))
  return runs
}
