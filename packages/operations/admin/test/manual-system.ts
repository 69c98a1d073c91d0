// A clock and timers that tests advance manually.
import type { AdminSystem } from '../src/system.ts'

export class ManualSystem implements AdminSystem {
  #now = 1_700_000_000_000
  readonly #timers = new Set<{ readonly periodMs: number; readonly tick: () => void; dueAt: number }>()

  /** The number of active timers. */
  get running(): number {
    return this.#timers.size
  }

  wallNowMs(): number {
    return this.#now
  }

  every(periodMs: number, tick: () => void): () => void {
    const timer = { periodMs, tick, dueAt: this.#now + periodMs }
    this.#timers.add(timer)
    return () => this.#timers.delete(timer)
  }

  pass(ms: number): void {
    const end = this.#now + ms
    for (;;) {
      const next = [...this.#timers].sort((left, right) => left.dueAt - right.dueAt)[0]
      if (!next || next.dueAt > end) break
      this.#now = next.dueAt
      next.dueAt += next.periodMs
      next.tick()
    }
    this.#now = end
  }
}
