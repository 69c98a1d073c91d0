/** Server-sent events: responses that are bounded in number and paced by their reader, and a log from which a reader can resume. */
import { whenAborted } from '@hearsay/runtime'
import type { AdminSystem } from '../system.ts'
import { ProblemError } from './requests.ts'

/** Maximum number of open event streams, across all routes. */
export const MAX_STREAMS = 64
/** Interval between heartbeat comments on an event stream. They detect dead connections and stop proxies from closing idle ones. */
export const HEARTBEAT_MS = 15_000
/** A stream is closed when its client reads nothing for this many heartbeats while events are pending. The client can reconnect and resume. */
export const MAX_MISSED_HEARTBEATS = 4

/** One event of a stream. */
export interface ServerEvent {
  readonly event: string
  readonly id?: string
  readonly data: unknown
}

/** Makes the events of one stream. */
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
   * A response that sends events until either side ends. The next event is taken only when the reader has room for it. Throws a
   * {@link ProblemError} beyond {@link MAX_STREAMS}.
   */
  respond(request: Request, events: Events): Response {
    if (this.#closed) throw new ProblemError('not-started', 'the node is leaving')
    if (this.#open.size >= MAX_STREAMS)
      throw new ProblemError(
        'too-many-streams',
        `the limit of ${MAX_STREAMS} open event streams is reached; close one and retry`,
      )
    // The body of a HEAD is never read, so its stream would never end.
    if (request.method === 'HEAD') return new Response(null, { headers })
    const stop = new AbortController()
    this.#open.add(stop)
    whenAborted(stop.signal, () => this.#open.delete(stop))
    return new Response(this.#body(events, stop), { headers })
  }

  /** Ends every stream and refuses new ones. */
  close(): void {
    this.#closed = true
    for (const stop of [...this.#open]) stop.abort()
  }

  /** Holds one event at a time. Others wait where they come from, which has its own bound. */
  #body(source: Events, stop: AbortController): ReadableStream<Uint8Array> {
    const events = source(stop.signal)[Symbol.asyncIterator]()
    let missed = 0
    const start = (controller: ReadableStreamDefaultController<Uint8Array>): void => {
      controller.enqueue(bytes('retry: 2000\n\n'))
      const stopHeartbeats = this.#system.every(HEARTBEAT_MS, () => {
        // A slow reader gets events, not heartbeats.
        if ((controller.desiredSize ?? 0) > 0) controller.enqueue(bytes(': alive\n\n'))
        else if (++missed >= MAX_MISSED_HEARTBEATS) stop.abort()
      })
      whenAborted(stop.signal, () => {
        stopHeartbeats()
        void events.return?.(undefined)
        // Throws when the reader has closed the stream already.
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

/** An event that goes to many readers is encoded once. */
const encodings = new WeakMap<ServerEvent, Uint8Array>()

function encoded(event: ServerEvent): Uint8Array {
  const { event: name, id, data } = event
  const idLine = id === undefined ? '' : `id: ${id}\n`
  // JSON has no line ends of its own, so one `data` line is enough.
  const made = encodings.get(event) ?? bytes(`event: ${name}\n${idLine}data: ${JSON.stringify(data)}\n\n`)
  encodings.set(event, made)
  return made
}

/** Number of events buffered for clients that are slow or resume a stream. */
export const MAX_KEPT_EVENTS = 1024

/** The event that replaces events that are no longer kept. */
export const LOST = 'lost'

/**
 * The last events, shared by all readers: a slow reader costs only its position. The event streams of `@hearsay/runtime` have a queue for each
 * reader, and cannot resume.
 */
export class EventLog {
  readonly #maxKept: number
  #kept: ServerEvent[] = []
  /** The number of all events so far. */
  #end = 0
  /** Wakes the readers that have read everything. */
  readonly #waiting = new Set<() => void>()

  constructor(maxKept: number = MAX_KEPT_EVENTS) {
    this.#maxKept = maxKept
  }

  /** The kept events, oldest first. */
  get kept(): readonly ServerEvent[] {
    return this.#kept
  }

  /** Adds an event. With `bootId` it gets an ID, and a reader can resume after it. */
  append(event: string, data: unknown, bootId?: string): void {
    this.#end++
    this.#kept.push(bootId === undefined ? { event, data } : { event, id: `${bootId}-${this.#end}`, data })
    // Removing half at a time keeps the cost of adding constant.
    if (this.#kept.length >= 2 * this.#maxKept) this.#kept = this.#kept.slice(-this.#maxKept)
    for (const wake of this.#waiting) wake()
    this.#waiting.clear()
  }

  /**
   * Events from this call on, or after the one with an ID. One event {@link LOST} replaces those that are no longer kept, with their `count`;
   * `null` when the ID is of another start of the node, so that their number is unknown.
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
      } else
        await new Promise<void>((resolve) => {
          wake = resolve
          this.#waiting.add(resolve)
        })
    }
    this.#waiting.delete(wake)
  }
}

/** How many events there were up to the one with this ID; `undefined` if the ID is of another start, or invalid. */
function positionOf(bootId: string, id: string, end: number): number | undefined {
  const position = id.startsWith(`${bootId}-`) ? id.slice(bootId.length + 1) : ''
  return /^\d{1,15}$/.test(position) && Number(position) <= end ? Number(position) : undefined
}
