/** The one owner of a member's seeds: it runs the join rounds, times the retries, and says whether it has joined. */
import {
  backoff,
  detached,
  guarded,
  messageOf,
  pause,
  stackOf,
  startedAtMs,
  textProperty,
  withTimeout,
} from '@hearsay/runtime/internal'
import type { PortRange } from '@hearsay/transport'
import { notStarted } from '../errors.ts'
import { MemberlistConfigError, type MemberlistSettings } from '../options/options.ts'
import { NEVER } from '../table/deadlines.ts'
import type { Member } from '../types/members.ts'
import type { Parts, SeedStatus } from '../types/parts.ts'
import { type MemberProblem, nameInUse } from '../types/problems.ts'
import { type AwaitedSeed, Cause, causeOf, isStranded, STANDS_IN } from './awaited-seeds.ts'
import { type JoinedSeed, type JoinResult, noAnswer, type SilentAddresses } from './join-seeds.ts'
import { type JoinOptions, type ListeningMember, SeedContacts } from './seed-contacts.ts'
import { examineList, type ResolvedList } from './seed-lists.ts'
import { type JoinFailure, planWithoutRounds, type SeedPlan } from './seed-plan.ts'
import { SeedWarnings } from './seed-warnings.ts'

const DEFAULT_MIN_BACKOFF_MS = 1000
const DEFAULT_MAX_RETRIES = 10
/** Time after a join within which gossip usually reveals a name conflict between two members that started together. */
const NAME_CONFLICT_WAIT_MS = 250
/** Delay between the rounds at startup while a join is required. */
const RETRY_MS = 500
/** How long a required join is retried if no seed has answered. It outlasts a brief failure of a seed or a proxy. */
const UNANSWERED_MS = 1000
/** How long a start waits for the holder of its name to go, which may be its predecessor in the middle of a leave. */
const NAME_RELEASE_MS = 3000
/** How long a start waits for awaited seeds if no `joinTimeoutMs` is set, and the longest pause between requests. */
const AWAIT_MS = 10_000
const AWAIT_POLL_MS = 10
const STATE_POLL_MS = 50
/** Addresses whose reasons a failure for another key or certificate lists. */
const MAX_MISMATCH_REASONS = 3
const MISMATCH_ADVICE = {
  key: 'most seeds answered with another key; give this member the same encryption keys',
  certificate: "a TLS certificate was rejected with most seeds; give this member the cluster's CA and server name",
} as const
/**
 * Delay before the seeds are examined after a change. Without it, the check of a suspect seed would fall due together
 * with the end of the suspicion, and dial a member that is about to be declared dead.
 */
const WAKE_MS = 1

/**
 * Matches a loopback seed without a port. Such a seed defaults to the local member's port, so it cannot reach another
 * member on this machine, which has a different port or a different loopback address (127.0.0.2 and up).
 */
const THIS_MACHINE = /^(localhost|127\.0\.0\.1|\[?::1\]?)$/i

/** What {@link Seeds} reads of its `Memberlist`, which documents these members. */
interface LocalMember {
  readonly settings: MemberlistSettings
  readonly address: string
  readonly portRange: PortRange | undefined
  readonly parts: Pick<Parts, 'store'>
  readonly hasMerged: boolean
  readonly isFetchingState: boolean
  members(): readonly Member[]
  peerNames(): readonly string[]
  problems(): readonly MemberProblem[]
  forgetNameConflict(): void
}

/**
 * Why a round runs. `first`: the member starts. `change`: the seeds, or their reachability, may have changed.
 * `scheduled`: by `joinRetry` or `rejoinIntervalMs`. `periodic`: by `rejoinEveryMs`.
 */
type Round = 'first' | 'change' | 'scheduled' | 'periodic'

export class Seeds {
  readonly #member: LocalMember
  readonly #system: MemberlistSettings['system']
  readonly #warnings: SeedWarnings
  #plan: SeedPlan
  /** Whether `#plan` comes from a `SeedJoiner`. Otherwise it lists the seeds of the latest join. */
  #hasJoiner = false
  #stopped = new AbortController()
  /** Set once the member listens. */
  #contacts: SeedContacts | undefined

