/** Random choices for the tests with real programs. */
import { runSeed } from '@hearsay/vitest-config/runs'

/** Returns the seed that `HEARSAY_TEST_SEED` selects, and prints it, so that a failure can be replayed. */
export function announcedSeed(): number {
  const seed = runSeed()
  console.log(`Random choices use HEARSAY_TEST_SEED=${seed}`)
  return Number(seed)
}

/** Seeded pseudo-random number generator. */
export class Chance {
  #state: number

  constructor(seed: number) {
    this.#state = seed >>> 0
  }

  /** Uniform in [0, 1): mulberry32. */
  next(): number {
    this.#state = (this.#state + 0x6d2b79f5) >>> 0
    let value = this.#state
    value = Math.imul(value ^ (value >>> 15), value | 1)
    value ^= value + Math.imul(value ^ (value >>> 7), value | 61)
    return ((value ^ (value >>> 14)) >>> 0) / 2 ** 32
  }

  /** Returns a random integer in [0, `limit`). */
  below(limit: number): number {
    return Math.floor(this.next() * limit)
  }

  /** Returns a random integer in [0, `limit`]. */
  upTo(limit: number): number {
    return this.below(limit + 1)
  }

  /** Returns true with probability `share`. */
  often(share: number): boolean {
    return this.next() < share
  }

  pick<T>(values: readonly T[]): T {
    return values[this.below(values.length)]!
  }

  bytes(length: number): Uint8Array {
    return Uint8Array.from({ length }, () => this.below(256))
  }
}
