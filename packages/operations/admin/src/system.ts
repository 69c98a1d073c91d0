/** The clock and timers that the handler uses, behind an interface that tests can replace. */
import { detached, nodeClock } from '@hearsay/runtime/internal'

/** The clock and timers that the handler uses. */
export interface AdminSystem {
  /** Wall clock, in milliseconds since 1970. */
  wallNowMs(): number
  /** Calls `tick` every `periodMs` until the returned function is called. Does not keep the process alive. */
  every(periodMs: number, tick: () => void): () => void
}

/** The host's own clock and timers. */
export const hostSystem: AdminSystem = {
  wallNowMs: nodeClock.wallNow,
  every(periodMs, tick) {
    const timer = detached(() => setInterval(tick, periodMs)).unref()
    return () => clearInterval(timer)
  },
}

/** The process's event loop, which long jobs must share with the member's probes. */
export const eventLoop = {
  now: nodeClock.now,
  afterIo: (callback: () => void): void => void setImmediate(callback),
}
