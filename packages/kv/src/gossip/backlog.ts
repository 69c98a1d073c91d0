/** Buffers changes while the gossip queue is full. */
import { invariant, OrderedMap, sumOf } from '@hearsay/runtime/internal'
import type { KvBroadcastEnd, QueuedBroadcast } from '../types/delegate.ts'

/**
 * Maximum number of changes waiting for the gossip queue. Beyond it the oldest are dropped; push/pull delivers them.
 */
export const MAX_WAITING_CHANGES = 262_144
/** Maximum total size of the changes waiting for the gossip queue. */
export const MAX_WAITING_CHANGE_BYTES = 32 * 1024 * 1024
/** Every Nth dequeue takes the oldest change instead of the newest, to prevent starvation. */
const TURNS = 8

interface Waiting {
  readonly item: QueuedBroadcast
  /** The number of calls of {@link Backlog.resetNewBytes} before the change was added. */
  readonly generation: number
}

/**
 * A queue that mostly dequeues the newest change, so that old changes do not delay new ones, and periodically the
 * oldest, so that none starves. A change supersedes a queued change to the same parts of the same key.
 */
export class Backlog {
  // Invariants: `#bytes` is the size of the changes, and `#newBytes` that of the local ones of this generation. Only a
  // single change may exceed MAX_WAITING_CHANGE_BYTES.
  readonly #byName = new OrderedMap<string, Waiting>()
  #bytes = 0
  #turn = 0
  #generation = 0
  #newBytes = 0

  /** Bytes of queued local changes that were added since the last call of {@link resetNewBytes}. */
  get newBytes(): number {
    return this.#newBytes
  }

  /** Resets {@link newBytes}, so that the changes queued so far no longer count as new. */
  resetNewBytes(): void {
    this.#generation++
    this.#newBytes = 0
  }

  add(item: QueuedBroadcast): void {
    const name = JSON.stringify([item.class, item.key, ...item.names])
    const older = this.#remove(name)
    this.#byName.set(name, { item, generation: this.#generation })
    this.#bytes += item.payload.length
    if (item.class === 'local') this.#newBytes += item.payload.length
    older?.onFinished('superseded')
    while (this.#byName.size > MAX_WAITING_CHANGES || (this.#bytes > MAX_WAITING_CHANGE_BYTES && this.#byName.size > 1))
      this.#removeOldest()?.onFinished('pruned')
  }

  /** Removes and returns the next change to gossip. */
  next(): QueuedBroadcast | undefined {
    if (this.#byName.size === 0) return undefined
    this.#turn = (this.#turn + 1) % TURNS
    return this.#turn === 0 ? this.#removeOldest() : this.#remove(this.#byName.newest![0])
  }

  /** Removes all changes, and finishes each with the given reason. */
  clear(end: KvBroadcastEnd): void {
    for (let item = this.#removeOldest(); item; item = this.#removeOldest()) item.onFinished(end)
  }

  /** @internal Returns the totals, for the checks of the owner. */
  assertInvariants(): { readonly count: number; readonly bytes: number } {
    const waiting = Array.from(this.#byName, ([, each]) => each)
    const bytesOf = (some: readonly Waiting[]): number => sumOf(some, ({ item }) => item.payload.length)
    const fresh = waiting.filter(({ item, generation }) => item.class === 'local' && generation === this.#generation)
    invariant(this.#bytes === bytesOf(waiting), '#bytes is the size of the backlog')
    invariant(this.#newBytes === bytesOf(fresh), '#newBytes is the size of the new local changes')
    invariant(this.#bytes <= MAX_WAITING_CHANGE_BYTES || waiting.length === 1, '#bytes is within its limit')
    return { count: waiting.length, bytes: this.#bytes }
  }

  #removeOldest(): QueuedBroadcast | undefined {
    return this.#byName.oldest && this.#remove(this.#byName.oldest[0])
  }

  #remove(name: string): QueuedBroadcast | undefined {
    const waiting = this.#byName.get(name)
    if (waiting === undefined) return undefined
    const { item, generation } = waiting
    this.#byName.delete(name)
    this.#bytes -= item.payload.length
    if (item.class === 'local' && generation === this.#generation) this.#newBytes -= item.payload.length
    return item
  }
}
