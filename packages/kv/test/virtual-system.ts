import { varied } from '@hearsay/test-kit/simulation/seeds.ts'
import type { KvSystem } from '../src/types/system.ts'
import { asUnixMs } from '../src/types/system.ts'
import { START } from './machine-peer.ts'

interface Timer {
  readonly at: number
  run(): void
}

/** A manual clock and a manual event loop. */
export class VirtualSystem implements KvSystem {
  #now = 0
  readonly #timers = new Set<Timer>()
  #afterIo: (() => void)[] = []
  /** Time added by each clock read, so that time slices end. */
  costPerClockReadMs = 0

  #state = varied()

  reseed(seed: number): void {
    this.#state = varied(seed)
  }

  /** A linear congruential generator with a seed, so that a replay picks the same peers. */
  readonly random = (): number => {
    this.#state = (Math.imul(this.#state, 1_664_525) + 1_013_904_223) >>> 0
    return this.#state / 2 ** 32
  }

  now(): number {
    this.#now += this.costPerClockReadMs
    return this.#now
  }

  wallNow() {
    return asUnixMs(START + this.#now)
  }

  arm(delayMs: number, run: () => void) {
    const timer = { at: this.#now + Math.max(0, delayMs), run }
    this.#timers.add(timer)
    return () => void this.#timers.delete(timer)
  }

  afterIo(run: () => void): void {
    this.#afterIo.push(run)
  }

  /** Runs the callbacks queued by `afterIo`, and returns their number. */
  io(): number {
    const round = this.#afterIo
    this.#afterIo = []
    for (const run of round) run()
    return round.length
  }

  /** Advances the clock, firing timers in order and settling promises between them. */
  async advance(byMs: number): Promise<void> {
    const until = this.#now + byMs
    await this.settle()
    for (;;) {
      let next: Timer | undefined
      for (const timer of this.#timers) if (timer.at <= until && (!next || timer.at < next.at)) next = timer
      if (next === undefined) break
      this.#timers.delete(next)
      this.#now = Math.max(this.#now, next.at)
      next.run()
      await this.settle()
    }
    this.#now = Math.max(this.#now, until)
  }

  /** Runs all pending I/O callbacks and promises without advancing the clock. */
  async settle(): Promise<void> {
    for (let i = 0; i < 20; i++) {
      while (this.io() > 0);
      await Promise.resolve()
    }
  }

  get armedTimers(): number {
    return this.#timers.size
  }
}
