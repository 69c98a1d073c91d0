import type { Timers } from '@hearsay/runtime/internal'
import { nodeClock } from '@hearsay/runtime/internal'

export interface System extends Timers {
  /** Returns a uniformly distributed number in [0, 1). */
  random(): number
  /** Returns Unix time in milliseconds, which reveals that the machine was suspended. Default: `now`. */
  wallNow?(): number
}

export const nodeSystem: System = {
  now: nodeClock.now,
  arm: nodeClock.arm,
  random: Math.random,
  wallNow: () => Date.now(),
}
