/**
 * Syncs the store of a leaving member with members that stay, until the keys that they have rejected have none in
 * common. It gives up only when there is no progress.
 */
import type { Memberlist } from '@hearsay/membership'
import { pause, runsHearsay, type TimeLimit } from '@hearsay/runtime/internal'
import { LOG_PAIR } from '../replica/stale-data.ts'
import type { KvStore } from '../store/kv-store.ts'
import { type Shown, shownIn, syncByPushPull } from '../sync/by-push-pull.ts'
import type { DirectReplicator } from '../sync/direct-replicator.ts'
import { NoStoreError } from '../sync/sync.ts'

/** Time without progress after which the handover is abandoned. */
const STALL_MS = 10_000
/**
 * Replaces {@link STALL_MS} for a member that has acknowledged what it was sent. It responds only after it has merged
 * its backlog, which shows no progress here. An orchestrator usually kills the process after 30 s.
 */
const MERGE_STALL_MS = 25_000
/** Time without progress after which data no longer counts as in flight, nor keeps a push/pull from starting. */
const QUIET_MS = 2000
/** Replaces {@link QUIET_MS} once a member has answered a push/pull, because it gossips the rest itself. */
const QUIET_AFTER_PUSH_PULL_MS = 1000
/** Time without progress after which further members are asked, and the pause before a failed sync is repeated. */
const RETRY_MS = 250
/** Number of failures after which a member is not asked again, unless a transfer has just been interrupted. */
const MAX_FAILURES = { connection: 3, 'push-pull': 2 } as const
/** Limit on the bytes that count as progress, as a multiple of the store's size. */
const MAX_STATE_COPIES = 4
/** Size from which it is better to wait for a joiner's own request than to risk sending it the store twice. */
const LARGE_STORE_BYTES = 64 * 1024
const POLL_MS = 10

type Members = Pick<Memberlist, 'mayBeJoined' | 'stateTransfers' | 'exchangeWith' | 'exchangeAfterLeave' | 'member'>
type Route = keyof typeof MAX_FAILURES

/** The latest sync with one member. */
interface Attempt {
  readonly route: Route
  readonly incarnation: number | undefined
  /** The number of local edits when it started. */
  readonly editCount: number
  /** Whether it started after the leave was announced. */
  readonly isFinal: boolean
  readonly startedAtMs: number
  endedAtMs?: number
  /** The number of consecutive syncs that have failed. */
  failures: number
  /** Whether it failed because messaging could not reach the member. */
  isUnreachable?: boolean
  hasNoStore?: boolean
  isAnswered: boolean
  /** The keys that the member rejected when it last answered. */
  refused: ReadonlySet<string>
}

/** The state of one call of {@link Handover.wait}. */
interface Wait {
  readonly sinceMs: number
  /** Frequently written keys are resent without end, so bytes beyond this count are no progress. */
  readonly maxBulkBytes: number
  /** The replicator's count at the previous poll. */
  bulkBytes: number
  /** Whether the writes from before this call have been sent. */
  isFlushed: boolean
}

export class Handover {
  // Invariant: a member has at most one sync in flight.
  readonly #store: KvStore
  readonly #peers: DirectReplicator
  readonly #members: Members
  readonly #limit: TimeLimit
  readonly #startedAtMs: number
  readonly #attempts = new Map<string, Attempt>()
  /** The members that have said that they take no store messages. */
  readonly #unsupported = new Set<string>()
  readonly #shown = new Map<string, Shown>()
  /** The codecs in use, and the number of local edits that an answer must cover, as of the latest wait. */
  #codecIds: readonly string[] = []
  #editCount = 0
  #scannedRevision: number | undefined
  /** When a large transfer last made progress. */
  #progressAtMs = Number.NEGATIVE_INFINITY
  /** When the wait for an answer began. Calls of {@link wait} share it, so that only one of them times out. */
  #dueSinceMs: number | undefined
  #isFinal = false
  /** Whether a push/pull before the announcement has handed over the store as it is now. */
  #wasPushed = false

