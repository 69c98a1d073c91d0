/**
 * The recent events of all senders, in the order in which they reached this server. Each sender's sequence numbers are
 * consecutive.
 */
import { type EncodedPacket, sizeOf } from '../codec.ts'
import type { Encoding } from '../payload.ts'

/** Maximum number of senders for which the recovery log tracks the last evicted event. */
export const MAX_REMEMBERED_SENDERS = 4096

/** Estimated memory overhead of an event, excluding its content and its rooms. */
const EVENT_OVERHEAD_BYTES = 400

/** Estimated memory overhead of a room name, excluding its characters. */
const ROOM_OVERHEAD_BYTES = 32

export interface LoggedEvent {
  readonly sender: string
  readonly sequence: number
  readonly nsp: string
  readonly rooms: readonly string[]
  readonly except: readonly string[]
  readonly encoding: Encoding
  readonly parts: EncodedPacket
}

/** The last sequence number of each sender that a client has seen. */
export type Cursor = Map<string, number>

export interface Split {
  readonly missed: readonly LoggedEvent[]
  /** The logged event that precedes the first event that the client missed. */
  readonly last: LoggedEvent | undefined
  /** For each sender, the last event that the client received after the first one that it missed. */
  readonly ahead: Cursor
}

export class EventLog {
  /**
   * For each sender, the last sequence number that is no longer available. The least recently updated sender comes
   * first.
   */
  readonly dropped: Cursor = new Map()
  readonly #last: Cursor = new Map()
  /** The logged events, keyed by position. */
  readonly #events = new Map<number, LoggedEvent>()
  readonly #maxEvents: number
  readonly #maxBytes: number
  #bytes = 0
  #start = 0
  #end = 0

  constructor(maxEvents: number, maxBytes: number) {
    this.#maxEvents = maxEvents
    this.#maxBytes = maxBytes
  }

  /** The position of the oldest event. */
  get start(): number {
    return this.#start
  }

  /** The position that the next event gets. */
  get end(): number {
    return this.#end
  }

  /** Appends an event. Returns false for a duplicate. */
  append(event: LoggedEvent): boolean {
    const { sender, sequence } = event
    const last = this.#last.get(sender)
    if (sequence <= (last ?? 0)) return false
    if (sequence > (last ?? 0) + 1) {
      // No client can be recovered across a gap in the sequence numbers.
      if (last !== undefined) this.clear()
      this.markDropped(sender, sequence - 1)
    }
    this.#last.set(sender, sequence)
    this.#events.set(this.#end++, event)
    this.#bytes += memoryOf(event)
    while (this.#events.size > this.#maxEvents || this.#bytes > this.#maxBytes) this.#dropOldest()
    return true
  }

  /** Records that a sender's events up to a sequence number are unavailable for recovery. */
  markDropped(sender: string, sequence: number): void {
    this.dropped.delete(sender)
    this.dropped.set(sender, sequence)
    this.#last.set(sender, Math.max(sequence, this.#last.get(sender) ?? 0))
    if (this.dropped.size <= MAX_REMEMBERED_SENDERS) return
    const [oldest, lastDropped] = this.dropped.entries().next().value!
    this.dropped.delete(oldest)
    if (this.#last.get(oldest) === lastDropped) this.#last.delete(oldest)
  }

  clear(): void {
    while (this.#events.size > 0) this.#dropOldest()
  }

  has(sender: string, sequence: number): boolean {
    return sequence > (this.dropped.get(sender) ?? 0) && this.hasReceived(sender, sequence)
  }

  hasReceived(sender: string, sequence: number): boolean {
    return sequence <= (this.#last.get(sender) ?? 0)
  }

  /** Returns the logged events, starting at a position. */
  from(position: number): LoggedEvent[] {
    const first = Math.max(position, this.#start)
    return Array.from({ length: this.#end - first }, (_, index) => this.#events.get(first + index)!)
  }

  /** Splits the log at a client's cursor. Returns `undefined` if any event that the client missed has been evicted. */
  split(seen: Cursor): Split | undefined {
    // Checks only the recent senders, because the server that created the cursor may already have evicted the older
    // ones.
    const recent = [...this.dropped].slice(-MAX_REMEMBERED_SENDERS / 2)
    if (recent.some(([sender, sequence]) => sequence > (seen.get(sender) ?? 0))) return undefined
    const missed: LoggedEvent[] = []
    const ahead: Cursor = new Map()
    let last: LoggedEvent | undefined
    for (const event of this.#events.values())
      if (event.sequence > (seen.get(event.sender) ?? 0)) missed.push(event)
      else if (missed.length === 0) last = event
      else ahead.set(event.sender, event.sequence)
    return { missed, last, ahead }
  }

  #dropOldest(): void {
    const event = this.#events.get(this.#start)!
    this.#events.delete(this.#start++)
    this.#bytes -= memoryOf(event)
    this.markDropped(event.sender, event.sequence)
  }
}

export function memoryOf({ parts, rooms, except }: LoggedEvent): number {
  const names = [...rooms, ...except].reduce((sum, room) => sum + String(room).length + ROOM_OVERHEAD_BYTES, 0)
  return EVENT_OVERHEAD_BYTES + names + sizeOf(parts)
}
