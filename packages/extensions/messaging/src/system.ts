/** The clocks, timers and random numbers of this package. */

import { randomFillSync } from 'node:crypto'
import type { System } from '@hearsay/runtime'
import { nodeClock } from '@hearsay/runtime/internal'

/** The clock and timers that messaging depends on. A simulation provides its own. */
export interface MessagingSystem extends Pick<System, 'now' | 'arm' | 'afterIo'> {}

/** Node's clocks and timers. No timer keeps the process alive, whatever its `hold`: the member's sockets do that. */
export const nodeSystem: System = {
  ...nodeClock,
  arm: (delayMs, run) => nodeClock.arm(delayMs, run, false),
}

/** Returns `count` cryptographically random bytes. */
export const randomBytes = (count: number): Uint8Array => randomFillSync(new Uint8Array(count))
