/** Runs a store's background removal of unused lease names. */

import type { ThrottledLogger } from '@hearsay/runtime'
import { isInstance, nodeClock, pause, untraced } from '@hearsay/runtime/internal'
import { LeaseError } from './errors.ts'
import type { LeaseStore } from './lease-store.ts'

/** Delay before the first cleanup round, so that it does not compete with application startup. */
const FIRST_ROUND_MS = 1000
/** Delay before retrying a failed cleanup round. It covers the longest delay that a store can demand. */
const RETRY_MS = 60_000

/** Runs cleanup rounds until `signal` aborts. Its timers do not keep the process alive. */
export async function cleanUp(store: LeaseStore, signal: AbortSignal, warnings: ThrottledLogger): Promise<void> {
  for (let delayMs = FIRST_ROUND_MS; store.removeUnused && Number.isFinite(delayMs);) {
    // Use the real clock, because a timer from the `system` option might keep the process alive.
    await pause(nodeClock, delayMs, signal, false)
    if (signal.aborted) return
    try {
      delayMs = await untraced(() => store.removeUnused!(signal))
    } catch (error) {
      // Do not log an outage here, because lease operations report it themselves.
      delayMs = RETRY_MS
      if (!(isInstance(error, LeaseError) && error.code === 'STORE_UNUSABLE')) continue
      warnings.warn(
        'clean-up',
        `unused leases cannot be removed from ${store.name}. Apply the remedy in \`error\`, or pass \`cleanup: false\` to the store.`,
        {
          error: error.message,
          code: 'HEARSAY_LEASE_CLEANUP_DENIED',
        },
      )
      return
    }
  }
}