  /** Starts the handover at the beginning of a leave, and sends the leave notice. `limit` holds the user's timeouts. */
  constructor(store: KvStore, members: Members, limit: TimeLimit) {
    this.#store = store
    this.#peers = store.link.peers!
    this.#members = members
    this.#limit = limit
    this.#startedAtMs = limit.timers.now()
    store.link.onPushPullReply = (member, state) =>
      this.#attempts.has(member) && this.#shown.set(member, shownIn(state))
    // A peer whose disk has failed can then rely on this member's.
    this.#peers.announceLeave(store.idle().then(() => store.files?.save() ?? false))
  }

  /** Waits until members that stay have the store, and the writes so far have been sent. */
  async wait(): Promise<void> {
    const { timers, signal } = this.#limit
    const { link, stateBytes, closing, revision } = this.#store
    const { bulkBytes, links } = this.#peers
    if (revision !== this.#scannedRevision) this.#codecIds = link.codecIdsOfData()
    this.#scannedRevision = revision
    this.#editCount = link.log.editCount
    const maxBulkBytes = bulkBytes + MAX_STATE_COPIES * stateBytes
    const wait: Wait = { sinceMs: timers.now(), maxBulkBytes, bulkBytes, isFlushed: false }
    const flushed = (links.hasGossipOnlyMember ? this.#store : this.#peers).flushed()
    void flushed.then(() => (wait.isFlushed = true))
    // mutant: hand-over-store
    while (!closing.aborted && this.#limit.atMost(POLL_MS) > 0 && this.#poll(wait))
      await pause(timers, this.#limit.atMost(POLL_MS), signal)
  }

  /** Rejects further writes, and waits until the last ones are delivered. Call it after the leave is announced. */
  async finish(): Promise<void> {
    this.#store.rejectWrites('the store is closing, because its member has left the cluster')
    // Another leaving member may have just handed its store to this one.
    await this.#limit.allows(this.#store.idle())
    this.#editCount = this.#store.link.log.editCount
    this.#wasPushed = this.#isHeldBy([...this.#attempts.keys()].filter((name) => this.hasAnswered(name, 'push-pull')))
    this.#isFinal = true
    await this.wait()
  }

  /** The live members that have sent no leave notice. */
  #staying(): string[] {
    const { sent, departures } = this.#store.link
    return (sent.host?.memberNames?.() ?? []).filter((name) => !departures.isLeaving(name))
  }

  /** Whether members that stay have confirmed all of the store that they are sent. */
  get isHeld(): boolean {
    return this.#isHeldBy(this.#staying().filter((name) => this.hasAnswered(name)))
  }

  /**
   * Whether a push/pull has handed over the store, and could not be repeated after the announcement: for lack of time,
   * or because the others have stopped too, which a member that has left is not always told.
   */
  get wasHeld(): boolean {
    const staying = this.#staying()
    const isOver = this.#limit.atMost(POLL_MS) === 0 || staying.every((name) => this.hasFailed(name))
    return this.#wasPushed && staying.length > 0 && isOver
  }

  /** Whether a member has answered that it does not keep some key. */
  get hasRejections(): boolean {
    return this.#attempts.values().some(({ refused }) => refused.size > 0)
  }

  /** Whether some member has answered for a key, and every one that has does not keep it. */
  isRejected(key: string, isOnlyForHearsay: boolean): boolean {
    let isRejected = false
    for (const { refused, isAnswered, incarnation = 0 } of this.#attempts.values()) {
      if (isOnlyForHearsay && !runsHearsay(incarnation)) continue
      if (refused.has(key)) isRejected = true
      else if (isAnswered) return false
    }
    return isRejected
  }

  /** Syncs with a member that is leaving too, but whose `dataDir` will keep the store. */
  askLeaving(member: string): void {
    const now = this.#limit.timers.now()
    if (
      this.#store.link.peers?.connectionId(member) !== undefined &&
      !this.hasAnswered(member) &&
      this.#mayAsk(member, now)
    )
      this.#ask(member, 'connection', now)
  }

  /** Whether the latest sync with a member has failed, as it does at once if its port refuses. */
  hasFailed(member: string): boolean {
    return (this.#attempts.get(member)?.failures ?? 0) > 0
  }

  /** Whether the latest sync with a member has failed for a reason that can pass. */
  mayRecover(member: string): boolean {
    return this.hasFailed(member) && !this.#attempts.get(member)!.hasNoStore
  }

  isConnectable(member: string): boolean {
    return this.#routeTo(member) === 'connection'
  }

  #runsHearsay(member: string): boolean {
    return runsHearsay(this.#members.member(member)?.incarnation ?? 0)
  }

  /** Starts the syncs that are due, and returns whether to keep waiting. */
  #poll(wait: Wait): boolean {
    const now = this.#limit.timers.now()
    const { isHeld } = this
    const transferSinceMs = this.#transferSince(wait, isHeld, now)
    const { bulkBytes } = this.#peers
    if (transferSinceMs <= now || Math.min(bulkBytes, wait.maxBulkBytes) > wait.bulkBytes) this.#progressAtMs = now
    wait.bulkBytes = bulkBytes
    const quietFor = (sinceMs: number): number => now - Math.max(sinceMs, this.#progressAtMs)

    const staying = this.#staying()
    const connected = isHeld ? [] : this.#unanswered('connection', this.#peers.links.overlay.peerNames(), now)
    this.#askConnected(connected, Math.min(transferSinceMs, this.#joinsSince(now)), now)
    const isPushed = staying.some((name) => this.hasAnswered(name, 'push-pull'))
    // Go members cannot keep hearsay's own types, but should get theirs even if a hearsay member holds them.
    const needsPush = !isPushed && (!isHeld || this.#codecIds.some((codecId) => !codecId.startsWith('hearsay.')))
    const pushed = needsPush ? this.#unanswered('push-pull', staying, now) : []
    // A large push/pull has its own timeout.
    if (transferSinceMs <= now) return true
    if (connected.length === 0 || quietFor(wait.sinceMs) >= QUIET_MS) this.#askByPushPull(pushed, now)

    const isDue = !isHeld && connected.length + pushed.length > 0
    this.#dueSinceMs = isDue ? (this.#dueSinceMs ?? now) : undefined
    if (this.#dueSinceMs !== undefined) {
      const quietMs = quietFor(this.#dueSinceMs)
      const isMerging = (name: string): boolean =>
        this.#startsInFlight([name]).length > 0 && this.#peers.isAcknowledging(name, STALL_MS)
      return quietMs < STALL_MS || (quietMs < MERGE_STALL_MS && connected.some(isMerging))
    }
    // The only member that could take over the store may have connected without having sent its request yet.
    const isInFlight = pushed.length > 0 || (isHeld ? !wait.isFlushed && staying.length > 0 : this.#members.mayBeJoined)
    return isInFlight && quietFor(this.#startedAtMs) < (isPushed ? QUIET_AFTER_PUSH_PULL_MS : QUIET_MS)
  }

  /**
   * Returns the start of the oldest large push/pull that is worth waiting for, or `Infinity`. It ignores those that
   * began long after the wait, so that a steady stream of them cannot prolong it.
   */
  #transferSince({ sinceMs }: Wait, isHeld: boolean, now: number): number {
    const transfers = this.#members
      .stateTransfers()
      .filter(({ isStalled, startedAtMs }) => !isStalled && startedAtMs < sinceMs + STALL_MS)
      .filter(({ progressAtMs }) => !isHeld || (!this.#isFinal && now - progressAtMs < QUIET_MS))
    return Math.min(...transfers.map(({ startedAtMs }) => startedAtMs))
  }

  /** Returns the time from which a new link may be that of a joiner that is about to fetch a large store. */
  #joinsSince(now: number): number {
    const isDue = now - this.#startedAtMs < (this.#members.mayBeJoined ? QUIET_MS : RETRY_MS)
    return isDue && this.#store.stateBytes >= LARGE_STORE_BYTES ? this.#startedAtMs - RETRY_MS : Infinity
  }

  /** Asks one member, and doubles their number while nothing moves. The oldest link is likely to lack the least. */
  #askConnected(members: readonly string[], transferSinceMs: number, now: number): void {
    const { links } = this.#peers
    const starts = this.#startsInFlight(members)
    if (starts.length > 0 && now - Math.max(...starts, this.#progressAtMs) < RETRY_MS) return
    const upAt = (name: string): number => links.find(name)?.firstUpAt ?? now
    const isUnhealthy = (name: string): number => Number(!links.find(name)?.isHealthy)
    // A member that has connected during a large push/pull may be receiving the store by it.
    const ready = members.filter((name) => this.#mayAsk(name, now) && upAt(name) < transferSinceMs)
    ready.sort((a, b) => isUnhealthy(a) - isUnhealthy(b) || upAt(a) - upAt(b))
    for (const name of ready.slice(0, Math.max(1, starts.length))) this.#ask(name, 'connection', now)
  }

  /** Asks one member at a time, because each is sent the whole store. */
  #askByPushPull(members: readonly string[], now: number): void {
    if (now - Math.max(...this.#startsInFlight(members)) < QUIET_MS) return
    const needsHearsay = this.#codecIds.some((codecId) => this.#store.link.isOnlyForHearsay(codecId))
    const rank = (name: string): number =>
      8 * Number(needsHearsay && !this.#runsHearsay(name)) +
      4 * (this.#attempts.get(name)?.failures ?? 0) +
      2 * Number(this.#members.member(name)?.status !== 'alive') +
      Number(!this.#attempts.has(name))
    const [member] = members.filter((name) => this.#mayAsk(name, now)).sort((a, b) => rank(a) - rank(b))
    if (member !== undefined) this.#ask(member, 'push-pull', now)
  }

  #ask(member: string, route: Route, now: number): void {
    const { link } = this.#store
    const { incarnation } = this.#members.member(member) ?? {}
    const last = this.#attempts.get(member)
    const attempt: Attempt = {
      route,
      incarnation,
      editCount: link.log.editCount,
      isFinal: this.#isFinal,
      startedAtMs: now,
      failures: last?.route === route ? last.failures : 0,
      isAnswered: false,
      refused: last?.refused ?? new Set(),
    }
    this.#attempts.set(member, attempt)
    const { count } = link.log
    const onAnswer = (refused: readonly string[]): void => {
      Object.assign(attempt, { failures: 0, isAnswered: true, refused: new Set(refused) })
      if (incarnation === this.#members.member(member)?.incarnation) link.log.delivered(member, 0, count)
    }
    const onFailure = (error: unknown): void => {
      const { code } = Object(error)
      attempt.failures++
      attempt.isUnreachable = code !== undefined
      attempt.hasNoStore = error instanceof NoStoreError
      if (code === 'NOT_SUPPORTED') this.#unsupported.add(member)
    }
    void (route === 'connection' ? link.sync!.sync(member, 'store') : this.#pushPull(member))
      .then(onAnswer, onFailure)
      .then(() => (attempt.endedAtMs = this.#limit.timers.now()))
  }

  #pushPull(member: string): Promise<string[]> {
    const store = this.#store
    const { link } = store
    const isHearsay = this.#runsHearsay(member)
    const exchange = async (): Promise<Shown | undefined> => {
      const members = this.#members
      const isAnswered = await (this.#isFinal ? members.exchangeAfterLeave(member) : members.exchangeWith(member))
      return isAnswered ? (this.#shown.get(member) ?? shownIn(new Uint8Array(0))) : undefined
    }
    const own = link.writes.keysAfter(0)
    const data = new Map(link.data())
    // A removal may have no entry, and travels in the deletion log.
    if (data.has(LOG_PAIR.key)) for (const key of own) data.set(key, link.codecIdOf(key))
    // Every hearsay member keeps the log, but one with anti-entropy shows it only to a member that joins.
    if (isHearsay) data.delete(LOG_PAIR.key)
    return syncByPushPull({
      exchange: () => exchange().catch(() => undefined),
      data,
      // A hearsay member answers again after the announcement, by when it has merged the first state.
      written: isHearsay && !this.#isFinal ? [] : own.filter((key) => store.isListed(key)),
      isSent: (codecId) => isHearsay || !link.isOnlyForHearsay(codecId),
      limit: this.#limit,
    })
  }

  /** Returns the members on a route that stay, and whose answer is still expected. */
  #unanswered(route: Route, members: readonly string[], now: number): string[] {
    const { departures } = this.#store.link
    const isInterrupted = route === 'connection' && now - this.#progressAtMs < QUIET_MS
    return members.filter((name) => {
      if (departures.isLeaving(name) || this.#routeTo(name) !== route || this.hasAnswered(name)) return false
      const attempt = this.#attempts.get(name)
      if (attempt?.route !== route || isInterrupted) return true
      // A member that cannot be reached has probably crashed.
      const isGone = attempt.isUnreachable && this.#peers.connectionId(name) === undefined
      return !isGone && attempt.failures < MAX_FAILURES[route]
    })
  }

  #routeTo(member: string): Route {
    const { links } = this.#peers
    const link = links.find(member)
    if (!links.overlay.has(member) || link?.status === 'unsupported' || this.#unsupported.has(member))
      return 'push-pull'
    // Among Go members, one that was never reached is probably a Go member too.
    const isUnreached = link?.status === 'down' && link.firstUpAt === undefined
    return isUnreached && links.hasGossipOnlyMember ? 'push-pull' : 'connection'
  }

  #startsInFlight(members: readonly string[]): number[] {
    const attempts = members.flatMap((name) => this.#attempts.get(name) ?? [])
    return attempts.filter(({ endedAtMs }) => endedAtMs === undefined).map(({ startedAtMs }) => startedAtMs)
  }

  #mayAsk(member: string, now: number): boolean {
    const attempt = this.#attempts.get(member)
    if (attempt === undefined) return true
    const isRetry = attempt.failures > 0 && this.isConnectable(member)
    return attempt.endedAtMs !== undefined && (!isRetry || now - attempt.endedAtMs >= RETRY_MS)
  }

  /** Whether the member's current process has answered for the store as it was at the start of the latest wait. */
  hasAnswered(member: string, route?: Route): boolean {
    const attempt = this.#attempts.get(member)
    if (!attempt?.isAnswered || attempt.route !== (route ?? attempt.route)) return false
    // Without a connection, a hearsay member gets no leave notice, and may rely on this one until the announcement.
    const isReliable = attempt.route === 'connection' || attempt.isFinal === this.#isFinal || !this.#runsHearsay(member)
    const isCurrent = attempt.incarnation === this.#members.member(member)?.incarnation
    return isReliable && isCurrent && attempt.editCount >= this.#editCount
  }

  /** Whether one of these members, which have answered, keeps each key. Go members are not meant to keep every type. */
  #isHeldBy(members: readonly string[]): boolean {
    const { link } = this.#store
    const hasHearsayPeer = link.filter === undefined || this.#staying().some((name) => this.#runsHearsay(name))
    const isNeeded = (codecId: string): boolean => hasHearsayPeer || !link.isOnlyForHearsay(codecId)
    const [fewest, ...others] = members.map((name) => this.#attempts.get(name)!.refused).sort((a, b) => a.size - b.size)
    if (fewest === undefined) return !this.#codecIds.some(isNeeded)
    for (const key of fewest) if (isNeeded(link.codecIdOf(key)) && others.every((each) => each.has(key))) return false
    return true
  }
}
