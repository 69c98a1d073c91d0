/** The members that were declared dead, as candidates for reconnection. */
import { OrderedMap } from '@hearsay/runtime/internal'
import { NO_PEER, type PeerIndex, type PeerTable } from '../types/members.ts'

/**
 * Remembers failed members, even after their records are reaped. Members that have rejoined stay listed until
 * `removeOutdated`.
 */
export class FailedContacts {
  readonly #table: PeerTable
  // Invariant: each contact has a saved endpoint or a record, and the failure times ascend.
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
