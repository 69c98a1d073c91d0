/** Tells of a wrong clock on this machine, which its peers show. */
import { type ProblemLogger, ThrottledLogger } from './logger.ts'

/** How far clocks may differ. Stores, rings and the HTTP API refuse a time that is further ahead, so that one wrong clock cannot make a value win. */
export const MAX_CLOCK_DIFFERENCE_MS = 3_600_000

/** Peers whose clocks are compared. The one that was not heard for the longest time is forgotten first. */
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
   * Notes how far our clock is ahead of a peer's, below 0 when it is behind. Returns whether it differs as much from those of most peers: then it
   * is probably wrong, and a warning says so. One peer alone does not show that ours is behind, since it may be the only one that is ahead.
   */
  isWrong(peer: string, aheadMs: number, fields: Readonly<Record<string, unknown>> = {}): boolean {
    this.#aheadOf.delete(peer)
    this.#aheadOf.set(peer, aheadMs)
    if (this.#aheadOf.size > MAX_COMPARED_PEERS) this.#aheadOf.delete(this.#aheadOf.keys().next().value!)
    if (Math.abs(aheadMs) <= MAX_CLOCK_DIFFERENCE_MS || !this.#isSoForMost(Math.sign(aheadMs))) return false
    const aheadSeconds = Math.round(aheadMs / 1000)
    if (aheadMs > 0)
      this.#warnings.warn(
        'ahead',
        'the clock of this machine is ahead of those of most peers, which refuse its values: set the one that is wrong',
        { ...fields, aheadSeconds, code: 'HEARSAY_CLOCK_AHEAD' },
      )
    else
      this.#warnings.warn(
        'behind',
        'the clock of this machine is behind those of most peers, whose values it refuses: set it',
        { ...fields, aheadSeconds, code: 'HEARSAY_CLOCK_BEHIND' },
      )
    return true
  }

  #isSoForMost(sign: number): boolean {
    const count = [...this.#aheadOf.values()].filter((aheadMs) => aheadMs * sign > MAX_CLOCK_DIFFERENCE_MS).length
    return 2 * count > this.#aheadOf.size && (sign > 0 || count > 1)
  }
}
