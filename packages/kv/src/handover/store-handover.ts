/**
 * Delays a leave, as long as there is progress, until a remaining member has confirmed that it has the store. A member
 * with a direct connection confirms through anti-entropy, and any other by answering a push/pull.
 */
import type { Memberlist } from '@hearsay/membership'
import { pause, runsHearsay, type TimeLimit } from '@hearsay/runtime/internal'
import type { DirectReplicator } from '../direct/direct-replicator.ts'
import type { KvStore } from '../store/kv-store.ts'
import { Confirmations, type StoreCopies } from './confirmations.ts'
import { judgeConfirmation, judgeLoss, judgePushPull, judgeStore, judgeWait, QUIET_MS, STALL_MS } from './decisions.ts'

/** Limit on the bytes that count as progress, as a multiple of the store's size. */
const MAX_STATE_COPIES = 4
const POLL_MS = 10
/** Interval between requests to compare stores. */
const COMPARE_EVERY_MS = 250
/** Push/pulls per member. It replies before it merges, so only its second reply shows what it has kept. */
const ATTEMPTS = 2
/** The pauses before further push/pulls with a member that lacks a written key, which it may still be merging. */
const KEY_CHECK_PAUSES_MS = [0, 250, 1000, 2000]

type Members = Pick<Memberlist, 'mayBeJoined' | 'stateTransfers' | 'exchangeWith' | 'exchangeAfterLeave' | 'member'>
type Transfer = ReturnType<Memberlist['stateTransfers']>[number]

interface Exchange {
  readonly member: string
  readonly atMs: number
  /** The number of local edits when the push/pull started. */
  readonly editCount: number
  /** Whether it started after the leave was announced. */
  readonly isFinal: boolean
  status: 'in-flight' | 'answered' | 'failed'
}

/** The state of one call of {@link StoreHandover.wait}. */
interface Wait {
  readonly sinceMs: number
  /** Frequently written keys are resent without end, so bytes beyond this count are no progress. */
  readonly maxBulkBytes: number
  /** The replicator's count at the previous poll. */
  bulkBytes: number
  comparedAtMs: number
  /** Whether the writes from before this call have been sent. */
  isFlushed: boolean
}

/** The result of a handover that no member has confirmed. */
export interface Unconfirmed {
  /** The members that stay or may still be running. */
  readonly peers: readonly string[]
  /** Whether this member may have the only copy of its own writes. */
  readonly hasOwnWrites: boolean
}

/** Whether a type is one of hearsay's own, which no Go member can keep. */
const isBuiltIn = (codecId: string): boolean => codecId.startsWith('hearsay.')

export class StoreHandover {
  // Invariants: `#codecIds` is a subset of `#storedCodecIds`. `#exchanges` is ordered by time, and has at most ATTEMPTS
  // per member. Final exchanges, `#isWriteRejected` and `#earlierKeeper` occur only once `#isFinal`.
  readonly #store: KvStore
  readonly #replicator: DirectReplicator
  readonly #confirmations: Confirmations
  readonly #members: Members
  readonly #limit: TimeLimit
  readonly #startedAtMs: number
  /** The types of the values and deletions in the store. */
  #storedCodecIds: readonly string[] = []
  /** Those of them that a member which stays is sent. */
  #codecIds: readonly string[] = []
  /** The push/pulls with members that have no direct connection, oldest first. */
  #exchanges: Exchange[] = []
  /** When a large transfer last made progress. */
  #progressAtMs = Number.NEGATIVE_INFINITY
  /** When the wait for a confirmation began. Calls of {@link wait} share it, so that only one of them times out. */
  #awaitedSinceMs: number | undefined
  #isFinal = false
  /** Whether the member that took the store by push/pull has not kept a key that this member wrote. */
  #isWriteRejected = false
  /** The member that confirmed all local edits by a push/pull before the leave was announced. */
  #earlierKeeper: string | undefined

  /** Starts the handover at the beginning of a leave, and sends the leave notice. `limit` holds the user's timeouts. */
  constructor(store: KvStore, replicator: DirectReplicator, members: Members, limit: TimeLimit) {
    this.#store = store
    this.#replicator = replicator
    this.#members = members
    this.#limit = limit
    this.#startedAtMs = limit.timers.now()
    this.#confirmations = new Confirmations(replicator, store.replicatedCodecIds())
  }

