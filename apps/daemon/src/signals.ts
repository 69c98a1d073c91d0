/** Turns signals into requests to leave, exit or reload. */
import { nodeClock } from '@hearsay/runtime/internal'

/** Signals within this time of the first are duplicates. A terminal and a launcher may both deliver the same signal. */
const SAME_SIGNAL_MS = 1000

type Signal = 'SIGINT' | 'SIGTERM' | 'SIGHUP'

/** Anything that emits signals, such as `process`. */
export interface SignalSource {
  on(signal: Signal, listener: () => void): unknown
  off(signal: Signal, listener: () => void): unknown
}

/** The callbacks that {@link onSignals} invokes. */
export interface SignalActions {
  /** Called once, on the first SIGTERM or SIGINT. */
  leave(): void
  /** Called on each further SIGTERM or SIGINT that arrives at least one second after the first. */
  insist(): void
  /** Called on each SIGHUP. Default: SIGHUP terminates the process. */
  readonly reload?: (() => void) | undefined
  /** Monotonic clock in milliseconds. Default: the system clock. */
  readonly nowMs?: (() => number) | undefined
}

/** Installs the signal handlers. Returns a function that removes them. */
export function onSignals(source: SignalSource, actions: SignalActions): () => void {
  const nowMs = actions.nowMs ?? nodeClock.now
  let firstAtMs: number | undefined
  const onEnd = () => {
    if (firstAtMs === undefined) {
      firstAtMs = nowMs()
      actions.leave()
    } else if (nowMs() - firstAtMs >= SAME_SIGNAL_MS) actions.insist()
  }
  const { reload } = actions
  const listeners = { SIGINT: onEnd, SIGTERM: onEnd, ...(reload ? { SIGHUP: reload } : {}) }
  const all = Object.entries(listeners) as [Signal, () => void][]
  for (const [signal, listener] of all) source.on(signal, listener)
  return () => {
    for (const [signal, listener] of all) source.off(signal, listener)
  }
}
