import type { Random } from './random.ts'

/**
 * A pool of reusable values that are expensive to generate. One is replaced at a regular interval of uses, so that a
 * long run keeps seeing new values.
 */
export class Pool<T> {
  readonly #random: Random
  readonly #make: () => T
  readonly #life: number
  readonly #things: T[]
  #uses = 0

  constructor(random: Random, size: number, life: number, make: () => T) {
    this.#random = random
    this.#make = make
    this.#life = life
    this.#things = Array.from({ length: size }, make)
  }

  pick(): T {
    if (++this.#uses % this.#life === 0) this.#things[this.#random.below(this.#things.length)] = this.#make()
    return this.#random.pick(this.#things)
  }
}
