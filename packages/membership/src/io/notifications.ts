/** The queue of notifications for the application's listeners and hooks. */

import type { System } from '@hearsay/runtime'
import { Fifo, invariant, sumOf } from '@hearsay/runtime/internal'
import { MAX_WAITING_NOTICE_BYTES, MAX_WAITING_NOTICES } from '../types/tuning.ts'

/** Notifications delivered before yielding to the event loop. */
const NOTIFICATIONS_PER_TURN = 1024
/**
 * Cost of one batched message, in notifications. Chosen so that a flood delays a probe's ack by only a fraction of a
 * millisecond.
 */
const MESSAGE_WEIGHT = 8

interface Notification {
  readonly deliver: () => void
  readonly sizeBytes: number
  /** Remaining number of calls to `deliver`. */
  count: number
}

/**
 * A single ordered queue of notifications for listeners and hooks, each delivered after the change that it reports.
 * Nothing is dropped: when the queue is full, the oldest notification is delivered early and counted.
 */
export class Notifications {
  readonly #system: Pick<System, 'afterIo'>
  readonly #onHurried: () => void
  readonly #waiting = new Fifo<Notification>()
  // Invariant: `#waitingBytes` is at most `MAX_WAITING_NOTICE_BYTES`, and 0 while nothing waits.
  #waitingBytes = 0
  #open = false
  #scheduled = false
  #delivering = false

  constructor(system: Pick<System, 'afterIo'>, onHurried: () => void) {
    this.#system = system
    this.#onHurried = onHurried
  }

  get isEmpty(): boolean {
    return this.#waiting.length === 0
  }

  get sizeBytes(): number {
    return this.#waitingBytes
  }

  /**
   * Queues `count` consecutive calls to `deliver`, which must not throw. `sizeBytes` is the total memory that they
   * retain.
   */
  push(deliver: () => void, sizeBytes = 0, count = 1): void {
    this.#waiting.push({ deliver, sizeBytes, count })
    this.#waitingBytes += sizeBytes
    while (this.#waiting.length > MAX_WAITING_NOTICES || this.#waitingBytes > MAX_WAITING_NOTICE_BYTES) {
      this.#onHurried()
      this.#deliverOne()
    }
    if (this.#open) this.#schedule()
  }

  /** Calls `callback` once all currently queued notifications have been delivered. */
  afterQueued(callback: () => void): void {
    if (this.isEmpty) callback()
    else this.push(callback)
  }

  /** Starts delivery after the event loop has polled for I/O once more, when the caller of `start` has resumed. */
  open(): void {
    this.#system.afterIo(() => {
      this.#open = true
      this.#deliverSome()
    })
  }

  /** Delivers all queued notifications synchronously. */
  flush(): void {
    while (this.#deliverOne());
  }

  /** @internal */
  assertInvariants(): void {
    const bytes = sumOf(this.#waiting.toArray(), ({ sizeBytes }) => sizeBytes)
    invariant(this.#waitingBytes === bytes, '#waitingBytes is the size of the queue')
    invariant(bytes <= MAX_WAITING_NOTICE_BYTES, 'the queue is within its limit')
  }

  #schedule(): void {
    if (this.#scheduled || this.#delivering || this.#waiting.length === 0) return
    this.#scheduled = true
    // A microtask runs before promises settled later in this turn, so listeners see the members of a join before its
    // caller does.
    queueMicrotask(() => this.#deliverSome())
  }

  #deliverSome(): void {
    this.#scheduled = false
    if (this.#delivering) return
    this.#delivering = true
    for (let spent = 0; spent < NOTIFICATIONS_PER_TURN;) {
      spent += (this.#waiting.first?.count ?? 1) > 1 ? MESSAGE_WEIGHT : 1
      if (!this.#deliverOne()) break
    }
    this.#delivering = false
    if (this.#waiting.length === 0) return
    this.#scheduled = true
    this.#system.afterIo(() => this.#deliverSome())
  }

  #deliverOne(): boolean {
    const next = this.#waiting.first
    if (!next) return false
    // Dequeue before the last delivery, which may re-enter this method.
    if (--next.count === 0) {
      this.#waiting.shift()
      this.#waitingBytes -= next.sizeBytes
    }
    next.deliver()
    return true
  }
}
