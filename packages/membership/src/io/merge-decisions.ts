/** Requests the delegates' approval of a join. */

import type { System } from '@hearsay/runtime'
import type { Member } from '../types/members.ts'
import type { Delegates } from './delegates.ts'
import type { Counters } from './metrics.ts'

/** Options of {@link MergeDecisions}. */
export interface MergeDecisionsOptions {
  readonly delegates: Pick<Delegates, 'takes'>
  readonly counters: Pick<Counters, 'mergeTimeouts' | 'mergeVetoes'>
  readonly system: Pick<System, 'arm'>
  /** Timeout for a decision. */
  readonly timeoutMs: number
  readonly answer: (ask: number, accept: boolean) => void
}

/** Asks the delegates whether to merge a peer's members during a join. Every request is answered exactly once. */
export class MergeDecisions {
  readonly #options: MergeDecisionsOptions
  // Invariant: each has one timer, and is answered once, unless `stop` comes first.
  /** Cancels the timeout of each pending request, by ID. Its size is bounded by the limit on concurrent push/pulls. */
  readonly #waiting = new Map<number, () => void>()

  constructor(options: MergeDecisionsOptions) {
    this.#options = options
  }

  /** Requests the delegates' approval of a merge. A timeout counts as a veto. */
  ask(ask: number, members: readonly Member[], from: string): void {
    const { delegates, counters, system, timeoutMs } = this.#options
    const disarm = system.arm(timeoutMs, () => {
      counters.mergeTimeouts++
      this.#settle(ask, false)
    })
    this.#waiting.set(ask, disarm)
    void delegates.takes(members, { join: true, from }).then((accept) => this.#settle(ask, accept))
  }

  /** Discards all pending requests. */
  stop(): void {
    for (const disarm of this.#waiting.values()) disarm()
    this.#waiting.clear()
  }

  #settle(ask: number, accept: boolean): void {
    const disarm = this.#waiting.get(ask)
    if (!disarm) return
    this.#waiting.delete(ask)
    disarm()
    if (!accept) this.#options.counters.mergeVetoes++
    this.#options.answer(ask, accept)
  }
}
