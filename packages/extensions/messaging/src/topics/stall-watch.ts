/** Finds the listeners that have not finished a call for a long time, with one timer for all subscriptions. */
import { CONSUMER_STALL_MS } from '../calls/inbox.ts'
import type { MessagingSystem } from '../system.ts'

/** Minimum interval between checks, each of which visits every busy subscription. */
const CHECK_INTERVAL_MS = 250

export interface Watched {
  /** Returns the time until the listener counts as stuck, or `Infinity` if it is idle or already counts as stuck. */
  msUntilStall(nowMs: number): number
  stall(): void
}

export class StallWatch {
  readonly #system: MessagingSystem
  readonly #busy: ReadonlySet<Watched>
  #disarm: (() => void) | undefined

  constructor(system: MessagingSystem, busy: ReadonlySet<Watched>) {
    this.#system = system
    this.#busy = busy
  }

  callBegan(): void {
    this.#disarm ??= this.#system.arm(CONSUMER_STALL_MS, () => this.#check())
  }

  close(): void {
    this.#disarm?.()
  }

  #check(): void {
    const nowMs = this.#system.now()
    const stalled: Watched[] = []
    let nextMs = Number.POSITIVE_INFINITY
    for (const each of this.#busy) {
      const remainingMs = each.msUntilStall(nowMs)
      if (remainingMs > 0) nextMs = Math.min(nextMs, remainingMs)
      else stalled.push(each)
    }
    // A call that begins later does not arm the timer again, so the timer must not outlast that call's timeout.
    const delayMs = Math.min(Math.max(nextMs, CHECK_INTERVAL_MS), CONSUMER_STALL_MS)
    this.#disarm = Number.isFinite(nextMs) ? this.#system.arm(delayMs, () => this.#check()) : undefined
    for (const each of stalled) each.stall()
  }
}
