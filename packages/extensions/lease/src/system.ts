/** The clock, the timers and the random numbers of this package. */

import { randomUUID } from 'node:crypto'
import { hostname } from 'node:os'
import type { System } from '@hearsay/runtime'
import { nodeClock } from '@hearsay/runtime/internal'

/** The clock, timers and random source that leases use. Tests can replace them. */
export interface LeaseSystem extends Pick<System, 'now' | 'arm' | 'random'> {
  /** Milliseconds since 1970, from which `runOnce` derives its ticks. Default: the clock of the process. */
  wallNow?(): number
}

export const wallNowOf = (system: LeaseSystem): number => system.wallNow?.() ?? nodeClock.wallNow()

/** Returns the default holder name: the host name and the process id. */
export const processName = (): string => `${hostname()}-${process.pid}`

/** Returns a globally unique string. */
export const uniqueText = (): string => randomUUID()

export const sleep = (ms: number): Promise<void> => new Promise((resolve) => void nodeClock.arm(ms, resolve))
