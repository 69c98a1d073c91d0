/**
 * The clock of the request metrics. Reading the time costs about as much as decoding a small request, so the frames of a batch share readings:
 * its answers arrive at the same time, and one handler starts when the one before it has returned.
 */
export class BatchClock {
  readonly #system: { now(): number }
  #isInBatch = false
  #isCurrent = false
  #lastMs = Number.NaN

  constructor(system: { now(): number }) {
    this.#system = system
  }

  /** Readings are only shared while a batch is being read. */
  setInBatch(isInBatch: boolean): void {
    this.#isInBatch = isInBatch
    this.#isCurrent = false
  }

  /** Discards the cached reading. Call it after work of unknown duration. */
  invalidate(): void {
    this.#isCurrent = false
  }

  /** The last reading if it is still current, and a new one otherwise. */
  recent(): number {
    return this.#isCurrent ? this.#lastMs : this.now()
  }

  now(): number {
    this.#isCurrent = this.#isInBatch
    this.#lastMs = this.#system.now()
    return this.#lastMs
  }
}
