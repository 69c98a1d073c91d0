/** The clocks, timers and random numbers of this package. */
import { randomFillSync } from 'node:crypto'
import type { DriverSystem } from '@hearsay/runtime'
import { nodeClock } from '@hearsay/runtime/internal'

/** The clock and timers that messaging depends on. A simulation provides its own. */
export interface MessagingSystem extends DriverSystem {
  /** Schedules a callback to run after pending I/O. */
  afterIo(run: () => void): void
}

/** The system of a node, which also compares its wall clock with those of its peers. */
export interface SystemWithWallClock extends MessagingSystem {
  /** Unix time in milliseconds. */
  wallNow(): number
}

export const nodeSystem: SystemWithWallClock = {
  ...nodeClock,
  arm: (delayMs, run) => nodeClock.arm(delayMs, run, false),
}

/** Returns `count` cryptographically random bytes. */
export const randomBytes = (count: number): Uint8Array => randomFillSync(new Uint8Array(count))
