/** Buffers changes while the gossip queue is full. */
import type { KvBroadcastEnd, QueuedBroadcast } from '../contract/delegate.ts'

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
  readonly name: string
  /** The number of calls of {@link Backlog.resetNewBytes} before the change was added. */
  readonly generation: number
  /** False once the change has been sent, superseded or dropped. */
  isWaiting: boolean
}

/**
 * A queue that mostly dequeues the newest change, so that old changes do not delay new ones, and periodically the
 * oldest, so that none starves. A change supersedes a queued change to the same parts of the same key.
 */
export class Backlog {
  /** Changes in arrival order, starting at `#first`. Includes removed changes until the next compaction. */
  #all: Waiting[] = []
  #first = 0
  readonly #byName = new Map<string, Waiting>()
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
    const waiting = { item, name, generation: this.#generation, isWaiting: true }
    const older = this.#byName.get(name)
    if (older) this.#remove(older)
    this.#byName.set(name, waiting)
    this.#all.push(waiting)
    this.#bytes += item.payload.length
    if (item.class === 'local') this.#newBytes += item.payload.length
    older?.item.onFinished('superseded')
    while (this.#byName.size > MAX_WAITING_CHANGES || (this.#bytes > MAX_WAITING_CHANGE_BYTES && this.#byName.size > 1))
      this.#oldest()?.onFinished('pruned')
    if (this.#all.length > 2 * this.#byName.size + 1024) {
      this.#all = this.#all.filter(({ isWaiting }) => isWaiting)
      this.#first = 0
    }
  }

  /** Removes and returns the next change to gossip. */
  next(): QueuedBroadcast | undefined {
    if (this.#byName.size === 0) return undefined
    this.#turn = (this.#turn + 1) % TURNS
    return this.#turn === 0 ? this.#oldest() : this.#newest()
  }

  /** Removes all changes, and finishes each with the given reason. */
  clear(end: KvBroadcastEnd): void {
    for (let item = this.#oldest(); item; item = this.#oldest()) item.onFinished(end)
  }

  #newest(): QueuedBroadcast | undefined {
    while (this.#all.length > this.#first) {
      const last = this.#all.pop()!
      if (last.isWaiting) return this.#remove(last)
    }
    return undefined
  }

  #oldest(): QueuedBroadcast | undefined {
    while (this.#all.length > this.#first) {
      const first = this.#all[this.#first++]!
      if (first.isWaiting) return this.#remove(first)
    }
    return undefined
  }

  #remove(waiting: Waiting): QueuedBroadcast {
    const { item, name } = waiting
    waiting.isWaiting = false
    this.#byName.delete(name)
    this.#bytes -= item.payload.length
    if (item.class === 'local' && waiting.generation === this.#generation) this.#newBytes -= item.payload.length
    if (this.#byName.size === 0) {
      this.#all = []
      this.#first = 0
    }
    return item
  }
}
