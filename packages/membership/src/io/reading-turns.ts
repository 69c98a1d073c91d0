/** Yields to the event loop between large messages, and between the steps of compressing or expanding one. */
import type { System } from '@hearsay/runtime'

/** Time spent on large messages before yielding to the event loop. The last step may overrun it. */
export const READING_TURN_MS = 10

/** Inbound data that is ready to be decoded, or an outbound message that is being encoded. */
export interface Arrival {
  /** Number of buffered bytes. */
  readonly sizeBytes: number
  read(): void
  /** Whether `read` has done only one step, and must be called again. */
  readonly hasMoreSteps?: boolean
}

/**
 * Decodes inbound data immediately, or queues it if this turn's time budget is spent. The smallest queued item is
 * decoded first.
 */
export class ReadingTurns {
  readonly #system: Pick<System, 'now' | 'afterIo'>
  // Invariant: a turn is scheduled while any arrival waits.
  readonly #waiting = new Set<Arrival>()
  #spentMs = 0
  #isYielding = false

  constructor(system: Pick<System, 'now' | 'afterIo'>) {
    this.#system = system
  }

  take(arrival: Arrival): void {
    while (this.#spentMs < READING_TURN_MS) {
      this.#read(arrival)
      if (!arrival.hasMoreSteps) return
    }
    this.#waiting.add(arrival)
  }

  /** Calls `step` until it returns true, over as many turns as that takes. */
  repeat(sizeBytes: number, step: () => boolean): void {
    const work = {
      sizeBytes,
      hasMoreSteps: true,
      read(): void {
        work.hasMoreSteps = !step()
      },
    }
    this.take(work)
  }

  /** Removes an item from the queue without decoding it. */
  forget(arrival: Arrival): void {
    this.#waiting.delete(arrival)
  }

  #read(arrival: Arrival): void {
    const startedAt = this.#system.now()
    try {
      arrival.read()
    } finally {
      this.#spentMs += this.#system.now() - startedAt
      if (this.#spentMs >= READING_TURN_MS) this.#yield()
    }
  }

  #yield(): void {
    if (this.#isYielding) return
    this.#isYielding = true
    this.#system.afterIo(() => {
      this.#isYielding = false
      this.#spentMs = 0
      while (this.#waiting.size > 0 && this.#spentMs < READING_TURN_MS) this.take(this.#takeSmallest())
    })
  }

  #takeSmallest(): Arrival {
    const [first, ...others] = this.#waiting
    const smallest = others.reduce((least, next) => (next.sizeBytes < least.sizeBytes ? next : least), first!)
    this.#waiting.delete(smallest)
    return smallest
  }
}
