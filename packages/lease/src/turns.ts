/**
 * Prevents a process that repeatedly acquires one lease from starving the others. It would always win, because its next request arrives
 * before they are notified of the release. No store tracks waiters, so the process pauses after every turn.
 */
import { HEAD_START_MS, SPREAD_MS } from './contender.ts'

/** A process takes the same lease back to back for this long before it pauses for others. */
const MAX_TURN_MS = 300
/** Upper bound of the pause between two turns, however slow the store is. */
const MAX_TURN_PAUSE_MS = 1000
/** Allowance for the timers of a waiting process. */
const MARGIN_MS = 10

interface Turn {
  readonly startedAt: number
  /** By this time a waiting process has had its chance to take the released lease. */
  readonly pauseEndsAt: number
}

export class Turns {
  /** Leases that were released a moment ago, the earliest first. */
  readonly #recent = new Map<string, Turn>()

  /** Returns the pause before the next request for a lease, and the start time of the turn that the request belongs to. */
  next(name: string, now: number): { readonly pauseMs: number; readonly startedAt: number | undefined } {
    const turn = this.#recent.get(name)
    if (turn === undefined || now >= turn.pauseEndsAt) return { pauseMs: 0, startedAt: undefined }
    if (now - turn.startedAt < MAX_TURN_MS) return { pauseMs: 0, startedAt: turn.startedAt }
    return { pauseMs: turn.pauseEndsAt - now, startedAt: undefined }
  }

  /** Records a release that took `roundTripMs`. A waiting process needs about twice that to be notified and acquire the lease. */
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
