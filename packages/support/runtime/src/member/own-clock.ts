/** Detects skew of the local clock by comparing it with the clocks of peers. */
import { type ProblemLogger, ThrottledLogger } from '../logging/logger.ts'

/**
 * Maximum clock skew. Stores, rings and the HTTP API reject timestamps further in the future, so that one wrong clock
 * cannot make a value win every merge.
 * @limit
 */
export const MAX_CLOCK_DIFFERENCE_MS = 3_600_000

/** Maximum number of peers whose clocks are tracked. The least recently seen one is evicted first. */
export const MAX_COMPARED_PEERS = 1000

/** Compares the clock of this machine with those of its peers. */
export class OwnClock {
  readonly #warnings: ThrottledLogger
  /** How far our clock is ahead of that of each peer, in milliseconds. */
  readonly #aheadOf = new Map<string, number>()

  constructor(clock: { now(): number }, logger: Pick<ProblemLogger, 'warn'> | undefined) {
    this.#warnings = new ThrottledLogger(clock, logger)
  }

  /**
   * Records how far the local clock is ahead of a peer's (negative if behind). Returns true and logs a warning if it is
   * similarly skewed against most peers, in which case the local clock is probably wrong. A single peer cannot show
   * that the local clock is behind, since that peer's clock may be ahead.
   */
  isWrong(peer: string, aheadMs: number, fields: Readonly<Record<string, unknown>> = {}): boolean {
    this.#aheadOf.delete(peer)
    this.#aheadOf.set(peer, aheadMs)
    if (this.#aheadOf.size > MAX_COMPARED_PEERS) this.#aheadOf.delete(this.#aheadOf.keys().next().value!)
    if (Math.abs(aheadMs) <= MAX_CLOCK_DIFFERENCE_MS || !this.#isSkewedAgainstMajority(Math.sign(aheadMs))) return false
    const aheadSeconds = Math.round(aheadMs / 1000)
    if (aheadMs > 0)
      this.#warnings.warn(
        'ahead',
        "this machine's clock is ahead of most peers, which can reject its values: synchronize the clocks",
        { ...fields, aheadSeconds, code: 'HEARSAY_CLOCK_AHEAD' },
      )
    else
      this.#warnings.warn(
        'behind',
        "this machine's clock is behind most peers, so it can reject their values: synchronize the clock",
        { ...fields, aheadSeconds, code: 'HEARSAY_CLOCK_BEHIND' },
      )
    return true
  }

  #isSkewedAgainstMajority(sign: number): boolean {
    const count = [...this.#aheadOf.values()].filter((aheadMs) => aheadMs * sign > MAX_CLOCK_DIFFERENCE_MS).length
    return 2 * count > this.#aheadOf.size && (sign > 0 || count > 1)
  }
}
