/** Estimates of the wall clocks of peers, and the cluster time that follows from them. No I/O. */

/** Peers whose clocks are tracked. When the table is full, a new peer replaces the earliest one without a connection. */
export const MAX_CLOCK_PEERS = 128
/** A measurement with a longer round trip is discarded. */
export const MAX_CLOCK_ROUND_TRIP_MS = 10_000
/** Clocks agree unless they certainly differ by more than this. */
export const MAX_AGREEING_SKEW_MS = 3000
/** A measurement with a longer round trip does not replace a more precise estimate that it is consistent with. */
const SLOW_ROUND_TRIP_MS = 500

/** A wall clock relative to the local monotonic clock, so that a step of the local wall clock does not invalidate it. */
export interface ClockEstimate {
  /** The wall-clock time at monotonic time 0. */
  readonly originMs: number
  /** Bound on the error of `originMs`: half of the round trip, or `Infinity` for a timestamp that came without one. */
  readonly errorMs: number
}

export interface PeerClock {
  /** False for a release that does not exchange clock frames. */
  readonly isSupported: boolean
  estimate: ClockEstimate | undefined
  /** Monotonic time at which the latest completed round trip began. */
  measuredAtMs: number
  /** Monotonic time of the oldest request without a response. */
  requestedAtMs: number | undefined
}

export const agree = (aMs: number, bMs: number): boolean => Math.abs(aMs - bMs) <= MAX_AGREEING_SKEW_MS

export class PeerClocks {
  readonly #peers = new Map<string, PeerClock>()
  /** The origins of all estimates, ascending. */
  #origins: number[] = []
  #unsupportedCount = 0
  /** The origin of the last cluster time, if at least two peers agreed on it. */
  #agreedOriginMs: number | undefined
  /** The origin of the local clock when it last was the cluster time, and a peer agreed. */
  #confirmedOriginMs = Number.NaN

  get all(): ReadonlyMap<string, PeerClock> {
    return this.#peers
  }

  /** Starts tracking a peer, or keeps its estimate if it is tracked already. Does nothing if the table is full of connected peers. */
  add(member: string, isSupported: boolean, isConnected: (member: string) => boolean): void {
    if (this.#peers.get(member)?.isSupported === isSupported) return
    if (!this.#peers.has(member) && this.#peers.size >= MAX_CLOCK_PEERS) {
      const evicted = Array.from(this.#peers.keys()).find((name) => !isConnected(name))
      if (evicted === undefined) return
      this.#peers.delete(evicted)
    }
    const measuredAtMs = Number.NEGATIVE_INFINITY
    this.#peers.set(member, { isSupported, estimate: undefined, measuredAtMs, requestedAtMs: undefined })
  }

  delete(member: string): boolean {
    return this.#peers.delete(member)
  }

  /** Records a peer's timestamp that arrived at `now`. `sentAtMs` is the time of the request, if this is a response. */
  record(member: string, wallMs: number, sentAtMs: number | undefined, now: number): void {
    const peer = this.#peers.get(member)
    if (!peer?.isSupported) return
    peer.estimate ??= { originMs: wallMs - now, errorMs: Number.POSITIVE_INFINITY }
    if (sentAtMs === undefined || sentAtMs > now || now - sentAtMs > MAX_CLOCK_ROUND_TRIP_MS) return
    // The peer read its clock at some time during the round trip.
    const errorMs = (now - sentAtMs) / 2
    const originMs = wallMs - (sentAtMs + errorMs)
    const former = peer.estimate
    const isConsistent = Math.abs(former.originMs - originMs) <= errorMs + former.errorMs
    const addsNothing = 2 * errorMs > SLOW_ROUND_TRIP_MS && former.errorMs < errorMs && isConsistent
    if (!addsNothing) peer.estimate = { originMs, errorMs }
    peer.measuredAtMs = sentAtMs
    peer.requestedAtMs = undefined
  }

  /** Brings {@link clusterOriginMs} up to date. Call it after the table has changed or the local wall clock has stepped. */
  update(ownOriginMs: number): void {
    const peers = Array.from(this.#peers.values())
    this.#origins = peers.flatMap(({ estimate }) => estimate?.originMs ?? []).sort((a, b) => a - b)
    this.#unsupportedCount = peers.filter(({ isSupported }) => !isSupported).length
    if (this.#origins.length + this.#unsupportedCount === 0) return
    const clusterOriginMs = this.clusterOriginMs(ownOriginMs)
    const agreeing = this.#origins.filter((originMs) => agree(originMs, clusterOriginMs))
    const hasMoved = !agree(this.#agreedOriginMs ?? clusterOriginMs, clusterOriginMs)
    if (agreeing.length > 0 && agree(ownOriginMs, clusterOriginMs)) this.#confirmedOriginMs = ownOriginMs
    // Peers are lost one at a time, so the agreed time is kept when only one agreeing peer remains.
    if (agreeing.length >= 2) this.#agreedOriginMs = clusterOriginMs
    else if (hasMoved) this.#agreedOriginMs = undefined
  }

  /**
   * Whether most clocks are behind the local one. False if a peer confirmed the local clock since its last step, because then the other
   * clocks have stepped.
   */
  isOutvoted(ownOriginMs: number): boolean {
    const behindMs = ownOriginMs - this.#median(ownOriginMs, 'upper')
    return behindMs > MAX_AGREEING_SKEW_MS && !agree(ownOriginMs, this.#confirmedOriginMs)
  }

  /**
   * The median of the local clock and those of the peers, in constant time. A peer of an older release counts as the local clock. Of two middle
   * clocks it is the earlier, unless the later one still has the time on which this member and a peer last agreed.
   */
  clusterOriginMs(ownOriginMs: number): number {
    const upperMs = this.#median(ownOriginMs, 'upper')
    return agree(upperMs, this.#confirmedOriginMs) ? upperMs : this.#median(ownOriginMs, 'lower')
  }

  #median(ownOriginMs: number, median: 'lower' | 'upper'): number {
    const origins = this.#origins
    const ownCount = 1 + this.#unsupportedCount
    if (origins.length + ownCount === 1) return this.#agreedOriginMs ?? ownOriginMs
    const middle = (origins.length + ownCount - (median === 'lower' ? 1 : 0)) >> 1
    const lowest = middle >= ownCount ? origins[middle - ownCount]! : Number.NEGATIVE_INFINITY
    return Math.min(Math.max(ownOriginMs, lowest), origins[middle] ?? Number.POSITIVE_INFINITY)
  }
}
