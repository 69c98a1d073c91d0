/**
 * The send queue for one member. Frames are written in order, with two exceptions that prevent head-of-line blocking: a
 * large frame moves to a lane (a separate queue), from which it is sent in chunks, and so do messages while the member
 * applies backpressure. Messages keep their order because they share one lane, and so do store frames.
 */
import { dispose, Fifo, markDisposable } from '@hearsay/runtime/internal'
import { BatchWriter, type Frame, frameRoom, hasOneReader } from '../wire/frames.ts'

/** Target size of a batch of frames. Larger frames are split into chunks of this size. */
export const MAX_GATHERED_BYTES = 64 * 1024
/** Memory limit of the send queue per member. Further frames are rejected. @limit */
export const MAX_WAITING_BYTES = 64 * 1024 * 1024
/**
 * Large frames that are in transit to one member at once: a message, a frame of the store, and four requests or
 * answers.
 */
export const LANE_COUNT = 6

const MESSAGE_LANE = 0
const STORE_LANE = 1
/** Estimated heap use of a segment, and of a call with its promise. */
const SEGMENT_BYTES = 384
const CALL_BYTES = 512
const MIN_SEGMENT_BYTES = 128
/** Size limit of a queue's first segment, chosen because Node.js allocates buffers below 4 KiB from a pool. */
const MAX_FIRST_SEGMENT_BYTES = 4000

/**
 * The class of a queued frame. `retained` is for broadcasts, which survive a member's absence; `reply` is for answers
 * and cancellations.
 */
export type Traffic = 'message' | 'retained' | 'store' | 'request' | 'reply' | 'notice'

/** Consecutive frames of one kind of traffic, which are sent, acknowledged and discarded together. */
export class Segment<Call> {
  readonly traffic: Traffic
  /** The calls to resolve when the member acknowledges the segment. */
  calls: Call[] = []
  /**
   * Whether the segment was queued during a connection attempt. That attempt may have started during an outage, so if
   * it fails, another attempt is made for this segment.
   */
  isLate = false
  /** Whether the segment was reported as retained for an absent process. It must not be sent to any other process. */
  isStale = false
  /** Whether the segment is limited to a single frame, so that the frame can be withdrawn. */
  isAlone = false
  /** The number of bytes already sent in chunks. */
  offset = 0
  /** The sequence number of the batch that completed the segment, or 0 if it has not been sent in full. */
  sequence = 0
  /** The segment's contribution to the queue size. */
  costBytes = 0
  /** The number of local writes to the store that must reach the member first. */
  writeCount = 0
  #content: BatchWriter | Uint8Array

  constructor(traffic: Traffic, content: BatchWriter | Uint8Array) {
    this.traffic = traffic
    this.#content = content
  }

  /** The writer for appending frames, or `undefined` once {@link bytes} has been read. */
  get writer(): BatchWriter | undefined {
    return this.#content instanceof BatchWriter ? this.#content : undefined
  }

  /** The encoded frames. No frame can be added afterwards. */
  get bytes(): Uint8Array {
    if (this.#content instanceof BatchWriter) this.#content = markDisposable(this.#content.finish())
    return this.#content
  }

  discard(): void {
    this.#content = noBytes
  }
}

/** The portion of a segment that one batch carries. */
export interface Part<Call> {
  readonly segment: Segment<Call>
  readonly bytes: Uint8Array
  /** The chunk's position, or `undefined` if the part is the whole segment. */
  readonly chunk: { readonly lane: number; readonly offset: number; readonly totalBytes: number } | undefined
}

/** The options for queuing a frame. */
export interface Placement {
  readonly traffic: Traffic
  readonly isLate: boolean
  readonly isStale: boolean
  /** Whether the frame gets its own segment, so that it can be withdrawn. */
  readonly isAlone: boolean
  /** Whether the body is an immutable sequence of encoded frames, which the queues of many members can share. */
  readonly isShared: boolean
  /** See {@link Segment.writeCount}. Default 0. */
  readonly writeCount?: number | undefined
}

const noBytes = new Uint8Array(0)

export class Outbox<Call> {
  /** Whether the last {@link take} stopped at a segment that waits for writes. */
  awaitsWrites = false
  #queue = new Fifo<Segment<Call>>()
  /** The lanes, allocated lazily. */
  #lanes: Fifo<Segment<Call>>[] | undefined
  /** The segment to which further frames are appended. */
  #open: Segment<Call> | undefined
  #sizeBytes = 0
  /**
   * Initial buffer size of a segment. It follows the size of the last batch, so that steady traffic needs no
   * reallocation.
   */
  #segmentBytes = MIN_SEGMENT_BYTES
  #freshBytes = 0
  #freshCalls = 0
  #segmentCount = 0
  /** Round-robin position among the lanes and the queue. {@link LANE_COUNT} denotes the queue. */
  #turn = LANE_COUNT

