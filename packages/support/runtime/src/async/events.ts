/** Delivers events to the application, through listeners or through streams with bounded buffers. */
import { whenAborted } from './cancellation.ts'

/** Default number of events buffered for a slow reader. @limit */
export const MAX_WAITING_EVENTS = 4096

/** Buffers events for a reader. It may store them in a more compact form than the one that is read. */
export interface EventBuffer<T, Pushed = T> {
  /**
   * Adds an event or coalesces it with a buffered one. Returns false if the buffer was full and an event was dropped.
   */
  push(event: Pushed): boolean
  /** Removes and returns the next event, or `undefined` if the buffer is empty. */
  shift(): T | undefined
}

/** Options of an {@link EventStream}. */
export interface EventStreamOptions<T, Pushed = T> {
  /** Ends the stream when it aborts. */
  readonly signal?: AbortSignal | undefined
  /**
   * Further signals that end the stream. Prefer this to `AbortSignal.any`, with which a long-lived signal retains
   * memory for every stream.
   */
  readonly signals?: readonly (AbortSignal | undefined)[] | undefined
  /**
   * Returns the current buffer capacity. Above it, the oldest events are dropped. Default {@link MAX_WAITING_EVENTS}.
   */
  readonly capacity?: (() => number) | undefined
  /** Replaces the default buffer, which drops the oldest events. */
  readonly buffer?: EventBuffer<T, Pushed> | undefined
  /** Called once when the stream ends, unless its signal was already aborted at creation. */
  readonly onEnd?: (() => void) | undefined
  /** Called for each event dropped because the reader was too slow. */
  readonly onLost?: (() => void) | undefined
  /** Whether buffered events remain readable after the stream ends. Default true. */
  readonly keepsWaiting?: boolean | undefined
}

/** An async iterator of events for a single reader, with a bounded buffer. */
export class EventStream<T, Pushed = T> implements AsyncIterableIterator<T> {
  readonly #buffer: EventBuffer<T, Pushed>
  readonly #options: EventStreamOptions<T, Pushed>
  readonly #waiting: WaitingCall<T>[] = []
  readonly #stopListening: readonly (() => void)[] = []
  #ended = false
  #failure: Error | undefined
  #lostCount = 0

  constructor(options: EventStreamOptions<T, Pushed> = {}) {
    const { signal, signals = [], buffer, capacity } = options
    this.#options = options
    this.#buffer =
      buffer ?? (new NewestEvents<unknown>(capacity ?? (() => MAX_WAITING_EVENTS)) as EventBuffer<T, Pushed>)
    const all = [signal, ...signals].filter((each) => each !== undefined)
    if (all.some(({ aborted }) => aborted)) this.#ended = true
    else this.#stopListening = all.map((each) => whenAborted(each, () => this.end()))
  }

  /** Number of events dropped because the reader was too slow. */
  get lostCount(): number {
    return this.#lostCount
  }

