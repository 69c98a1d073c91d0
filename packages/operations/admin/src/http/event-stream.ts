/**
 * Server-sent events: a bounded number of streams with backpressure, and an event log from which clients can resume.
 */
import { whenAborted } from '@hearsay/runtime/internal'
import type { AdminSystem } from '../system.ts'
import { EncodedJson } from './json-text.ts'
import { ProblemError } from './requests.ts'

/** Maximum number of open event streams, across all routes. @limit */
export const MAX_STREAMS = 64
/**
 * Interval between heartbeat comments on an event stream. They detect dead connections and stop proxies from closing
 * idle ones.
 */
export const HEARTBEAT_MS = 15_000
/**
 * A stream is closed when its client reads nothing for this many heartbeats while events are pending. The client can
 * reconnect and resume.
 */
export const MAX_MISSED_HEARTBEATS = 4

/** One event of a stream. */
export interface ServerEvent {
  readonly event: string
  readonly id?: string
  /** A plain value, or an {@link EncodedJson} without line breaks. */
  readonly data: unknown
}

/** Produces the events of one stream until `signal` aborts. */
type Events = (signal: AbortSignal) => AsyncIterable<ServerEvent>

/** The open streams of one handler. */
export class EventStreams {
  readonly #system: AdminSystem
  readonly #open = new Set<AbortController>()
  #closed = false

  constructor(system: AdminSystem) {
    this.#system = system
  }

