/** Reassembles the large frames of one member from their chunks. */
import { dispose, markDisposable } from '@hearsay/runtime/internal'
import { unsharedBodies } from '../wire/bodies.ts'
import {
  type ChunkFrame,
  hasOneReader,
  headersOf,
  MAX_BODY_BYTES,
  type ReceivedFrame,
  readFrames,
} from '../wire/frames.ts'
import { MAX_HEADERS_BYTES } from '../wire/headers.ts'
import { LANE_COUNT } from './outbox.ts'

/** The largest frame: a request with the longest name, headers and body. */
const MAX_FRAME_BYTES = MAX_BODY_BYTES + MAX_HEADERS_BYTES + 1024

/** The most memory that a frame takes for each received byte. A frame of up to 1 MiB needs only one buffer. */
const GROWTH_FACTOR = 16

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
      // Not zeroed: a frame is delivered only when it has filled the buffer.
      const larger = new Uint8Array(Buffer.allocUnsafeSlow(Math.min(totalBytes, GROWTH_FACTOR * length)).buffer)
      larger.set(unfinished.bytes.subarray(0, offset))
      dispose(markDisposable(unfinished.bytes))
      unfinished.bytes = larger
    }
    unfinished.bytes.set(body, offset)
    unfinished.length = length
    if (length < totalBytes) return []
    this.#lanes.delete(lane)
    const frames = readFrames(unfinished.bytes)?.frames
    if (!frames?.every((frame) => frame.kind !== 'chunk')) return undefined
    const [frame] = frames
    // Headers and further frames would be views of the same buffer.
    if (frames.length === 1 && hasOneReader(frame!) && !headersOf(frame)) unsharedBodies.add(frame.body)
    return frames
  }
}
