/** Orders the retries of asynchronous updates that conflict on one key. */
import { deferred } from '@hearsay/runtime/internal'
import type { KvSystem } from '../types/system.ts'

/** Maximum time that a retry delays the next one. Its function may hang, or wait for another update of the same key. */
export const MAX_RETRY_HOLD_MS = 1000

/**
 * Runs the retries of a key one at a time. If all of them ran at once, only one would succeed per round, so n
 * concurrent updates would take n²/2 attempts and exceed their limit.
 */
export class RetryQueues {
  // Invariant: `#tails` has exactly the keys that a retry holds or waits for, and at most one retry holds each.
  readonly #system: Pick<KvSystem, 'arm'>
  /** For each key, a promise that resolves when the last queued retry releases the key. */
  readonly #tails = new Map<string, Promise<void>>()

  constructor(system: Pick<KvSystem, 'arm'>) {
    this.#system = system
  }

  /** Resolves once the earlier retries of `key` have released it, with the function that releases it again. */
  async acquire(key: string): Promise<() => void> {
    const previous = this.#tails.get(key)
    const { promise: tail, resolve } = deferred()
    this.#tails.set(key, tail)
    await previous
    const release = (): void => {
      disarm()
      if (this.#tails.get(key) === tail) this.#tails.delete(key)
      resolve()
    }
    const disarm = this.#system.arm(MAX_RETRY_HOLD_MS, release, true)
    return release
  }
}
