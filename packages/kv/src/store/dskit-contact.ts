/**
 * Decides whether this member is in unbroken contact with the dskit members of its cluster, and fetches their state
 * after a break. Failure detection is too slow for this: a cluster can be replaced before any member is suspected.
 */

import { isClockIncarnation, stableName } from '@hearsay/runtime/internal'
import type { KvHost } from '../contract/delegate.ts'
import type { Disarm, KvSystem } from '../contract/system.ts'
import { MAX_STATE_RECEIVERS, stateReceivers } from '../gossip/queue.ts'
import { type Contact, type ForeignEntries, STATES_BEFORE_DISCARD } from '../replication/foreign-entries.ts'
import { FollowUpPushes } from './follow-up-pushes.ts'

const PING_INTERVAL_MS = 1000
/** Time without an acknowledged ping that counts as a break. It allows for two lost rounds. */
const CONTACT_TIMEOUT_MS = 3500
/** Number of members that are pinged when the previous ping was not acknowledged. */
const FALLBACK_PINGS = 3
/** During a break, pings are this many ticks apart, because a replacement at the same address logs each one. */
const BREAK_PING_TICKS = 5
/** Time after a break in which sockets and the sessions of peers may still deliver input from before it. */
const SETTLING_MS = 30_000
/** Longest delay of the reply to a join: half of dskit's stream timeout. */
const JOIN_REPLY_DELAY_MS = 1000
/** Interval between fetches once the first ones have not resolved every remembered entry. */
const SLOW_FETCH_MS = 30_000
/** Time for which entries must have been remembered before a warning is logged. */
const WARNING_DELAY_MS = 20_000

export interface DskitContactOptions {
  readonly host: KvHost
  readonly system: KvSystem
  readonly foreign: ForeignEntries
  /** Called once for each lasting break, with a key that has remembered entries. */
  readonly onRemembered: (key: string) => void
}

export class DskitContact implements Contact {
  oldestInputPeriod: number | undefined
  readonly pushes: FollowUpPushes
  readonly #options: DskitContactOptions
  /** The dskit members that are alive or suspect. */
  #members: readonly string[] = []
  /**
   * The members whose acknowledgement extends the period. A newcomer may belong to a cluster that has replaced this
   * one, so it becomes a witness only when an earlier witness has acknowledged a ping since its arrival. The value is
   * the period in which it became one.
   */
  #witnesses = new Map<string, number>()
  /** The earliest period whose cluster is proven to be the current one, and its value in the previous period. */
  #knownSince = Number.POSITIVE_INFINITY
  #formerKnownSince = Number.POSITIVE_INFINITY
  /** Increases at the start and at the end of each period. */
  #period = 0
  /** When the last acknowledged ping was sent, or `undefined` during a break. */
  #confirmed: { readonly at: number; readonly wallAt: number } | undefined
  /** The member that has acknowledged the latest ping. */
  #responder: string | undefined
  #metAt: number | undefined
  #settlesAt = Number.NEGATIVE_INFINITY
  /** Number of ticks since the last acknowledgement. */
  #silentTicks = 0
  #hasAskedPeer = false
  #fetchCount = 0
  #fetchedEditCount = 0
  #fetchAt = Number.NEGATIVE_INFINITY
  #countsFrom = Number.NEGATIVE_INFINITY
  #warnAt: number | undefined
  #disarm: Disarm | undefined
  #isClosed = false

  constructor(options: DskitContactOptions) {
    this.#options = options
    this.pushes = new FollowUpPushes(options.host, options.system, options.foreign)
    this.#scheduleTick()
  }

  get isSettled(): boolean {
    return this.#options.system.now() >= this.#settlesAt
  }

  get hasMet(): boolean {
    return this.#metAt !== undefined
  }

  isDskit(sender: string): boolean {
    // A sender that is not a member has the incarnation 0.
    const incarnation = Number.parseInt(sender, 10)
    return incarnation > 0 && !isClockIncarnation(incarnation)
  }

  hasServer(name: string): boolean {
    return this.#members.some((member) => stableName(member) === name)
  }

  isSameClusterAs(period: number): boolean {
    return this.period() !== undefined && this.#knownSince <= period
  }

