/** Listens to the changes of a lease for as long as somebody wants to know, also after the store was away. */

import { detached, isInstance, pause, untraced } from '@hearsay/runtime/internal'
import { LeaseError } from './errors.ts'
import type { LeaseState, LeaseStore } from './lease-store.ts'
import type { LeaseSystem } from './system.ts'

/** Is told of a lease. */
export interface LeaseListener {
  onChange(state: LeaseState): void
  /** The store tells of changes from now on, or not any more. */
  onWatching?(isWatching: boolean): void
  /** The store cannot tell of changes, and says what to do about it. */
  onDeaf?(cause: LeaseError): void
}

/** Between two attempts to listen, or to read where the store does not tell of changes. */
const AGAIN_MS = 1000

/** Listens until `signal` aborts. With `reads` the lease is read every second while the store does not tell of changes. */
export async function watchLease(
  store: LeaseStore,
  lease: string,
  listener: LeaseListener,
  { signal, system, reads = false }: { signal: AbortSignal; system: LeaseSystem; reads?: boolean | undefined },
): Promise<void> {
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
      await untraced(() => store.watch?.(lease, (state) => detached(onChange, state), signal))
    } catch (cause) {
      // Whether the store answers, the contender finds out by itself.
      if (isInstance(cause, LeaseError) && !signal.aborted) listener.onDeaf?.(cause)
    }
    if (signal.aborted) return
    if (isWatching) listener.onWatching?.(false)
    if (reads) await untraced(async () => store.read({ lease, signal })).then(listener.onChange, () => {})
    else if (!store.watch) return
    await pause(system, AGAIN_MS, signal)
  }
}
