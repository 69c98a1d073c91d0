/** The queue of received pairs that wait to be merged. */
import { Fifo } from '@hearsay/runtime'
import type { KvPair } from './replication/codec.ts'
import type { ChangeSource, PairChannel } from './replication/inputs-effects.ts'

/** What arrived between two calls of `Receiver.idle`, or since the last one. */
export interface Arrivals {
  /** Pairs and states that are not merged yet. */
  waitingCount: number
  /** Called when these and all earlier arrivals are merged. */
  whenMerged: (() => void) | undefined
}

/** Default number of broadcasts per key that may wait to be merged: dskit's `processed-messages-queue-size`. */
export const DEFAULT_INBOX_PAIRS_PER_KEY = 1024

/** Maximum total size of the pairs waiting to be merged, across all keys: four full states of the maximum size. */
export const MAX_INBOX_BYTES = 256 * 1024 * 1024

/** Counted for each waiting pair besides its bytes, so that there is a bound for tiny pairs, too. */
const PAIR_OVERHEAD_BYTES = 64

/** A pair that waits to be merged. */
export interface QueuedPair {
  readonly pair: KvPair
  readonly channel: PairChannel
  readonly source?: ChangeSource
  /** The sender, if the pair is certainly its own state. */
  readonly member: string | undefined
  /** The broadcast that the pair was decoded from. */
  readonly message?: Uint8Array | undefined
  /** The hash of `message`, if it was computed on arrival. */
  digest?: number | undefined
  /** The pair has only a key, to which the deletion log is applied. */
  readonly appliesLog?: true
  /** Only for the `Receiver`. */
  readonly arrivals?: Arrivals
  /** Of a pair that came over a connection. It gets whether all of the pair is stored. */
  readonly onDone?: ((isTaken: boolean) => void) | undefined
}

/**
 * Pairs that wait to be merged. Those of one key stay in order; keys take turns, so that a busy one does not hold up the others. Each
 * pair that was taken is released when it is merged: until then no other of its key is taken.
 */
export class PairQueue {
  readonly #maxPairsPerKey: number
  readonly #maxBytes: number
  /** The first pair of each key, in turn. */
  #turns = new Fifo<QueuedPair>()
  /** The keys with a pair that is not released, each with the pairs after that one. Most have none. */
  readonly #byKey = new Map<string, Fifo<QueuedPair> | undefined>()
  /** The keys whose first pair is being merged in steps, and so no longer waits. */
  readonly #held = new Set<string>()
  #size = 0
  #bytes = 0

  constructor(maxPairsPerKey: number = DEFAULT_INBOX_PAIRS_PER_KEY, maxBytes: number = MAX_INBOX_BYTES) {
    this.#maxPairsPerKey = maxPairsPerKey
    this.#maxBytes = maxBytes
  }

  /** Pairs that are not released yet. */
  get size(): number {
    return this.#size
  }

  /** Their bytes, with {@link PAIR_OVERHEAD_BYTES} for each. */
  get bytes(): number {
    return this.#bytes
  }

  /**
   * Adds a pair. False: there is no room. A full state has each key once, and who sends over a connection waits until much is merged, so for
   * these pairs only the bytes are bounded.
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

  /** The next pair of the key whose turn it is. */
  take(): QueuedPair | undefined {
    return this.#turns.shift()
  }

  /** The pair that was just taken will be released later. */
  hold({ pair: { key } }: QueuedPair): void {
    this.#held.add(key)
  }

  /** A pair is merged: the next of its key can be taken. */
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
}

const sizeOf = ({ pair, message }: QueuedPair): number =>
  (message ?? pair.value).length + 2 * pair.key.length + PAIR_OVERHEAD_BYTES
