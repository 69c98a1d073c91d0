/** Remembers which instances have made a hedged read wait, so that the next reads ask others first. */

/** Within this time, a member that has crashed is suspected. */
const REMEMBER_MS = 10_000

export class Overdue {
  /** When each instance was last overdue. */
  readonly #times = new Map<string, number>()

  note(id: string, nowMs: number): void {
    this.#times.set(id, nowMs)
  }

  /** Returns 0 for an instance that has responded in time, and otherwise more, the more recently it has not. */
  penaltyOf(id: string, nowMs: number): number {
    if (this.#times.size === 0) return 0
    for (const [each, atMs] of this.#times) if (nowMs - atMs >= REMEMBER_MS) this.#times.delete(each)
    const atMs = this.#times.get(id)
    return atMs === undefined ? 0 : 1 + REMEMBER_MS - (nowMs - atMs)
  }
}
