/**
 * Breaks the deadlocks that `PauseWaits` cannot detect: a listener awaits `publish` from another asynchronous context,
 * or through a request. Such a listener is indistinguishable from a slow one, so its queue limit is increased slightly,
 * which unblocks it. The delay quadruples after each increase, so the limit of a listener that is merely slow soon
 * stops growing, and its publishers keep waiting. No increase admits more than the queue can hold.
 */
import { CONSUMER_STALL_MS } from '../calls/inbox.ts'
import type { MessagingSystem } from '../system.ts'

/** Publishers of a topic are paused while the queue of one of its subscriptions takes more memory than this. */
export const TOPIC_PAUSE_BYTES = 1024 * 1024
/**
 * Bytes of large messages that a member may have in flight before `publish` also checks for a pause after delivery.
 * Without that check, each caller adds a second message to a full queue.
 */
export const UNCHECKED_BYTES = 4 * 1024 * 1024
/**
 * A long pause is divided into rounds, so that a single burst is soon forgotten. A caller that is still waiting sends
 * another message each time that its wait expires, so two rounds always include it.
 */
const ROUND_MS = CONSUMER_STALL_MS - 1000
/** How long a listener call may run before its queue limit is first increased. Also the interval between checks. */
const FIRST_RAISE_MS = 10
const DELAY_FACTOR = 4
const FIRST_STEP_BYTES = 64 * 1024
/**
 * Growth factor of the limit increment after an increase that unblocked the listener, which may publish more than it
 * consumes.
 */
const STEP_FACTOR = 8
const MAX_STEP_BYTES = 8 * 1024 * 1024

/** The blocked local `publish` calls that a topic's listeners may be awaiting. */
export interface Blockers {
  /** The number of blocked calls that publish to the listener's own topic. */
  readonly ownPublishes: number
}

/** The interface through which subscriptions query the local `publish` calls that are waiting. */
export interface LocalPublishers {
  blockersOf(topic: string): Blockers | undefined
  /** Returns the bytes that the waiting calls are expected to publish next, to one topic or to all. */
  expectedBytes(topic?: string): number
  /** Whether a call outside any listener has waited since `sinceMs`, for any topic but the given one. */
  hasHiddenWait(exceptTopic: string, sinceMs: number): boolean
}

interface QueueState {
  readonly sizeBytes: number
  readonly finishedCalls: number
  /** The bytes that this member has published into the queue since the listener became busy. */
  readonly ownBytes: number
}

/**
 * The backpressure thresholds of one subscription queue, kept from the time it first pauses publishers until it has
 * drained.
 */
export class PauseLimit {
  localBytes = TOPIC_PAUSE_BYTES
  remoteBytes = TOPIC_PAUSE_BYTES
  #delayMs = FIRST_RAISE_MS
  #stepBytes = FIRST_STEP_BYTES
  #lastRaise: { readonly atMs: number; readonly finishedCalls: number } | undefined
  /** The bytes that were queued at the last increase and have not been consumed yet. */
  #olderBytes = 0
  /** The duration of the longest listener call that has started since the last increase. */
  #longestCallMs = 0
  #largestBytes = 0
  /** The bytes that remote publishers have sent while paused, in the current and the previous round. */
  #roundBytes = 0
  #previousRoundBytes = 0
  #roundStartMs = 0