  provenSameAs(period: number): void {
    if (period < this.#knownSince) this.#knownSince = Math.min(period, this.#formerKnownSince)
  }

  period(): number | undefined {
    if (this.#confirmed === undefined) return undefined
    const { system } = this.#options
    // The monotonic clock may stop while the machine is suspended.
    const silentMs = Math.max(system.now() - this.#confirmed.at, system.wallNow() - this.#confirmed.wallAt)
    if (silentMs > CONTACT_TIMEOUT_MS) this.#end()
    return this.#confirmed && this.#period
  }

  /** Whether a member may belong to a cluster that has replaced this one. */
  get hasNewcomer(): boolean {
    return this.#members.some((name) => !this.#witnesses.has(name))
  }

  /** Reads the member list. */
  refresh(): void {
    const { host, system } = this.#options
    const before = new Set(this.#members)
    this.#members = host.memberNames!().filter((name) => !isClockIncarnation(host.incarnationOf!(name) ?? 0))
    if (this.#confirmed && !this.#members.some((name) => this.#witnesses.has(name))) this.#end()
    const newcomers = this.#members.filter((name) => !before.has(name))
    if (newcomers.length === 0) return
    // A member that returns from the dead may be a namesake.
    for (const name of newcomers) this.#witnesses.delete(name)
    if (this.hasMet) return system.afterIo(() => this.#ping(newcomers))
    this.#metAt = system.now()
    this.#begin()
  }

  /**
   * Handles a dskit member's reply to a push/pull. Returns the period in which it counts against remembered entries, if
   * it does. The replies of one join count once, because a new cluster may still be forming.
   */
  answered(): number | undefined {
    const now = this.#options.system.now()
    if (now < this.#countsFrom) return undefined
    this.#countsFrom = now + PING_INTERVAL_MS / 2
    return this.period()
  }

  /** Begins a new period. A replacement with the same names acknowledges pings, but has never heard of this member. */
  unlistedBy(member: string): void {
    this.refresh()
    if (!this.#members.includes(member)) return
    const known = this.#members.filter((name) => this.#witnesses.has(name))
    this.#witnesses = new Map()
    this.#begin()
    this.pushes.add(member, known)
  }

  /**
   * Tries to confirm the remembered entries before the reply to a join. A restarting ingester that does not find its
   * entry in that reply would pick new tokens.
   */
  beforeJoinReply(): Promise<void> | undefined {
    const { host, system, foreign } = this.#options
    const isPending = (): boolean =>
      !this.#isClosed && this.#members.length > 0 && foreign.rememberedCodecIds().size > 0
    if (!isPending()) return undefined
    this.#fetch()
    this.#responder = undefined
    this.#ping(this.#members, MAX_STATE_RECEIVERS)
    const until = system.now() + JOIN_REPLY_DELAY_MS
    return new Promise((resolve) => {
      let hasAskedOthers = false
      const check = (): void => {
        if (!isPending() || system.now() >= until) return resolve()
        // The first member to respond may be the joiner itself, which has no rings yet.
        if (!hasAskedOthers && this.period() !== undefined) {
          hasAskedOthers = true
          for (const name of stateReceivers(this.#members, system.random)) host.exchangeWith?.(name)
        }
        system.arm(JOIN_REPLY_DELAY_MS / 20, check)
      }
      check()
    })
  }

  close(): void {
    this.#isClosed = true
    this.#disarm?.()
  }

  #begin(): void {
    const { system } = this.#options
    this.#formerKnownSince = this.#knownSince
    this.#knownSince = ++this.#period
    this.#confirmed = { at: system.now(), wallAt: system.wallNow() }
    this.#setWitnesses(this.#members)
    if (system.now() - this.#metAt! > CONTACT_TIMEOUT_MS) this.#settlesAt = system.now() + SETTLING_MS
    else this.oldestInputPeriod = this.#period
    // Until every hearsay peer has noticed the same break, one could send a discarded entry back as a current one.
    this.#countsFrom = system.now() + CONTACT_TIMEOUT_MS - PING_INTERVAL_MS
    this.#silentTicks = 0
    this.#resetFetches()
  }

  #resetFetches(): void {
    this.#fetchCount = 0
    this.#fetchAt = Number.NEGATIVE_INFINITY
  }

  #setWitnesses(names: readonly string[]): void {
    this.#witnesses = new Map(names.map((name) => [name, this.#witnesses.get(name) ?? this.#period]))
  }

  #end(): void {
    this.#period++
    this.#confirmed = undefined
  }

  #scheduleTick(): void {
    this.#disarm = this.#options.system.arm(PING_INTERVAL_MS, () => {
      this.#scheduleTick()
      this.refresh()
      this.#options.foreign.inheritPartitions()
      this.#fetch()
      if (++this.#silentTicks < BREAK_PING_TICKS || this.#silentTicks % BREAK_PING_TICKS === 0) this.#ping()
      this.pushes.sendDue()
      this.#askPeer()
      this.#warn()
    })
  }

  /** Pings a witness or, during a break, some of `likely`. */
  #ping(likely: readonly string[] = this.#members, count = FALLBACK_PINGS): void {
    if (this.#isClosed || this.#members.length === 0) return
    const { host, system } = this.#options
    const members = this.#members
    const candidates = this.period() === undefined ? likely : members.filter((name) => this.#witnesses.has(name))
    const responder = candidates.find((name) => name === this.#responder)
    const period = this.#period
    const sent = { at: system.now(), wallAt: system.wallNow() }
    const onAck = (name: string): void => {
      const isInBreak = this.period() === undefined
      if (period !== this.#period || this.#isClosed) return
      if (isInBreak) this.#begin()
      else if (sent.at < this.#confirmed!.at) return
      this.#confirmed = sent
      if (this.isSettled) this.oldestInputPeriod = this.#period
      this.#setWitnesses(members)
      // A random suffix identifies one process. Only a ping checks it: other input is attributed by its address.
      if (stableName(name) !== name) this.provenSameAs(this.#witnesses.get(name) ?? this.#period)
      this.#responder = name
      this.#silentTicks = 0
      if (isInBreak) this.#fetch()
    }
    this.#responder = undefined
    for (const name of responder ? [responder] : stateReceivers(candidates, system.random).slice(0, count))
      host.pingDskit!(name, () => onAck(name))
  }

  /** Requests the state of a responsive member while there are remembered entries or pending edits. */
  #fetch(): void {
    const { host, system, foreign } = this.#options
    const { addedCount } = foreign.pending
    if (addedCount > this.#fetchedEditCount) this.#resetFetches()
    this.#fetchedEditCount = addedCount
    if (foreign.pending.keys().length === 0 && foreign.rememberedCodecIds().size === 0) this.#fetchCount = 0
    else if (this.#responder !== undefined && this.period() !== undefined && system.now() >= this.#fetchAt) {
      host.exchangeWith?.(this.#responder)
      // The next pings then go to random members, so that one lagging member does not supply every state.
      this.#responder = undefined
      if (++this.#fetchCount > 4 * STATES_BEFORE_DISCARD && this.isSettled) this.#fetchAt = system.now() + SLOW_FETCH_MS
    }
  }

  /**
   * Fetches the state of some hearsay peers, because that of a dskit seed does not show which entries are hearsay's.
   */
  #askPeer(): void {
    if (this.#hasAskedPeer || !this.hasMet) return
    const { host, system } = this.#options
    const peers = host.memberNames!().filter((name) => isClockIncarnation(host.incarnationOf!(name) ?? 0))
    for (const name of stateReceivers(peers, system.random).slice(0, FALLBACK_PINGS)) host.exchangeWith?.(name)
    this.#hasAskedPeer = true
  }

  #warn(): void {
    const { system, foreign, onRemembered } = this.#options
    if (foreign.rememberedCodecIds().size === 0) this.#warnAt = undefined
    else this.#warnAt ??= system.now() + WARNING_DELAY_MS
    if (this.#warnAt === undefined || system.now() < this.#warnAt) return
    this.#warnAt = Number.POSITIVE_INFINITY
    const [key] = foreign.rememberedKeys()
    if (key !== undefined) onRemembered(key)
  }
}
