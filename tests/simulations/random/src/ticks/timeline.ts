/** Virtual time for code that uses promises. */
import { setImmediate as afterPromises } from 'node:timers/promises'

interface Event {
  readonly at: number
  run: (() => void) | undefined
}

export class Timeline {
  /** True milliseconds since the start. */
  now = 0
  /** Pending events, latest first. */
  readonly #events: Event[] = []

  /** Returns a function that cancels the event. */
  after(delayMs: number, run: () => void): () => void {
    const event: Event = { at: this.now + Math.max(0, delayMs), run }
    this.#events.splice(this.#events.findLastIndex(({ at }) => at > event.at) + 1, 0, event)
    return () => {
      event.run = undefined
    }
  }

  /** Runs the events before `endMs`. The promises that one event settles are handled before the next. */
  async runUntil(endMs: number): Promise<void> {
    while ((this.#events.at(-1)?.at ?? endMs) < endMs) {
      const { at, run } = this.#events.pop()!
      if (run === undefined) continue
      this.now = at
      run()
      await afterPromises()
    }
    this.now = endMs
  }
}
