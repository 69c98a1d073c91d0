/** Reports the state of one lease in etcd, including the renewals for which etcd sends no event. */
import { nodeClock, unlessAborted, whenAborted } from '@hearsay/runtime/internal'
import type { LeaseState } from '../lease-store.ts'
import type { StoredKey } from './etcd-access.ts'

/**
 * Interval at which an idle watch is checked by reading the key, in case its etcd member has stopped delivering events.
 */
const COMPARE_MS = 100_000

/** The key of one lease. */
export interface WatchedKey {
  watch(onKey: (entry: StoredKey | undefined) => void, signal: AbortSignal): Promise<void>
  read(): Promise<StoredKey | undefined>
  /** The state of the lease if it has just been renewed. Throws if the key holds something else. */
  stateOf(entry: StoredKey | undefined): LeaseState
}

/**
 * Watches a lease key. etcd sends no events for renewals but deletes the key when they stop, so a renewal is reported
 * at the usual interval for as long as the key exists. Always rejects: with the reason of `signal`, or when changes may
 * have been missed.
 */
export async function watchWithRenewals(
  key: WatchedKey,
  onChange: (state: LeaseState) => void,
  signal: AbortSignal,
): Promise<void> {
  signal.throwIfAborted()
  const ending = new AbortController()
  const end = (reason: unknown): void => ending.abort(reason)
  const stopListening = whenAborted(signal, () => end(signal.reason))
  let current: StoredKey | undefined
  let silentMs = 0
  let cancelTimer = (): void => {}

  const report = (): void => {
    if (ending.signal.aborted) return
    cancelTimer()
    try {
      const state = key.stateOf(current)
      const pauseMs = current ? state.expiresInMs / 3 : COMPARE_MS
      cancelTimer = nodeClock.arm(pauseMs, () => void onSilence(pauseMs).catch(end), false)
      onChange(state)
    } catch (error) {
      end(error)
    }
  }

  const onSilence = async (forMs: number): Promise<void> => {
    silentMs += forMs
    if (silentMs >= COMPARE_MS) {
      silentMs = 0
      const entry = await key.read()
      if (entry?.createRevision !== current?.createRevision) throw new Error('the watch of etcd missed a change')
    }
    report()
  }

  const onKey = (entry: StoredKey | undefined): void => {
    current = entry
    silentMs = 0
    report()
  }

  key.watch(onKey, ending.signal).catch(end)
  await unlessAborted(undefined, ending.signal).finally(() => {
    cancelTimer()
    stopListening()
  })
}
