/** Contacts the seeds that are not among the live members, for as long as the process runs. */
import type { PushPull } from '@hearsay/wire'
import { startedAtMs } from './clock-incarnation.ts'
import type { Context } from './context.ts'
import { deadlineOrder, NEVER } from './deadlines.ts'
import type { Inquiries } from './inquiries.ts'
import type { Rejoins } from './join.ts'
import { isLivePeer, NO_PEER, StateNumber } from './members.ts'

/** Time between the first attempts to contact a seed that is missing, and between lookups of its name. */
export const SOON_MS = 2000
/** How long after a seed was missed first it is tried that often. Then `tuning.rejoin.intervalMs` counts. */
export const SOON_FOR_MS = 5 * 60_000
/** Attempts are rarer with more members than this, who all try, and with more missing seeds. */
const SHARED_BY = 8
/** Times vary by a fifth, so that members that miss the same seed do not contact it together. */
const JITTER = 0.2
/** How long a seed may have been gone before it was declared dead. */
const UNNOTICED_MS = 60_000
/** Seed addresses remembered for rejoining. */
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
  /** The last member that had this address. */
  name?: string
}

/**
 * A seed that left, failed or moved may be back under any name, and may know nobody: then only those who have it as a seed can bring
 * it back into the cluster. But its address may also go to a member of another cluster, which must not be joined.
 */
export class MissingSeeds {
  readonly #context: Context
  readonly #rejoins: Rejoins
  readonly #inquiries: Inquiries
  #seeds: ReadonlyMap<string, Seed> = new Map()
  #tickAt = NEVER

  constructor(context: Context, rejoins: Rejoins, inquiries: Inquiries) {
    this.#inquiries = inquiries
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
    if (peer !== NO_PEER) seed.name = table.name(peer)
    if (peer === NO_PEER || !isLivePeer(table, peer)) return true
    seed.missingSinceMs = undefined
    seed.hasAnswered = false
    return false
  }

  #try(address: string, seed: Seed, now: number, missingCount: number): void {
    const { table, tuning, random, out } = this.#context
    const pauseMs = seed.hasAnswered
      ? tuning.rejoin.intervalMs
      : this.#pauseMs(now - seed.missingSinceMs!, missingCount)
    seed.nextAt = now + pauseMs * (1 - JITTER * random())
    if (seed.isUnderWay) return
    seed.isUnderWay = true
    const onEnd = (hasAnswered: boolean): void => {
      seed.isUnderWay = false
      seed.hasAnswered = hasAnswered
    }
    // A member that is alone has no cluster to merge, and its seeds say where it belongs.
    if (seed.name === undefined || table.liveCount === 1) return this.#rejoins.attempt(address, onEnd)
    const mayJoin = (state: PushPull, answeredAt: number): boolean => {
      const isForeign = this.#isOtherCluster(state, address, seed.missingSinceMs ?? answeredAt, seed.name)
      if (isForeign) out.ignored('address-reused', address)
      return !isForeign
    }
    this.#rejoins.attemptIf(address, mayJoin, onEnd)
  }

  /**
   * Whether the state at the address of a former member is that of another cluster: it has no member in common with this one, and has others
   * besides the sender. Members that started after the seed went missing do not count, since they may have joined the restarted seed.
   */
  #isOtherCluster(state: PushPull, address: string, missingSinceMs: number, formerName: string | undefined): boolean {
    const { table, wallOffsetMs } = this.#context
    let hasOthers = false
    for (const entry of state.nodes) {
      const isSender = this.#inquiries.isAt(entry, address)
      if (isSender && entry.name === formerName) return false
      const peer = table.find(entry.name)
      if (peer !== NO_PEER && this.#inquiries.isAt(entry, table.endpoint(peer))) return false
      if (isSender || entry.state !== StateNumber.alive) continue
      const startedAt = startedAtMs(entry.incarnation)
      hasOthers ||= startedAt === undefined || startedAt < missingSinceMs + wallOffsetMs() - UNNOTICED_MS
    }
    return hasOthers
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
