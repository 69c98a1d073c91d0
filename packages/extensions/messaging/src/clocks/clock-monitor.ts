/**
 * Measures the clock offsets of peers with request-response exchanges, as NTP does, and reports skew. An estimate is
 * kept after its idle connection closes, until the member dies or leaves.
 */

import type { Memberlist, MemberProblem } from '@hearsay/membership'
import type { ProblemLogger, System } from '@hearsay/runtime'
import { MAX_CLOCK_DIFFERENCE_MS, pause, watchClockJumps } from '@hearsay/runtime/internal'
import type { MessagingCore } from '../calls/core.ts'
import type { ClocksPort } from '../calls/options.ts'
import { isLiveMember } from '../live-members.ts'
import type { ClockFrame } from '../wire/frames.ts'
import { agree, PeerClocks } from './peer-clocks.ts'
import { findSkews, type Skew, skewProblem } from './skew.ts'

/**
 * Interval at which one connected peer is re-measured, along with every peer that is reported as skewed or has not
 * responded.
 */
const REFRESH_MS = 30_000
/**
 * Delay between a change of the estimates and the next skew check. Also the retry interval when all peers are being
 * measured.
 */
const REVIEW_MS = 1000
/** Maximum number of requests to an unresponsive peer in one survey (a measurement of all peers). */
const SURVEY_ATTEMPTS = 5
/** The estimate of a peer without a connection is dropped when it has not responded for this long. */
const RESPONSE_TIMEOUT_MS = 120_000

/** Maximum wait for the cluster time at start-up, when the local clock differs widely from the seed's. */
const MAX_MEASURE_WAIT_MS = 3000
const POLL_MS = 50

interface ClockMonitorOptions {
  readonly memberlist: Memberlist
  readonly messaging: MessagingCore
  readonly system: Omit<System, 'random'>
  readonly logger: ProblemLogger | undefined
}

export class ClockMonitor implements ClocksPort {
  readonly #options: ClockMonitorOptions
  readonly #system: Omit<System, 'random'>
  readonly #clocks = new PeerClocks()
  #skews = new Map<string, Skew>()
  /**
   * The start time of the latest survey, which measures all peers. Older estimates may be stale, and cause no new skew
   * warning.
   */
  #surveyedAtMs = Number.NEGATIVE_INFINITY
  /** The attempts remaining in the current measurement of all peers, or 0 if none is in progress. */
  #surveyAttempts = 0
  /** The offset of the local wall clock from the monotonic clock at the latest measurement. */
  #measuredOriginMs = 0
  #cancelReview: (() => void) | undefined
  #cancelRefresh: (() => void) | undefined
  #stopWatching: (() => void) | undefined
  #isClosed = false
  #clusterOriginMs: number | undefined
  /**
   * Called when the cluster time moves backwards. If all clocks were stepped, this is detected only after the peers
   * have responded.
   */
  onSetBack: (() => void) | undefined

  constructor(options: ClockMonitorOptions) {
    this.#options = options
    this.#system = options.system
    options.messaging.attachClocks(this)
    options.memberlist.on('member', ({ type, member }) => {
      if (type === 'fail' || type === 'leave') this.#forget(member.name)
    })
  }

