/**
 * Breaks the deadlocks that `PauseWaits` cannot detect: a listener awaits `publish` from another asynchronous context, or through a
 * request. Such a listener looks like a slow one, so its queue limit is raised slightly, which unblocks it. The delay quadruples with each
 * raise, so a listener that is merely slow soon gets no more capacity, and its publishers keep waiting.
 */
import type { MessagingSystem } from '../system.ts'

/** Publishers of a topic are paused while the queue of one of its subscriptions takes more memory than this. */
export const TOPIC_PAUSE_BYTES = 1024 * 1024
/** How long a call of a listener runs before the first raise. Also the interval between checks. */
const FIRST_RAISE_MS = 10
const DELAY_FACTOR = 4
const FIRST_STEP_BYTES = 64 * 1024
/** Growth factor of the step after a raise that was followed by progress, because a listener may publish more than it consumes. */
const STEP_FACTOR = 8
const MAX_STEP_BYTES = 8 * 1024 * 1024

/** Unfinished calls of this member, for which the listeners of a topic may be waiting. */
export interface Blockers {
  /** The number of blocked calls that publish to the listener's own topic. */
  readonly ownPublishes: number
}

interface QueueState {
  readonly sizeBytes: number
  readonly finishedCalls: number
  /** The bytes that this member has published into the queue since the listener became busy. */
  readonly ownBytes: number
}

/** The sizes at which one queue pauses publishers, from its first pause until it has drained. */
export class PauseLimit {
  localBytes = TOPIC_PAUSE_BYTES
  remoteBytes = TOPIC_PAUSE_BYTES
  #delayMs = FIRST_RAISE_MS
  #stepBytes = FIRST_STEP_BYTES
  #lastRaise: { readonly atMs: number; readonly finishedCalls: number } | undefined

  get isRaised(): boolean {
    return this.#lastRaise !== undefined
  }

  isDue(runningSinceMs: number, nowMs: number): boolean {
    return nowMs - Math.max(runningSinceMs, this.#lastRaise?.atMs ?? runningSinceMs) >= this.#delayMs
  }

  /** Whether one sequential publisher has filled the queue and the first raise during a single call, which points to a stuck listener. */
  isFutile({ ownPublishes }: Blockers, { sizeBytes, finishedCalls, ownBytes }: QueueState): boolean {
    const isUsedUp = this.isRaised && sizeBytes > this.localBytes
    return isUsedUp && finishedCalls === 0 && ownPublishes === 1 && ownBytes > TOPIC_PAUSE_BYTES
  }

  /**
   * Raises the limit. Remote publishers stay paused while admitting only local ones makes progress, because they would use up the new
   * capacity.
   */
  raise({ ownPublishes }: Blockers, { sizeBytes, finishedCalls }: QueueState, nowMs: number): void {
    const progress = finishedCalls - (this.#lastRaise?.finishedCalls ?? finishedCalls)
    const isLocal = ownPublishes > 0 && this.remoteBytes === TOPIC_PAUSE_BYTES && (progress > 0 || !this.isRaised)
    // A slow listener also finishes one call between raises. That counts only if it may compete with another publisher.
    if (progress > (ownPublishes > 1 ? 0 : 1)) this.#stepBytes = Math.min(STEP_FACTOR * this.#stepBytes, MAX_STEP_BYTES)
    this.localBytes = Math.max(this.localBytes, sizeBytes + this.#stepBytes)
    if (!isLocal) this.remoteBytes = this.localBytes
    this.#delayMs *= DELAY_FACTOR
    this.#lastRaise = { atMs: nowMs, finishedCalls }
  }
}

export interface PausingQueue {
  raiseLimitIfBlocked(nowMs: number): void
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
      for (const queue of this.#queues) queue.raiseLimitIfBlocked(nowMs)
    })
  }
}
