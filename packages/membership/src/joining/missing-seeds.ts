/** Contacts the seeds that are not among the live members, for as long as the process runs. */
import { runsHearsay, stableName, startedAtMs } from '@hearsay/runtime/internal'
import type { PushPull } from '@hearsay/wire'
import type { JoinPurpose } from '../contract/inputs-effects.ts'
import { isLivePeer, NO_PEER, type PeerIndex, StateNumber } from '../contract/members.ts'
import { type Context, endpointOf } from '../status/context.ts'
import type { Inquiries } from '../sync/inquiries.ts'
import { deadlineOrder, NEVER } from '../table/deadlines.ts'
import { type AttemptEnd, attemptPauseMs, type Rejoins, SHARED_BY, SOON_FOR_MS, SOON_MS } from './rejoins.ts'

/** Random variation of the retry interval, so that members missing the same seed do not all contact it at once. */
const JITTER = 0.2
/** Allowance for the time between a seed's failure and its being declared dead. */
const UNNOTICED_MS = 60_000
/** How long a seed may keep answering after it has announced its leave. */
const LEAVING_MS = 10_000
/** Seed addresses remembered for rejoining. */
export const MAX_REJOIN_SEEDS = 256

/** The retry state of one seed address. */
interface Seed {
  /** When the seed went missing, or `undefined` while a live member has this address. */
  missingSinceMs: number | undefined
  nextAt: number
  /** The delay with which `nextAt` was scheduled. */
  pauseMs?: number
  isInFlight: boolean
  /** Why the latest attempt failed, unless a join has handled this address since. */
  failure?: string | undefined
  /** Whether the address responded to the last attempt although no member advertises it, as with a load balancer. */
  hasAnswered: boolean
  /** Whether an attempt has ever joined a cluster through this address. */
  hasJoined?: boolean
  /** Whether an attempt has ever led back to the local member. */
  hasReachedSelf?: boolean
  /** The name of the last member that had this address. */
  name?: string
  /** Whether that member was a hearsay process. */
  isOfHearsay?: boolean
  /** When to look for a successor again while that member is suspect. */
  checkAt?: number
  isChecking?: boolean
}

/**
 * Retries seeds that are not live members. A seed that left, failed or moved may return under any name and with no
 * known peers, so only members that list it as a seed can bring it back. Its address may also be reused by another
 * cluster, which must not be joined.
 */
export class MissingSeeds {
  readonly #context: Context
  readonly #rejoins: Rejoins
  readonly #inquiries: Inquiries
  #seeds: ReadonlyMap<string, Seed> = new Map()
  #tickAt = NEVER
  #minPauseMs = 0

  constructor(context: Context, rejoins: Rejoins, inquiries: Inquiries) {
    this.#inquiries = inquiries
    this.#context = context
    this.#rejoins = rejoins
  }

