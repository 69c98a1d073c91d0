/** Reassembles the large frames of one member from their chunks. */
import { type ChunkFrame, MAX_BODY_BYTES, type ReceivedFrame, readFrames } from '../wire/frames.ts'
import { MAX_HEADERS_BYTES } from '../wire/headers.ts'
import { LANE_COUNT } from './outbox.ts'

/** The largest frame: a request with the longest name, headers and body. */
const MAX_FRAME_BYTES = MAX_BODY_BYTES + MAX_HEADERS_BYTES + 1024

interface Unfinished {
  readonly totalBytes: number
  bytes: Uint8Array
  length: number
}

export class Reassembly {
  readonly #lanes = new Map<number, Unfinished>()

  /** The memory used by partially received frames, in bytes. */
  get sizeBytes(): number {
    let sum = 0
    for (const { bytes } of this.#lanes.values()) sum += bytes.length
    return sum
  }

  /**
   * Adds a chunk and returns the frames that it completes. Returns `undefined` if the chunk is out of sequence or a
   * frame is malformed.
   */
  add({ lane, totalBytes, offset, body }: ChunkFrame): readonly ReceivedFrame[] | undefined {
    const length = offset + body.length
    if (lane >= LANE_COUNT || totalBytes > MAX_FRAME_BYTES || length > totalBytes) return undefined
    if (offset === 0) this.#lanes.set(lane, { totalBytes, bytes: new Uint8Array(0), length: 0 })
    const unfinished = this.#lanes.get(lane)
    if (unfinished?.totalBytes !== totalBytes || unfinished.length !== offset) return undefined
    // The buffer grows with the received data, never because of a declared length alone.
    if (length > unfinished.bytes.length) {
      const larger = new Uint8Array(Math.min(totalBytes, 4 * length))
      larger.set(unfinished.bytes.subarray(0, offset))
      unfinished.bytes = larger
    }
    unfinished.bytes.set(body, offset)
    unfinished.length = length
    if (length < totalBytes) return []
    this.#lanes.delete(lane)
    const frames = readFrames(unfinished.bytes)?.frames
    return frames?.every((frame) => frame.kind !== 'chunk') ? frames : undefined
  }
}