  /**
   * Returns a response that streams events until either side closes it. The next event is pulled only when the client
   * can accept it. Throws a {@link ProblemError} if {@link MAX_STREAMS} streams are already open.
   */
  respond(request: Request, events: Events): Response {
    if (this.#closed) throw new ProblemError('not-started', 'the node is leaving')
    if (this.#open.size >= MAX_STREAMS)
      throw new ProblemError(
        'too-many-streams',
        `the limit of ${MAX_STREAMS} open event streams is reached; close one and retry`,
      )
    // A HEAD response has no body, so a stream opened for it would never be read or closed.
    if (request.method === 'HEAD') return new Response(null, { headers })
    const stop = new AbortController()
    this.#open.add(stop)
    whenAborted(stop.signal, () => this.#open.delete(stop))
    return new Response(this.#body(events, stop), { headers })
  }

  /** Ends every stream and refuses new ones. */
  close(): void {
    this.#closed = true
    this.endAll()
  }

  /** Ends the open streams. Their clients may reconnect. */
  endAll(): void {
    for (const stop of [...this.#open]) stop.abort()
  }

  /** Creates a response body that buffers one event. Further events wait in the source, which has its own limit. */
  #body(source: Events, stop: AbortController): ReadableStream<Uint8Array> {
    const events = source(stop.signal)[Symbol.asyncIterator]()
    let missed = 0
    const start = (controller: ReadableStreamDefaultController<Uint8Array>): void => {
      controller.enqueue(bytes('retry: 2000\n\n'))
      const stopHeartbeats = this.#system.every(HEARTBEAT_MS, () => {
        // Send a heartbeat only if the buffer is empty. Otherwise the client is not reading, which counts as a missed
        // heartbeat.
        if ((controller.desiredSize ?? 0) > 0) controller.enqueue(bytes(': alive\n\n'))
        else if (++missed >= MAX_MISSED_HEARTBEATS) stop.abort()
      })
      whenAborted(stop.signal, () => {
        stopHeartbeats()
        void events.return?.(undefined)
        // `close` throws if the reader has already cancelled the stream.
        try {
          controller.close()
        } catch {}
      })
    }
    const pull = async (controller: ReadableStreamDefaultController<Uint8Array>): Promise<void> => {
      missed = 0
      try {
        const { done, value } = await events.next()
        if (done) stop.abort()
        else if (!stop.signal.aborted) controller.enqueue(encoded(value))
      } catch {
        stop.abort()
      }
    }
    return new ReadableStream({ start, pull, cancel: () => stop.abort() }, { highWaterMark: 1 })
  }
}

const headers = { 'content-type': 'text/event-stream', 'cache-control': 'no-store', 'x-accel-buffering': 'no' }
const encoder = new TextEncoder()
const bytes = (text: string): Uint8Array => encoder.encode(text)

/** Caches encoded events, so that an event for many clients is encoded only once. */
const encodings = new WeakMap<ServerEvent, Uint8Array>()

function encoded(event: ServerEvent): Uint8Array {
  const { event: name, id, data } = event
  const idLine = id === undefined ? '' : `id: ${id}\n`
  if (data instanceof EncodedJson)
    return Buffer.concat([bytes(`event: ${name}\n${idLine}data: `), ...data.chunks, bytes('\n\n')])
  // `JSON.stringify` emits no line breaks, so one `data` line is enough.
  return encodings.getOrInsertComputed(event, () => bytes(`event: ${name}\n${idLine}data: ${JSON.stringify(data)}\n\n`))
}

/** Number of events buffered for clients that are slow or resume a stream. */
export const MAX_KEPT_EVENTS = 1024

/** Name of the event that a client receives in place of events that have been evicted from the log. */
export const LOST = 'lost'

/**
 * A buffer of recent events that all readers share, so that a slow reader costs only its position. The event streams of
 * `@hearsay/runtime` are not used, because they keep a queue per reader and cannot resume.
 */
export class EventLog {
  readonly #maxKept: number
  #kept: ServerEvent[] = []
  /** Total number of events appended so far. */
  #end = 0
  /** Callbacks that wake the readers waiting for a new event. */
  readonly #waiting = new Set<() => void>()

  constructor(maxKept: number = MAX_KEPT_EVENTS) {
    this.#maxKept = maxKept
  }

  /** The buffered events, oldest first. */
  get kept(): readonly ServerEvent[] {
    return this.#kept
  }

  /** Adds an event. With `bootId` it gets an ID, and a reader can resume after it. */
  append(event: string, data: unknown, bootId?: string): void {
    this.#end++
    this.#kept.push(bootId === undefined ? { event, data } : { event, id: `${bootId}-${this.#end}`, data })
    // Trimming half of the buffer at a time keeps appends amortized O(1).
    if (this.#kept.length >= 2 * this.#maxKept) this.#kept = this.#kept.slice(-this.#maxKept)
    for (const wake of this.#waiting) wake()
    this.#waiting.clear()
  }

  /**
   * Yields the events appended after this call, or after the event with `lastEventId`. Evicted events are replaced by
   * one {@link LOST} event with their `count`. The count is `null` if the ID belongs to another run of the node.
   */
  read(signal: AbortSignal, bootId = '', lastEventId: string | null = null): AsyncGenerator<ServerEvent> {
    return this.#follow(lastEventId === null ? this.#end : positionOf(bootId, lastEventId, this.#end), signal)
  }

  async *#follow(start: number | undefined, signal: AbortSignal): AsyncGenerator<ServerEvent> {
    let next = start
    let wake = (): void => {}
    whenAborted(signal, () => wake())
    while (!signal.aborted) {
      const first = this.#end - this.#kept.length
      const event = next === undefined ? undefined : this.#kept[next - first]
      if (next === undefined || next < first) {
        yield { event: LOST, data: { count: next === undefined ? null : first - next } }
        next = this.#end - this.#kept.length
      } else if (event) {
        next++
        yield event
      } else {
        const { promise, resolve } = Promise.withResolvers<void>()
        wake = resolve
        this.#waiting.add(resolve)
        await promise
      }
    }
    this.#waiting.delete(wake)
  }
}

/**
 * Returns the log position after the event with this ID, or `undefined` if the ID is invalid or from another run of the
 * node.
 */
function positionOf(bootId: string, id: string, end: number): number | undefined {
  const position = id.startsWith(`${bootId}-`) ? id.slice(bootId.length + 1) : ''
  return /^\d{1,15}$/.test(position) && Number(position) <= end ? Number(position) : undefined
}
