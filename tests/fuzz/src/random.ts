/** Seeded random numbers, reproducible on every machine. */

/** The sfc32 generator. It is random enough to reach corner cases, and too fast to dominate the run time. */
export class Random {
  #a: number
  #b: number
  #c: number
  #counter = 1

  constructor(seed: number) {
    this.#a = seed | 0
    this.#b = 0x9e3779b9 | 0
    this.#c = 0x243f6a88 | 0
    for (let round = 0; round < 12; round++) this.u32()
  }

  /** Returns a random unsigned 32-bit integer. */
  u32(): number {
    const result = (((this.#a + this.#b) | 0) + this.#counter) | 0
    this.#counter = (this.#counter + 1) | 0
    this.#a = this.#b ^ (this.#b >>> 9)
    this.#b = (this.#c + (this.#c << 3)) | 0
    this.#c = (((this.#c << 21) | (this.#c >>> 11)) + result) | 0
    return result >>> 0
  }

  /** Returns a uniform random integer in [0, `limit`). */
  below(limit: number): number {
    return Math.floor((this.u32() * limit) / 2 ** 32)
  }

  /** Returns true with probability 1 / `count`. */
  oneIn(count: number): boolean {
    return this.below(count) === 0
  }

  pick<T>(values: ArrayLike<T>): T {
    return values[this.below(values.length)]!
  }

  /** Returns a random integer, half of the time a boundary value at which the encoding or the sign changes. */
  edge(): number {
    return this.oneIn(2) ? this.u32() : this.pick(edges)
  }

  /** Fills a range of `target` with random bytes. */
  fill(target: Uint8Array, from = 0, to: number = target.length): void {
    for (let at = from; at < to; at++) target[at] = this.u32()
  }

  bytes(length: number): Uint8Array {
    const bytes = new Uint8Array(length)
    this.fill(bytes)
    return bytes
  }
}

const edges = [0, 1, 31, 32, 127, 128, 255, 256, 32_767, 32_768, 65_535, 65_536, 2 ** 31 - 1, 2 ** 31, 2 ** 32 - 1]
