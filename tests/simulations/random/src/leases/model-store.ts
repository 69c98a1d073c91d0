/**
 * An independent model of the store contract in `lease-store.ts` of `@hearsay/lease`, and of a resource that checks
 * fencing tokens.
 */
import type { LeaseState } from '@hearsay/lease/src/lease-store.ts'
import type { LeaseCase } from './case.ts'

/** A store for one lease. Arguments are in true milliseconds, which the store converts to its own clock. */
export class ModelStore {
  readonly #options: LeaseCase['store']
  readonly #onGrant: (holder: string) => void
  #holder: string | undefined
  #fence = 0
  #until = 0
  /** Number of times that the lease changed holder. It orders holders independently of fencing tokens. */
  grants = 0

  /** `onGrant` is called just before the lease is granted to a new holder. */
  constructor(options: LeaseCase['store'], onGrant: (holder: string) => void) {
    this.#options = options
    this.#onGrant = onGrant
  }

  /** `acquire`, `renew` and `release` return whether the state changed. */
  acquire(now: number, holder: string, durationMs: number): boolean {
    const isHeld = this.#isHeld(now)
    if (isHeld && this.#holder !== holder) return false
    const isContinued = this.#holder === holder && (isHeld || !this.#options.forgets)
    if (!isContinued) {
      this.#onGrant(holder)
      this.grants++
    }
    if (!isContinued || this.#options.renumbers) this.#fence += 1 + (this.grants % 3)
    this.#holder = holder
    this.#extend(now, durationMs)
    return true
  }

  renew(now: number, holder: string, durationMs: number): boolean {
    if (this.#holder !== holder || (this.#options.forgets && !this.#isHeld(now))) return false
    this.#extend(now, durationMs)
    return true
  }

  release(holder: string): boolean {
    if (this.#holder !== holder) return false
    this.#holder = undefined
    return true
  }

  state(now: number): LeaseState {
    return this.#isHeld(now)
      ? { holder: this.#holder, fence: this.#fence, expiresInMs: this.#until - now * this.#options.rate }
      : { holder: undefined, fence: this.#fence, expiresInMs: 0 }
  }

  #isHeld(now: number): boolean {
    return this.#holder !== undefined && now * this.#options.rate < this.#until
  }

  #extend(now: number, durationMs: number): void {
    this.#until = now * this.#options.rate + durationMs
  }
}

/** A resource protected by the lease. It rejects a fencing token lower than the highest that it has seen. */
export class ModelResource {
  #fence = 0

  /** Returns whether the write is accepted. */
  write(fence: number): boolean {
    if (fence < this.#fence) return false
    this.#fence = fence
    return true
  }
}
