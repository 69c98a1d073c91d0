/**
 * Buffers acknowledged frames that the application cannot accept yet, in order for each sender. Senders are paused when
 * the buffer uses too much memory, so that no frame has to be dropped.
 */
import { Fifo } from '@hearsay/runtime/internal'
import { MAX_WAITING_BYTES } from '../sessions/outbox.ts'
import type { MessagingSystem } from '../system.ts'
import { Flow, frameRoom, type ReceivedFrame, withOwnBody } from '../wire/frames.ts'

/** Senders are paused while the frames that wait for the application take more memory than this. */
export const PAUSE_BYTES = 4 * 1024 * 1024
/**
 * The pause threshold while this member is itself paused. Two applications may each be waiting to send before they read
 * again. Accepting more than a full send queue breaks that deadlock.
 */
export const MUTUAL_PAUSE_BYTES = 1.5 * MAX_WAITING_BYTES
/**
 * Memory limit of the inbox if senders ignore backpressure. Further frames are dropped and reported as a gap.
 * @limit
 */
export const MAX_INBOX_BYTES = 512 * 1024 * 1024
/**
 * When the application has consumed nothing from a paused sender for this long, that sender's calls fail instead of
 * waiting.
 */
export const CONSUMER_STALL_MS = 30_000
/** Estimated memory overhead of a queued frame, excluding its content. */
const ENTRY_BYTES = 320

/**
 * The interface that the inbox uses to deliver frames and pause senders. `Source` is the session in which a frame
 * arrived.
 */
export interface InboxHost<Source> {
  /** Delivers a frame to the application. Returns false if the application cannot accept it now. */
  deliver(source: Source, frame: ReceivedFrame): boolean
  /** A counter that changes whenever the frame's consumer finishes some work, even if it has no free capacity yet. */
  progress(frame: ReceivedFrame): number
  /** Called when the consumer of a frame has made no progress for {@link CONSUMER_STALL_MS}. */
  stalled(frame: ReceivedFrame): void
  setFlow(member: string, flow: Flow): void
  /** Whether this member is paused itself, so that pausing the sender `member` might cause a deadlock. */
  isPaused(member: string): boolean
  readonly system: Pick<MessagingSystem, 'arm' | 'now'>
}

interface Entry<Source> {
  readonly source: Source
  readonly frame: ReceivedFrame
  readonly sizeBytes: number
  /** The entry's position in arrival order. */
  readonly number: number
}

interface Backlog<Source> {
  entries: Fifo<Entry<Source>>
  flow: Flow
  progress: number
  progressAtMs: number
  isStalled: boolean
}

export class Inbox<Source extends { readonly member: string }> {
  readonly #host: InboxHost<Source>
  readonly #backlogs = new Map<string, Backlog<Source>>()
  #sizeBytes = 0
  #lastNumber = 0
  #isDraining = false
  #disarm: (() => void) | undefined

  constructor(host: InboxHost<Source>) {
    this.#host = host
  }

  get isEmpty(): boolean {
    return this.#backlogs.size === 0
  }

  get sizeBytes(): number {
    return this.#sizeBytes
  }

  /** Returns a function that reports whether any of the currently queued frames is still queued. */
  markWaiting(): () => boolean {
    const last = this.#lastNumber
    return () => Array.from(this.#backlogs.values()).some(({ entries }) => entries.first!.number <= last)
  }

  flowOf(member: string): Flow {
    return this.#backlogs.get(member)?.flow ?? Flow.open
  }

  /** Returns the first queued frame of each sender whose consumer has stalled. */
  stalled(): ReceivedFrame[] {
    return Array.from(this.#backlogs.values()).flatMap(({ isStalled, entries }) =>
      isStalled ? [entries.first!.frame] : [],
    )
  }

  /** Delivers a frame, or queues it after its sender's earlier frames. Returns false if it was dropped. */
  add(source: Source, frame: ReceivedFrame): boolean {
    const { member } = source
    if (!this.#backlogs.has(member) && this.#host.deliver(source, frame)) return true
    const sizeBytes = ENTRY_BYTES + frameRoom(frame)
    if (this.#sizeBytes + sizeBytes > MAX_INBOX_BYTES) return false
    const backlog = this.#backlogs.getOrInsertComputed(member, () => ({
      entries: new Fifo(),
      flow: Flow.open,
      progress: this.#host.progress(frame),
      progressAtMs: this.#host.system.now(),
      isStalled: false,
    }))
    // A small view would keep the whole buffer of the socket in memory.
    const isSmallView = 'body' in frame && 2 * frame.body.length < frame.body.buffer.byteLength
    backlog.entries.push({
      source,
      frame: isSmallView ? withOwnBody(frame) : frame,
      sizeBytes,
      number: ++this.#lastNumber,
    })
    this.#sizeBytes += sizeBytes
    if (backlog.flow === Flow.open) this.#updateFlow(member, backlog) // mutant: pause-sender
    return true
  }

