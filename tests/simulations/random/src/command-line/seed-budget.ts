/** The options that select the seeds of a simulation: a first seed, and a count or a time limit. */
import { randomInt } from 'node:crypto'
import { positiveNumber, wholeNumber } from './values.ts'

/** Leaves room for a billion consecutive seeds within 31 bits. */
const MAX_RANDOM_SEED = 2 ** 30

/** The options for `parseArgs`. */
export const seedOptions = {
  seeds: { type: 'string' },
  from: { type: 'string' },
  minutes: { type: 'string' },
} as const

export const seedUsage = (defaultCount: number): string =>
  `  --seeds N     number of runs, one for each seed (${defaultCount}, or unlimited with --minutes)
  --from S      the first seed, or "random" (1)
  --minutes M   start no further run after this time, such as 0.5`

/** Yields consecutive seeds until the count or the time is used up, and always at least one. */
export class SeedBudget implements Iterable<number> {
  readonly first: number
  /** Infinite if only the time is limited. */
  readonly last: number
  /** The number of seeds that have been yielded. */
  usedCount = 0
  readonly #endsAtMs: number

  /** Starts the clock. Prints a random first seed at once, so that even a run that hangs can be repeated. */
  constructor(
    { seeds, from = '1', minutes }: { readonly [Name in keyof typeof seedOptions]?: string | undefined },
    defaultCount: number,
  ) {
    const unlimited = Number.POSITIVE_INFINITY
    const impliedCount = minutes === undefined ? defaultCount : unlimited
    this.first = from === 'random' ? randomInt(MAX_RANDOM_SEED) : wholeNumber('from', from, 0)
    this.last = this.first + (seeds === undefined ? impliedCount : wholeNumber('seeds', seeds, 1)) - 1
    this.#endsAtMs = minutes === undefined ? unlimited : performance.now() + positiveNumber('minutes', minutes) * 60_000
    if (from === 'random') console.log(`Random first seed: --from ${this.first}`)
  }

  /** The length of a timed run depends on the machine, so incomplete coverage must not fail it. */
  get isTimed(): boolean {
    return Number.isFinite(this.#endsAtMs)
  }

  get isExpired(): boolean {
    return performance.now() >= this.#endsAtMs
  }

  /** Yields the seeds in blocks of up to `size`. */
  *blocks(size: number): Generator<{ readonly seed: number; readonly count: number }, void> {
    for (let seed = this.first; seed <= this.last; seed += size) {
      const count = Math.min(size, this.last - seed + 1)
      this.usedCount += count
      yield { seed, count }
      if (this.isExpired) return
    }
  }

  *[Symbol.iterator](): Generator<number, void> {
    for (const { seed } of this.blocks(1)) yield seed
  }
}