  /** The latest result of each seed. Invariant: after a join, it has only seeds that `#plan` lists. */
  readonly #results = new Map<string, JoinedSeed>()
  #hasJoined = false
  /** Whether the member has joined, and merged the state that it was supplied with. */
  #canSupply = false
  #hasHadSeeds = false
  #hasReachedSeed = false
  /** Whether one of the seeds resolves to this member. */
  #isSeed = false
  /** When a seed first led back to this member from another address, as a load balancer does. */
  #behindSeedSinceMs = NEVER
  /** The listed seeds that have led back to this member: load balancers, and loopback aliases. */
  readonly #ownSeeds = new Set<string>()
  #joinsInFlight = 0
  /** The joins in flight that contact the plan's seeds for the first time. Any of them may have the store. */
  #firstContacts = 0
  #isStarting = false

  // Invariant: each time is `NEVER` while its round is in flight, so the rounds of one kind never overlap.
  #scheduledAt = NEVER
  #periodicAt = NEVER
  #lastRoundAt = Number.NEGATIVE_INFINITY
  #awaitsFirstPeer = false
  /** Set while the scheduled rounds back off, until the first join or `maxRetries`. */
  #backoff: { readonly nextMs: () => number; retries: number } | undefined
  #timer: { readonly at: number; readonly disarm: () => void } | undefined
  #isClosed = false

