/**
 * The delivery state between two processes. A session outlives its connections: batches are numbered and kept
 * until acknowledged, a new connection retransmits them, and the receiver skips duplicates.
 */
import { dispose, Fifo } from '@hearsay/runtime/internal'
import {
  type ChunkFrame,
  encodeFrame,
  type Frame,
  isChunk,
  type NoticeFrame,
  type ReceivedFrame,
} from '../wire/frames.ts'
import { IdTable } from './id-table.ts'
import { completes, Outbox, type Part, type Placement, Segment } from './outbox.ts'
import { Reassembly } from './reassembly.ts'
import { isOfApplication, type WriteChannel } from './write-order.ts'

/** A batch that was written and is not acknowledged. */
export interface Batch<Call> {
  readonly sequence: number
  parts: readonly Part<Call>[]
  readonly sizeBytes: number
}

/** The frames of a batch to deliver, and counts of the frames that were ignored. */
export interface Accepted {
  readonly frames: readonly ReceivedFrame[]
  readonly strayAnswers: number
  readonly repeatedRequests: number
}

/** Shared by all sessions. A gap for a crashed member stays queued, and its own copy would retain a pooled buffer. */
const gapBytes = new Uint8Array(encodeFrame({ kind: 'gap' }))
const gapPlacement: Placement = { traffic: 'retained', isLate: false, isStale: true, isAlone: true, isShared: false }

export class Session<Call> {
  readonly member: string
  readonly outbox = new Outbox<Call>()
  /** Whether the member discards store frames, as of its latest handshake. */
  lacksStore = false
  /** Sends the store's writes ahead of calls, if both processes have offered that. */
  writes: WriteChannel | undefined
  /** Whether a handshake has ever completed. */
  isEstablished = false
  /** Whether the process at the other side is known to send messages. */
  hasSent = false
  /** When a batch last arrived slowly, in either direction. */
  congestedAtMs = Number.NEGATIVE_INFINITY
  /** The remote address of the last connection that delivered a frame. */
  address = ''
  /** An identity token for the remote process, replaced when that process restarts. */
  sender: object = {}
  /** Requests of this member that have no answer yet, with the segments that carry them. */
  readonly asked = new IdTable<Segment<Call>>()
  /** Requests of the other member that are being answered, each with whether it is the application's. */
  readonly answering = new IdTable<boolean>()
  /** The number of the last batch that was received. */
  received = 0
  /** A pending notice, which is sent before the next frame. */
  notice: NoticeFrame | undefined
  #inFlight = new Fifo<Batch<Call>>()
  #reassembly: Reassembly | undefined
  /** The latest gap segment, as long as no broadcast has been queued after it. */
  #lastGap: { readonly segment: Segment<Call>; readonly incarnation: number | undefined } | undefined

  constructor(member: string) {
    this.member = member
  }

  /** Whether anything is queued or unacknowledged. */
  get hasPendingData(): boolean {
    return !this.outbox.isEmpty || this.#inFlight.length > 0 || this.notice !== undefined
  }

  /** Whether nothing is in progress in either direction. */
  get isQuiet(): boolean {
    return !this.hasPendingData && this.asked.size === 0 && this.answering.size === 0
  }

  /** The memory used by partially received large frames, in bytes. */
  get unfinishedBytes(): number {
    return this.#reassembly?.sizeBytes ?? 0
  }

  add(frame: Frame, call: Call | undefined, placement: Placement): void {
    const segment = this.outbox.add(frame, call, placement)
    if (placement.traffic === 'request') this.asked.add((frame as { readonly id: number }).id, segment)
    else if (placement.traffic === 'retained') this.#lastGap = undefined
  }

  /**
   * Queues a gap frame, ordered with messages, to notify the member that broadcasts were discarded. With `incarnation`,
   * a process that started at a higher one ignores it.
   */
  addGap(incarnation?: number): void {
    const last = this.#lastGap
    if (last?.segment.sequence === 0 && last.segment.bytes.length > 0 && last.incarnation === incarnation) return
    const bytes = incarnation === undefined ? gapBytes : new Uint8Array(encodeFrame({ kind: 'gap', incarnation }))
    this.#lastGap = { segment: this.outbox.addSegment(bytes, gapPlacement), incarnation }
  }

  addNotice({ resetAt, deadIncarnation }: Partial<NoticeFrame>): void {
    if (!this.isEstablished) return
    this.notice = {
      kind: 'notice',
      resetAt: resetAt ?? this.notice?.resetAt,
      deadIncarnation: deadIncarnation ?? this.notice?.deadIncarnation,
    }
  }

  /** Moves the next batch from the queue into flight. `sequence` must be greater than that of every batch before. */
  nextBatch(sequence: number, isPaused: boolean): Batch<Call> | undefined {
    const parts = this.notice ? this.#takeNotice(this.notice) : this.#takeInOrder(isPaused)
    if (parts === undefined) return undefined
    let sizeBytes = 0
    for (const part of parts) {
      sizeBytes += part.bytes.length
      if (completes(part)) part.segment.sequence = sequence
    }
    const batch = { sequence, parts, sizeBytes }
    this.#inFlight.push(batch)
    return batch
  }

