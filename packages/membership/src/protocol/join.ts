/** Joins a cluster by push/pulls with given addresses, and finds members again that were lost, for example after a partition. */
import { OrderedMap } from '@hearsay/runtime'
import type { Ping, PushPull } from '@hearsay/wire'
import type { Context } from './context.ts'
import { deadlineOrder, NEVER } from './deadlines.ts'
import type { RequestId, SeedOutcome } from './inputs-effects.ts'
import type { Inquiries } from './inquiries.ts'
import { NO_PEER, type PeerIndex, type PeerTable, StateNumber } from './members.ts'
import { attemptPauseMs, SOON_FOR_MS } from './missing-seeds.ts'
import type { PreviousAddress } from './name-conflict.ts'
import { replyAddress } from './probe.ts'
import type { ExchangeEnd, PushPulls } from './push-pull.ts'
import { JOIN_CONCURRENCY } from './tuning.ts'

/** Contacts each address once, a few at a time, and settles the request when all are done. */
export function join(
  context: Context,
  pushPulls: PushPulls,
  previousAddress: PreviousAddress,
  request: RequestId,
  addresses: readonly string[],
): void {
  previousAddress.joins()
  const { table, out } = context
  const distinct = [...new Set(addresses)]
  const outcomes = new Map<string, SeedOutcome>()
  const settle = (): void => {
    const seeds = distinct.map((address) => outcomes.get(address)!)
    out.push({ kind: 'settle', request, outcome: { type: 'join', seeds } })
  }
  if (distinct.length === 0) return settle()
  const finish = (outcome: SeedOutcome): void => {
    outcomes.set(outcome.address, outcome)
    if (outcomes.size === distinct.length) settle()
  }
  const waiting: string[] = []
  for (const address of distinct)
    if (!context.isOwnEndpoint(address)) waiting.push(address)
    else finish({ address, ok: false, reason: `${address} is this member itself`, isSelf: true })
  const next = (): void => {
    const address = waiting.shift()
    if (address === undefined) return
    if (table.status(table.selfIndex) === 'left') {
      finish({ address, ok: false, reason: `${address} was not contacted: this member has left` })
      return next()
    }
    contact(context, pushPulls, previousAddress, address, (outcome) => {
      next()
      finish(outcome)
    })
  }
  for (let started = 0; started < JOIN_CONCURRENCY; started++) next()
}

/**
 * The other side sends its state before it merges the local one, so its first reply cannot show that it accepted this member. So there is
 * a second exchange, which is a join again, so that the application there can decide. The first one tells which cluster the other side
 * belongs to; the application's state, which may be large, is exchanged in the second one, with one member of each cluster. When the other
 * side has the name at another address, it is first found out whether a member still lives there.
 */
function contact(
  context: Context,
  pushPulls: PushPulls,
  previousAddress: PreviousAddress,
  to: string,
  done: (outcome: SeedOutcome) => void,
): void {
  const { name } = context.self
  const settle = (end: ExchangeEnd): void =>
    done(end.ok ? { address: to, ok: true, confirmed: end.sawUs } : { address: to, ok: false, reason: end.reason })
  const { confirmedJoin } = context.policy
  const unlessInUse = (end: ExchangeEnd, goOn: () => void): void => {
    if (!end.ok) return settle(end)
    if (end.sawUs) return goOn()
    previousAddress.whenKnown((nameHolder) => {
      if (nameHolder === undefined) return goOn()
      const own = context.table.endpoint(context.table.selfIndex)
      const reason =
        `${to}: the name ${name} is in use by the member at ${nameHolder}, so this one at ${own} is rejected; ` +
        'give each member a unique name'
      done({ address: to, ok: false, reason, nameHolder })
    })
  }
  const onEnd = (first: ExchangeEnd): void =>
    unlessInUse(first, () => {
      const membersOnly = first.ok && first.isStateKnown && !context.needsState()
      if (!confirmedJoin || (first.ok && first.sawUs && membersOnly)) return settle(first)
      const onSecondEnd = (second: ExchangeEnd): void => {
        // Without the application's state the member has not joined.
        const end = second.ok || !membersOnly ? second : first
        unlessInUse(end, () => settle(end))
      }
      pushPulls.begin({ to, join: true, membersOnly, onEnd: onSecondEnd })
    })
  pushPulls.begin({ to, join: true, membersOnly: confirmedJoin, onEnd })
}

/** Times between attempts vary by a fifth. */
const JITTER = 0.2
/** Failed members remembered for rejoining, as a multiple of the peak member count. */
const CONTACTS_PER_MEMBER = 2

/** Cumulative counts of rejoin attempts. */
export interface RejoinCounts {
  readonly attempts: number
  readonly successes: number
}

/** How often at most a member without others joins one that pings it. */
const JOIN_SENDER_EVERY_MS = 2000

