/** The records of all members. */
import { Peer } from './peer.ts'

/**
 * Records kept for disconnected members, to recognize retransmissions and returning members. The oldest is evicted
 * first.
 */
export const MAX_DORMANT_PEERS = 2048

export class Peers<Call> {
  readonly #active = new Map<string, Peer<Call>>()
  readonly #dormant = new Map<string, Peer<Call>>()

  /** Returns the peers with a connection, a connection attempt or a deadline. */
  active(): IterableIterator<Peer<Call>> {
    return this.#active.values()
  }

  /** Returns all peers, for reading only. */
  all(): Peer<Call>[] {
    return [...this.#active.values(), ...this.#dormant.values()]
  }

  /** Looks up a peer for reading only, without activating it. */
  find(name: string): Peer<Call> | undefined {
    return this.#active.get(name) ?? this.#dormant.get(name)
  }

  /**
   * Returns a peer for modification, creating or activating it. Call {@link settle} afterwards if it may have become
   * dormant.
   */
  get(name: string): Peer<Call> {
    let peer = this.#active.get(name)
    if (peer !== undefined) return peer
    peer = this.#dormant.get(name) ?? new Peer(name)
    this.#dormant.delete(name)
    this.#active.set(name, peer)
    return peer
  }

  /** Moves a peer to the dormant table if it has no pending work. */
  settle(peer: Peer<Call>): void {
    if (!peer.isDormant || !this.#active.delete(peer.name)) return
    peer.session.trim()
    this.#dormant.set(peer.name, peer)
    if (this.#dormant.size > MAX_DORMANT_PEERS) this.#dormant.delete(this.#dormant.keys().next().value!)
  }
}
