/** Reconnects to lost members, for example after a partition. */

import { OrderedMap } from '@hearsay/runtime/internal'
import type { Ping, PushPull } from '@hearsay/wire'
import { NO_PEER, type PeerIndex, type PeerTable, StateNumber } from '../contract/members.ts'
import type { Context } from '../status/context.ts'
import { replyAddress } from '../status/reply-address.ts'
import { DskitGroups } from '../sync/dskit-groups.ts'
import type { Inquiries } from '../sync/inquiries.ts'
import type { ExchangeEnd, PushPulls } from '../sync/push-pull.ts'
import { deadlineOrder, NEVER } from '../table/deadlines.ts'

/** Time between the first attempts to contact a seed that is missing, and between lookups of its name. */
export const SOON_MS = 2000
/** How long a missing seed is retried every {@link SOON_MS}. After that, `tuning.rejoin.intervalMs` applies. */
export const SOON_FOR_MS = 5 * 60_000
/**
 * Number of members or missing seeds above which the retry interval grows in proportion, since every member retries
 * every seed.
 */
export const SHARED_BY = 8
/** Random variation of the delay between rejoin attempts, as a fraction of it. */
const JITTER = 0.2
/** Failed members remembered for rejoining, as a multiple of the peak member count. */
const CONTACTS_PER_MEMBER = 2

/**
 * Returns the retry interval for a member that has been missing for `missingForMs`. `count` is the number of members
 * that are retrying or missing.
 */
export const attemptPauseMs = (intervalMs: number, missingForMs: number, count: number): number =>
  missingForMs >= SOON_FOR_MS ? intervalMs : Math.min(intervalMs, SOON_MS * Math.max(1, count / SHARED_BY))

/** Cumulative counts of rejoin attempts. */
export interface RejoinCounts {
  readonly attempts: number
  readonly successes: number
}

/**
 * How an attempt to rejoin ended. `declined`: a member answered, but was not joined. `self`: the local one answered.
 */
export type AttemptEnd = 'joined' | 'declined' | 'self' | 'failed'

/** Receives the end of an attempt, and the reason if it failed. */
type OnAttemptEnd = (end: AttemptEnd, reason?: string) => void

/** Minimum interval between attempts by an isolated member to join the sender of a ping. */
const JOIN_SENDER_EVERY_MS = 2000

/** Periodically tries to reconnect to failed members. */
export class Rejoins {
  readonly counts = { attempts: 0, successes: 0 }
  /** Failed members that are still candidates for reconnection. */
  readonly contacts: FailedContacts
  readonly groups: DskitGroups
  readonly #context: Context
  readonly #pushPulls: PushPulls
  readonly #inquiries: Inquiries
  #largestCount = 1
  #tickAt = NEVER
  #mayJoinSenderAt = Number.NEGATIVE_INFINITY

