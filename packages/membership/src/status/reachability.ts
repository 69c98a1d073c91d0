/** Detects whether peers know the local member and can reach it at its advertised address. */

import type { Outbox } from '../dissemination/outbox.ts'
import type { Reach } from '../types/inputs-effects.ts'

/**
 * Consecutive indications that this member is unreachable required before reporting a problem, since a few packets may
 * be lost.
 */
export const UNREACHED_SIGNS = 3
/**
 * Probe intervals without an inbound ping, from the first indication, before a problem is reported. One ping is
 * expected per interval.
 */
export const UNREACHED_INTERVALS = 10

/**
 * Tracks the local member's reachability. Peers ping every member at its advertised address, so an inbound ping proves
 * that it is reachable. A problem is reported if no ping arrives while peers respond on streams and list this member as
 * suspect or dead, or not at all.
 */
export class Reachability {
  readonly #out: Outbox
  readonly #silentMs: number
  /** Number of indications since the last inbound ping that peers cannot reach this member. */
  #signs = 0
  #firstSignAt = 0
  #isConnectedTo = false
  #isListed = false
  // Invariant: `#reach` is `reached` while there are no `#signs`.
  #reach: Reach = 'reached'

  constructor(out: Outbox, probeIntervalMs: number) {
    this.#out = out
    this.#silentMs = UNREACHED_INTERVALS * probeIntervalMs
  }

  /** Records a ping that arrived by packet, which proves reachability. */
  pinged(): void {
    this.#signs = 0
    this.#isConnectedTo = false
    this.#isListed = false
    this.#report('reached')
  }

  /** Records a ping that arrived on a stream, which peers send when a packet goes unacknowledged. */
  pingedOnStream(now: number): void {
    this.#isConnectedTo = true
    this.missed(now)
  }

  /** Records that a peer lists this member as suspect or dead, or responds to it only on streams. */
  missed(now: number): void {
    this.#isListed = true
    this.#sign(now)
  }

  /** Records a peer's member list that lacks this member. That normally happens once per peer, during the join. */
  notListed(now: number): void {
    this.#sign(now)
  }

  /** Records a peer's member list that has this member as alive. Earlier lists that lacked it then prove nothing. */
  listed(): void {
    if (this.#isListed) return
    this.#signs = 0
    this.#report('reached')
  }

  #sign(now: number): void {
    if (this.#signs++ === 0) this.#firstSignAt = now
    if (this.#signs < UNREACHED_SIGNS || now - this.#firstSignAt < this.#silentMs) return
    this.#report(this.#isConnectedTo ? 'no-packets' : this.#isListed ? 'unreachable' : 'unknown')
  }

  #report(reach: Reach): void {
    if (reach === this.#reach) return
    this.#reach = reach
    this.#out.push({ kind: 'reach', reach })
  }
}
