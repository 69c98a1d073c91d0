/** The delay that an overloaded store demands before a failed request is repeated. */
import { isInstance } from '@hearsay/runtime/internal'

/** Maximum delay that is accepted from a `Retry-After` of Kubernetes. A longer one is shortened to this. */
const MAX_RETRY_AFTER_MS = 60_000

/** A request has failed, and the store has named the earliest time for a retry. */
export class RetryAfterError extends Error {
  readonly delayMs: number

  constructor(message: string, delayMs: number) {
    super(message)
    this.delayMs = Math.min(delayMs, MAX_RETRY_AFTER_MS)
  }
}

/** Returns the minimum delay before a request that failed with `error` is repeated, or 0 if the store named none. */
export const retryAfterMs = (error: unknown): number => (isInstance(error, RetryAfterError) ? error.delayMs : 0)