  /** The bytes that remote publishers are expected to send once they are resumed. */
  get expectedRemoteBytes(): number {
    return Math.max(this.#roundBytes, this.#previousRoundBytes)
  }

  /** Accounts for a message that has paused remote publishers, or has arrived while they were paused. */
  overshot(bytes: number, isRemote: boolean, beginsPause: boolean, nowMs: number): void {
    this.#largestBytes = Math.max(this.#largestBytes, bytes)
    if (beginsPause || nowMs - this.#roundStartMs > ROUND_MS) {
      this.#previousRoundBytes = this.#roundBytes
      this.#roundBytes = 0
      this.#roundStartMs = nowMs
    }
    if (isRemote) this.#roundBytes += bytes
  }

  get isRaised(): boolean {
    return this.#lastRaise !== undefined
  }

  isDue(runningSinceMs: number, nowMs: number): boolean {
    return nowMs - Math.max(runningSinceMs, this.#lastRaise?.atMs ?? runningSinceMs) >= this.#delayMs
  }

  /**
   * Whether increasing the limit is futile. The listener is probably stuck if a single sequential publisher has filled
   * the queue, including the first increase, before the listener finished any call.
   */
  isFutile({ ownPublishes }: Blockers, { sizeBytes, finishedCalls, ownBytes }: QueueState): boolean {
    const isUsedUp = this.isRaised && sizeBytes > this.localBytes
    return isUsedUp && finishedCalls === 0 && ownPublishes === 1 && ownBytes > TOPIC_PAUSE_BYTES
  }

  /**
   * Increases the queue limit. While an increase for local publishers alone lets the listener progress, remote
   * publishers stay paused, because they would use up the new capacity. If this queue does not pause local publishers,
   * they are waiting for another member, whose listener may in turn be waiting for this queue.
   *
   * @param max The highest limits at which the queue can hold what local publishers, or all of them, would send.
   */
  raise(
    { ownPublishes }: Blockers,
    { sizeBytes, finishedCalls }: QueueState,
    pausesLocal: boolean,
    max: { readonly localBytes: number; readonly allBytes: number },
    nowMs: number,
  ): void {
    const progress = finishedCalls - (this.#lastRaise?.finishedCalls ?? finishedCalls)
    const isLocal =
      sizeBytes > max.allBytes ||
      (pausesLocal && ownPublishes > 0 && this.remoteBytes === TOPIC_PAUSE_BYTES && (progress > 0 || !this.isRaised))
    // One finished call counts as progress only with several blocked publishers, because a merely slow listener also
    // finishes one.
    if (progress > (ownPublishes > 1 ? 0 : 1)) this.#stepBytes = Math.min(STEP_FACTOR * this.#stepBytes, MAX_STEP_BYTES)
    // A message that is checked after delivery must fit into the step, or the listener could not show progress.
    const stepBytes = this.#stepBytes + (this.#largestBytes > UNCHECKED_BYTES ? this.#largestBytes : 0)
    this.localBytes = Math.min(
      Math.max(this.localBytes, sizeBytes + stepBytes),
      isLocal ? max.localBytes : max.allBytes,
    )
    this.remoteBytes = isLocal ? Math.min(this.remoteBytes, this.localBytes) : this.localBytes
    this.#delayMs *= DELAY_FACTOR
    this.#lastRaise = { atMs: nowMs, finishedCalls }
    this.#olderBytes = sizeBytes
    this.#longestCallMs = 0
  }

  callFinished(startMs: number, nowMs: number): void {
    if (startMs >= (this.#lastRaise?.atMs ?? 0)) this.#longestCallMs = Math.max(this.#longestCallMs, nowMs - startMs)
  }

  /**
   * Accounts for a consumed message, and returns whether an increase for local publishers alone has expired. It covers
   * only the messages that were queued at the time, because local publishers could otherwise keep refilling the queue,
   * and starve remote ones. A listener that is blocked again gets another increase once it clearly exceeds the duration
   * of its other calls.
   */
  consume(bytes: number): boolean {
    this.#olderBytes -= bytes
    if (this.#olderBytes >= 0 || this.localBytes === this.remoteBytes) return false
    this.localBytes = this.remoteBytes
    this.#delayMs = Math.min(this.#delayMs, Math.max(FIRST_RAISE_MS, DELAY_FACTOR * this.#longestCallMs))
    return true
  }
}

export interface PausingQueue {
  /**
   * Returns the most that the increase is expected to add to the queue, in bytes.
   *
   * @param admittedBytes The sum of those bytes for the other queues, with which this one shares its memory.
   */
  raiseLimitIfBlocked(nowMs: number, admittedBytes: number): number
}

/** Checks all queues that pause their publishers, with one timer. */
export class PauseWatch {
  readonly #system: MessagingSystem
  readonly #queues = new Set<PausingQueue>()
  #disarm: (() => void) | undefined

  constructor(system: MessagingSystem) {
    this.#system = system
  }

  add(queue: PausingQueue): void {
    this.#queues.add(queue)
    this.#arm()
  }

  delete(queue: PausingQueue): void {
    this.#queues.delete(queue)
    if (this.#queues.size > 0) return
    this.#disarm?.()
    this.#disarm = undefined
  }

  #arm(): void {
    this.#disarm ??= this.#system.arm(FIRST_RAISE_MS, () => {
      this.#disarm = undefined
      this.#arm()
      const nowMs = this.#system.now()
      let admittedBytes = 0
      for (const queue of this.#queues) admittedBytes += queue.raiseLimitIfBlocked(nowMs, admittedBytes)
    })
  }
}
