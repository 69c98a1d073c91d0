/** The clocks, timers and random numbers of this package. */
import { randomFillSync } from 'node:crypto'
import { type DriverSystem, nodeClock } from '@hearsay/runtime'

/** What messaging needs of its process. A simulation has its own. */
export interface MessagingSystem extends DriverSystem {
  /** Calls back after the input and output that is ready now. */
  afterIo(run: () => void): void
}

export const nodeSystem: MessagingSystem = { ...nodeClock, arm: (delayMs, run) => nodeClock.arm(delayMs, run, false) }

/** So many random bytes. */
export const randomBytes = (count: number): Uint8Array => randomFillSync(new Uint8Array(count))
