import type { UnixMs } from '@hearsay/kv/contract'
import type { System } from '@hearsay/runtime'
import { backgroundClock } from '@hearsay/runtime/internal'

/** The clocks, timers and random numbers that a ring uses. A simulator can substitute its own. */
export interface RingSystem extends Pick<System, 'now' | 'arm' | 'random'> {
  /** Wall-clock milliseconds. */
  wallNow(): UnixMs
}

/** Node's clocks and timers. A ring keeps the process alive only while a caller waits for it. */
export const nodeSystem: RingSystem = { ...backgroundClock, wallNow: () => backgroundClock.wallNow() as UnixMs }