  /** The memory used by all queued segments, in bytes. */
  get sizeBytes(): number {
    return this.#sizeBytes
  }

  /** Bytes that were added since the last {@link take}. */
  get freshBytes(): number {
    return this.#freshBytes
  }

  /** The number of requests and answers added since the last {@link take}. */
  get freshCalls(): number {
    return this.#freshCalls
  }

  get isEmpty(): boolean {
    return this.#segmentCount === 0
  }

  add(frame: Frame, call: Call | undefined, placement: Placement): Segment<Call> {
    const room = frameRoom(frame)
    // Copies a small shared frame if others are queued, because its own segment would cost more memory than the copy.
    const isShared = placement.isShared && frame.kind === 'messages' && (room > SEGMENT_BYTES || this.isEmpty)
    const segment = isShared ? this.addSegment(frame.body, placement) : this.#segmentFor(room, placement)
    const { writer } = segment
    const before = writer && writer.length > 0 ? writer.capacity : 0
    writer?.write(frame)
    if (hasOneReader(frame)) dispose(frame.body)
    if (call !== undefined) segment.calls.push(call)
    const costBytes = (writer ? writer.capacity - before : room) + (call === undefined ? 0 : CALL_BYTES)
    segment.costBytes += costBytes
    this.#sizeBytes += costBytes
    this.#freshBytes += room
    if (placement.traffic === 'request' || (placement.traffic === 'reply' && frame.kind !== 'cancel'))
      this.#freshCalls++
    return segment
  }

  /** Queues a new segment. Encoded frames are not copied, and must not change. */
  addSegment(
    content: BatchWriter | Uint8Array,
    { traffic, isLate, isStale, writeCount = 0 }: Placement,
  ): Segment<Call> {
    const segment = new Segment<Call>(traffic, content)
    segment.isLate = isLate
    segment.isStale = isStale
    segment.writeCount = writeCount
    segment.costBytes = SEGMENT_BYTES
    this.#sizeBytes += SEGMENT_BYTES
    this.#segmentCount++
    this.#queue.push(segment)
    this.#open = undefined
    return segment
  }

  /** Frees the spare capacity of an empty queue. */
  trim(): void {
    if (!this.isEmpty) return
    this.#queue = new Fifo()
    this.#lanes = undefined
    this.#open = undefined
  }

