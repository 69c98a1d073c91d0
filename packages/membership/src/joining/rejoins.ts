/**
 * The joins that the application has not requested: with a member that was declared dead, the sender of a ping, or a
 * seed. Any such address may have been reused by another cluster, which must not be joined.
 */
import type { Ping, PushPull } from '@hearsay/wire'
import type { Context } from '../status/context.ts'
import { replyAddress } from '../status/reply-address.ts'
import { DskitGroups } from '../sync/dskit-groups.ts'
import type { Inquiries } from '../sync/inquiries.ts'
import type { ExchangeEnd, PushPulls } from '../sync/push-pull.ts'
import { deadlineOrder, NEVER } from '../table/deadlines.ts'
import type { JoinCommand, SeedHistory, SeedOutcome } from '../types/inputs-effects.ts'
import { isLivePeer, NO_PEER, type PeerIndex, StateNumber } from '../types/members.ts'
import { FailedContacts } from './failed-contacts.ts'
import { outcomeOf } from './join.ts'
import { hasStayingMember, hearsayNamesAt, isOtherCluster, isOwnCluster } from './remote-state.ts'
import { JITTER, retryPauseMs, SOON_FOR_MS } from './retry-pause.ts'

/** Failed members remembered for rejoining, as a multiple of the peak member count. */
const CONTACTS_PER_MEMBER = 2
/** Minimum interval between attempts by an isolated member to join the sender of a ping. */
const JOIN_SENDER_EVERY_MS = 2000

/** Cumulative counts of rejoin attempts. */
export interface RejoinCounts {
  readonly attempts: number
  readonly successes: number
}

type OnOutcome = (outcome: SeedOutcome) => void

/** Retries lost members, and decides whether to join what answers at an address. `Seeds` decides when to try a seed. */
export class Rejoins {
  // Invariant: there are no more successes than attempts.
  readonly counts = { attempts: 0, successes: 0 }
  /** Failed members that are still candidates for reconnection. */
  readonly contacts: FailedContacts
  readonly groups: DskitGroups
  readonly #context: Context
  readonly #pushPulls: PushPulls
  readonly #inquiries: Inquiries
  #largestCount = 1
  #mayJoinSenderAt = Number.NEGATIVE_INFINITY

  constructor(context: Context, pushPulls: PushPulls, inquiries: Inquiries) {
    this.#context = context
    this.#inquiries = inquiries
    this.#pushPulls = pushPulls
    this.contacts = new FailedContacts(context.table)
    this.groups = new DskitGroups(context)
  }

