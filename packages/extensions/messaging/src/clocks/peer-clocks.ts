/** Estimates the wall clocks of peers, and derives the cluster time as their median. Performs no I/O. */

/**
 * Maximum number of peers whose clocks are tracked. When the table is full, a new peer replaces the oldest disconnected
 * one.
 */
export const MAX_CLOCK_PEERS = 128
/** Maximum round-trip time of a clock measurement. Slower measurements are discarded. */
export const MAX_CLOCK_ROUND_TRIP_MS = 10_000
/**
 * Tolerance for clock skew. Two clocks are skewed only if they differ by more than this, beyond the measurement error.
 */
export const MAX_AGREEING_SKEW_MS = 3000
/**
 * A measurement with a round-trip time above this does not replace a more precise estimate, unless the two contradict
 * each other.
 */
const SLOW_ROUND_TRIP_MS = 500

/**
 * A wall clock relative to the local monotonic clock, so that a step of the local wall clock does not invalidate it.
 */
export interface ClockEstimate {
  /** The wall-clock time at monotonic time 0. */
  readonly originMs: number
  /** Bound on the error of `originMs`: half of the round trip, or `Infinity` for a timestamp that came without one. */
  readonly errorMs: number
}

export interface PeerClock {
  /** Whether the peer exchanges clock frames. */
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
  /** The `originMs` values of all estimates, in ascending order. */
  #origins: number[] = []
  #unsupportedCount = 0
  /** The last cluster time on which at least two peers agreed, as an offset from the monotonic clock. */
  #agreedOriginMs: number | undefined
  /**
   * The local wall clock's offset from the monotonic clock when it last matched both the cluster time and a peer's
   * clock.
   */
  #confirmedOriginMs = Number.NaN

  get all(): ReadonlyMap<string, PeerClock> {
    return this.#peers
  }

  /**
   * Starts tracking a peer, or keeps its estimate if it is tracked already. Does nothing if the table is full of
   * connected peers.
   */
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

  /**
   * Recomputes the state behind {@link clusterOriginMs}. Call it after the peer table has changed or the local wall
   * clock has stepped.
   */
  update(ownOriginMs: number): void {
    const peers = Array.from(this.#peers.values())
    this.#origins = peers.flatMap(({ estimate }) => estimate?.originMs ?? []).sort((a, b) => a - b)
    this.#unsupportedCount = peers.filter(({ isSupported }) => !isSupported).length
    if (this.#origins.length + this.#unsupportedCount === 0) return
    const clusterOriginMs = this.clusterOriginMs(ownOriginMs)
    const agreeing = this.#origins.filter((originMs) => agree(originMs, clusterOriginMs))
    const hasMoved = !agree(this.#agreedOriginMs ?? clusterOriginMs, clusterOriginMs)
    if (agreeing.length > 0 && agree(ownOriginMs, clusterOriginMs)) this.#confirmedOriginMs = ownOriginMs
    // Keeps the agreed time when only one agreeing peer remains, because peers are removed one at a time.
    if (agreeing.length >= 2) this.#agreedOriginMs = clusterOriginMs
    else if (hasMoved) this.#agreedOriginMs = undefined
  }

  /**
   * Whether most clocks are behind the local one. False if a peer confirmed the local clock since its last step,
   * because then the other clocks have stepped.
   */
  isOutvoted(ownOriginMs: number): boolean {
    const behindMs = ownOriginMs - this.#median(ownOriginMs, 'upper')
    return behindMs > MAX_AGREEING_SKEW_MS && !agree(ownOriginMs, this.#confirmedOriginMs)
  }

  /**
   * Returns the median of the local clock and the peers' clocks, in constant time. A peer without clock frames counts
   * as the local clock. With an even count, the lower median is used, unless the upper one matches the time on which
   * this member and a peer last agreed.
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
