/** Changes that wait for the gossip queue while it is full. */
import type { KvBroadcastEnd, QueuedBroadcast } from '../delegate.ts'

/**
 * Maximum number of changes waiting for the gossip queue. Beyond it the oldest are dropped; push/pull delivers them.
 */
export const MAX_WAITING_CHANGES = 262_144
/** Maximum total size of the changes waiting for the gossip queue. */
export const MAX_WAITING_CHANGE_BYTES = 32 * 1024 * 1024
/** Of so many changes in a row the last one is the oldest, the others are the newest. */
const TURNS = 8

interface Waiting {
  readonly item: QueuedBroadcast
  readonly name: string
  /** {@link Backlog.countNewOnes} was called so often before. */
  readonly generation: number
  /** False when it was sent, replaced or dropped. */
  isWaiting: boolean
}

/**
 * Gives out the newest changes first, so that many older ones do not delay them, and the oldest one now and then, so that each gets its turn.
 * A change replaces one of the same parts of the same key.
 */
export class Backlog {
  /** In the order of arrival, from `#first` on, with those that do not wait any more. */
  #all: Waiting[] = []
  #first = 0
  readonly #byName = new Map<string, Waiting>()
  #bytes = 0
  #turn = 0
  #generation = 0
  #newBytes = 0

  /** Bytes of local changes that came since the last call of {@link countNewOnes}, and still wait. */
  get newBytes(): number {
    return this.#newBytes
  }

  /** From now on, no change that waits counts as new. */
  countNewOnes(): void {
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

  /** Removes and returns the change whose turn it is. */
  next(): QueuedBroadcast | undefined {
    if (this.#byName.size === 0) return undefined
    this.#turn = (this.#turn + 1) % TURNS
    return this.#turn === 0 ? this.#oldest() : this.#newest()
  }

  /** Ends all. */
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
