/** A counting semaphore, whose waiters are served in order. */
import { Fifo } from '@hearsay/runtime/internal'

export class Slots {
  // Invariant: while any waits, `#freeCount` is 0.
  readonly #waiting = new Fifo<() => void>()
  #freeCount: number

  constructor(count: number) {
    this.#freeCount = count
  }

  /** Takes a slot. Returns a promise only if the caller has to wait for it. */
  acquire(): Promise<void> | undefined {
    if (this.#freeCount === 0) return new Promise((resolve) => this.#waiting.push(resolve))
    this.#freeCount--
    return undefined
  }

  release(): void {
    const next = this.#waiting.shift()
    if (next) next()
    else this.#freeCount++
  }
}
