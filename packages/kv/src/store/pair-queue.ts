/** The queue of received pairs waiting to be merged. */
import { Fifo, invariant, sumOf } from '@hearsay/runtime/internal'
import type { RemotePair } from '../replica/inputs-effects.ts'

/** A group of received key-value pairs and full states, delimited by calls of `Receiver.idle`. */
export interface Arrivals {
  /** Number of pairs and states that have not been merged yet. */
  waitingCount: number
  /** Called when this group of arrivals and all earlier groups have been merged. */
  whenMerged: (() => void) | undefined
}

/** Default number of broadcasts per key that may wait to be merged: dskit's `processed-messages-queue-size`. */
export const DEFAULT_INBOX_PAIRS_PER_KEY = 1024

/**
 * Maximum total size of the pairs waiting to be merged, across all keys. That is four full states of the maximum size.
 * @limit
 */
export const MAX_INBOX_BYTES = 256 * 1024 * 1024

/** Overhead charged for each queued pair, so that the byte limit also bounds the number of tiny pairs. */
const PAIR_OVERHEAD_BYTES = 64

/** A received pair waiting to be merged. */
export interface QueuedPair extends RemotePair {
  /** The hash of `message`, if it was computed on arrival. */
  digest?: number | undefined
  /**
   * Marks a placeholder item that carries no value. It requests that the deletion log be applied to its key, and says
   * whether the values of the log's sender have been merged.
   */
  readonly appliesLog?: 'after-values' | 'alone'
  /** The group of arrivals that the pair belongs to. Used only by `Receiver`. */
  readonly arrivals?: Arrivals
  /** Set for a pair received over a connection. Called with true if the pair was accepted in full. */
  readonly onDone?: ((isAccepted: boolean, position: number) => void) | undefined
  /** The position of such a pair in its batch. */
  readonly position?: number
}

/** How a pair reached this store. `anti-entropy` is the repair that belongs to direct replication. */
export type Route = 'direct' | 'anti-entropy' | 'gossip' | 'push-pull'

export function routeOf({ channel, source, onDone }: QueuedPair): Route {
  const isOverConnection = onDone !== undefined || source === 'routed'
  if (channel === 'full-state') return isOverConnection ? 'anti-entropy' : 'push-pull'
  return isOverConnection ? 'direct' : 'gossip'
}

/**
 * A queue that is FIFO within a key and round-robin across keys, so that a busy key does not delay the others. A
 * dequeued pair must be released after its merge; until then, no other pair of its key is dequeued.
 */
export class PairQueue {
  // Invariants: `#size` and `#bytes` count the unreleased pairs, and `#bytes` is at most `#maxBytes`. Between merges,
  // each key of `#byKey` is either once in `#turns` or in `#held`.
  readonly #maxPairsPerKey: number
  readonly #maxBytes: number
  /** The first pair of each key, in round-robin order. */
  #turns = new Fifo<QueuedPair>()
  /** For each key with a pair that is next in line or being merged, the pairs queued behind it. Most keys have none. */
  readonly #byKey = new Map<string, Fifo<QueuedPair> | undefined>()
  /** Keys whose first pair is being merged incrementally. That pair does not count toward the per-key queue limit. */
  readonly #held = new Set<string>()
  #size = 0
  #bytes = 0

  constructor(maxPairsPerKey: number = DEFAULT_INBOX_PAIRS_PER_KEY, maxBytes: number = MAX_INBOX_BYTES) {
    this.#maxPairsPerKey = maxPairsPerKey
    this.#maxBytes = maxBytes
  }

  /** Number of pairs that have not been released. */
  get size(): number {
    return this.#size
  }

  /** Total size of the unreleased pairs, including {@link PAIR_OVERHEAD_BYTES} for each. */
  get bytes(): number {
    return this.#bytes
  }

  /**
   * Adds a pair, or returns false if the queue is full. The per-key limit applies only to gossip: a full state contains
   * each key once, and senders on connections are subject to backpressure.
   */
  push(item: QueuedPair): boolean {
    const bytes = sizeOf(item)
    if (this.#bytes + bytes > this.#maxBytes) return false
    const { key } = item.pair
    if (this.#byKey.has(key)) {
      const later = this.#byKey.get(key) ?? new Fifo<QueuedPair>()
      const waitingCount = later.length + (this.#held.has(key) ? 0 : 1)
      if (item.channel === 'broadcast' && !item.onDone && waitingCount >= this.#maxPairsPerKey) return false
      later.push(item)
      this.#byKey.set(key, later)
    } else {
      this.#byKey.set(key, undefined)
      this.#turns.push(item)
    }
    this.#size++
    this.#bytes += bytes
    return true
  }

  /** Dequeues the next pair in round-robin order. */
  take(): QueuedPair | undefined {
    return this.#turns.shift()
  }

  /** Marks a dequeued pair as being merged in steps, to be released later. */
  hold({ pair: { key } }: QueuedPair): void {
    this.#held.add(key)
  }

  /** Releases a merged pair, so that the next pair of its key can be dequeued. */
  release(item: QueuedPair): void {
    const { key } = item.pair
    const next = this.#byKey.get(key)?.shift()
    this.#held.delete(key)
    if (next) this.#turns.push(next)
    else this.#byKey.delete(key)
    this.#size--
    this.#bytes -= sizeOf(item)
  }

  clear(): void {
    this.#turns = new Fifo()
    this.#byKey.clear()
    this.#held.clear()
    this.#size = 0
    this.#bytes = 0
  }

  /** @internal */
  assertInvariants(): void {
    const turns = this.#turns.toArray()
    const later = [...this.#byKey.values()].flatMap((each) => each?.toArray() ?? [])
    invariant(this.#size === this.#byKey.size + later.length, '#size counts the unreleased pairs')
    invariant(this.#byKey.size === turns.length + this.#held.size, 'each key has a turn or is held')
    const queuedBytes = sumOf([...turns, ...later], sizeOf)
    invariant(
      this.#held.size === 0 ? this.#bytes === queuedBytes : this.#bytes > queuedBytes,
      '#bytes matches the pairs',
    )
    invariant(this.#bytes <= this.#maxBytes, '#bytes is within its limit')
  }
}

const sizeOf = ({ pair, message }: QueuedPair): number =>
  (message ?? pair.value).length + 2 * pair.key.length + PAIR_OVERHEAD_BYTES
