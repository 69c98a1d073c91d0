/** Schedules further push/pulls soon after an exchange that found new members. */
import type { Context } from '../status/context.ts'
import { deadlineOrder, NEVER } from '../table/deadlines.ts'

/** Delay between a push/pull that found members and the next one. It doubles up to {@link LONGEST_GAP_MS}. */
const FIRST_GAP_MS = 500
const LONGEST_GAP_MS = 2000
/**
 * Random variation of the catch-up delay, so that members that receive the same change do not start push/pulls
 * simultaneously.
 */
const JITTER = 0.25
/**
 * Catch-up ends after this many push/pulls that find no members. One is not enough, since that peer may lack the same
 * members.
 */
const EMPTY_EXCHANGES = 2
/**
 * Catch-up also starts after this many new members, if they are at least {@link WAVE_SHARE} of all, since others may
 * have been missed.
 */
export const WAVE_MEMBERS = 8
const WAVE_SHARE = 0.1

/** What a push/pull revealed about the cluster. */
export interface Findings {
  /** Number of members not previously known to be alive, excluding a peer that is joining. */
  readonly found: number
  /**
   * Number of members that the peer lists as alive but are dead locally. They count as found only after a refutation.
   */
  readonly contested: number
  /** Whether the local member is waiting for a peer to list its new address. Catch-up continues meanwhile. */
  readonly isMoving?: boolean
  /** The peer's endpoint, or `undefined` if the peer initiated the push/pull. */
  readonly from: string | undefined
}

/**
 * Repeats push/pulls at short intervals after one discovers new members. Both sides are then likely to be missing
 * further members, as after a mass join or a partition.
 */
export class CatchUp {
  readonly #context: Context
  readonly #exchange: (to: string | undefined) => void
  #gapMs = FIRST_GAP_MS
  // Invariant: `#isDue` is true exactly while the deadline is set.
  #isDue = false
  #to: string | undefined
  /** Number of push/pulls remaining if none of them discovers new members. */
  #left = 0
  /** The live member count when a push/pull last found no members, lowered if members have been lost since. */
  knownCount = 1

  /** `exchange` starts a push/pull, with a random member if no endpoint is given. */
  constructor(context: Context, exchange: (to: string | undefined) => void) {
    this.#context = context
    this.#exchange = exchange
  }

  /** Updates the catch-up schedule. Call it after every merge. */
  learned({ found, contested, isMoving, from }: Findings, now: number): void {
    if (contested > 0 && from !== undefined) this.#to = from
    // Members that are alive on the peer but dead locally do not prolong catch-up, since only this member may be unable
    // to reach them.
    if (found > 0 || (contested > 0 && this.#left === 0)) return this.#begin(now)
    // Ignore an empty result while the next push/pull is already scheduled, because a join performs two in a row.
    if (from === undefined || this.#isDue) return
    this.knownCount = this.#context.table.liveCount
    if (!isMoving && --this.#left <= 0) return this.#end()
    this.#gapMs = LONGEST_GAP_MS
    this.#arm(now)
  }

  /** To be called when the number of live members is below `knownCount`, or at least {@link WAVE_MEMBERS} above it. */
  countChanged(now: number): void {
    const { policy, table } = this.#context
    const { liveCount } = table
    if (liveCount < this.knownCount) this.knownCount = liveCount
    else if (policy.catchUp && liveCount - this.knownCount >= WAVE_SHARE * liveCount) this.#begin(now)
  }

  tick(): void {
    const { table } = this.#context
    if (table.status(table.selfIndex) === 'left') return this.#end()
    const to = this.#to
    this.#rest()
    this.#exchange(to)
  }

  #end(): void {
    this.#rest()
    this.#left = 0
    this.#gapMs = FIRST_GAP_MS
  }

  #begin(now: number): void {
    // If periodic push/pulls are disabled, catch-up is disabled too.
    if (this.#context.tuning.pushPull.intervalMs <= 0) return
    this.#left = EMPTY_EXCHANGES
    this.#arm(now)
  }

  #arm(now: number): void {
    if (this.#isDue) return
    const { random, deadlines } = this.#context
    this.#isDue = true
    deadlines.set(deadlineOrder['catch-up'], now + this.#gapMs * (1 - JITTER + 2 * JITTER * random()))
    this.#gapMs = Math.min(2 * this.#gapMs, LONGEST_GAP_MS)
  }

  #rest(): void {
    this.#isDue = false
    this.#to = undefined
    this.#context.deadlines.set(deadlineOrder['catch-up'], NEVER)
  }
}
