/** The store requests of one `runOnce` call, each retried until it succeeds or `storeTimeoutMs` elapses. */
import type { ThrottledLogger } from '@hearsay/runtime'
import {
  backoff,
  isInstance,
  messageOf,
  pause,
  stringOf,
  textProperty,
  unlessAborted,
  withTimeout,
} from '@hearsay/runtime/internal'
import { LeaseError } from '../errors.ts'
import type { LeaseState, LeaseStore } from '../lease-store.ts'
import { retryAfterMs } from '../retry-after.ts'
import type { LeaseSystem } from '../system.ts'

export interface TickStoreSettings {
  readonly name: string
  readonly store: LeaseStore
  readonly durationMs: number
  readonly storeTimeoutMs: number
  readonly warnings: ThrottledLogger
  readonly system: LeaseSystem
}

/** Request timeout, as a fraction of the lease duration. Renewals use the same timeout. */
const REQUEST_TIMEOUT_FRACTION = 1 / 5
/** Shortest pause before a failed request is repeated. */
const MIN_RETRY_MS = 20

export class TickStore {
  readonly #settings: TickStoreSettings

  constructor(settings: TickStoreSettings) {
    const { store } = settings
    if (!store.readRecord || !store.swapRecord)
      throw new LeaseError(
        'STORE_UNUSABLE',
        `runOnce cannot record ticks in ${store.name}. Add the methods readRecord and swapRecord to this store (see LeaseStore), or use a built-in one.`,
      )
    this.#settings = settings
  }

  readRecord(signal: AbortSignal): Promise<string | undefined> {
    return this.#request(signal, (store, request) => store.readRecord!(request))
  }

  /**
   * Compare-and-swap of the job record. Returns the resulting record. Retrying is safe, because record values never
   * repeat.
   */
  swapRecord(expected: string | undefined, value: string, signal: AbortSignal): Promise<string | undefined> {
    return this.#request(signal, (store, request) => store.swapRecord!({ ...request, expected, value }))
  }

  readLease(signal: AbortSignal): Promise<LeaseState> {
    return this.#request(signal, (store, request) => store.read(request))
  }

  /** The error for a store that has failed for all of `storeTimeoutMs`. */
  unreachable(cause: unknown): LeaseError {
    const { name, store, storeTimeoutMs } = this.#settings
    return new LeaseError(
      'STORE_UNREACHABLE',
      `${store.name} did not respond for ${storeTimeoutMs} ms to requests for the job ${name} (${messageOf(cause)}). Check that it is running, or raise \`storeTimeoutMs\`.`,
      { cause },
    )
  }

  /** Sends a store request with retries. Rejects with the reason of `signal` when it aborts. */
  async #request<Answer>(
    signal: AbortSignal,
    send: (store: LeaseStore, request: { lease: string; signal: AbortSignal }) => Promise<Answer>,
  ): Promise<Answer> {
    const { name: lease, store, durationMs, storeTimeoutMs, warnings, system } = this.#settings
    const giveUpAt = system.now() + storeTimeoutMs
    const timeoutMs = durationMs * REQUEST_TIMEOUT_FRACTION
    const nextPauseMs = backoff(MIN_RETRY_MS, timeoutMs, () => system.random())
    for (;;) {
      signal.throwIfAborted()
      try {
        return await withTimeout(system, timeoutMs, signal, (limit) =>
          unlessAborted(send(store, { lease, signal: limit }), limit),
        )
      } catch (error) {
        signal.throwIfAborted()
        if (isInstance(error, LeaseError) && error.code === 'STORE_UNUSABLE') throw error
        const cause = textProperty(error, 'name') === 'AbortError' ? new Error('the request timed out') : error
        warnings.warn(
          'ticks',
          `scheduled jobs are delayed because requests to ${store.name} are failing. Check that it is running.`,
          {
            lease,
            error: stringOf(cause),
            code: 'HEARSAY_LEASE_TICK_DELAYED',
          },
        )
        if (system.now() >= giveUpAt) throw this.unreachable(cause)
        const pauseMs = Math.max(nextPauseMs(), retryAfterMs(error))
        await pause(system, Math.min(pauseMs, giveUpAt - system.now()), signal)
      }
    }
  }
}
