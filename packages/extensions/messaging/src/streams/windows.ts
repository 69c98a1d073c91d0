/**
 * The flow control of one direction of a stream. Credits work over every transport, and let a member always read its
 * connections, so that a slow reader still learns at once that its stream is cut.
 */
import { Fifo } from '@hearsay/runtime/internal'
import { MAX_STREAM_RECORD_BYTES } from '../wire/stream-records.ts'

const INITIAL_WINDOW_BYTES = 128 * 1024
/** The unread data of one stream, above which its writer waits. A stream starts with 128 KiB, like a TCP window. */
export const MAX_STREAM_WINDOW_BYTES = 4 * 1024 * 1024
/** What a record costs beyond its body, so that the window also bounds the memory of many small ones. */
const RECORD_COST = 256

export class SendWindow {
  #credit = INITIAL_WINDOW_BYTES

  /** Returns how many of `length` bytes may be sent as the next record, and spends their credit. */
  take(length: number): number {
    const allowed = Math.min(length, MAX_STREAM_RECORD_BYTES, this.#credit - RECORD_COST)
    if (allowed <= 0) return 0
    this.#credit -= allowed + RECORD_COST
    return allowed
  }

  grant(credit: number): void {
    this.#credit += credit
  }
}

/** The records that the application has not read. */
export class ReceiveWindow {
  // Invariant: `#credit`, `#readCost` and the cost of `#unread` add up to `#size`.
  readonly #unread = new Fifo<{ readonly bytes: Uint8Array; readonly cost: number }>()
  #size = INITIAL_WINDOW_BYTES
  #credit = INITIAL_WINDOW_BYTES
  #readCost = 0

  get isEmpty(): boolean {
    return this.#unread.first === undefined
  }

  /** Returns false if the sender has exceeded its credit. */
  add(pieces: readonly Uint8Array[], length: number): boolean {
    const cost = length + RECORD_COST
    this.#credit -= cost
    for (const bytes of pieces) this.#unread.push({ bytes, cost: bytes === pieces.at(-1) ? cost : 0 })
    return this.#credit >= 0
  }

  shift(): Uint8Array {
    const { bytes, cost } = this.#unread.shift()!
    this.#readCost += cost
    return bytes
  }

  /** Returns the credit that is due to the sender, or 0. The window grows only while the reader keeps up. */
  takeCredit(): number {
    if (this.#readCost < this.#size / 4) return 0
    const growth = this.isEmpty ? Math.min(this.#readCost, MAX_STREAM_WINDOW_BYTES - this.#size) : 0
    const credit = this.#readCost + growth
    this.#size += growth
    this.#credit += credit
    this.#readCost = 0
    return credit
  }
}
