/** Delays, timeouts and backoff on an injected clock. */
import { setMaxListeners } from 'node:events'
import { whenAborted } from './cancellation.ts'

/** The monotonic clock and the timers of a process, real or simulated. */
export interface Timers {
  /** Monotonic milliseconds, with fractions. */
  now(): number
  /** Calls back once and returns a function that cancels the timer. With `hold` false, the timer does not keep the process alive. */
  arm(delayMs: number, run: () => void, hold?: boolean): () => void
}

/** Resolves after `delayMs` or when `signal` aborts. With `hold` false, the timer does not keep the process alive. */
export function pause(timers: Timers, delayMs: number, signal?: AbortSignal, hold = true): Promise<void> {
  return new Promise((resolve) => {
    if (signal?.aborted) return resolve()
    const disarm = armFinite(timers, delayMs, () => end(), hold)
    // Hundreds may wait with one signal, and Node would warn of a leak if each listened to it.
    const stopListening = signal && whenAborted(signal, () => end())
    const end = (): void => {
      disarm()
      stopListening?.()
      resolve()
    }
  })
}

/** Runs `work` with a signal that aborts after `timeoutMs` or with `signal`. */
export async function withTimeout<T>(
  timers: Timers,
  timeoutMs: number,
  signal: AbortSignal,
  work: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const limit = new AbortController()
  const disarm = armFinite(timers, timeoutMs, () => limit.abort(), true)
  // `AbortSignal.any` would leave a reference in a signal that lives as long as the node.
  if (signal.aborted) limit.abort(signal.reason)
  const stopListening = whenAborted(signal, () => limit.abort(signal.reason))
  // Each of many concurrent operations may listen to it. That is no leak, and Node should not warn of one.
  setMaxListeners(0, limit.signal)
  try {
    return await work(limit.signal)
  } finally {
    disarm()
    stopListening()
  }
}

/** The longest delay of a timer in Node, about 24.8 days. It also stands in for `Infinity`. */
const MAX_DELAY_MS = 2 ** 31 - 1

const armFinite = (timers: Timers, delayMs: number, run: () => void, hold: boolean): (() => void) =>
  timers.arm(Math.min(delayMs, MAX_DELAY_MS), run, hold)
