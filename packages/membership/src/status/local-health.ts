/** Lifeguard's local health score. */
import type { Research } from '../types/policy.ts'

/** Lifeguard's local health score, which estimates how degraded the local member is. 0 is healthy. */
export class LocalHealth {
  readonly #maxScore: number
  readonly #kind: Research['localHealth']
  // Invariant: `#score` is from 0 to `#maxScore`.
  #score = 0

  /** The score stays below `maxMultiplier`, which is at least 1. */
  constructor(maxMultiplier: number, kind: Research['localHealth'] = 'memberlist') {
    this.#kind = kind
    this.#maxScore = { memberlist: maxMultiplier - 1, paper: maxMultiplier, off: 0 }[kind]
  }

  get score(): number {
    return this.#score
  }

  /** Adds `delta` to the score, clamped to its range. Returns true if the score changed. */
  apply(delta: number): boolean {
    const before = this.#score
    this.#score = Math.min(Math.max(before + delta, 0), this.#maxScore)
    return this.#score !== before
  }

  /** Multiplies a duration by the health score plus one. */
  scale(durationMs: number): number {
    return durationMs * (this.#score + 1)
  }

  /** Returns the timeout for a direct ack. The score scales it only in the Lifeguard paper's variant. */
  probeTimeoutMs(timeoutMs: number): number {
    return this.#kind === 'paper' ? this.scale(timeoutMs) : timeoutMs
  }

  /**
   * Returns the score increase for a failed probe. Missing nacks indicate that messages do not reach the local member.
   */
  costOfFailure(expectedNacks: number, nackCount: number): number {
    const missing = Math.max(0, expectedNacks - nackCount) // mutant: missing-nacks
    if (this.#kind === 'paper') return 1 + Math.min(1, missing)
    return expectedNacks === 0 ? 1 : missing
  }
}
