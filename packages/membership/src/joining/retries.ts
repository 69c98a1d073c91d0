/**
 * Decides when to try which address: that of a missing seed, of a member that was declared dead, or of a ping's sender.
 * It also decides when seeds are looked up, and when a join round tries them all.
 */
import { runsHearsay } from '@hearsay/runtime/internal'
import type { Ping, PushPull } from '@hearsay/wire'
import type { Input, JoinPurpose } from '../contract/inputs-effects.ts'
import { isLivePeer, NO_PEER, type PeerIndex, StateNumber } from '../contract/members.ts'
import type { Context } from '../status/context.ts'
import { replyAddress } from '../status/reply-address.ts'
import { DskitGroups } from '../sync/dskit-groups.ts'
import type { Inquiries } from '../sync/inquiries.ts'
import type { ExchangeEnd, PushPulls } from '../sync/push-pull.ts'
import { deadlineOrder, NEVER } from '../table/deadlines.ts'
import { FailedContacts } from './failed-contacts.ts'
import { JoinRounds } from './join-rounds.ts'
import { hasStayingMember, hearsayNamesAt, isOtherCluster, isOwnCluster } from './remote-state.ts'

/** Time between the first attempts to contact a seed that is missing, and between lookups of its name. */
export const SOON_MS = 2000
/** How long a missing seed is retried every {@link SOON_MS}. After that, `tuning.rejoin.intervalMs` applies. */
export const SOON_FOR_MS = 5 * 60_000
/**
 * Number of members or missing seeds above which the retry interval grows in proportion, since every member retries
 * every seed.
 */
const SHARED_BY = 8
/**
 * Random variation of a pause, as a fraction of it, so that members that miss the same peer do not all dial at once.
 */
const JITTER = 0.2
/** Failed members remembered for rejoining, as a multiple of the peak member count. */
const CONTACTS_PER_MEMBER = 2
/** Minimum interval between attempts by an isolated member to join the sender of a ping. */
const JOIN_SENDER_EVERY_MS = 2000
/** How long a seed may keep answering after it has announced its leave. */
const LEAVING_MS = 10_000
/** Seed addresses remembered for rejoining. */
export const MAX_REJOIN_SEEDS = 256

const SEEDS_DEADLINE = deadlineOrder['missing-seed']

/** Cumulative counts of rejoin attempts. */
export interface RejoinCounts {
  readonly attempts: number
  readonly successes: number
}

/**
 * How an attempt to rejoin ended. `declined`: a member answered, but was not joined. `self`: the local one answered.
 */
type AttemptEnd = 'joined' | 'declined' | 'self' | 'failed'

/** Receives the end of an attempt, and the reason if it failed. */
type OnAttemptEnd = (end: AttemptEnd, reason?: string) => void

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
 * Retries lost members, and seeds that are not live members. A seed that left, failed or moved may return under any
 * name and with no known peers, so only members that list it as a seed can bring it back. Any such address may also be
 * reused by another cluster, which must not be joined.
 */
export class Retries {
  // Invariant: there are no more successes than attempts.
  readonly counts = { attempts: 0, successes: 0 }
  /** Failed members that are still candidates for reconnection. */
  readonly contacts: FailedContacts
  readonly groups: DskitGroups
  readonly rounds: JoinRounds
  readonly #context: Context
  readonly #pushPulls: PushPulls
  readonly #inquiries: Inquiries
  #largestCount = 1
  // Invariant: there are at most `MAX_REJOIN_SEEDS`, none is the local member, and each missing one has a next attempt.
  #seeds: ReadonlyMap<string, Seed> = new Map()
  #minPauseMs = 0
  #unresolved = { count: 0, sinceMs: 0 }
  #lookUpAllAt = NEVER
  #lookUpMissingAt = NEVER
  #mayJoinSenderAt = Number.NEGATIVE_INFINITY

  constructor(context: Context, pushPulls: PushPulls, inquiries: Inquiries) {
    this.#context = context
    this.#inquiries = inquiries
    this.#pushPulls = pushPulls
    this.contacts = new FailedContacts(context.table)
    this.groups = new DskitGroups(context)
    this.rounds = new JoinRounds(context)
  }