  constructor(context: Context, pushPulls: PushPulls, inquiries: Inquiries) {
    this.#context = context
    this.#inquiries = inquiries
    this.#pushPulls = pushPulls
    this.contacts = new FailedContacts(context.table)
    this.groups = new DskitGroups(context)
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
    const { policy, self, table, tuning } = this.#context
    if ((this.#pushPulls.hasMerged && table.liveCount > 1) || ping.node !== self.name) return
    const sender = replyAddress(this.#context, ping, from)
    if (sender === undefined || table.status(table.selfIndex) !== 'alive' || this.#pushPulls.isInFlight) return
    if (!policy.catchUp || tuning.rejoin.intervalMs <= 0 || now < this.#mayJoinSenderAt) return
    this.#mayJoinSenderAt = now + JOIN_SENDER_EVERY_MS
    this.attempt(sender)
  }

  /** Joins through an address, and counts the attempt and its success. */
  attempt(to: string, onEnd?: OnAttemptEnd): void {
    this.counts.attempts++
    this.#join(to, onEnd)
  }

  /**
   * Like {@link attempt}, but reveals nothing about this cluster unless `mayJoin` accepts the member list at the
   * address.
   */
  attemptIf(to: string, mayJoin: (state: PushPull, now: number) => boolean, onEnd?: OnAttemptEnd): void {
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

  /** Schedules a rejoin attempt if one is needed. Call it when the member count drops or the local member rejoins. */
  wake(now: number): void {
    // Randomize the delay, so that members that lost the same peers do not all reconnect at once.
    const pauseMs = this.#pauseMs(now)
    if (this.#isNeeded && this.#tickAt > now + pauseMs) this.#tickNext(now + pauseMs * this.#context.random())
  }

  tick(now: number): void {
    const { table, tuning, random } = this.#context
    this.contacts.removeOutdated(now - tuning.rejoin.forgetAfterMs)
    this.#tickNext(NEVER)
    if (!this.#isNeeded) return
    this.#tickNext(now + this.#pauseMs(now) * (1 - JITTER + 2 * JITTER * random()))
    // Recently failed members are more likely to be back than those that failed hours ago.
    const contacts = this.contacts.latest(now - SOON_FOR_MS)
    // Every member makes these attempts, so each one's probability falls as the cluster grows.
    if (random() >= contacts.length / Math.max(1, table.liveCount)) return
    this.#contact(contacts[Math.floor(random() * contacts.length)]!)
  }

  #contact(name: string): void {
    const to = this.contacts.endpoint(name)
    const isExpected = (state: PushPull): boolean => {
      const sender = this.#inquiries.senderEntry(state, name, to)
      if (!sender) this.#context.out.ignored('address-reused', to)
      if (sender?.state === StateNumber.left) this.contacts.remove(name)
      return sender !== undefined
    }
    return this.attemptIf(to, isExpected)
  }

  #pauseMs(now: number): number {
    const { table, tuning } = this.#context
    return attemptPauseMs(tuning.rejoin.intervalMs, now - this.contacts.lastSinceMs, table.liveCount)
  }

  #tickNext(at: number): void {
    this.#tickAt = at
    this.#context.deadlines.set(deadlineOrder.rejoin, at)
  }

  get #isNeeded(): boolean {
    const { table, tuning } = this.#context
    return this.contacts.size > 0 && tuning.rejoin.intervalMs > 0 && table.status(table.selfIndex) === 'alive'
  }
}

/**
 * Remembers failed members, even after their records are reaped. Members that have rejoined stay listed until
 * `removeOutdated`.
 */
export class FailedContacts {
  readonly #table: PeerTable
  /** Failed members in order of failure. `endpoint` is set only once the member's record has been removed. */
  readonly #byName = new OrderedMap<string, { readonly sinceMs: number; endpoint: string | undefined }>()

  constructor(table: PeerTable) {
    this.#table = table
  }

  get size(): number {
    return this.#byName.size
  }

  /** Adds a member. If there are more than `limit`, the oldest are removed. */
  add(peer: PeerIndex, now: number, limit: number): void {
    this.#byName.set(this.#table.name(peer), { sinceMs: now, endpoint: undefined })
    while (this.#byName.size > limit) this.#byName.delete(this.#byName.oldest![0])
  }

  has(name: string): boolean {
    return this.#byName.has(name)
  }

  remove(name: string): void {
    this.#byName.delete(name)
  }

  /** Saves a dead member's endpoint before its record is removed. */
  beforeRemoval(peer: PeerIndex): void {
    const name = this.#table.name(peer)
    const contact = this.#byName.get(name)
    if (!contact) return
    if (this.#table.status(peer) === 'dead') contact.endpoint = this.#table.endpoint(peer)
    else this.#byName.delete(name)
  }

  /** Removes members that failed before a time, and those that are back or have left. */
  removeOutdated(beforeMs: number): void {
    for (const [name, { sinceMs }] of this.#byName) {
      const peer = this.#table.find(name)
      if (sinceMs < beforeMs || (peer !== NO_PEER && this.#table.status(peer) !== 'dead')) this.#byName.delete(name)
    }
  }

  /** The time of the most recent failure. */
  get lastSinceMs(): number {
    return this.#byName.newest?.[1].sinceMs ?? Number.NEGATIVE_INFINITY
  }

  /** Returns the names of the members that failed since `sinceMs`, in order of failure, or all names if none did. */
  latest(sinceMs: number): readonly string[] {
    const all = [...this.#byName]
    const first = all.findIndex(([, contact]) => contact.sinceMs >= sinceMs)
    return all.slice(Math.max(0, first)).map(([name]) => name)
  }

  endpoint(name: string): string {
    return this.#byName.get(name)?.endpoint ?? this.#table.endpoint(this.#table.find(name))
  }
}