  /** Waits until a member that stays has the store, and the writes so far have been sent. */
  async wait(): Promise<void> {
    const { timers, signal } = this.#limit
    const wait = this.#beginWait()
    // mutant: hand-over-store
    while (!this.#store.closing.aborted && this.#limit.atMost(POLL_MS) > 0) {
      if (!this.#poll(wait).startsWith('await')) return
      await pause(timers, this.#limit.atMost(POLL_MS), signal)
    }
  }

  /** Rejects further writes, and waits until the last ones are delivered. Call it after the leave is announced. */
  async finish(): Promise<void> {
    this.#store.rejectWrites()
    this.#isFinal = true
    // Another leaving member may have just handed its store to this one.
    await this.#limit.allows(this.#store.idle())
    await this.wait()
    await this.#checkKeptKeys()
  }

  /** A push/pull has no receipt, so only a later reply shows that a full store has rejected a key. */
  async #checkKeptKeys(): Promise<void> {
    const { timers, signal } = this.#limit
    const store = this.#store
    const keeper = this.#keeper
    if (keeper === undefined) return
    const isMissing = (key: string): boolean => {
      const entry = store.entry(key)
      const isSent = entry?.deleted === false && this.#codecIds.includes(entry.codecId)
      return isSent && store.get(key) !== undefined && !this.#confirmations.hasShownKey(keeper, key)
    }
    const lacksKey = (): boolean => [...store.link.ownWrites.unconfirmedKeys].some(isMissing)
    for (const pauseMs of KEY_CHECK_PAUSES_MS) {
      if (!lacksKey() || this.#limit.atMost(POLL_MS) === 0) return
      await pause(timers, this.#limit.atMost(pauseMs), signal)
      let isAnswered = false
      const exchange = this.#members.exchangeAfterLeave(keeper).catch(() => false)
      await this.#limit.allows(exchange.then((answered) => (isAnswered = answered)))
      // A member that has stopped meanwhile had received the store, and reports its own handover.
      if (!isAnswered) return
    }
    this.#isWriteRejected = lacksKey()
  }

  /** Whether a member that stays has confirmed the values that it is sent. */
  get isHeld(): boolean {
    return this.#isHeld(this.#confirmations.copies())
  }

  /** Returns `undefined` if a remaining member has the store, or none is meant to have it. */
  unconfirmed(isReplaced: (member: string) => boolean): Unconfirmed | undefined {
    const { link } = this.#store
    const { departures } = this.#replicator
    const copies = this.#confirmations.copies()
    if (this.#isWriteRejected && copies.current.length === 0) return { peers: copies.staying, hasOwnWrites: true }
    this.#selectTypes(copies)
    const isOnlyForHearsay = (codecId: string): boolean => link.isOnlyForHearsay(codecId)
    const mayRun = (name: string): boolean => copies.gossipOnly.includes(name) || !isReplaced(name)
    const hearsayPeers = [
      ...copies.staying.filter((name) => this.#runsHearsay(name)),
      ...departures.missing(true),
    ].filter(mayRun)
    const needsHearsay = hearsayPeers.length > 0 && [...link.ownWrites.codecIds].some(isOnlyForHearsay)
    const peers = needsHearsay ? hearsayPeers : [...copies.staying, ...departures.missing()].filter(mayRun)
    const outcome = judgeLoss({
      isHeld: this.#isHeld(copies) && (!needsHearsay || this.#codecIds.some(isOnlyForHearsay)),
      mayHaveSurvivor: peers.length > 0,
      hadKeeper: this.#earlierKeeper !== undefined,
      haveAllFailed: copies.staying.length > 0 && copies.staying.every((name) => this.#hasFailedPushPulls(name)),
      isRejected: copies.rejecting.length > 0,
    })
    // mutant: report-store
    if (outcome !== 'lost') return undefined
    const isMeantForPeers = needsHearsay || ![...link.ownWrites.codecIds].every(isOnlyForHearsay)
    return { peers, hasOwnWrites: isMeantForPeers && this.#store.hasOwnWrites && !this.#haveOwnWrites(peers, copies) }
  }

  /** Whether one of these members is known to have received this member's writes before the leave. */
  #haveOwnWrites(peers: readonly string[], { rejecting, current }: StoreCopies): boolean {
    const { ownWrites } = this.#store.link
    const { dissemination } = this.#replicator
    if (peers.every((name) => ownWrites.mayLack(name))) return false
    if (ownWrites.areConfirmed) return true
    // An acknowledgement shows that a change has arrived, but not that it was accepted.
    const hasAnswered = current.length > 0 || this.#exchanges.some(({ status }) => status === 'answered')
    if (rejecting.length > 0 || (hasAnswered && ![...ownWrites.codecIds].every(isBuiltIn))) return false
    return !dissemination.hasOversizedValue && dissemination.hasDelivered(ownWrites.localCount)
  }

  /** Drops the confirmations that later edits have outdated, and requests new ones. */
  #beginWait(): Wait {
    const store = this.#store
    const replicator = this.#replicator
    this.#storedCodecIds = [...new Set(store.codecIdsOfData())]
    this.#selectTypes(this.#confirmations.copies())
    this.#exchanges = this.#exchanges.filter(({ editCount }) => editCount === replicator.dissemination.editCount)
    if (this.#isFinal) this.#earlierKeeper = this.#keeper
    this.#confirmations.renew(store.replicatedCodecIds())
    const flushed = (this.#confirmations.copies().gossipOnly.length > 0 ? store : replicator).flushed()
    const sinceMs = this.#limit.timers.now()
    const wait: Wait = {
      sinceMs,
      maxBulkBytes: replicator.bulkBytes + MAX_STATE_COPIES * store.stateBytes,
      bulkBytes: replicator.bulkBytes,
      // Delay the first comparison, because a joiner may be about to request the state and would receive it twice.
      comparedAtMs: sinceMs,
      isFlushed: false,
    }
    void flushed.then(() => (wait.isFlushed = true))
    return wait
  }

  /** Requests the confirmations that are missing, and decides whether to keep waiting for them. */
  #poll(wait: Wait): ReturnType<typeof judgeWait> {
    const now = this.#limit.timers.now()
    const copies = this.#confirmations.copies()
    this.#selectTypes(copies)
    if (this.#isFinal) this.#discardUnreliable(copies)
    const isHeld = this.#isHeld(copies)
    const isTransferring = this.#isTransferring(wait.sinceMs, isHeld, now)
    const { bulkBytes } = this.#replicator
    if (isTransferring || Math.min(bulkBytes, wait.maxBulkBytes) > wait.bulkBytes) this.#progressAtMs = now
    wait.bulkBytes = bulkBytes
    this.#requestPasses(wait, isHeld ? [] : copies.awaited, now)
    const poll = {
      isHeld,
      hasKeeper: Boolean(this.#keeper),
      hasOnlyBuiltInTypes: this.#codecIds.every(isBuiltIn),
      isTransferring,
      idleMs: now - this.#progressAtMs,
      isPeerAwaited: copies.awaited.length > 0,
      isPeerReachable: copies.isAnyReachable,
      pushPullAgeMs: this.#pushPullAgeMs(now),
      hasUnsentWrites: !wait.isFlushed && copies.staying.length > 0,
      mayBeJoined: this.#members.mayBeJoined,
    }
    if (judgePushPull(poll, now - wait.sinceMs) === 'start') {
      // Only a full state can carry an oversized value, also to a connected member.
      const connected = this.#replicator.dissemination.hasOversizedValue ? copies.awaited : []
      this.#exchange([...copies.gossipOnly, ...connected], now)
      poll.pushPullAgeMs = this.#pushPullAgeMs(now)
    }
    if (judgeConfirmation(poll).endsWith('due')) this.#awaitedSinceMs ??= now
    else this.#awaitedSinceMs = undefined
    return judgeWait(poll, now - (this.#awaitedSinceMs ?? this.#startedAtMs))
  }

  /** The last hearsay member among Go members hands over only the types that they are sent. */
  #selectTypes({ staying }: StoreCopies): void {
    const { link } = this.#store
    const hasHearsayPeer = link.filter === undefined || staying.some((name) => this.#runsHearsay(name))
    this.#codecIds = this.#storedCodecIds.filter((codecId) => hasHearsayPeer || !link.isOnlyForHearsay(codecId))
  }

  /** Periodically asks connected members to compare their stores with this one, which is how they confirm it. */
  #requestPasses(wait: Wait, members: readonly string[], now: number): void {
    // A comparison during a transfer would send the same data again.
    if (now === this.#progressAtMs) wait.comparedAtMs = now
    if (now - wait.comparedAtMs < COMPARE_EVERY_MS) return
    wait.comparedAtMs = now
    this.#confirmations.request(members)
  }

  #pushPullAgeMs(now: number): number | undefined {
    const latest = this.#exchanges.findLast(({ status }) => status === 'in-flight')
    return latest && now - latest.atMs
  }

  #isHeld({ current, trailing, gossipOnly, rejecting }: StoreCopies): boolean {
    const { dissemination } = this.#replicator
    const outcome = judgeStore({
      isEmpty: this.#codecIds.length === 0 && dissemination.hasDelivered(dissemination.localCount),
      isFinal: this.#isFinal,
      isCurrentEnough: this.#confirmations.haveTypes(current),
      isTrailingEnough: this.#confirmations.haveTypes([...current, ...trailing]),
      isRejected: rejecting.length > 0,
      hasKeeper: gossipOnly.length > 0 && this.#keeper !== undefined,
    })
    return outcome !== 'not-held'
  }

  /** A member that has answered a push/pull and has the codecs. Go members discard values of other codecs. */
  get #keeper(): string | undefined {
    return this.#exchanges.find(
      ({ member, status }) => status === 'answered' && this.#confirmations.hasShownTypes(member, this.#codecIds),
    )?.member
  }

  /** Starts a push/pull with the member that has answered one, or else with the next of these members. */
  #exchange(members: readonly string[], now: number): void {
    const exchanges = this.#exchanges
    const answered = exchanges.find(({ status }) => status === 'answered')
    const attempts = (name: string): number => exchanges.filter(({ member }) => member === name).length
    const needsHearsay = this.#codecIds.some((codecId) => this.#store.link.isOnlyForHearsay(codecId))
    const isPreferred = (name: string): boolean => needsHearsay && this.#runsHearsay(name) && attempts(name) < ATTEMPTS
    const [member] = (answered ? [answered.member] : members).toSorted(
      (a, b) =>
        Number(isPreferred(b)) - Number(isPreferred(a)) ||
        attempts(a) - attempts(b) ||
        Number(this.#isAlive(b)) - Number(this.#isAlive(a)) ||
        Number(b === this.#earlierKeeper) - Number(a === this.#earlierKeeper),
    )
    if (member === undefined || attempts(member) >= ATTEMPTS) return
    const isFinal = this.#isFinal
    const { editCount } = this.#replicator.dissemination
    const exchange: Exchange = { member, isFinal, editCount, atMs: now, status: 'in-flight' }
    exchanges.push(exchange)
    const answer = isFinal ? this.#members.exchangeAfterLeave(member) : this.#members.exchangeWith(member)
    void answer.catch(() => false).then((isAnswered) => (exchange.status = isAnswered ? 'answered' : 'failed'))
  }

  /**
   * Discards the push/pulls with members that have left. A hearsay member that answered before this one's leave was
   * announced may in turn rely on this one, so only its later answer counts. A Go member relies on nobody.
   */
  #discardUnreliable({ staying }: StoreCopies): void {
    this.#exchanges = this.#exchanges.filter(
      ({ member, isFinal }) => staying.includes(member) && (isFinal || !this.#runsHearsay(member)),
    )
  }

  #hasFailedPushPulls(name: string): boolean {
    return this.#exchanges.filter(({ member, status }) => member === name && status === 'failed').length >= ATTEMPTS
  }

  /** Ignores transfers that began long after `sinceMs`, so that a steady stream of them cannot prolong the wait. */
  #isTransferring(sinceMs: number, isHeld: boolean, now: number): boolean {
    const isNeeded = ({ progressAtMs }: Transfer): boolean =>
      !isHeld || (!this.#isFinal && now - progressAtMs < QUIET_MS)
    return this.#members
      .stateTransfers()
      .some((each) => !each.isStalled && each.startedAtMs < sinceMs + STALL_MS && isNeeded(each))
  }

  #runsHearsay(name: string): boolean {
    return runsHearsay(this.#members.member(name)?.incarnation ?? 0)
  }

  #isAlive(name: string): boolean {
    return this.#members.member(name)?.status === 'alive'
  }
}