  /**
   * Milliseconds to add to the local wall clock to get the cluster time. Exactly 0 if the local clock is the median.
   */
  clusterOffsetMs(): number {
    const ownOriginMs = this.#ownOriginMs
    return Math.round(this.#clocks.clusterOriginMs(ownOriginMs) - ownOriginMs) || 0
  }

  /**
   * Like {@link PeerClocks.isOutvoted}, but false between a local clock step and the next measurement, because the
   * estimates are stale after a system suspend.
   */
  isClockOutvoted(): boolean {
    const ownOriginMs = this.#ownOriginMs
    return agree(ownOriginMs, this.#measuredOriginMs) && this.#clocks.isOutvoted(ownOriginMs)
  }

  /** Resolves when two peers have been measured (one in a two-member cluster), or after {@link MAX_MEASURE_WAIT_MS}. */
  async measured(): Promise<void> {
    const wanted = Math.min(2, this.#options.memberlist.members().length - 1)
    const count = (): number =>
      [...this.#clocks.all.values()].filter((peer) => peer.estimate || !peer.isSupported).length
    for (let waitedMs = 0; count() < wanted && waitedMs < MAX_MEASURE_WAIT_MS && !this.#isClosed; waitedMs += POLL_MS)
      await pause(this.#system, POLL_MS)
  }

  problems(): MemberProblem[] {
    return Array.from(this.#skews.values(), (skew) => skewProblem(skew, this.#options.memberlist.name))
  }

  /** The offset in milliseconds of each clock that is reported as skewed, by member name. Positive means ahead. */
  skewsMs(): ReadonlyMap<string, number> {
    return new Map(Array.from(this.#skews, ([member, { aheadMs }]) => [member, Math.round(aheadMs)]))
  }

  opened(member: string, isSupported: boolean): void {
    this.#clocks.add(member, isSupported, (name) => this.#options.messaging.isConnected(name))
    if (this.#clocks.all.has(member)) this.#changed()
    // The peer also sends a request when the connection opens, so one response is enough.
    if (isSupported) this.#send(member, 1)
    if (this.#stopWatching || this.#isClosed) return
    this.#stopWatching = watchClockJumps(this.#system, () => this.#survey())
    this.#cancelRefresh = this.#system.arm(REFRESH_MS, () => this.#refresh())
  }

  receive(member: string, { replies, wallMs, sentAtMs, echoMs }: ClockFrame): void {
    this.#clocks.record(member, wallMs, echoMs, this.#system.now())
    if (echoMs !== undefined) this.#measuredOriginMs = this.#ownOriginMs
    if (replies > 0) this.#send(member, replies - 1, sentAtMs)
    if (this.#clocks.all.has(member)) this.#changed()
  }

  close(): void {
    this.#isClosed = true
    this.#stopWatching?.()
    this.#cancelRefresh?.()
    this.#cancelReview?.()
  }

  get #ownOriginMs(): number {
    return this.#system.wallNow() - this.#system.now()
  }

  #send(member: string, replies: number, echoMs?: number): void {
    const system = this.#system
    const frame: ClockFrame = { kind: 'clock', replies, wallMs: system.wallNow(), sentAtMs: system.now(), echoMs }
    this.#options.messaging.sendClock(member, frame)
  }

  /**
   * Starts a clock exchange that gives both sides a measurement. If there is no connection, opening one starts the
   * exchange.
   */
  #measure(member: string): void {
    const { messaging } = this.#options
    const peer = this.#clocks.all.get(member)
    if (!peer?.isSupported) return
    peer.requestedAtMs ??= this.#system.now()
    if (messaging.isConnected(member)) this.#send(member, 2)
    else messaging.open(member)
  }

  #forget(member: string): void {
    this.#skews.delete(member)
    if (this.#clocks.delete(member)) this.#changed()
  }

  #changed(): void {
    if (this.#isClosed) return
    const formerMs = this.#clusterOriginMs
    this.#clocks.update(this.#ownOriginMs)
    this.#clusterOriginMs = this.#clocks.clusterOriginMs(this.#ownOriginMs)
    if (formerMs !== undefined && formerMs - this.#clusterOriginMs > MAX_CLOCK_DIFFERENCE_MS) this.onSetBack?.()
    this.#cancelReview ??= this.#system.arm(REVIEW_MS, () => this.#review())
  }

  /** Periodically re-measures peers to detect drift, at a cost that does not grow with the cluster. */
  #refresh(): void {
    const { memberlist, messaging } = this.#options
    const now = this.#system.now()
    this.#cancelRefresh = this.#system.arm(REFRESH_MS, () => this.#refresh())
    let oldest = { member: undefined as string | undefined, measuredAtMs: now - REFRESH_MS }
    for (const [member, { isSupported, measuredAtMs, requestedAtMs }] of Array.from(this.#clocks.all)) {
      const isConnected = messaging.isConnected(member)
      const isLost = !isLiveMember(memberlist, member) || now - (requestedAtMs ?? now) >= RESPONSE_TIMEOUT_MS
      if (isLost && !isConnected) this.#forget(member)
      else if (requestedAtMs !== undefined || this.#skews.has(member)) this.#measure(member)
      else if (isSupported && isConnected && measuredAtMs <= oldest.measuredAtMs) oldest = { member, measuredAtMs }
    }
    if (oldest.member !== undefined) this.#measure(oldest.member)
    if (this.#skews.size > 0) this.#changed()
  }

  /**
   * Measures every peer. Runs before a new skew is reported, and after a local clock step so that the peers update
   * their estimates.
   */
  #survey(): void {
    this.#surveyedAtMs = this.#system.now()
    this.#surveyAttempts = SURVEY_ATTEMPTS
    for (const member of this.#awaited()) this.#measure(member)
    this.#cancelReview?.()
    this.#cancelReview = undefined
    this.#changed()
  }

  /** Peers that have not responded since the latest survey began. */
  #awaited(): string[] {
    return Array.from(this.#clocks.all).flatMap(([member, { isSupported, measuredAtMs }]) =>
      isSupported && measuredAtMs < this.#surveyedAtMs ? [member] : [],
    )
  }

  #review(): void {
    this.#cancelReview = undefined
    const isSurveying = this.#surveyAttempts > 0
    const awaited = isSurveying && --this.#surveyAttempts > 0 ? this.#awaited() : []
    for (const member of awaited) this.#measure(member)
    if (awaited.length > 0) return this.#changed()
    this.#surveyAttempts = 0
    const skews = this.#findSkews()
    const added = skews.filter(({ member }) => !this.#skews.has(member))
    if (added.length > 0 && !isSurveying) return this.#survey()
    this.#skews = new Map(skews.map((skew) => [skew.member, skew]))
    for (const skew of added) {
      const { code, message } = skewProblem(skew, this.#options.memberlist.name)
      this.#options.logger?.warn(message, { member: skew.member, aheadSeconds: Math.round(skew.aheadMs / 1000), code })
    }
  }

  #findSkews(): Skew[] {
    const isReported = (member: string): boolean => this.#skews.has(member)
    const peers = Array.from(this.#clocks.all).flatMap(([member, { estimate, measuredAtMs }]) => {
      const isUsable = estimate && Number.isFinite(estimate.errorMs)
      return isUsable && (measuredAtMs >= this.#surveyedAtMs || isReported(member)) ? [{ member, ...estimate }] : []
    })
    const own = { member: this.#options.memberlist.name, originMs: this.#ownOriginMs, errorMs: 0 }
    return findSkews(own, peers, isReported)
  }
}
