/** Clocks, timers and time types. */

import type { Disarm, System } from '@hearsay/runtime'
import { backgroundClock, MAX_CLOCK_DIFFERENCE_MS, unlessAborted } from '@hearsay/runtime/internal'

/**
 * Wall-clock time in milliseconds since the Unix epoch. The type is branded to prevent mixing it with monotonic time.
 */
export type UnixMs = number & { readonly '~clock': 'unix' }

/** Marks a number as wall-clock milliseconds. */
export const asUnixMs = (value: number): UnixMs => value as UnixMs

/**
 * Maximum accepted clock skew. A timestamp further ahead of the local clock is rejected, so that a value from one wrong
 * clock cannot win every conflict until that time.
 */
export const MAX_CLOCK_SKEW_MS = MAX_CLOCK_DIFFERENCE_MS

/** Whether a time is at most {@link MAX_CLOCK_SKEW_MS} ahead. */
export const isPlausible = (timestampMs: number, wallNow: UnixMs): boolean => timestampMs <= wallNow + MAX_CLOCK_SKEW_MS

/** The clocks and timers that a store uses. A simulator can substitute its own. */
export interface KvSystem extends Pick<System, 'now' | 'arm' | 'afterIo'> {
  /** Wall-clock milliseconds. */
  wallNow(): UnixMs
  /** Returns a random number in [0, 1). Default: `Math.random`. */
  random?(): number
  /**
   * Milliseconds to add to {@link wallNow} to get the cluster time: the lower median of the clocks of this member and
   * its peers. Called for every change, so it must be fast. Default: 0.
   */
  clusterOffsetMs?(): number
  /**
   * Whether the local clock is ahead of most members' clocks, and has not been the cluster time since it last jumped.
   * Default: false.
   */
  isClockOutvoted?(): boolean
}

/** Node's clocks and timers. A store keeps the process alive only while a caller waits for it. */
export const nodeSystem: KvSystem = { ...backgroundClock, wallNow: () => asUnixMs(backgroundClock.wallNow()) }

/** Resolves after `delayMs`, or rejects with the reason of the first signal that aborts. */
export function sleep(system: KvSystem, delayMs: number, signals: readonly AbortSignal[]): Promise<void> {
  let disarm: Disarm | undefined
  const elapsed = new Promise<void>((resolve) => {
    disarm = system.arm(delayMs, resolve, true)
  })
  return unlessAborted(elapsed, ...signals).finally(disarm)
}

/** Returns a random, unique writer name, for a store without the `writer` option. */
export const randomName = (): string => crypto.getRandomValues(new Uint8Array(8)).toHex()

/** Returns a uniform random integer in [0, `bound`). */
export const randomBelow = (bound: number, random: () => number = Math.random): number => Math.floor(random() * bound)
