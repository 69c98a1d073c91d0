/**
 * Limits how long topic listeners run in one event loop turn. Otherwise the member would miss probes and be declared
 * dead.
 */
import type { MessagingSystem } from '../system.ts'

const SLICE_MS = 50
/** Listener calls between clock reads. Reading the clock costs about as much as delivering a small message. */
const CALLS_PER_CLOCK_READ = 8

export class TimeSlice {
  readonly #system: MessagingSystem
  #turnEnd: Promise<void> | undefined
  #endsAtMs = 0
  #calls = 0
  #isOver = false

  constructor(system: MessagingSystem) {
    this.#system = system
  }

  /** Whether the time slice is used up, so that the next listener call must await {@link next}. */
  isOver(): boolean {
    if (this.#turnEnd === undefined) this.#begin()
    else if (++this.#calls % CALLS_PER_CLOCK_READ === 0) this.#isOver = this.#system.now() > this.#endsAtMs
    return this.#isOver
  }

  /** Resolves after pending I/O has been processed. */
  next(): Promise<void> {
    return this.#turnEnd ?? Promise.resolve()
  }

  #begin(): void {
    this.#endsAtMs = this.#system.now() + SLICE_MS
    this.#calls = 0
    this.#isOver = false
    this.#turnEnd = new Promise((resolve) =>
      this.#system.afterIo(() => {
        this.#turnEnd = undefined
        resolve()
      }),
    )
  }
}
