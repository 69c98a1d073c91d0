/** Removes the frames that an older release does not support from the requests that were queued for it. */
import { FRAME_HEADER_BYTES, FrameKind, uint32 } from '../wire/frames.ts'
import type { Features } from '../wire/handshake.ts'

/** Splits encoded frames into the ranges that a release without ring rules understands. */
export function supportedFrames(frames: Uint8Array, { hasHeaders, hasRingKeys }: Features): Uint8Array[] {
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