  /** Replaces the seed addresses. Only the first {@link MAX_REJOIN_SEEDS} are used. */
  setSeeds(
    { addresses, minPauseMs = 0, unresolvedCount = 0 }: Extract<Input, { kind: 'set-seeds' }>,
    now: number,
  ): void {
    if (unresolvedCount > this.#unresolved.count) {
      this.#unresolved.sinceMs = now
      // The name of a service that is starting gains addresses quickly, even if none of the known ones is missing.
      this.#lookUpAllAt = Math.min(this.#lookUpAllAt, this.#lookupTime(0, now))
    }
    this.#unresolved.count = unresolvedCount
    this.#minPauseMs = minPauseMs
    const fresh = (): Seed => ({ missingSinceMs: undefined, nextAt: NEVER, isInFlight: false, hasAnswered: false })
    const kept = addresses.slice(0, MAX_REJOIN_SEEDS).filter((address) => !this.#context.isOwnEndpoint(address))
    this.#seeds = new Map(kept.map((address) => [address, this.#seeds.get(address) ?? fresh()]))
    this.#wakeSeeds(now)
  }

  /** Schedules the retries that are needed. Call it when the member count drops or the local member rejoins. */
  wake(now: number): void {
    this.#wakeLost(now)
    this.#wakeSeeds(now)
  }

  /** Records a member that was declared dead, for later reconnection. */
  failed(peer: PeerIndex, now: number): void {
    const { table, tuning, self } = this.#context
    // A dead member at the local address is a previous process of the local member under another name.
    if (tuning.rejoin.intervalMs <= 0 || table.isAt(peer, self.address, self.port)) return
    this.#largestCount = Math.max(this.#largestCount, table.liveCount + 1)
    this.contacts.add(peer, now, CONTACTS_PER_MEMBER * this.#largestCount)
    this.#wakeLost(now)
  }

  /**
   * Joins the sender of a ping addressed to this member, if this member is alone or has not yet received any peer's
   * state. That means that it restarted after a crash. Its peers have not noticed, because it acknowledges their pings,
   * so they would never reconnect.
   */
  pingedBy(ping: Ping, from: string, now: number): void {
    const { policy, self, table } = this.#context
    if ((this.#pushPulls.hasMerged && table.liveCount > 1) || ping.node !== self.name) return
    const sender = replyAddress(this.#context, ping, from)
    if (sender === undefined || !this.#isEnabled || this.#pushPulls.isInFlight) return
    // A member still probes while it announces its leave, and its successor has joined by itself. A join would only
    // copy the store in both directions.
    const peer = table.find(ping.sourceNode ?? '')
    if (peer !== NO_PEER && table.status(peer) === 'left') return
    if (!policy.catchUp || now < this.#mayJoinSenderAt) return
    this.#mayJoinSenderAt = now + JOIN_SENDER_EVERY_MS
    this.#attempt(sender)
  }

  /** Tries at most one of the members that were declared dead. */
  retryLost(now: number): void {
    const { table, tuning, random, deadlines, out } = this.#context
    this.contacts.removeOutdated(now - tuning.rejoin.forgetAfterMs)
    if (!this.#isEnabled || this.contacts.size === 0) return deadlines.set(deadlineOrder.rejoin, NEVER)
    const pauseMs = this.#pauseMs(now - this.contacts.lastSinceMs, table.liveCount)
    deadlines.set(deadlineOrder.rejoin, now + pauseMs * (1 - JITTER + 2 * JITTER * random()))
    // Recently failed members are more likely to be back than those that failed hours ago.
    const contacts = this.contacts.latest(now - SOON_FOR_MS)
    // Every member makes these attempts, so each one's probability falls as the cluster grows.
    if (random() >= contacts.length / Math.max(1, table.liveCount)) return
    const name = contacts[Math.floor(random() * contacts.length)]!
    const to = this.contacts.endpoint(name)
    this.#attemptIf(to, (state) => {
      const sender = this.#inquiries.senderEntry(state, name, to)
      if (!sender) out.ignored('address-reused', to)
      if (sender?.state === StateNumber.left) this.contacts.remove(name)
      return sender !== undefined
    })
  }

  /** Starts looking for a successor if a member that has become suspect is a seed. */
  suspected(peer: PeerIndex, now: number): void {
    if (this.#seeds.has(this.#context.table.endpoint(peer)) && this.#isOfHearsay(peer)) this.#wakeSeeds(now)
  }

  /**
   * Joins the process that has replaced a seed which is still listed as live, if there is one. A restarted only seed
   * knows nobody, so it cannot declare its old name dead until it is found.
   */
  findSuccessor(peer: PeerIndex, now: number): void {
    const { table, random } = this.#context
    if (peer === NO_PEER || !this.#isEnabled || !isLivePeer(table, peer) || !this.#isOfHearsay(peer)) return
    const address = table.endpoint(peer)
    const seed = this.#seeds.get(address)
    if (!seed || seed.isChecking) return
    // All members notice at about the same time, and a few joins are enough.
    if (table.liveCount > SHARED_BY && random() * table.liveCount > SHARED_BY) return
    const formerName = table.name(peer)
    const mayJoin = (state: PushPull): boolean =>
      hearsayNamesAt(this.#context, state, address).some((name) => table.find(name) === NO_PEER) &&
      !isOtherCluster(this.#context, state, address, now, formerName)
    seed.isChecking = true
    this.#attemptIf(address, mayJoin, () => {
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

  /** Tries the missing seeds that are due, looks for the successors of suspect ones, and requests lookups. */
  retrySeeds(now: number): void {
    this.#context.deadlines.set(SEEDS_DEADLINE, NEVER)
    if (!this.#isEnabled) return
    const { table, tuning } = this.#context
    const missing = [...this.#seeds].filter(([address, seed]) => this.#isMissing(address, seed))
    const count = Math.max(table.liveCount, missing.length)
    // Also check periodically, because one member can replace another within a single input without changing the member
    // count.
    let nextAt = now + tuning.rejoin.intervalMs
    for (const [address, seed] of missing) {
      if (seed.missingSinceMs === undefined) {
        seed.missingSinceMs = now
        this.#schedule(seed, this.#pauseMs(0, count), 0.5, now)
      } else if (seed.nextAt <= now) this.#trySeed(address, seed, now, count)
      nextAt = Math.min(nextAt, seed.nextAt)
    }
    for (const [address, seed] of this.#seeds) {
      if (!seed.isOfHearsay || !this.#isSuspect(address)) continue
      if (seed.checkAt === undefined || seed.checkAt <= now) {
        seed.checkAt = now + SOON_MS
        this.findSuccessor(table.findEndpoint(address), now)
      }
      nextAt = Math.min(nextAt, seed.checkAt)
    }
    this.#context.deadlines.set(SEEDS_DEADLINE, Math.min(nextAt, this.#requestLookups(missing, now)))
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
      hearsayNamesAt(this.#context, state, address).length > 0 &&
      !isOtherCluster(this.#context, state, address, seed!.missingSinceMs ?? now, seed!.name!)
    // A process that starts in the same second as its predecessor has the same incarnation. But one that had left
    // before it was asked would not list itself as alive.
    const isSuccessor = (state: PushPull): boolean =>
      !leavesPeers && hearsayNamesAt(this.#context, state, address).length > 0
    if (seed && this.#isMissing(address, seed)) {
      const { failure, pauseMs = 0 } = seed
      seed.failure = undefined
      if (purpose === 'retry' && failure !== undefined) return decline(failure)
      seed.nextAt = Math.max(seed.nextAt, now + pauseMs)
    }
    const { groups } = this
    if (purpose !== 'last' && !(purpose && groups.isGuarding)) return proceed()
    this.#inquiries.ask(address, (state, answeredAt, reason = `${address} did not answer`) => {
      if (!state) decline(reason)
      else if (leavesPeers && !hasRestarted(state)) decline(`the seed at ${address} has not restarted`)
      else if (purpose === 'last' && !hasStayingMember(this.#context, state) && !isSuccessor(state))
        decline(`the members at ${address} have left`)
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

  #wakeLost(now: number): void {
    const { deadlines, random, table } = this.#context
    const pauseMs = this.#pauseMs(now - this.contacts.lastSinceMs, table.liveCount)
    // Randomize the delay, so that members that lost the same peers do not all reconnect at once.
    if (this.#isEnabled && this.contacts.size > 0 && deadlines.at(deadlineOrder.rejoin) > now + pauseMs)
      deadlines.set(deadlineOrder.rejoin, now + pauseMs * random())
  }

  #wakeSeeds(now: number): void {
    const { deadlines } = this.#context
    const hasSeeds = this.#seeds.size > 0 || this.#lookUpAllAt !== NEVER
    if (this.#isEnabled && hasSeeds && deadlines.at(SEEDS_DEADLINE) > now) deadlines.set(SEEDS_DEADLINE, now)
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

  #trySeed(address: string, seed: Seed, now: number, count: number): void {
    const { table, tuning, out } = this.#context
    const pauseMs = seed.hasAnswered ? tuning.rejoin.intervalMs : this.#pauseMs(now - seed.missingSinceMs!, count)
    this.#schedule(seed, pauseMs, JITTER, now)
    if (seed.isInFlight) return
    seed.isInFlight = true
    // A seed still answers for a moment after it has announced its leave, and its successor must be found promptly.
    const mayBeLeaving = seed.name !== undefined && now - seed.missingSinceMs! < LEAVING_MS
    let isJoined = false
    const { nextAt } = seed
    const onEnd = (attempt: AttemptEnd, reason?: string): void => {
      const end = isJoined ? 'joined' : attempt
      seed.isInFlight = false
      seed.hasAnswered = (end === 'joined' && !mayBeLeaving) || end === 'declined'
      seed.hasJoined ||= end === 'joined'
      seed.hasReachedSelf ||= end === 'self'
      // A failure is out of date if another attempt has become due meanwhile. Behind a load balancer it is chance.
      seed.failure = end === 'failed' && seed.nextAt === nextAt && !seed.hasReachedSelf ? reason : undefined
    }
    // An isolated member has no cluster that could be merged by mistake, so it trusts its seeds.
    const isAlone = table.liveCount === 1
    if (isAlone && !seed.hasReachedSelf && !this.groups.isGuarding) return this.#attempt(address, onEnd)
    const mayJoin = (state: PushPull, answeredAt: number): boolean => {
      // A load balancer always counts as missing. Each join through it would copy the whole store in both directions.
      isJoined = seed.name === undefined && isOwnCluster(this.#context, state)
      const { groups } = this
      const hasLostServers = groups.isGuarding && groups.servers().length === 0
      if (seed.name === undefined || isAlone || hasLostServers) return !isJoined
      const isForeign = isOtherCluster(this.#context, state, address, seed.missingSinceMs ?? answeredAt, seed.name)
      if (!isForeign) return true
      out.ignored('address-reused', address)
      groups.decline({ address, reason: 'unrelated' }, state, answeredAt)
      return false
    }
    this.#attemptIf(address, mayJoin, onEnd)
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

  /** Joins through an address, and counts the attempt and its success. */
  #attempt(to: string, onEnd?: OnAttemptEnd): void {
    this.counts.attempts++
    this.#join(to, onEnd)
  }

  /**
   * Like `#attempt`, but reveals nothing about this cluster unless `mayJoin` accepts the member list at the
   * address.
   */
  #attemptIf(to: string, mayJoin: (state: PushPull, now: number) => boolean, onEnd?: OnAttemptEnd): void {
    const { table } = this.#context
    this.counts.attempts++
    this.#inquiries.ask(to, (state, now, reason) => {
      const isApproved = state && mayJoin(state, now) && this.groups.mayJoin(to, state, now)
      if (isApproved && table.status(table.selfIndex) === 'alive') this.#join(to, onEnd)
      else onEnd?.(state ? 'declined' : 'failed', reason)
    })
  }

  #join(to: string, onEnd: OnAttemptEnd | undefined): void {
    const count = (end: ExchangeEnd): void => {
      if (end.ok) this.counts.successes++
      onEnd?.(end.ok ? 'joined' : end.reachedSelf ? 'self' : 'failed', end.ok ? undefined : end.reason)
    }
    this.#pushPulls.begin({ to, join: true, onEnd: count })
  }

  /** Requests the lookups that are due, because DNS records change. Returns when the next ones are due. */
  #requestLookups(missing: readonly (readonly [string, Seed])[], now: number): number {
    if (this.#lookUpAllAt === NEVER) return NEVER
    const onlyMissing = now < this.#lookUpAllAt
    const isDue = now >= this.#nextLookupAt
    if (isDue) this.#context.out.push({ kind: 'look-up-seeds', onlyMissing })
    if (isDue && !onlyMissing) this.#lookUpAllAt = this.#lookupTime(SOON_FOR_MS, now)
    const { count, sinceMs } = this.#unresolved
    const latestMs = Math.max(count > 0 ? sinceMs : -NEVER, ...missing.map(([, seed]) => seed.missingSinceMs!))
    if (now - latestMs >= SOON_FOR_MS) this.#lookUpMissingAt = NEVER
    else if (isDue || this.#lookUpMissingAt === NEVER) this.#lookUpMissingAt = this.#lookupTime(0, now)
    return this.#nextLookupAt
  }

  /** While seeds are missing, a lookup of all seeds waits for their next lookup, so that none is resolved twice. */
  get #nextLookupAt(): number {
    return this.#lookUpMissingAt === NEVER ? this.#lookUpAllAt : this.#lookUpMissingAt
  }

  #lookupTime(missingForMs: number, now: number): number {
    return now + this.#pauseMs(missingForMs, 1) * (1 - JITTER * this.#context.random())
  }

  /**
   * Returns the retry interval for a missing address. `count` is the number of members that are retrying or missing.
   */
  #pauseMs(missingForMs: number, count: number): number {
    const { intervalMs } = this.#context.tuning.rejoin
    return missingForMs >= SOON_FOR_MS ? intervalMs : Math.min(intervalMs, SOON_MS * Math.max(1, count / SHARED_BY))
  }

  get #isEnabled(): boolean {
    const { table, tuning } = this.#context
    return tuning.rejoin.intervalMs > 0 && table.status(table.selfIndex) === 'alive'
  }
}