  constructor(member: LocalMember) {
    this.#member = member
    this.#system = member.settings.system
    this.#plan = planWithoutRounds([], member.settings.logger)
    this.#warnings = new SeedWarnings({
      isSettled: (seed) => this.#isSettled(seed),
      info: (message, fields) => this.#plan.logger?.info(message, fields),
      warn: (message, fields) => this.#plan.logger?.warn(message, fields),
    })
  }

  /**
   * True once the member has its cluster's store: it has joined a seed, or an older member that had joined, and the
   * state has arrived. Unless that came from a joined member, no seed may be awaited. A member without seeds counts as
   * joined, and so does one that is its own only seed, or has reached only itself through a load balancer for
   * `joinTimeoutMs`.
   */
  get joined(): boolean {
    const { join, requireJoin, joinTimeoutMs } = this.#plan
    if (this.#hasJoined || join.isEmpty) return true
    // mutant: state-arrived
    if (this.isNameInUse || this.#member.isFetchingState) return false
    if (this.#firstContacts > 0 || this.#awaited().length > 0) return false
    const isOnlyReplica = !requireJoin && this.#system.now() >= this.#behindSeedSinceMs + joinTimeoutMs
    this.#hasJoined = isOnlyReplica || (this.#member.hasMerged && this.#isInSeedsCluster()) || this.#isOnlySeed()
    return this.#hasJoined
  }

  /** Whether {@link joined} has been true for a member with seeds. It decides nothing anew. */
  get hasEverJoined(): boolean {
    return this.#hasJoined
  }

  /** What push/pulls tell other members: 0 if this one can supply the store, and otherwise why not. */
  get unjoined(): number {
    if (this.#canSupply || this.#plan.join.isEmpty) return 0
    const isSupplied = this.#contacts?.isSupplied === true
    // The first round of a member that has been supplied may merely be waiting for other seeds.
    if (this.joined || (isSupplied && this.#member.hasMerged && this.#isInSeedsCluster())) {
      if (isSupplied && this.#member.parts.store?.isMergingState) return Cause.starting
      this.#canSupply = this.#hasJoined
      return 0
    }
    const [nearest] = this.#awaited()
    // A first contact may yet meet a silent seed, so it outranks a cause that has been going round in a circle.
    if (nearest) return Math.min(nearest.unjoined, this.#firstContacts > 0 ? Cause.starting : Number.POSITIVE_INFINITY)
    if (this.#isStarting || this.#firstContacts > 0 || this.#member.isFetchingState) return Cause.starting
    // Only saved data can stand in for the store. That the seeds are down never shows that the cluster is new.
    if (this.#member.parts.store?.hasRestoredData && !this.isNameInUse) return STANDS_IN
    return this.#joinsInFlight > 0 || (this.#awaitsFirstPeer && !this.#isAlone) ? Cause.starting : Cause.stranded
  }

  /** Whether the member has not joined, because another live member has its name. */
  get isNameInUse(): boolean {
    if (this.#hasJoined || this.#hasReachedSeed || !this.#contacts?.hasMetNameHolder) return false
    // Each join forgets the conflict until it has checked the other address again.
    return !this.#member.hasMerged || this.#joinsInFlight > 0
  }

  /** Whether the member has seeds, none of which has led to itself, so that it belongs to their cluster. */
  get areAllOthers(): boolean {
    return this.hasAny && !this.#isAmongSeeds
  }

  get hasAny(): boolean {
    return this.#hasHadSeeds || !this.#plan.join.isEmpty
  }

  /** Looks up the seeds that are lists from DNS, which are the platform's statement of who exists. */
  async lookUpLists(): Promise<readonly ResolvedList[]> {
    const lists = (await this.#contacts?.lookUpLists(this.#plan.join.seeds)) ?? []
    return lists.map((list) => examineList(list, this.#member, this.status()))
  }

  /** Aborts when the rounds of the plan stop. */
  get stopped(): AbortSignal {
    return this.#stopped.signal
  }

  /** Returns the latest status of each seed. One that failed but has since become a live member counts as joined. */
  status(): readonly SeedStatus[] {
    const isJoined = this.joined
    return this.#lastStatus().map(({ seed, outcome, ...failure }) =>
      isJoined && outcome === 'failed' && this.hasJoinedSeed(seed)
        ? { seed, outcome: 'joined' }
        : { seed, outcome, ...failure },
    )
  }

  isSeedAlive(seed: string): boolean {
    return this.#contacts?.isSeedAlive(seed) ?? false
  }

  hasJoinedSeed(seed: string): boolean {
    return this.#member.hasMerged && this.#contacts!.hasReached(seed)
  }

  uses(plan: SeedPlan): boolean {
    return this.#plan === plan
  }

  /** Replaces the plan with that of a `SeedJoiner`. */
  use(plan: SeedPlan): void {
    if (this.uses(plan)) return
    this.stop()
    this.#stopped = new AbortController()
    this.#hasJoiner = true
    this.#plan = plan
  }

  /** Called when the member listens. */
  connect(member: ListeningMember): void {
    this.#contacts = new SeedContacts(this.#member.settings, member, () => this.wake())
    this.wake()
  }

  /** Runs the first round for a list of seeds, which is a plan without further rounds. */
  async startWith(seeds: readonly string[]): Promise<JoinFailure | undefined> {
    if (this.#hasJoiner) return void (await this.join(seeds, this.stopped, true))
    this.#plan = planWithoutRounds(seeds, this.#plan.logger)
    return this.joinFirst()
  }

  /** Runs the first round, and repeats it for a while if the plan requires a join. See `SeedJoiner.joinFirst`. */
  async joinFirst(): Promise<JoinFailure | undefined> {
    if (!this.#hasTargets && this.#plan.requireJoin)
      throw new MemberlistConfigError([
        { path: 'requireJoin', message: 'needs at least one seed in join; to start a new cluster, omit it' },
      ])
    if (!this.#hasTargets) return // mutant: join-at-start
    this.#isStarting = true
    return this.#joinFirst().finally(() => (this.#isStarting = false))
  }

  async #joinFirst(): Promise<JoinFailure | undefined> {
    const { join, requireJoin, joinTimeoutMs, joinMinNodes } = this.#plan
    const { signal } = this.#stopped
    const untilMs = this.#system.now() + (Number.isFinite(joinTimeoutMs) ? joinTimeoutMs : AWAIT_MS)
    let reachedCount = await this.#contactFirst(() => this.#round('first'))
    const retryUntilMs = this.#system.now() + UNANSWERED_MS
    for (;;) {
      if (this.#nameFailure()) reachedCount = await this.#outlastNameHolder()
      const failure = this.#nameFailure() ?? this.#mismatchFailure()
      if (failure) return failure
      // A member whose state is still arriving has been reached, unless the transfer breaks off.
      const transferringCount = Number(this.#member.isFetchingState)
      await this.#awaitSeeds(untilMs, signal)
      await this.#awaitState()
      const lateFailure = this.#mismatchFailure()
      if (lateFailure || !requireJoin) return this.#nameFailure() ?? lateFailure
      if (!this.#isAlone) reachedCount = this.joined ? Math.max(reachedCount + transferringCount, 1) : 0
      const leftMs = untilMs - this.#system.now() - RETRY_MS
      // Replicas that start together behind a load balancer would otherwise each give up before the next one listens.
      const mayAnswerSoon = this.#behindSeedSinceMs !== NEVER || this.#system.now() < retryUntilMs
      const awaited = this.#awaited()
      const mayBeSupplied = this.#member.members().length > 1 && !(awaited.length > 0 && awaited.every(isStranded))
      const isWorthRetrying = (reachedCount === 0 && mayAnswerSoon) || mayBeSupplied
      if (this.joined || signal.aborted || leftMs < RETRY_MS || !isWorthRetrying) break
      await pause(this.#system, RETRY_MS, signal)
      reachedCount = await this.#round('first', leftMs)
    }
    // `joinMinNodes` does not apply without seeds, because the first member of a port range has no peer to join.
    if (!join.isEmpty && reachedCount < joinMinNodes) return this.#nameFailure() ?? this.#failure()
    if (!this.#isAlone) await pause(this.#system, NAME_CONFLICT_WAIT_MS, signal)
    const problem = this.#member.problems().find(({ code }) => code === nameInUse.code)
    return problem && { code: 'NAME_IN_USE', message: problem.message, seeds: this.status() }
  }

  async #contactFirst<Result>(join: () => Promise<Result>): Promise<Result> {
    this.#firstContacts++
    return join().finally(() => this.#firstContacts--)
  }

  /** Repeats the first round for a while, until the name is free. Returns the number of members reached. */
  async #outlastNameHolder(): Promise<number> {
    const { signal } = this.#stopped
    const untilMs = this.#system.now() + Math.min(NAME_RELEASE_MS, this.#plan.joinTimeoutMs)
    while (this.#system.now() < untilMs && !signal.aborted) {
      await pause(this.#system, RETRY_MS, signal)
      const reachedCount = await this.#round('first')
      if (this.#nameFailure()) continue
      this.#member.forgetNameConflict()
      return reachedCount
    }
    return 0
  }

  /** Waits while a seed is silent, or says that it is about to join. */
  async #awaitSeeds(untilMs: number, signal: AbortSignal): Promise<void> {
    const mayAnswer = (seed: AwaitedSeed): boolean => causeOf(seed) !== Cause.stranded
    while (this.#system.now() < untilMs && !signal.aborted && this.#awaited().some(mayAnswer))
      await pause(this.#system, AWAIT_POLL_MS, signal)
  }

  #awaited(): readonly AwaitedSeed[] {
    const contacts = this.#contacts
    if (!contacts || this.#hasJoined || contacts.isSupplied || this.isNameInUse) return []
    const { join, joinTimeoutMs } = this.#plan
    const addresses = contacts.othersAmong(join.seeds)
    return contacts.awaited.among(addresses, this.#isAmongSeeds, joinTimeoutMs, this.#system.now())
  }

  /** Starts the background rounds of the plan, which continue until {@link stop}. */
  start(): void {
    if (this.stopped.aborted) return
    const { join, rejoinSeeds, rejoinIntervalMs, rejoinEveryMs, joinRetry = {} } = this.#plan
    const { maxBackoffMs = Math.max(rejoinIntervalMs, joinRetry.minBackoffMs ?? 0) } = joinRetry
    const { minBackoffMs = Math.min(DEFAULT_MIN_BACKOFF_MS, maxBackoffMs) } = joinRetry
    const random = (): number => this.#system.random()
    join.watch(() => void detached(() => this.#round('change')), this.#stopped.signal)
    this.#backoff = { nextMs: backoff(minBackoffMs, maxBackoffMs, random), retries: 0 }
    this.#awaitsFirstPeer = !this.joined && rejoinIntervalMs > 0
    // mutant: joined-later
    if (this.#hasTargets && rejoinIntervalMs > 0) this.#scheduleRound()
    // Members that start together spread their periodic rounds over the interval.
    if (!rejoinSeeds.isEmpty && rejoinEveryMs > 0)
      this.#periodicAt = this.#system.now() + rejoinEveryMs * (1 - random())
    this.wake()
  }

  /** The application's own join. With `skipsSilent`, it does not wait long for addresses that accept no connection. */
  async join(seeds: readonly string[], signal: AbortSignal | undefined, skipsSilent: boolean): Promise<JoinResult> {
    this.#contacts?.assertAdmitted(seeds)
    if (!this.#hasJoiner && seeds.length > 0) this.#plan = planWithoutRounds(seeds, this.#plan.logger)
    const options = { signal, areEnough: skipsSilent ? this.#areEnough(1) : undefined }
    if (this.#hasJoiner) return this.#join(seeds, options)
    const untilMs = this.#system.now() + AWAIT_MS
    const result = await this.#contactFirst(() => this.#join(seeds, options))
    this.#record(seeds, result, signal?.aborted)
    if (skipsSilent) await this.#awaitSeeds(untilMs, AbortSignal.any([this.stopped, signal ?? this.stopped]))
    return result
  }

  /** Tries the seeds once more before a leave, if this member has lost all of them, or all its peers. */
  async joinLast(signal: AbortSignal, evenIfNeverJoined: boolean): Promise<void> {
    if (this.#member.hasMerged || evenIfNeverJoined) await this.#contacts?.joinLast(signal)
  }

  /** Called when the process at a member's address ends a handshake without a reply, as one with another name does. */
  findSuccessor(address: string | undefined): void {
    if (address !== undefined) this.#contacts?.addresses.findSuccessor(address, this.#system.now())
  }

  /** Looks at the seeds again soon. Call it when a member changes. */
  wake(): void {
    if (this.#hasHadSeeds || this.#hasJoiner) this.#arm(this.#system.now() + WAKE_MS)
  }

  /** Stops the rounds of the plan, and aborts any in progress. Known addresses are still retried. */
  stop(): void {
    this.#scheduledAt = this.#periodicAt = NEVER
    this.#awaitsFirstPeer = false
    this.#warnings.stop(!this.#member.hasMerged && !this.#isAmongSeeds && !this.isNameInUse)
    detached(() => this.#stopped.abort())
  }

  close(): void {
    this.stop()
    this.#isClosed = true
    this.#timer?.disarm()
    // The transport of a starting member may be looking up the seeds, to choose the advertised address.
    if (this.#contacts) this.#contacts.cancelLookups()
    else this.#system.resolver.cancel?.()
  }

  get #isAlone(): boolean {
    return this.#member.peerNames().length === 0
  }

  get #isAmongSeeds(): boolean {
    return this.#isSeed || this.#behindSeedSinceMs !== NEVER
  }

  /** Whether there is anything to join: seeds, or a port range on the local host. */
  get #hasTargets(): boolean {
    return !this.#plan.join.isEmpty || this.#member.portRange !== undefined
  }

  /** Whether the members that this one knows are those that its seeds stand for, and not just some that joined it. */
  #isInSeedsCluster(): boolean {
    if (this.#hasReachedSeed || (this.#isAmongSeeds && !this.#isAlone)) return true
    if ([...this.#plan.join.seeds].some((seed) => this.hasJoinedSeed(seed))) return true
    const members = this.#member.members()
    const ownMs = startedAtMs(members.find(({ isSelf }) => isSelf)!.incarnation) ?? Number.NEGATIVE_INFINITY
    const isOlder = ({ name, status, incarnation }: Member): boolean =>
      status === 'alive' && (startedAtMs(incarnation) ?? ownMs) < ownMs && !this.#contacts!.isUnjoinedElder(name)
    // An older member in a port range may be just as far from the seeds.
    return !this.#member.portRange && members.some(isOlder)
  }

  #isOnlySeed(): boolean {
    return this.#isAmongSeeds && this.#isAlone && this.#lastStatus().every(({ outcome }) => outcome === 'joined')
  }

  #arm(at: number): void {
    if (this.#isClosed || !this.#contacts || at >= (this.#timer?.at ?? NEVER)) return
    this.#timer?.disarm()
    this.#timer = { at, disarm: this.#system.arm(Math.ceil(at - this.#system.now()), () => this.#runDue(), false) }
  }

  #runDue(): void {
    const now = this.#system.now()
    const contacts = this.#contacts!
    this.#timer = undefined
    if (this.#awaitsFirstPeer && !this.#isAlone) {
      // A member has joined this one, which suggests that the seeds have become usable.
      this.#awaitsFirstPeer = false
      if (!this.joined && this.#joinsInFlight === 0) void this.#round('change')
    }
    if (now >= this.#scheduledAt) void this.#runScheduled(now)
    if (now >= this.#periodicAt) void this.#runPeriodic()
    contacts.addresses.minPauseMs = this.#plan.joinRetry?.minBackoffMs ?? 0
    const mayAsk =
      this.#firstContacts === 0 && !this.stopped.aborted && (this.#isStarting || contacts.addresses.isEnabled)
    const askAt = contacts.awaited.askDue(mayAsk ? this.#awaited() : [], AWAIT_MS, now)
    this.#arm(Math.min(contacts.runDue(now), askAt, this.#warnings.reportDue(now), this.#scheduledAt, this.#periodicAt))
  }

  async #runPeriodic(): Promise<void> {
    const { signal } = this.#stopped
    this.#periodicAt = NEVER
    await this.#round('periodic')
    if (signal.aborted) return
    this.#periodicAt = this.#system.now() + this.#plan.rejoinEveryMs
    this.#arm(this.#periodicAt)
  }

  async #runScheduled(now: number): Promise<void> {
    const { signal } = this.#stopped
    const backoff = this.#backoff
    this.#scheduledAt = NEVER
    if (backoff ? this.joined : !(await this.#needsRound(now))) this.#reportJoinedSeeds()
    else if (!backoff || !this.#member.isFetchingState) {
      await this.#round('scheduled')
      if (backoff) backoff.retries++
    }
    if (!signal.aborted) this.#scheduleRound()
  }

  /** Backs off until the first join or `maxRetries`, and then uses `rejoinIntervalMs`. */
  #scheduleRound(): void {
    const { joinRetry: { maxRetries = DEFAULT_MAX_RETRIES } = {}, rejoinIntervalMs } = this.#plan
    const hasFailed = !this.joined && maxRetries > 0 && this.#backoff?.retries === maxRetries
    if (this.joined || hasFailed) this.#backoff = undefined
    this.#scheduledAt = this.#system.now() + (this.#backoff?.nextMs() ?? rejoinIntervalMs)
    this.#arm(this.#scheduledAt)
    // A member that is itself a seed reports no failure: the other members may start later and join it.
    if (!hasFailed || this.#isAmongSeeds) return
    const failure = this.#failure()
    this.#plan.logger?.error('joining has failed; the node runs alone and keeps retrying', {
      retries: maxRetries,
      error: failure.message,
      code: 'HEARSAY_JOIN_FAILED',
    })
    this.#callBack(() => this.#plan.onFailure?.(failure))
  }

  /** Returns whether the member is on its own, or a provider lists seeds that were never tried. */
  async #needsRound(now: number): Promise<boolean> {
    const { join, joinRetry, joinTimeoutMs } = this.#plan
    if (now >= this.#lastRoundAt + (joinRetry?.minBackoffMs ?? 0) && (this.#isAlone || !this.joined)) return true
    await withTimeout(this.#system, joinTimeoutMs, this.#stopped.signal, (signal) => join.refresh(signal))
    return this.#lastStatus().some(({ outcome }) => outcome === 'pending')
  }

  /** Queries the providers and contacts their seeds. Returns the number of members reached, including this one. */
  async #round(round: Round, timeoutMs = this.#plan.joinTimeoutMs): Promise<number> {
    const { logger, requireJoin, joinMinNodes } = this.#plan
    const list = round === 'periodic' ? this.#plan.rejoinSeeds : this.#plan.join
    const stopped = this.#stopped.signal
    if (list === this.#plan.join) this.#lastRoundAt = this.#system.now()
    let seeds: readonly string[] = []
    const result = await withTimeout(this.#system, timeoutMs, stopped, async (signal) => {
      await list.refresh(signal)
      seeds = [...list.seeds]
      // In the background, one refused seed must not keep the others from being joined.
      if (round === 'first') this.#contacts?.assertAdmitted(seeds)
      return this.#join(seeds, {
        signal,
        // dskit runs the first round and the periodic ones too, so only the others could merge its clusters by mistake.
        purpose: round === 'first' || round === 'periodic' ? undefined : 'round',
        sharesRetries: round === 'scheduled',
        areEnough: this.#areEnough(requireJoin || round !== 'first' ? joinMinNodes : 1),
        skipsKnown: !this.#hasJoined && !this.#plan.join.isEmpty && round !== 'periodic',
      })
    }).catch((error: unknown) => {
      const code = textProperty(error, 'code')
      if (code === 'CONFIG_INVALID') throw error
      // A timeout is not logged here, because each seed gets its own failure reason.
      if (!stopped.aborted && code !== 'ABORTED')
        logger?.warn('joining failed', { error: messageOf(error), code: 'HEARSAY_JOIN_ROUND_FAILED' })
      return undefined
    })
    this.#record(seeds, result, stopped.aborted)
    return (result?.reachedCount ?? 0) + Number(result?.includesSelf ?? false)
  }

  async #join(seeds: readonly string[], options: JoinOptions): Promise<JoinResult> {
    if (!this.#contacts) throw notStarted()
    this.#hasHadSeeds ||= seeds.length > 0
    this.#joinsInFlight++
    const result = await this.#contacts.join(seeds, options).finally(() => this.#joinsInFlight--)
    this.#hasReachedSeed ||= result.joinedCount > 0
    // This member's own address among `rejoinSeeds` does not make it a seed.
    if (seeds.some((seed) => this.#plan.join.seeds.has(seed))) {
      this.#isSeed ||= result.includesSelf === true
      if (result.seeds.some((each) => !each.ok && each.reachedSelf))
        this.#behindSeedSinceMs = Math.min(this.#behindSeedSinceMs, this.#system.now())
    }
    return result
  }

  #areEnough(minCount: number): SilentAddresses['areEnough'] {
    // The member's own address counts towards the minimum, but only another member has the store. It makes no
    // difference which of the two has dialled.
    return (outcomes) =>
      outcomes.filter((outcome) => outcome.ok || outcome.isSelf).length >= minCount &&
      (outcomes.some(({ ok }) => ok) || (this.#member.hasMerged && !this.#isAlone))
  }

  /** Waits for a state that is arriving, and reports its seed if the transfer breaks off or its stream times out. */
  async #awaitState(): Promise<void> {
    const { signal } = this.#stopped
    if (this.#member.isFetchingState && !signal.aborted)
      this.#plan.logger?.info('a member has answered; waiting for its state, which is still being transferred')
    while (this.#member.isFetchingState && !signal.aborted) await pause(this.#system, STATE_POLL_MS, signal)
    if (this.joined || signal.aborted) return
    for (const [seed, result] of this.#results)
      if (!result.ok && result.isTransferring)
        this.#note(
          { seed, ok: false, reason: `${seed} answered, but the state did not arrive`, isRejected: true },
          true,
        )
  }

  #record(seeds: readonly string[], result: JoinResult | undefined, isAborted = false): void {
    // Without a joiner, a spare seed is no problem.
    const mayWarn = !isAborted && (this.#hasJoiner || (!this.#member.hasMerged && !result?.joinedCount))
    for (const [index, seed] of seeds.entries())
      this.#note(result?.seeds[index] ?? { seed, ok: false, reason: noAnswer(seed) }, mayWarn)
    for (const seed of this.#results.keys()) {
      if (this.#isListed(seed)) continue
      this.#results.delete(seed)
      this.#ownSeeds.delete(seed)
    }
    this.wake()
  }

  #note(result: JoinedSeed, mayWarn: boolean): void {
    const { seed } = result
    this.#results.set(seed, result)
    if (result.ok || result.isSelf || result.isTransferring) this.#warnings.joined(seed)
    else if (mayWarn && result.nameHolder === undefined) this.#warnings.failed(result, this.#system.now())
    // Membership logs a name conflict itself, but a joiner may have another logger. A start rejects instead.
    else if (mayWarn && this.#hasJoiner && !this.#isStarting)
      this.#warnings.failed({ ...result, isRejected: true }, this.#system.now())
    if (!result.ok && result.reachedSelf) this.#ownSeeds.add(seed)
    if (!result.ok && result.isSelf) this.#warnOfOwnSeed(seed)
    this.#callBack(() => this.#plan.onOutcome?.(statusOf(result)))
  }

  /** Warns of a seed that leads to this member, but was probably meant to lead to others. */
  #warnOfOwnSeed(seed: string): void {
    const { logger } = this.#plan
    const { portRange, address } = this.#member
    if (!portRange && THIS_MACHINE.test(seed))
      logger?.warn('a seed without a port resolves to this member itself: use HOST:PORT of another member', {
        seed,
        address,
        code: 'HEARSAY_SEED_PORT_MISSING',
      })
    if (this.#ownSeeds.has(seed) || !this.#isAlone || !this.#contacts!.isLoopbackAlias(seed)) return
    this.#ownSeeds.add(seed)
    // With direct server return, every replica has the load balancer's address on loopback and reaches only itself.
    // The member still counts as a seed, since the alias may be unique to this host.
    logger?.warn(
      "a seed is a loopback alias of this host, so the node runs alone: if it is a load balancer's address, list the members' own addresses",
      { seed, code: 'HEARSAY_SEED_ON_LOOPBACK' },
    )
  }

  /** Records and reports the seeds that have been joined since their last round. */
  #reportJoinedSeeds(): void {
    for (const { seed, outcome } of this.status()) {
      const result = this.#results.get(seed)
      if (outcome === 'joined' && result && statusOf(result).outcome === 'failed')
        this.#note({ seed, ok: true, addresses: [], confirmed: false }, false)
    }
  }

  #lastStatus(): readonly SeedStatus[] {
    const { join } = this.#plan
    const ofSeeds = Array.from(join.seeds, (seed): SeedStatus => {
      const result = this.#results.get(seed)
      return result ? statusOf(result) : { seed, outcome: 'pending' }
    })
    return [...ofSeeds, ...join.emptyProviders()]
  }

  #isListed(seed: string): boolean {
    return this.#plan.join.seeds.has(seed) || this.#plan.rejoinSeeds.seeds.has(seed)
  }

  /** Returns whether a failed seed needs no warning after all. A load balancer that leads to this cluster works. */
  #isSettled(seed: string): boolean {
    if (!this.#isListed(seed) || this.#contacts?.listsOnlySelf(seed)) return true
    return this.#hasJoiner && !this.#ownSeeds.has(seed) ? this.hasJoinedSeed(seed) : this.#member.hasMerged
  }

  #nameFailure(): JoinFailure | undefined {
    const message = this.#contacts!.nameConflict
    return message === undefined ? undefined : { code: 'NAME_IN_USE', message, seeds: this.status() }
  }

  #mismatchFailure(): JoinFailure | undefined {
    const mismatches = this.#contacts!.mismatches(this.#plan.join.seeds).slice(0, MAX_MISMATCH_REASONS)
    if (mismatches.length === 0) return undefined
    const what = `${MISMATCH_ADVICE[mismatches[0]!.of]}, or correct its seeds`
    const reasons = mismatches.map(({ reason }) => reason)
    return { code: 'JOIN_FAILED', message: `${what}: ${reasons.join('; ')}`, seeds: this.status() }
  }

  #failure(): JoinFailure {
    const seeds = this.status()
    const inUse = seeds.find(({ code }) => code === 'NAME_IN_USE')
    if (inUse) return { code: 'NAME_IN_USE', message: inUse.reason!, seeds }
    const isWaiting = this.#awaited().some(({ unjoined }) => unjoined !== Cause.stranded)
    const lack = isWaiting
      ? 'answered, but has not joined the cluster itself'
      : 'answered, but the state did not arrive'
    const success = this.joined || this.#isAlone ? 'was joined' : lack
    const reasons = seeds.map(({ seed, reason }) => reason ?? `${seed} ${success}`).join('; ')
    const what = this.joined
      ? `fewer than ${this.#plan.joinMinNodes} members could be joined`
      : 'no seed could be joined'
    return { code: 'JOIN_FAILED', message: `${what}: ${reasons}`, seeds }
  }

  #callBack(call: () => unknown): void {
    guarded(call, (error) =>
      this.#plan.logger?.error('a join callback threw an error', {
        error: stackOf(error),
        code: 'HEARSAY_JOIN_CALLBACK_FAILED',
      }),
    )
  }
}

function statusOf(result: JoinedSeed): SeedStatus {
  const { seed } = result
  if (result.ok || result.isSelf) return { seed, outcome: 'joined' }
  const { reason, nameHolder } = result
  return { seed, outcome: 'failed', reason, ...(nameHolder !== undefined && { code: 'NAME_IN_USE' }) }
}