  /** Delivers as many frames as the application accepts, round-robin across senders. */
  drain(): void {
    if (this.#isDraining || this.isEmpty) return
    this.#isDraining = true
    try {
      for (let isMoving = true; isMoving;) {
        isMoving = false
        for (const [member, backlog] of Array.from(this.#backlogs))
          if (this.#deliverNext(member, backlog)) isMoving = true
      }
    } finally {
      this.#isDraining = false
    }
    for (const [member, backlog] of this.#backlogs) this.#updateFlow(member, backlog)
  }

  /** Drops the queued requests of a session whose caller has abandoned them. */
  dropRequests(source: Source): void {
    const backlog = this.#backlogs.get(source.member)
    if (!backlog) return
    const { entries } = backlog
    backlog.entries = new Fifo()
    for (let entry = entries.shift(); entry; entry = entries.shift())
      if (entry.source === source && isCall(entry.frame)) this.#sizeBytes -= entry.sizeBytes
      else backlog.entries.push(entry)
    this.#removeIfEmpty(source.member, backlog)
  }

  /** Removes and returns all queued frames. */
  close(): readonly Pick<Entry<Source>, 'source' | 'frame'>[] {
    this.#disarm?.()
    const all: Entry<Source>[] = []
    for (const { entries } of this.#backlogs.values())
      for (let entry = entries.shift(); entry; entry = entries.shift()) all.push(entry)
    this.#backlogs.clear()
    return all
  }

  #deliverNext(member: string, backlog: Backlog<Source>): boolean {
    const entry = backlog.entries.first
    if (!entry || !this.#host.deliver(entry.source, entry.frame)) return false
    // The application may have closed this member.
    if (backlog.entries.first !== entry) return false
    backlog.entries.shift()
    backlog.progressAtMs = this.#host.system.now()
    this.#sizeBytes -= entry.sizeBytes
    if (this.#removeIfEmpty(member, backlog)) return true
    // Moves the sender to the back, for fairness when the application accepts only one frame at a time.
    this.#backlogs.delete(member)
    this.#backlogs.set(member, backlog)
    return true
  }

  #removeIfEmpty(member: string, backlog: Backlog<Source>): boolean {
    if (backlog.entries.length > 0) return false
    this.#backlogs.delete(member)
    if (backlog.flow !== Flow.open) this.#host.setFlow(member, Flow.open)
    return true
  }

  #updateFlow(member: string, backlog: Backlog<Source>): void {
    const { system } = this.#host
    // Hysteresis: resuming at half the limit avoids sending a flow frame for each message.
    const share = backlog.flow === Flow.open ? 1 : 0.5
    const isFull =
      this.#sizeBytes > share * PAUSE_BYTES &&
      (this.#sizeBytes > share * MUTUAL_PAUSE_BYTES || !this.#host.isPaused(member))
    const { frame } = backlog.entries.first!
    const progress = this.#host.progress(frame)
    if (progress !== backlog.progress) backlog.progressAtMs = system.now()
    backlog.progress = progress
    const wasStalled = backlog.isStalled
    backlog.isStalled = system.now() - backlog.progressAtMs >= CONSUMER_STALL_MS
    if (!backlog.isStalled) this.#disarm ??= system.arm(STALL_CHECK_MS, () => this.#check())
    const flow = isFull ? (backlog.isStalled ? Flow.stalled : Flow.paused) : Flow.open
    const wasFlow = backlog.flow
    backlog.flow = flow
    if (flow !== wasFlow) this.#host.setFlow(member, flow)
    if (backlog.isStalled && !wasStalled) this.#host.stalled(frame)
  }

  #check(): void {
    this.#disarm = undefined
    this.drain()
  }
}

const STALL_CHECK_MS = 1000

/** Whether a frame is a request that expects an answer, or the cancellation of one. */
export const isCall = (frame: ReceivedFrame): boolean =>
  frame.kind === 'cancel' || (frame.kind === 'request' && frame.id !== 0)
