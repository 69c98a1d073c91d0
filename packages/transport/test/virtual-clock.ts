/** A manually advanced clock that implements `schedule`. */
export class VirtualClock {
  nowMs = 0
  readonly #timers: { at: number; run: () => void }[] = []

  readonly now = () => this.nowMs

  readonly schedule = (delayMs: number, run: () => void): (() => void) => {
    const timer = { at: this.nowMs + Math.max(0, delayMs), run }
    this.#timers.splice(this.#timers.findLastIndex(({ at }) => at <= timer.at) + 1, 0, timer)
    return () => {
      const index = this.#timers.indexOf(timer)
      if (index >= 0) this.#timers.splice(index, 1)
    }
  }

  get pending(): number {
    return this.#timers.length
  }

  /** Runs everything due within the next `ms`, in order, letting promises settle in between. */
  async advance(ms: number): Promise<void> {
    const end = this.nowMs + ms
    for (;;) {
      await settle()
      const next = this.#timers[0]
      if (next === undefined || next.at > end) break
      this.#timers.shift()
      this.nowMs = next.at
      next.run()
    }
    this.nowMs = end
    await settle()
  }
}

async function settle(): Promise<void> {
  for (let i = 0; i < 10; i++) await Promise.resolve()
}
