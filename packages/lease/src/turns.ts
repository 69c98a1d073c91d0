/**
 * Keeps a process that takes one lease again and again from starving the others. It would always win, because it asks before they hear of its
 * release. No store knows who waits, so the process pauses after each turn, whether anybody waits or not.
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

  /** How long to pause before asking for a lease, and when the turn that the request belongs to started. */
  next(name: string, now: number): { readonly pauseMs: number; readonly startedAt: number | undefined } {
    const turn = this.#recent.get(name)
    if (turn === undefined || now >= turn.pauseEndsAt) return { pauseMs: 0, startedAt: undefined }
    if (now - turn.startedAt < MAX_TURN_MS) return { pauseMs: 0, startedAt: turn.startedAt }
    return { pauseMs: turn.pauseEndsAt - now, startedAt: undefined }
  }

  /** `roundTripMs`: how long the store took to release the lease. A waiting process needs about twice that to hear of it and take it. */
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
