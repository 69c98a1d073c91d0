import { nodeClock } from '@hearsay/runtime'
import type { Timers } from '@hearsay/runtime/internal'

export interface System extends Timers {
  /** Returns a uniformly distributed number in [0, 1). */
  random(): number
}

export const nodeSystem: System = { now: nodeClock.now, arm: nodeClock.arm, random: Math.random }
