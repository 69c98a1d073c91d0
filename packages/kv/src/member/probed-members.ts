/**
 * Decides which failed members count as replaced, for a member without connections. A member is replaced if another has
 * joined since it last answered a probe, as happens after a crash but not while this member is cut off.
 */
import { MAX_MISSING_MEMBERS } from '../direct/departures.ts'

export class ProbedMembers {
  // Invariant: `#current` has at most MAX_MISSING_MEMBERS names.
  /** The members that have answered since the latest join. */
  readonly #current = new Set<string>()

  joined(): void {
    this.#current.clear()
  }

  answered(member: string): void {
    if (this.#current.size < MAX_MISSING_MEMBERS) this.#current.add(member)
  }

  /** Called for the failure of the last live peer. It has no replacement, and this member may be cut off. */
  lastPeerFailed(member: string): void {
    this.answered(member)
  }

  isReplaced(member: string): boolean {
    return !this.#current.has(member)
  }
}