  /** The batches that a new connection has to retransmit, oldest first. */
  inFlight(): readonly Batch<Call>[] {
    const batches: Batch<Call>[] = []
    for (let batch = this.#inFlight.shift(); batch; batch = this.#inFlight.shift()) batches.push(batch)
    for (const batch of batches) this.#inFlight.push(batch)
    return batches
  }

  /** Releases all batches up to `sequence`, which the member has acknowledged. Returns the calls that awaited them. */
  acknowledged(sequence: number): readonly Call[] {
    const calls: Call[] = []
    while ((this.#inFlight.first?.sequence ?? Number.POSITIVE_INFINITY) <= sequence)
      for (const part of this.#inFlight.shift()!.parts) {
        if (!completes(part)) continue
        const { segment } = part
        for (const call of segment.calls) calls.push(call)
        // Frees the segment's contents now, because an unanswered request keeps a reference to the segment.
        segment.calls = []
        dispose(segment.bytes)
        segment.discard()
      }
    return calls
  }

  /**
   * Visits every segment that is queued or unacknowledged once, oldest first, and discards those for which `keeps`
   * returns false.
   */
  filter(keeps: (segment: Segment<Call>) => boolean): void {
    const decisions = new Map<Segment<Call>, boolean>()
    const decide = (segment: Segment<Call>): boolean => {
      return decisions.getOrInsertComputed(segment, () => segment.traffic === 'notice' || keeps(segment))
    }
    const batches = this.inFlight()
    this.#inFlight = new Fifo()
    for (const batch of batches) {
      batch.parts = batch.parts.filter(({ segment }) => decide(segment))
      if (batch.parts.length > 0) this.#inFlight.push(batch)
    }
    this.outbox.filter(decide)
  }

  /** The segments that are queued or unacknowledged, oldest first. */
  segments(): Segment<Call>[] {
    const segments: Segment<Call>[] = []
    this.filter((segment) => {
      segments.push(segment)
      return true
    })
    return segments
  }

  /** Whether any segment that is queued or unacknowledged passes a test. */
  has(test: (segment: Segment<Call>) => boolean): boolean {
    return this.segments().some(test)
  }

  /** The IDs of the unanswered requests whose segments pass a test. */
  requestIds(test: (segment: Segment<Call>) => boolean): number[] {
    return Array.from(this.asked).flatMap(([id, segment]) => (test(segment) ? [id] : []))
  }

  /**
   * Clears the `isLate` flags, and returns whether anything was queued during the last connection attempt and needs a
   * new one.
   */
  takeLate(): boolean {
    const isFound = this.has(({ isLate, isStale }) => isLate && !isStale)
    for (const segment of this.segments()) segment.isLate = false
    return isFound
  }

  /** Resets the state kept for the remote process. Frames that are still queued are sent to the new process. */
  restart(): void {
    this.sender = {}
    this.writes?.close()
    this.writes = undefined
    this.#inFlight = new Fifo()
    this.received = 0
    this.hasSent = false
    this.notice = undefined
    this.#lastGap = undefined
    this.discardUnfinished()
  }

  /** Frees the capacity of the tables and queues that are empty. */
  trim(): void {
    if (this.asked.size === 0) this.asked.clear()
    if (this.answering.size === 0) this.answering.clear()
    if (this.#inFlight.length === 0) this.#inFlight = new Fifo()
    this.outbox.trim()
  }

  discardUnfinished(): void {
    this.#reassembly = undefined
    this.writes?.discardUnfinished()
  }

  /**
   * Reassembles large frames and tracks which requests start and finish. Drops unexpected answers and duplicate
   * requests. Returns `undefined`, without changing any request, if a chunk is malformed.
   */
  accept(read: readonly (ReceivedFrame | ChunkFrame)[]): Accepted | undefined {
    const whole = read.some(isChunk) ? this.#reassemble(read) : (read as readonly ReceivedFrame[])
    if (whole === undefined) return undefined
    const frames: ReceivedFrame[] = []
    let strayAnswers = 0
    let repeatedRequests = 0
    for (const frame of whole) {
      const isRequest = frame.kind === 'request' && frame.id !== 0
      if ((frame.kind === 'answer' || frame.kind === 'failure') && !this.asked.delete(frame.id)) strayAnswers++
      else if (isRequest && this.answering.has(frame.id)) repeatedRequests++
      else {
        if (isRequest) this.answering.add(frame.id, isOfApplication(frame))
        else this.hasSent ||= frame.kind === 'messages' || frame.kind === 'topic' || frame.kind === 'request'
        frames.push(frame)
      }
    }
    return { frames, strayAnswers, repeatedRequests }
  }

  #reassemble(read: readonly (ReceivedFrame | ChunkFrame)[]): readonly ReceivedFrame[] | undefined {
    this.#reassembly ??= new Reassembly()
    const frames: ReceivedFrame[] = []
    for (const frame of read) {
      const whole = isChunk(frame) ? this.#reassembly.add(frame) : [frame]
      if (whole === undefined) return undefined
      for (const each of whole) frames.push(each)
    }
    return frames
  }

  #takeNotice(notice: NoticeFrame): Part<Call>[] {
    this.notice = undefined
    return unqueued(encodeFrame(notice))
  }

  /** Takes queued frames, but no call before the writes that it follows. */
  #takeInOrder(isPaused: boolean): Part<Call>[] | undefined {
    const { writes, outbox } = this
    if (writes === undefined) return outbox.take(isPaused)
    for (let isAwaited = false; ; isAwaited = true) {
      const { sentCount } = writes
      const body = writes.take(isAwaited)
      if (body) return unqueued(encodeFrame({ kind: 'store', body }))
      if (isAwaited && writes.sentCount === sentCount) return undefined
      const parts = outbox.take(isPaused, writes.sentCount)
      if (parts || !outbox.awaitsWrites) return parts
    }
  }
}

/** Returns the content of a batch for a frame that bypasses the queue, and that no failure discards. */
const unqueued = <Call>(bytes: Uint8Array): Part<Call>[] => [
  { segment: new Segment('notice', bytes), bytes, chunk: undefined },
]