  /** Schedules the retry of lost members. Call it when the member count drops or the local member rejoins. */
  wake(now: number): void {
    const { deadlines, random } = this.#context
    const pauseMs = this.#pauseMs(now)
    // Randomize the delay, so that members that lost the same peers do not all reconnect at once.
    if (this.#isEnabled && this.contacts.size > 0 && deadlines.at(deadlineOrder.rejoin) > now + pauseMs)
      deadlines.set(deadlineOrder.rejoin, now + pauseMs * random())
  }

  /** Records a member that was declared dead, for later reconnection. */
  failed(peer: PeerIndex, now: number): void {
    const { table, tuning, self } = this.#context
    // A dead member at the local address is a previous process of the local member under another name.
    if (tuning.rejoin.intervalMs <= 0 || table.isAt(peer, self.address, self.port)) return
    this.#largestCount = Math.max(this.#largestCount, table.liveCount + 1)
    this.contacts.add(peer, now, CONTACTS_PER_MEMBER * this.#largestCount)
    this.wake(now)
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
    deadlines.set(deadlineOrder.rejoin, now + this.#pauseMs(now) * (1 - JITTER + 2 * JITTER * random()))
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

  /** Makes one attempt to join a seed address, with a single push/pull. */
  retrySeed({ request, addresses, history = {} }: JoinCommand, now: number): void {
    const { table, out } = this.#context
    const address = addresses[0]!
    const settle: OnOutcome = (outcome) =>
      out.push({ kind: 'settle', request, outcome: { type: 'join', seeds: [outcome] } })
    const peer = table.findEndpoint(address)
    if (peer === NO_PEER || !isLivePeer(table, peer)) return this.#joinMissingSeed(address, history, settle)
    // A restarted only seed knows nobody, so it cannot declare its old name dead until it is found.
    const formerName = table.name(peer)
    const isSuccessor = (state: PushPull): boolean =>
      hearsayNamesAt(this.#context, state, address).some((name) => table.find(name) === NO_PEER) &&
      !isOtherCluster(this.#context, state, address, now, formerName)
    this.#attemptIf(address, isSuccessor, settle)
  }

  /** Decides whether a join contacts an address. */
  approve(
    address: string,
    { purpose, history = {} }: JoinCommand,
    proceed: () => void,
    decline: (reason: string) => void,
  ): void {
    if (purpose !== 'last' && !(purpose && this.groups.isGuarding)) return proceed()
    const context = this.#context
    const leavesPeers = purpose === 'last' && context.table.liveCount > 1
    this.#inquiries.ask(address, (state, now, reason = `${address} did not answer`) => {
      if (!state) return decline(reason)
      // A process that starts in the same second as its predecessor has the same incarnation. But one that had left
      // before it was asked would not list itself as alive.
      const isAliveThere = hearsayNamesAt(context, state, address).length > 0
      const { name = '', missingSinceMs = now } = history
      if (leavesPeers && (!isAliveThere || isOtherCluster(context, state, address, missingSinceMs, name)))
        decline(`the seed at ${address} has not restarted`)
      else if (purpose === 'last' && !hasStayingMember(context, state) && !isAliveThere)
        decline(`the members at ${address} have left`)
      else if (this.groups.mayJoin(address, state, now)) proceed()
      else decline(`${address} leads to a separate group of servers`)
    })
  }

  #joinMissingSeed(address: string, { name, missingSinceMs, hasReachedSelf }: SeedHistory, settle: OnOutcome): void {
    const { groups } = this
    // An isolated member has no cluster that could be merged by mistake, so it trusts its seeds.
    const isAlone = this.#context.table.liveCount === 1
    if (isAlone && !hasReachedSelf && !groups.isGuarding) return this.#attempt(address, settle)
    let isJoined = false
    const mayJoin = (state: PushPull, now: number): boolean => {
      // A load balancer always counts as missing. Each join through it would copy the whole store in both directions.
      isJoined = name === undefined && isOwnCluster(this.#context, state)
      const hasLostServers = groups.isGuarding && groups.servers().length === 0
      if (name === undefined || isAlone || hasLostServers) return !isJoined
      if (!isOtherCluster(this.#context, state, address, missingSinceMs ?? now, name)) return true
      this.#context.out.ignored('address-reused', address)
      groups.decline({ address, reason: 'unrelated' }, state, now)
      return false
    }
    this.#attemptIf(address, mayJoin, (outcome) => settle(isJoined ? { address, ok: true, confirmed: true } : outcome))
  }

  /** Joins through an address, and counts the attempt and its success. */
  #attempt(address: string, onOutcome?: OnOutcome): void {
    this.counts.attempts++
    this.#join(address, onOutcome)
  }

  /** Like `#attempt`, but reveals nothing about this cluster unless `mayJoin` accepts the address's member list. */
  #attemptIf(address: string, mayJoin: (state: PushPull, now: number) => boolean, onOutcome?: OnOutcome): void {
    const { table } = this.#context
    this.counts.attempts++
    this.#inquiries.ask(address, (state, now, reason = `${address} did not answer`) => {
      if (!state) return onOutcome?.({ address, ok: false, reason })
      const isApproved = mayJoin(state, now) && this.groups.mayJoin(address, state, now)
      if (isApproved && table.status(table.selfIndex) === 'alive') this.#join(address, onOutcome)
      else onOutcome?.({ address, ok: false, reason: `${address} was not joined`, isDeclined: true })
    })
  }

  #join(address: string, onOutcome: OnOutcome | undefined): void {
    const onEnd = (end: ExchangeEnd): void => {
      if (end.ok) this.counts.successes++
      onOutcome?.(outcomeOf(address, end, !end.ok && end.reachedSelf === true))
    }
    this.#pushPulls.begin({ to: address, join: true, onEnd })
  }

  #pauseMs(now: number): number {
    const { tuning, table } = this.#context
    return retryPauseMs(tuning.rejoin.intervalMs, now - this.contacts.lastSinceMs, table.liveCount)
  }

  get #isEnabled(): boolean {
    const { table, tuning } = this.#context
    return tuning.rejoin.intervalMs > 0 && table.status(table.selfIndex) === 'alive'
  }
}