  push(event: Pushed): void {
    if (this.#ended) return
    if (!this.#buffer.push(event)) {
      this.#lostCount++
      this.#options.onLost?.()
    }
    const next = this.#waiting.length > 0 ? this.#buffer.shift() : undefined
    if (next !== undefined) this.#waiting.shift()!.resolve({ value: next, done: false })
  }

  /** Ends the stream. Later events are ignored. */
  end(): void {
    if (this.#ended) return
    this.#ended = true
    for (const stop of this.#stopListening) stop()
    for (const { resolve } of this.#waiting.splice(0)) resolve({ value: undefined, done: true })
    this.#options.onEnd?.()
  }

  /** @internal Ends the stream with an error. A pending call of `next` rejects with it, or else the next one. */
  fail(error: Error): void {
    const waiting = this.#waiting.shift()
    if (waiting) waiting.resolve(Promise.reject(error))
    else if (!this.#ended) this.#failure = error
    this.end()
  }

  /**
   * Returns the iterator to give to the consumer. The stream ends when this iterator is garbage-collected, so the
   * producer must not hold a reference to it.
   */
  reader(): AsyncIterableIterator<T> {
    const reader = new Reader(this)
    if (!this.#ended) droppedReaders.register(reader, new WeakRef(this))
    return reader
  }

  /** Returns the next event. `reader` is kept from being garbage-collected until the promise settles. */
  next(reader?: unknown): Promise<IteratorResult<T>> {
    const failure = this.#failure
    this.#failure = undefined
    if (failure) return Promise.reject(failure)
    const event = this.#ended && this.#options.keepsWaiting === false ? undefined : this.#buffer.shift()
    if (event !== undefined) return Promise.resolve({ value: event, done: false })
    if (this.#ended) return Promise.resolve({ value: undefined, done: true })
    return new Promise((resolve) => {
      this.#waiting.push({ resolve, reader })
    })
  }

  return(): Promise<IteratorResult<T>> {
    this.end()
    return Promise.resolve({ value: undefined, done: true })
  }

  [Symbol.asyncIterator](): this {
    return this
  }
}

/** A call of `next` that waits for an event. */
interface WaitingCall<T> {
  readonly resolve: (result: IteratorResult<T> | Promise<never>) => void
  readonly reader: unknown
}

/** Ends a stream when its reader is garbage-collected. */
const droppedReaders = new FinalizationRegistry<WeakRef<{ end(): void }>>((stream) => stream.deref()?.end())

class Reader<T> implements AsyncIterableIterator<T> {
  readonly #stream: EventStream<T, never>

  constructor(stream: EventStream<T, never>) {
    this.#stream = stream
  }

  next(): Promise<IteratorResult<T>> {
    return this.#stream.next(this)
  }

  return(): Promise<IteratorResult<T>> {
    return this.#stream.return()
  }

  [Symbol.asyncIterator](): this {
    return this
  }
}

/** A bounded queue that drops its oldest event when it is full. */
class NewestEvents<T> implements EventBuffer<T> {
  readonly #waiting = new Fifo<T>()
  readonly #capacity: () => number

  constructor(capacity: () => number) {
    this.#capacity = capacity
  }

  push(event: T): boolean {
    this.#waiting.push(event)
    // The capacity is at least 1, because an event for a waiting reader also passes through the buffer.
    if (this.#waiting.length <= Math.max(1, this.#capacity())) return true
    this.#waiting.shift()
    return false
  }

  shift(): T | undefined {
    return this.#waiting.shift()
  }
}

/** The callbacks for one kind of event. */
export class ListenerList<T> {
  /** Copy-on-write list, so that an event reaches exactly the listeners that were registered when it was emitted. */
  #all: readonly ((event: T) => void)[] = []

  get all(): readonly ((event: T) => void)[] {
    return this.#all
  }

  /** Adds a listener, unless it is already registered. */
  add(listener: (event: T) => void): void {
    if (!this.#all.includes(listener)) this.#all = [...this.#all, listener]
  }

  remove(listener: (event: T) => void): void {
    this.#all = this.#all.filter((each) => each !== listener)
  }
}

/** A first-in, first-out queue with constant-time operations, unlike `Array.prototype.shift`. */
export class Fifo<T> {
  #items: T[] = []
  #first = 0

  get length(): number {
    return this.#items.length - this.#first
  }

  /** The oldest item, without removing it, or `undefined` if the queue is empty. */
  get first(): T | undefined {
    return this.#items[this.#first]
  }

  /** Returns a copy of the items, oldest first. */
  toArray(): T[] {
    return this.#items.slice(this.#first)
  }

  push(item: T): void {
    this.#items.push(item)
  }

  /** Removes and returns the oldest item, or `undefined` if the queue is empty. */
  shift(): T | undefined {
    if (this.#first === this.#items.length) return undefined
    const item = this.#items[this.#first]
    this.#items[this.#first++] = undefined as T
    if (this.#first >= 1024 && this.#first * 2 >= this.#items.length) {
      this.#items = this.#items.slice(this.#first)
      this.#first = 0
    }
    return item
  }
}
