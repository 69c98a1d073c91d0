/** The clocks, timers and random numbers of a process. Every package gets them through {@link System}. */
import { detached } from '../async/async-context.ts'

/** Cancels a timer. Does nothing if the timer has already fired. */
export type Disarm = () => void

/** The clocks, timers and random numbers of a process, real or simulated. A package picks the members that it uses. */
export interface System {
  /** Returns monotonic time in fractional milliseconds. */
  now(): number
  /** Returns Unix time in milliseconds. */
  wallNow(): number
  /** Returns a uniform random number in [0, 1). */
  random(): number
  /**
   * Calls `run` once after `delayMs`, possibly slightly early. `hold` says whether the timer keeps the process alive.
   * Without it, the implementation decides.
   */
  arm(delayMs: number, run: () => void, hold?: boolean): Disarm
  /** Calls `run` after the event loop has polled for I/O once more. */
  afterIo(run: () => void): void
}

/** The monotonic clock and the timers of a {@link System}. */
export type Timers = Pick<System, 'now' | 'arm'>

/** Maximum timer delay in Node.js, about 24.8 days. A timer with a longer delay would fire immediately. */
export const MAX_DELAY_MS = 2 ** 31 - 1

const startTimer = (run: () => void, delayMs: number): NodeJS.Timeout => setTimeout(run, delayMs)
const startImmediate = (run: () => void): NodeJS.Immediate => setImmediate(run)

/**
 * The {@link System} of Node.js. Timers keep the process alive by default, run in an empty `AsyncLocalStorage` context,
 * and fire after {@link MAX_DELAY_MS} at the latest.
 */
export const nodeClock: System = {
  now: () => performance.now(),
  wallNow: () => Date.now(),
  random: () => Math.random(),
  arm(delayMs, run, hold = true) {
    // Round up, since Node.js keeps a separate timer list for each distinct delay.
    const timer = detached(startTimer, run, Math.min(MAX_DELAY_MS, Math.max(0, Math.ceil(delayMs))))
    if (!hold) timer.unref()
    return () => clearTimeout(timer)
  },
  afterIo: (run) => void detached(startImmediate, run),
}

/** Like {@link nodeClock}, but a timer keeps the process alive only if `hold` is true. */
export const backgroundClock: System = {
  ...nodeClock,
  arm: (delayMs, run, hold = false) => nodeClock.arm(delayMs, run, hold),
}
