/** Lets a store remove unused names in the background. */
import { nodeClock, type ThrottledLogger } from '@hearsay/runtime'
import { isInstance, pause, untraced } from '@hearsay/runtime/internal'
import { LeaseError } from './errors.ts'
import type { LeaseStore } from './lease-store.ts'

/** Delay of the first round, so that it does not compete with the start of the application. */
const FIRST_ROUND_MS = 1000
/** Pause after a round that failed. */
const RETRY_MS = 60_000

/** Runs until `signal` aborts, and does not keep the process alive. */
export async function cleanUp(store: LeaseStore, signal: AbortSignal, warnings: ThrottledLogger): Promise<void> {
  for (let delayMs = FIRST_ROUND_MS; store.removeUnused && Number.isFinite(delayMs); ) {
    // Use the real clock, because a timer from the `system` option might keep the process alive.
    await pause(nodeClock, delayMs, signal, false)
    if (signal.aborted) return
    try {
      delayMs = await untraced(() => store.removeUnused!(signal))
    } catch (error) {
      // An outage is reported by the calls that need the store.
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
