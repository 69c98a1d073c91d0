/**
 * Prevents a process that repeatedly acquires one lease from starving the others. It would always win, because its next
 * request arrives before they are notified of the release. No store tracks waiters, so the process pauses after every
 * turn.
 */
import { HEAD_START_MS, SPREAD_MS } from './contender.ts'

/** How long a process may keep reacquiring the same lease before it pauses to let other processes acquire it. */
const MAX_TURN_MS = 300
/** Maximum pause before a process reacquires a lease, regardless of the store's latency. */
const MAX_TURN_PAUSE_MS = 1000
/** Extra pause that allows for timer delays in a waiting process. */
const MARGIN_MS = 10

interface Turn {
  readonly startedAt: number
  /** The end of the pause in which a waiting process can acquire the released lease. */
  readonly pauseEndsAt: number
}

export class Turns {
  /** Recently released leases, oldest first. */
  readonly #recent = new Map<string, Turn>()

  /**
   * Returns the delay before the next request for a lease, and when the current run of consecutive acquisitions began.
   */
  next(name: string, now: number): { readonly pauseMs: number; readonly startedAt: number | undefined } {
    const turn = this.#recent.get(name)
    if (turn === undefined || now >= turn.pauseEndsAt) return { pauseMs: 0, startedAt: undefined }
    if (now - turn.startedAt < MAX_TURN_MS) return { pauseMs: 0, startedAt: turn.startedAt }
    return { pauseMs: turn.pauseEndsAt - now, startedAt: undefined }
  }

  /**
   * Records a release that took `roundTripMs`. A waiting process needs about twice that to be notified and acquire the
   * lease.
   */
  released(name: string, startedAt: number, roundTripMs: number, now: number): void {
    this.#recent.delete(name)
    for (const [other, { pauseEndsAt }] of this.#recent) {
      if (pauseEndsAt > now) break
      this.#recent.delete(other)
    }
    const pauseMs = Math.min(HEAD_START_MS + SPREAD_MS + MARGIN_MS + 2 * roundTripMs, MAX_TURN_PAUSE_MS)
    this.#recent.set(name, { startedAt, pauseEndsAt: now + pauseMs })
  }
}
