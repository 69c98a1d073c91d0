/**
 * A cached clock for request metrics. Reading the time costs about as much as decoding a small request, so the frames
 * of a batch share timestamps: its answers arrive at the same time, and each handler starts when the previous one
 * returns.
 */
export class BatchClock {
  readonly #system: { now(): number }
  #isInBatch = false
  #isCurrent = false
  #lastMs = Number.NaN

  constructor(system: { now(): number }) {
    this.#system = system
  }

  /** Sets whether a batch is being processed. Timestamps are cached only during a batch. */
  setInBatch(isInBatch: boolean): void {
    this.#isInBatch = isInBatch
    this.#isCurrent = false
  }

  /** Discards the cached timestamp. Call it after work of unknown duration. */
  invalidate(): void {
    this.#isCurrent = false
  }

  /** Returns the cached timestamp if it is still valid, and otherwise reads the clock. */
  recent(): number {
    return this.#isCurrent ? this.#lastMs : this.now()
  }

  now(): number {
    this.#isCurrent = this.#isInBatch
    this.#lastMs = this.#system.now()
    return this.#lastMs
  }
}
