/** The state machine's deadlines: the next expiry of each kind, and heaps for kinds with many entries. */
import { Heap, type HeapNode } from '@hearsay/runtime/internal'

/** The kinds of deadlines. Deadlines that expire at the same time fire in this order. */
export const deadlineOrder = {
  'probe-deadline': 0,
  suspicion: 1,
  relay: 2,
  'nack-settle': 3,
  'probe-direct': 4,
  'address-change': 5,
  'previous-address': 6,
  'suspect-probe': 7,
  api: 8,
  gossip: 9,
  'probe-tick': 10,
  'push-pull': 11,
  reap: 12,
  rejoin: 13,
  'catch-up': 14,
  'clusters-meet': 15,
  'leave-notice': 16,
  'probe-sweep': 17,
} as const

/** What a deadline is for. */
export type DeadlineReason = keyof typeof deadlineOrder

/** The numeric ID of a deadline kind. */
export type DeadlineKind = (typeof deadlineOrder)[DeadlineReason]

/** A deadline in monotonic milliseconds, and its purpose. */
export interface Deadline {
  readonly at: number
  readonly reason: DeadlineReason
}

/**
 * Returns whether this deadline treats a missing response as a failure. If so, all pending input must be read before it
 * fires.
 */
export const isVerdict = (reason: DeadlineReason): boolean =>
  reason === 'probe-deadline' ||
  reason === 'suspicion' ||
  reason === 'probe-direct' ||
  reason === 'probe-sweep' ||
  reason === 'address-change' ||
  reason === 'previous-address'

/** The time of a deadline that is not set. */
export const NEVER = Number.POSITIVE_INFINITY
const reasons = Object.keys(deadlineOrder) as DeadlineReason[]

/**
 * All deadlines of a state machine. Each component updates its own deadline when it changes, so none has to be polled.
 */
export class Deadlines {
  readonly #times = reasons.map(() => NEVER)
  #isNextKnown = true
  // Invariant: while `#isNextKnown`, `#next` is the earliest of `#times`.
  #next: Deadline | undefined

  /** Sets the deadline of one kind. Pass {@link NEVER} to clear it. */
  set(kind: DeadlineKind, at: number): void {
    if (this.#times[kind] === at) return
    this.#times[kind] = at
    this.#isNextKnown = false
  }

  at(kind: DeadlineKind): number {
    return this.#times[kind]!
  }

  get next(): Deadline | undefined {
    if (!this.#isNextKnown) this.#findNext()
    return this.#next
  }

  #findNext(): void {
    this.#isNextKnown = true
    const times = this.#times
    let first = 0
    for (let kind = 1; kind < times.length; kind++) if (times[kind]! < times[first]!) first = kind
    this.#next = times[first] === NEVER ? undefined : { at: times[first]!, reason: reasons[first]! }
  }
}

/** An entry of a {@link DeadlineHeap}. While the entry is in a heap, only the heap may modify it. */
export interface Timed {
  /** Expiry time in monotonic milliseconds. */
  at: number
  /** The entry's place in a heap, or `undefined` if it is not in one. */
  heapNode: HeapNode<Timed> | undefined
}

/** The entries of one kind of deadline, by time. Entries with equal times are removed in insertion order. */
export class DeadlineHeap<Entry extends Timed> {
  readonly #heap = new Heap<Timed>()
  // Invariant: the deadline of this kind is that of the first entry.
  readonly #deadlines: Deadlines | undefined
  readonly #kind: DeadlineKind
  #nextOrder = 0

  /** If `deadlines` is given, the heap keeps the deadline of `kind` equal to the time of its first entry. */
  constructor(deadlines?: Deadlines, kind: DeadlineKind = 0) {
    this.#deadlines = deadlines
    this.#kind = kind
  }

  get size(): number {
    return this.#heap.size
  }

  /** When the first entry is due; {@link NEVER} when there is none. */
  get nextAt(): number {
    return this.#heap.firstAt
  }

  get first(): Entry | undefined {
    return this.#heap.first as Entry | undefined
  }

  /** Adds an entry, which must not be in any heap. */
  add(entry: Entry): void {
    entry.heapNode = this.#heap.add(entry, entry.at, this.#nextOrder++)
    this.#changed()
  }

  /** Changes an entry's time. Does nothing if the entry is not in a heap. */
  move(entry: Entry, at: number): void {
    if (entry.heapNode === undefined || entry.at === at) return
    entry.at = at
    this.#heap.move(entry.heapNode, at)
    this.#changed()
  }

  /** Removes an entry. Does nothing if the entry is not in a heap. */
  remove(entry: Entry): void {
    if (entry.heapNode === undefined) return
    this.#heap.remove(entry.heapNode)
    entry.heapNode = undefined
    this.#changed()
  }

  /** Removes and returns the first entry. */
  shift(): Entry | undefined {
    const entry = this.first
    if (entry) this.remove(entry)
    return entry
  }

  clear(): void {
    for (const entry of this.#heap.clear()) entry.heapNode = undefined
    this.#changed()
  }

  #changed(): void {
    this.#deadlines?.set(this.#kind, this.nextAt)
  }
}
