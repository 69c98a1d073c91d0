import type { UnixMs } from '@hearsay/kv/contract'
import { nodeClock } from '@hearsay/runtime/internal'

/** Cancels a timer. Does nothing if the timer has already fired. */
export type Disarm = () => void

/** The clocks, timers and random numbers that a ring uses. A simulator can substitute its own. */
export interface RingSystem {
  /** Monotonic milliseconds, with fractions. */
  now(): number
  /** Wall-clock milliseconds. */
  wallNow(): UnixMs
  /** Calls `run` after `delayMs`, possibly slightly early. With `hold`, the timer keeps the process alive. */
  arm(delayMs: number, run: () => void, hold?: boolean): Disarm
  /** Returns a uniformly distributed number in [0, 1), used to generate tokens. */
  random(): number
}

/** Node's clocks and timers. */
export const nodeSystem: RingSystem = {
  ...nodeClock,
  wallNow: () => Date.now() as UnixMs,
  arm: (delayMs, run, hold = false) => nodeClock.arm(delayMs, run, hold),
  random: () => Math.random(),
}