/** Now and then contacts a member that failed. */
export class Rejoins {
  readonly counts = { attempts: 0, successes: 0 }
  /** Members that failed and are still looked for. */
  readonly contacts: FailedContacts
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
  }

  /** A member was declared dead. */
  failed(peer: PeerIndex, now: number): void {
    const { table, tuning, self } = this.#context
    // At the local address, it was an earlier run of the local member with another name.
    if (tuning.rejoin.intervalMs <= 0 || table.isAt(peer, self.address, self.port)) return
    this.#largestCount = Math.max(this.#largestCount, table.liveCount + 1)
    this.contacts.add(peer, now, CONTACTS_PER_MEMBER * this.#largestCount) // mutant: look-for-the-lost
    this.wake(now)
  }

  /**
   * Joins the sender of a ping to this member, if there are no other members or none has sent its state yet. This member has then
   * restarted after a crash, and the others have not noticed, since it answers their pings: they would not look for it.
   */
  pingedBy(ping: Ping, from: string, now: number): void {
    const { policy, self, table, tuning } = this.#context
    if ((this.#pushPulls.hasMerged && table.liveCount > 1) || ping.node !== self.name) return
    const sender = replyAddress(this.#context, ping, from)
    if (sender === undefined || table.status(table.selfIndex) !== 'alive' || this.#pushPulls.isUnderWay) return
    if (!policy.catchUp || tuning.rejoin.intervalMs <= 0 || now < this.#mayJoinSenderAt) return
    this.#mayJoinSenderAt = now + JOIN_SENDER_EVERY_MS
    this.attempt(sender)
  }

  /** Joins through an address, and counts the attempt and its success. `onEnd` learns whether a member answered. */
  attempt(to: string, onEnd?: (hasAnswered: boolean) => void): void {
    this.counts.attempts++
    this.#join(to, onEnd)
  }

  /** As {@link attempt}, but sends nothing about this cluster unless `mayJoin` accepts the members that are known at the address. */
  attemptIf(
    to: string,
    mayJoin: (state: PushPull, now: number) => boolean,
    onEnd?: (hasAnswered: boolean) => void,
  ): void {
    const { table } = this.#context
    this.counts.attempts++
    this.#inquiries.ask(to, (state, now) => {
      if (state && mayJoin(state, now) && table.status(table.selfIndex) === 'alive') this.#join(to, onEnd)
      else onEnd?.(state !== undefined)
    })
  }

  #join(to: string, onEnd: ((hasAnswered: boolean) => void) | undefined): void {
    const count = ({ ok }: ExchangeEnd): void => {
      if (ok) this.counts.successes++
      onEnd?.(ok)
    }
    this.#pushPulls.begin({ to, join: true, onEnd: count })
  }

  /** Plans an attempt if one is necessary. To be called when there are fewer members, or the local member is back. */
  wake(now: number): void {
    // At a random time, so that members that lost the same ones do not look for them together.
    const pauseMs = this.#pauseMs(now)
    if (this.#isNeeded && this.#tickAt > now + pauseMs) this.#tickNext(now + pauseMs * this.#context.random())
  }

  tick(now: number): void {
    const { table, tuning, random } = this.#context
    this.contacts.removeOutdated(now - tuning.rejoin.forgetAfterMs)
    this.#tickNext(NEVER)
    if (!this.#isNeeded) return
    this.#tickNext(now + this.#pauseMs(now) * (1 - JITTER + 2 * JITTER * random()))
    // Those that failed lately are more likely to be back than those that have been gone for hours.
    const contacts = this.contacts.latest(now - SOON_FOR_MS)
    // All members do this, so that in a large cluster each one does it rarely.
    if (random() >= contacts.length / Math.max(1, table.liveCount)) return
    this.#contact(contacts[Math.floor(random() * contacts.length)]!)
  }

  stop(): void {
    this.#tickNext(NEVER)
    this.contacts.clear()
  }

  #contact(name: string): void {
    const to = this.contacts.endpoint(name)
    const isExpected = (state: PushPull): boolean => {
      const sender = this.#inquiries.senderEntry(state, name, to)
      if (!sender) this.#context.out.ignored('address-reused', to)
      if (sender?.state === StateNumber.left) this.contacts.remove(name)
      return sender !== undefined
    }
    return this.attemptIf(to, isExpected) // mutant: ask-first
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

/** Members that failed, also after their records are removed. Those that are back stay until `removeOutdated`. */
export class FailedContacts {
  readonly #table: PeerTable
  /** In order of failure. The endpoint is in the record as long as there is one. */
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

  /** The record of a member is about to be removed: keeps its endpoint. */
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

  /** When the last one of them failed. */
  get lastSinceMs(): number {
    return this.#byName.newest?.[1].sinceMs ?? Number.NEGATIVE_INFINITY
  }

  /** The names of those that failed since a time, in order of failure; all if there are none. */
  latest(sinceMs: number): readonly string[] {
    const all = [...this.#byName]
    const first = all.findIndex(([, contact]) => contact.sinceMs >= sinceMs)
    return all.slice(Math.max(0, first)).map(([name]) => name)
  }

  endpoint(name: string): string {
    return this.#byName.get(name)?.endpoint ?? this.#table.endpoint(this.#table.find(name))
  }

  clear(): void {
    this.#byName.clear()
  }
}
