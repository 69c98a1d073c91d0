/** Detects flapping members, which are declared dead repeatedly. */
import { OrderedMap } from '@hearsay/runtime/internal'

/** Number of failures within {@link WITHIN_MS} that counts as flapping. */
const FAILURES = 3
const WITHIN_MS = 10 * 60_000
/** Members tracked for flapping. Above the limit, the one with the oldest failure is evicted. */
export const MAX_FAILED_MEMBERS = 1024

/** Counts failures by name. */
export class RepeatedFailures {
  // Invariant: these are the `MAX_FAILED_MEMBERS` that failed most recently, or fewer.
  readonly #byName = new OrderedMap<string, { readonly count: number; readonly sinceMs: number }>()

  /**
   * Records a failure. Returns true when the member reaches the flapping threshold, at most once per {@link WITHIN_MS}.
   */
  add(name: string, now: number): boolean {
    const known = this.#byName.get(name)
    const { count, sinceMs } = known && now - known.sinceMs < WITHIN_MS ? known : { count: 0, sinceMs: now }
    this.#byName.set(name, { count: count + 1, sinceMs })
    if (this.#byName.size > MAX_FAILED_MEMBERS) this.#byName.delete(this.#byName.oldest![0])
    return count + 1 === FAILURES
  }
}
