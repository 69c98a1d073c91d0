/** The records of all members. */
import { Peer } from './peer.ts'

/** Records kept for disconnected members, to recognize retransmissions and returning members. The oldest is evicted first. */
export const MAX_DORMANT_PEERS = 2048

export class Peers<Call> {
  readonly #active = new Map<string, Peer<Call>>()
  readonly #dormant = new Map<string, Peer<Call>>()

  /** Those with a connection, an attempt to open one, or a deadline. */
  active(): IterableIterator<Peer<Call>> {
    return this.#active.values()
  }

  /** For reading. */
  all(): Peer<Call>[] {
    return [...this.#active.values(), ...this.#dormant.values()]
  }

  /** For reading. */
  find(name: string): Peer<Call> | undefined {
    return this.#active.get(name) ?? this.#dormant.get(name)
  }

  /** For changing. If the change may leave the record dormant, {@link settle} has to follow. */
  get(name: string): Peer<Call> {
    let peer = this.#active.get(name)
    if (peer !== undefined) return peer
    peer = this.#dormant.get(name) ?? new Peer(name)
    this.#dormant.delete(name)
    this.#active.set(name, peer)
    return peer
  }

  /** Sets a record aside if it waits for nothing. */
  settle(peer: Peer<Call>): void {
    if (!peer.isDormant || !this.#active.delete(peer.name)) return
    this.#dormant.set(peer.name, peer)
    if (this.#dormant.size > MAX_DORMANT_PEERS) this.#dormant.delete(this.#dormant.keys().next().value!)
  }
}
