/**
 * The order in which one server delivered events to its clients. Servers interleave the events of different senders
 * differently, so a client's last event identifies the missed ones only together with the order of the server that it
 * was connected to.
 */
import { type Cursor, type EventLog, MAX_REMEMBERED_SENDERS } from './event-log.ts'

/** Consecutive events of one sender, up to a sequence number. */
type Run = [sender: string, last: number]

/** A contiguous section of the order in which a server delivered its events. */
export interface OrderUpdate {
  /** The start and end positions of the section in that server's event log. */
  readonly start: number
  readonly end: number
  readonly runs: readonly Run[]
  /** The last sequence number of each sender before `start`. Present only in a complete update. */
  readonly before?: readonly Run[]
}

/** Builds an update with a log's delivery order from a position on, or with the complete order. */
export function updateOf(log: EventLog, position: number | 'complete'): OrderUpdate {
  const start = position === 'complete' ? log.start : position
  const runs: Run[] = []
  for (const { sender, sequence } of log.from(start)) {
    const last = runs.at(-1)
    if (last?.[0] === sender) last[1] = sequence
    else runs.push([sender, sequence])
  }
  return { start, end: log.end, runs, ...(position === 'complete' && { before: [...log.dropped] }) }
}

export class DeliveryOrder {
  readonly #maxRuns: number
  #before: Cursor = new Map()
  #runs: Run[] = []
  /** The end position of the known order, or `undefined` until a complete update has arrived. */
  #end: number | undefined

  constructor(maxRuns: number) {
    this.#maxRuns = maxRuns
  }

  /**
   * Applies an update. One that is not contiguous with the known order is ignored, because its offsets could not be
   * interpreted.
   */
  apply({ start, end, runs, before }: OrderUpdate): void {
    if (this.#end !== undefined && end < this.#end) return
    if (before) {
      this.#before = new Map(before)
      this.#runs = []
    } else if (start !== this.#end) return
    this.#end = end
    for (const run of runs) this.#runs.push(run)
    for (const [sender, last] of this.#runs.splice(0, this.#runs.length - this.#maxRuns)) {
      this.#before.delete(sender)
      this.#before.set(sender, last)
    }
    for (const sender of this.#before.keys()) {
      if (this.#before.size <= MAX_REMEMBERED_SENDERS) break
      this.#before.delete(sender)
    }
  }

  /**
   * Returns the cursor of a client whose last event is the given one, and the runs after it. Returns `undefined` if the
   * event is unknown.
   */
  locate(sender: string, sequence: number): { readonly seen: Cursor; readonly later: readonly Run[] } | undefined {
    const seen = new Map(this.#before)
    if (sequence <= (seen.get(sender) ?? 0)) return undefined
    for (const [index, [runSender, last]] of this.#runs.entries()) {
      if (runSender === sender && sequence <= last)
        return { seen: seen.set(sender, sequence), later: this.#runs.slice(index) }
      seen.set(runSender, last)
    }
    return undefined
  }

  /** Returns the complete delivery order as an update for another server. */
  toUpdate(): OrderUpdate | undefined {
    return this.#end === undefined
      ? undefined
      : { start: 0, end: this.#end, runs: this.#runs, before: [...this.#before] }
  }
}
