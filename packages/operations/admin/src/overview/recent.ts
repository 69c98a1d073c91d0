/** Turns counters since startup into figures about the recent past. */

/** The period that rates, errors and percentiles describe. It is shorter just after the overview has started. */
export const RECENT_MS = 30_000

/** The readings of the last {@link RECENT_MS}. */
export class Recent<Value> {
  #readings: { readonly atMs: number; readonly value: Value }[] = []

  /** Adds a reading, and returns the oldest one with its age. */
  add(atMs: number, value: Value): { readonly before: Value; readonly elapsedMs: number } {
    // Readings are in the future after the clock has jumped back.
    this.#readings = this.#readings.filter((each) => each.atMs < atMs && atMs - each.atMs <= RECENT_MS)
    this.#readings.push({ atMs, value })
    const oldest = this.#readings[0]!
    return { before: oldest.value, elapsedMs: atMs - oldest.atMs }
  }
}

/** Returns a rate with two decimals, or `null` if no time has passed. */
export const perSecond = (count: number, elapsedMs: number): number | null =>
  elapsedMs > 0 ? Math.round((count * 100_000) / elapsedMs) / 100 : null

/** The recent rate of a counter that may restart from zero. */
export class Rate {
  #recent = new Recent<number>()
  #latest = 0

  add(atMs: number, total: number): number | null {
    const { count, elapsedMs } = this.increase(atMs, total)
    return perSecond(count, elapsedMs)
  }

  /** Like `add`, but returns the counter's increase and its period. */
  increase(atMs: number, total: number): { readonly count: number; readonly elapsedMs: number } {
    if (total < this.#latest) this.#recent = new Recent()
    this.#latest = total
    const { before, elapsedMs } = this.#recent.add(atMs, total)
    return { count: total - before, elapsedMs }
  }
}
