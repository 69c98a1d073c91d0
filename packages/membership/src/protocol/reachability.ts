/** Finds out whether other members know the local one, and reach it at the address that it announces. */
import type { Outbox } from './gossip.ts'

/**
 * The local member's reachability. `no-packets`: connections from peers arrive, but their packets do not.
 * `unreachable`: peers reply, but nothing that they initiate arrives. `unknown`: peers reply, but do not list this
 * member.
 */
export type Reach = 'reached' | 'no-packets' | 'unreachable' | 'unknown'

/** So many signs in a row say that something is wrong: a few packets may be lost. */
export const UNREACHED_SIGNS = 3
/** And no ping came for so many probe intervals since the first sign, in each of which one should have come. */
export const UNREACHED_INTERVALS = 10

/**
 * Others ping every member at the address that it announces. So a ping shows that all is well. When none comes, while other members answer on
 * streams, and say that this one is suspect or dead or do not know it, something is wrong.
 */
export class Reachability {
  readonly #out: Outbox
  readonly #silentMs: number
  /** Since the last ping. */
  #signs = 0
  #firstSignAt = 0
  #isConnectedTo = false
  #isListed = false
  #reach: Reach = 'reached'

  constructor(out: Outbox, probeIntervalMs: number) {
    this.#out = out
    this.#silentMs = UNREACHED_INTERVALS * probeIntervalMs
  }

  /** Another member pinged this one in a packet. */
  pinged(): void {
    this.#signs = 0
    this.#isConnectedTo = false
    this.#isListed = false
    this.#tell('reached')
  }

  /** Another member pinged this one on a stream, as they do when a packet was not answered. */
  pingedOnStream(now: number): void {
    this.#isConnectedTo = true
    this.missed(now)
  }

  /** Another member has this one as suspect or dead, or answers it on streams only. */
  missed(now: number): void {
    this.#isListed = true
    this.#sign(now)
  }

  /** Another member has sent its list, without this one. Most do so once, when it joins. */
  notListed(now: number): void {
    this.#sign(now)
  }

  #sign(now: number): void {
    if (this.#signs++ === 0) this.#firstSignAt = now
    if (this.#signs < UNREACHED_SIGNS || now - this.#firstSignAt < this.#silentMs) return
    this.#tell(this.#isConnectedTo ? 'no-packets' : this.#isListed ? 'unreachable' : 'unknown')
  }

  #tell(reach: Reach): void {
    if (reach === this.#reach) return
    this.#reach = reach
    this.#out.push({ kind: 'reach', reach })
  }
}