  /** Replaces the seed addresses. Only the first {@link MAX_REJOIN_SEEDS} are used. */
  set(addresses: readonly string[], minPauseMs: number, now: number): void {
    this.#minPauseMs = minPauseMs
    const fresh = (): Seed => ({ missingSinceMs: undefined, nextAt: NEVER, isInFlight: false, hasAnswered: false })
    const kept = addresses.slice(0, MAX_REJOIN_SEEDS).filter((address) => !this.#context.isOwnEndpoint(address))
    this.#seeds = new Map(kept.map((address) => [address, this.#seeds.get(address) ?? fresh()]))
    this.wake(now)
  }

  /**
   * Schedules an immediate check for missing seeds. Call it when the member count drops or the local member rejoins.
   */
  wake(now: number): void {
    if (this.#isNeeded) this.#tickNext(Math.min(this.#tickAt, now))
  }

  /** Starts looking for a successor if a member that has become suspect is a seed. */
  suspected(peer: PeerIndex, now: number): void {
    if (this.#seeds.has(this.#context.table.endpoint(peer)) && this.#isOfHearsay(peer)) this.wake(now)
  }

  /**
   * Joins the process that has replaced a seed which is still listed as live, if there is one. A restarted only seed
   * knows nobody, so it cannot declare its old name dead until it is found.
   */
  findSuccessor(peer: PeerIndex, now: number): void {
    const { table, random } = this.#context
    if (peer === NO_PEER || !this.#isNeeded || !isLivePeer(table, peer) || !this.#isOfHearsay(peer)) return
    const address = table.endpoint(peer)
    const seed = this.#seeds.get(address)
    if (!seed || seed.isChecking) return
    // All members notice at about the same time, and a few joins are enough.
    if (table.liveCount > SHARED_BY && random() * table.liveCount > SHARED_BY) return
    const formerName = table.name(peer)
    const mayJoin = (state: PushPull): boolean =>
      this.#hearsayNamesAt(state, address).some((name) => table.find(name) === NO_PEER) &&
      !this.#isOtherCluster(state, address, now, formerName)
    seed.isChecking = true
    this.#rejoins.attemptIf(address, mayJoin, () => {
      seed.isChecking = false
    })
  }

  /** Returns whether a seed was just lost, and has no other seed through which it could return after a restart. */
  hasLostSeed(now: number): boolean {
    const seeds = [...this.#seeds]
    return (
      seeds.every(([address, seed]) => this.#isMissing(address, seed) || this.#isSuspect(address)) &&
      seeds.some(([address, seed]) => this.#isJustLost(address, seed, now))
    )
  }

  tick(now: number): void {
    this.#tickNext(NEVER)
    if (!this.#isNeeded) return
    const { intervalMs } = this.#context.tuning.rejoin
    const missing = [...this.#seeds].filter(([address, seed]) => this.#isMissing(address, seed))
    // Also check periodically, because one member can replace another within a single input without changing the member
    // count.
    let nextAt = now + intervalMs
    for (const [address, seed] of missing) {
      if (seed.missingSinceMs === undefined) {
        seed.missingSinceMs = now
        this.#schedule(seed, this.#pauseMs(0, missing.length), 0.5, now)
      } else if (seed.nextAt <= now) this.#try(address, seed, now, missing.length)
      nextAt = Math.min(nextAt, seed.nextAt)
    }
    for (const [address, seed] of this.#seeds) {
      if (!seed.isOfHearsay || !this.#isSuspect(address)) continue
      if (seed.checkAt === undefined || seed.checkAt <= now) {
        seed.checkAt = now + SOON_MS
        this.findSuccessor(this.#context.table.findEndpoint(address), now)
      }
      nextAt = Math.min(nextAt, seed.checkAt)
    }
    this.#tickNext(nextAt)
  }

  /**
   * Decides whether a join contacts an address. Joins and retries share one schedule: a join postpones the next retry,
   * and a scheduled round takes the failure of a retry since the previous round as its own result.
   */
  beforeJoin(
    address: string,
    purpose: JoinPurpose | undefined,
    now: number,
    proceed: () => void,
    decline: (reason: string) => void,
  ): void {
    const seed = this.#seeds.get(address)
    const leavesPeers = purpose === 'last' && this.#context.table.liveCount > 1
    if (leavesPeers && !(seed && this.#isJustLost(address, seed, now))) return decline(`${address} was not just lost`)
    const hasRestarted = (state: PushPull): boolean =>
      this.#hearsayNamesAt(state, address).length > 0 &&
      !this.#isOtherCluster(state, address, seed!.missingSinceMs ?? now, seed!.name!)
    if (seed && this.#isMissing(address, seed)) {
      const { failure, pauseMs = 0 } = seed
      seed.failure = undefined
      if (purpose === 'retry' && failure !== undefined) return decline(failure)
      seed.nextAt = Math.max(seed.nextAt, now + pauseMs)
    }
    const { groups } = this.#rejoins
    if (purpose !== 'last' && !(purpose && groups.isGuarding)) return proceed()
    this.#inquiries.ask(address, (state, answeredAt, reason = `${address} did not answer`) => {
      if (!state) decline(reason)
      else if (leavesPeers && !hasRestarted(state)) decline(`the seed at ${address} has not restarted`)
      else if (purpose === 'last' && !this.#hasStayingMember(state)) decline(`the members at ${address} have left`)
      else if (groups.mayJoin(address, state, answeredAt)) proceed()
      else decline(`${address} leads to a separate group of servers`)
    })
  }

  /** Returns whether a retry has joined a cluster through this address. */
  hasJoined(address: string): boolean {
    return this.#seeds.get(address)?.hasJoined ?? false
  }

  stop(): void {
    this.#seeds = new Map()
  }

  #isMissing(address: string, seed: Seed): boolean {
    const { table } = this.#context
    const peer = table.findEndpoint(address)
    if (peer !== NO_PEER) {
      seed.name = table.name(peer)
      seed.isOfHearsay = this.#isOfHearsay(peer)
    }
    if (peer === NO_PEER || !isLivePeer(table, peer)) return true
    seed.missingSinceMs = undefined
    seed.hasAnswered = false
    seed.failure = undefined
    return false
  }

  #isJustLost(address: string, seed: Seed, now: number): boolean {
    const isLost = this.#isMissing(address, seed) || this.#isSuspect(address)
    return isLost && seed.isOfHearsay === true && now - (seed.missingSinceMs ?? now) < SOON_FOR_MS
  }

  #isSuspect(address: string): boolean {
    const { table } = this.#context
    const peer = table.findEndpoint(address)
    return peer !== NO_PEER && table.status(peer) === 'suspect'
  }

  #isOfHearsay(peer: PeerIndex): boolean {
    return runsHearsay(this.#context.table.incarnation(peer))
  }

  /** Returns the hearsay members that a state lists as alive at an address. */
  #hearsayNamesAt({ nodes }: PushPull, address: string): string[] {
    return Array.from(nodes)
      .filter(({ state, incarnation }) => state === StateNumber.alive && runsHearsay(incarnation))
      .filter((entry) => endpointOf(this.#context, entry) === address)
      .map(({ name }) => name)
  }

  #try(address: string, seed: Seed, now: number, missingCount: number): void {
    const { table, tuning, out } = this.#context
    const pauseMs = seed.hasAnswered
      ? tuning.rejoin.intervalMs
      : this.#pauseMs(now - seed.missingSinceMs!, missingCount)
    this.#schedule(seed, pauseMs, JITTER, now)
    if (seed.isInFlight) return
    seed.isInFlight = true
    // A seed still answers for a moment after it has announced its leave, and its successor must be found promptly.
    const mayBeLeaving = seed.name !== undefined && now - seed.missingSinceMs! < LEAVING_MS
    let isOwnCluster = false
    const { nextAt } = seed
    const onEnd = (attempt: AttemptEnd, reason?: string): void => {
      const end = isOwnCluster ? 'joined' : attempt
      seed.isInFlight = false
      seed.hasAnswered = (end === 'joined' && !mayBeLeaving) || end === 'declined'
      seed.hasJoined ||= end === 'joined'
      seed.hasReachedSelf ||= end === 'self'
      // A failure is out of date if another attempt has become due meanwhile. Behind a load balancer it is chance.
      seed.failure = end === 'failed' && seed.nextAt === nextAt && !seed.hasReachedSelf ? reason : undefined
    }
    // An isolated member has no cluster that could be merged by mistake, so it trusts its seeds.
    const isAlone = table.liveCount === 1
    if (isAlone && !seed.hasReachedSelf && !this.#rejoins.groups.isGuarding)
      return this.#rejoins.attempt(address, onEnd)
    const mayJoin = (state: PushPull, answeredAt: number): boolean => {
      // A load balancer always counts as missing. Each join through it would copy the whole store in both directions.
      isOwnCluster = seed.name === undefined && this.#isOwnCluster(state)
      const { groups } = this.#rejoins
      const hasLostServers = groups.isGuarding && groups.servers().length === 0
      if (seed.name === undefined || isAlone || hasLostServers) return !isOwnCluster
      const isForeign = this.#isOtherCluster(state, address, seed.missingSinceMs ?? answeredAt, seed.name)
      if (!isForeign) return true
      out.ignored('address-reused', address)
      groups.decline({ address, reason: 'unrelated' }, state, answeredAt)
      return false
    }
    this.#rejoins.attemptIf(address, mayJoin, onEnd)
  }

  /** Schedules the next attempt up to `jitter` of the pause early, but not before the minimum pause. */
  #schedule(seed: Seed, pauseMs: number, jitter: number, now: number): void {
    const random = this.#context.random()
    // A seed that was a member a moment ago is probably restarting, so its pauses grow to the minimum gradually.
    const minPauseMs =
      seed.name === undefined ? this.#minPauseMs : Math.min(this.#minPauseMs, 2 * (now - seed.missingSinceMs!))
    seed.pauseMs = Math.max(pauseMs * (1 - jitter * random), minPauseMs * (1 + JITTER * random))
    seed.nextAt = now + seed.pauseMs
  }

  /** Returns whether a state lists another member as alive that is not known to have left since. */
  #hasStayingMember({ nodes }: PushPull): boolean {
    const { table } = this.#context
    return Array.from(nodes).some((entry) => {
      const peer = table.find(entry.name)
      if (entry.state !== StateNumber.alive || peer === table.selfIndex) return false
      return peer === NO_PEER || table.status(peer) !== 'left' || table.incarnation(peer) !== entry.incarnation
    })
  }

  /** Returns whether a state lists this member as alive, and otherwise only members that it knows to be live. */
  #isOwnCluster(state: PushPull): boolean {
    const { table } = this.#context
    let isListed = false
    for (const entry of state.nodes) {
      if (entry.state !== StateNumber.alive) continue
      const peer = table.find(entry.name)
      if (peer === NO_PEER || endpointOf(this.#context, entry) !== table.endpoint(peer)) return false
      if (peer === table.selfIndex) isListed = true
      else if (!isLivePeer(table, peer)) return false
    }
    return isListed && table.liveCount > 1
  }

  /**
   * Returns whether the state at a former member's address belongs to another cluster: it shares no member with this
   * one and has members besides the sender. Members that started after the seed went missing are ignored, since they
   * may have joined the restarted seed.
   */
  #isOtherCluster(state: PushPull, address: string, missingSinceMs: number, formerName: string): boolean {
    const { table, wallOffsetMs, isDskitTransport } = this.#context
    // dskit gives each process of a server another random suffix.
    const idOf = (name: string): string => (isDskitTransport ? stableName(name) : name)
    let hasOthers = false
    for (const entry of state.nodes) {
      const isSender = endpointOf(this.#context, entry) === address
      if (isSender && idOf(entry.name) === idOf(formerName)) return false
      const peer = table.find(entry.name)
      if (peer !== NO_PEER && endpointOf(this.#context, entry) === table.endpoint(peer)) return false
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