  /**
   * Removes the content of the next batch.
   *
   * @param isPaused Whether the member has paused messages.
   * @param sentWrites The number of local writes that have been sent ahead. A segment that follows more has to wait.
   */
  take(isPaused: boolean, sentWrites: number = Number.POSITIVE_INFINITY): Part<Call>[] | undefined {
    this.awaitsWrites = false
    if (this.#freshBytes > 0) this.#segmentBytes = Math.min(this.#freshBytes, MAX_FIRST_SEGMENT_BYTES)
    this.#freshBytes = 0
    this.#freshCalls = 0
    // Loops twice over the lanes, because the first pass may move segments from the main queue into a lane.
    for (let tried = 0; tried < 2 * (LANE_COUNT + 1) && !this.isEmpty; tried++) {
      const lanes = this.#lanes
      const turn = lanes ? (this.#turn + 1) % (LANE_COUNT + 1) : LANE_COUNT
      this.#turn = turn
      if (turn === MESSAGE_LANE && isPaused) continue
      const parts =
        turn === LANE_COUNT ? this.#takeQueued(isPaused, sentWrites) : this.#takeOfLane(lanes![turn]!, turn, sentWrites)
      if (this.isEmpty) this.#lanes = undefined
      if (parts.length > 0) return parts
    }
    return undefined
  }

  /** Visits every segment, and discards those for which `keeps` returns false. */
  filter(keeps: (segment: Segment<Call>) => boolean): void {
    const filtered = (segments: Fifo<Segment<Call>>): Fifo<Segment<Call>> => {
      const kept = new Fifo<Segment<Call>>()
      for (let segment = segments.shift(); segment; segment = segments.shift()) {
        if (segment.bytes.length > 0 && !keeps(segment)) this.withdraw(segment)
        if (segment.bytes.length > 0 || segment.offset > 0) kept.push(segment)
        else this.#removed(segment)
      }
      return kept
    }
    this.#lanes = this.#lanes?.map(filtered)
    this.#queue = filtered(this.#queue)
  }

  /**
   * Frees a segment that has not been sent in full. If some chunks were sent, it remains as a marker that makes the
   * receiver discard them.
   */
  withdraw(segment: Segment<Call>): void {
    this.#sizeBytes -= segment.costBytes - SEGMENT_BYTES
    segment.costBytes = SEGMENT_BYTES
    segment.calls = []
    segment.writeCount = 0
    segment.discard()
  }

  #segmentFor(room: number, placement: Placement): Segment<Call> {
    const open = this.#open
    const writer = open?.writer
    const fits =
      writer !== undefined &&
      writer.length + room <= MAX_GATHERED_BYTES &&
      open!.traffic === placement.traffic &&
      open!.writeCount === (placement.writeCount ?? 0) &&
      open!.isLate === placement.isLate &&
      open!.isStale === placement.isStale
    if (fits && !placement.isAlone) return open!
    const segment = this.addSegment(
      new BatchWriter(Math.max(room, placement.isAlone ? 0 : this.#segmentBytes)),
      placement,
    )
    this.#segmentBytes = MIN_SEGMENT_BYTES
    segment.isAlone = placement.isAlone || room > MAX_GATHERED_BYTES
    if (!segment.isAlone) this.#open = segment
    return segment
  }

  #mustWait({ writeCount }: Segment<Call>, sentWrites: number): boolean {
    if (writeCount > sentWrites) this.awaitsWrites = true
    return writeCount > sentWrites
  }

  #takeQueued(isPaused: boolean, sentWrites: number): Part<Call>[] {
    const parts: Part<Call>[] = []
    let sizeBytes = 0
    for (let segment = this.#queue.first; segment; segment = this.#queue.first) {
      if (this.#mustWait(segment, sentWrites)) break
      const { bytes } = segment
      const lane = this.#laneFor(segment, isPaused)
      if (lane === undefined && sizeBytes > 0 && sizeBytes + bytes.length > MAX_GATHERED_BYTES) break
      this.#queue.shift()
      if (lane) lane.push(segment)
      else {
        this.#removed(segment)
        if (bytes.length > 0) parts.push({ segment, bytes, chunk: undefined })
        sizeBytes += bytes.length
      }
    }
    return parts
  }

  /** Returns the lane in which a segment must wait, or `undefined` if it can be sent now. */
  #laneFor({ traffic, bytes }: Segment<Call>, isPaused: boolean): Fifo<Segment<Call>> | undefined {
    const own = traffic === 'store' ? STORE_LANE : isMessage(traffic) ? MESSAGE_LANE : undefined
    const isBehind = own !== undefined && (this.#lanes?.[own]?.length ?? 0) > 0
    const isLarge = bytes.length > MAX_GATHERED_BYTES // mutant: split-large
    if (!isBehind && !isLarge && !(isPaused && own === MESSAGE_LANE)) return undefined
    this.#lanes ??= Array.from({ length: LANE_COUNT }, () => new Fifo())
    if (own !== undefined) return this.#lanes[own]
    return this.#lanes.slice(STORE_LANE + 1).reduce((least, next) => (next.length < least.length ? next : least))
  }

  #takeOfLane(segments: Fifo<Segment<Call>>, lane: number, sentWrites: number): Part<Call>[] {
    const parts: Part<Call>[] = []
    let sizeBytes = 0
    for (let segment = segments.first; segment; segment = segments.first) {
      // A new process of the member lacks the writes that were sent when the segment entered the lane.
      if (this.#mustWait(segment, sentWrites)) break
      const { bytes } = segment
      if (sizeBytes > 0 && sizeBytes + bytes.length > MAX_GATHERED_BYTES) break
      if (bytes.length > MAX_GATHERED_BYTES || segment.offset > 0) {
        const offset = Math.min(segment.offset, bytes.length)
        segment.offset = Math.min(offset + MAX_GATHERED_BYTES, bytes.length)
        const chunk = { lane, offset, totalBytes: bytes.length }
        parts.push({ segment, bytes: bytes.subarray(offset, segment.offset), chunk })
        if (segment.offset === bytes.length) this.#removed(segments.shift()!)
        break
      }
      this.#removed(segments.shift()!)
      if (bytes.length > 0) parts.push({ segment, bytes, chunk: undefined })
      sizeBytes += bytes.length
    }
    return parts
  }

  #removed({ costBytes }: Segment<Call>): void {
    this.#sizeBytes -= costBytes
    this.#segmentCount--
  }
}

/** Whether traffic is subject to the backpressure of the receiving application. */
export const isMessage = (traffic: Traffic): boolean => traffic === 'message' || traffic === 'retained'

/** Whether a part is the last one of its segment. */
export const completes = ({ bytes, chunk }: Part<unknown>): boolean =>
  chunk === undefined || chunk.offset + bytes.length === chunk.totalBytes
