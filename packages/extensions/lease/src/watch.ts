/** Watches a lease until aborted, and restarts the watch after a store outage. */

import { detached, isInstance, pause, untraced } from '@hearsay/runtime/internal'
import { LeaseError } from './errors.ts'
import type { LeaseState, LeaseStore } from './lease-store.ts'
import { retryAfterMs } from './retry-after.ts'
import type { LeaseSystem } from './system.ts'

/** The callbacks of a lease watch. */
export interface LeaseListener {
  onChange(state: LeaseState): void
  /** Called when change notifications start or stop. */
  onWatching?(isWatching: boolean): void
  /** Called when the store cannot send change notifications. The error contains the remedy. */
  onDeaf?(cause: LeaseError): void
}

/** Interval between attempts to watch, and between reads if the store sends no notifications. */
const RETRY_INTERVAL_MS = 1000

/**
 * Watches a lease until `signal` aborts. With `reads`, it polls every second while the store sends no notifications.
 */
export async function watchLease(
  store: LeaseStore,
  lease: string,
  listener: LeaseListener,
  { signal, system, reads = false }: { signal: AbortSignal; system: LeaseSystem; reads?: boolean | undefined },
): Promise<void> {
  /** The earliest times for the next watch and the next read. A store may throttle one and serve the other. */
  let [watchAt, readAt] = [Number.NEGATIVE_INFINITY, Number.NEGATIVE_INFINITY]
  while (!signal.aborted) {
    let isWatching = false
    const onChange = (state: LeaseState): void => {
      if (signal.aborted) return
      if (!isWatching) listener.onWatching?.(true)
      isWatching = true
      listener.onChange(state)
    }
    try {
      // A store may report a change from inside the call that made it.
      if (system.now() >= watchAt)
        await untraced(() => store.watch?.(lease, (state) => detached(onChange, state), signal))
    } catch (cause) {
      watchAt = system.now() + retryAfterMs(cause)
      // Other errors are ignored, because the contender detects an outage through its own requests.
      if (isInstance(cause, LeaseError) && !signal.aborted) listener.onDeaf?.(cause)
    }
    if (signal.aborted) return
    if (isWatching) listener.onWatching?.(false)
    if (!reads && !store.watch) return
    if (reads && system.now() >= readAt)
      await untraced(async () => store.read({ lease, signal })).then(listener.onChange, (cause) => {
        readAt = system.now() + retryAfterMs(cause)
      })
    await pause(system, RETRY_INTERVAL_MS, signal)
  }
}
