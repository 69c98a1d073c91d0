/** Contacts the seeds that are not among the live members, for as long as the process runs. */
import type { Context } from './context.ts'
import { deadlineOrder, NEVER } from './deadlines.ts'
import type { Rejoins } from './join.ts'
import { isLivePeer, NO_PEER } from './members.ts'

/** Time between the first attempts to contact a seed that is missing, and between lookups of its name. */
export const SOON_MS = 2000
/** How long after a seed was missed first it is tried that often. Then `tuning.rejoin.intervalMs` counts. */
export const SOON_FOR_MS = 5 * 60_000
/** Attempts are rarer with more members than this, who all try, and with more missing seeds. */
const SHARED_BY = 8
/** Times vary by a fifth, so that members that miss the same seed do not contact it together. */
const JITTER = 0.2
/** Addresses of seeds that are remembered. */
export const MAX_REJOIN_SEEDS = 256

/** Time between two attempts to find a member that has been missing for `missingForMs`; `count`: of members that try, or are missing. */
export const attemptPauseMs = (intervalMs: number, missingForMs: number, count: number): number =>
  missingForMs >= SOON_FOR_MS ? intervalMs : Math.min(intervalMs, SOON_MS * Math.max(1, count / SHARED_BY))

/** What is known of one address. */
interface Seed {
  /** Since when it is missing; `undefined` while a live member has this address. */
  missingSinceMs: number | undefined
  nextAt: number
  isUnderWay: boolean
  /** It answered the last attempt, but no member has its address, as behind a load balancer. */
  hasAnswered: boolean
}

/**
 * A seed that left, failed or moved may be back under any name, and may know nobody: then only those who have it as a seed can bring
 * it back into the cluster.
 */
export class MissingSeeds {
  readonly #context: Context
  readonly #rejoins: Rejoins
  #seeds: ReadonlyMap<string, Seed> = new Map()
  #tickAt = NEVER

  constructor(context: Context, rejoins: Rejoins) {
    this.#context = context
    this.#rejoins = rejoins
  }

  /** The first {@link MAX_REJOIN_SEEDS} addresses count. */
  set(addresses: readonly string[], now: number): void {
    const fresh = (): Seed => ({ missingSinceMs: undefined, nextAt: NEVER, isUnderWay: false, hasAnswered: false })
    const kept = addresses.slice(0, MAX_REJOIN_SEEDS).filter((address) => !this.#context.isOwnEndpoint(address))
    this.#seeds = new Map(kept.map((address) => [address, this.#seeds.get(address) ?? fresh()]))
    this.wake(now)
  }

  /** Looks which seeds are missing. To be called when there are fewer members, or the local member is back. */
  wake(now: number): void {
    if (this.#isNeeded) this.#tickNext(Math.min(this.#tickAt, now))
  }

  tick(now: number): void {
    this.#tickNext(NEVER)
    if (!this.#isNeeded) return
    const { intervalMs } = this.#context.tuning.rejoin
    const missing = [...this.#seeds].filter(([address, seed]) => this.#isMissing(address, seed))
    // A member may take the place of another within one input, so there is a look now and then without a reason.
    let nextAt = now + intervalMs
    for (const [address, seed] of missing) {
      if (seed.missingSinceMs === undefined) {
        seed.missingSinceMs = now
        seed.nextAt = now + this.#pauseMs(0, missing.length) * (1 - this.#context.random() / 2)
      } else if (seed.nextAt <= now) this.#try(address, seed, now, missing.length)
      nextAt = Math.min(nextAt, seed.nextAt)
    }
    this.#tickNext(nextAt)
  }

  stop(): void {
    this.#seeds = new Map()
    this.#tickNext(NEVER)
  }

  #isMissing(address: string, seed: Seed): boolean {
    const { table } = this.#context
    const peer = table.findEndpoint(address)
    if (peer === NO_PEER || !isLivePeer(table, peer)) return true
    seed.missingSinceMs = undefined
    seed.hasAnswered = false
    return false
  }

  #try(address: string, seed: Seed, now: number, missingCount: number): void {
    const { tuning, random } = this.#context
    const pauseMs = seed.hasAnswered
      ? tuning.rejoin.intervalMs
      : this.#pauseMs(now - seed.missingSinceMs!, missingCount)
    seed.nextAt = now + pauseMs * (1 - JITTER * random())
    if (seed.isUnderWay) return
    seed.isUnderWay = true
    this.#rejoins.attempt(address, ({ ok }) => {
      seed.isUnderWay = false
      seed.hasAnswered = ok
    })
  }

  #pauseMs(missingForMs: number, missingCount: number): number {
    const { table, tuning } = this.#context
    return attemptPauseMs(tuning.rejoin.intervalMs, missingForMs, Math.max(table.liveCount, missingCount))
  }

  #tickNext(at: number): void {
    this.#tickAt = at
    this.#context.deadlines.set(deadlineOrder['missing-seed'], at)
  }

  get #isNeeded(): boolean {
    const { table, tuning } = this.#context
    return this.#seeds.size > 0 && tuning.rejoin.intervalMs > 0 && table.status(table.selfIndex) === 'alive'
  }
}
