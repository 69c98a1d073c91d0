/**
 * The flow control of one direction of a stream. Credits work over every transport, and let a member always read its
 * connections, so that a slow reader still learns at once that its stream is cut.
 */
import { Fifo } from '@hearsay/runtime/internal'
import { MAX_STREAM_RECORD_BYTES } from '../wire/stream-records.ts'

/** Both ends assume it, so it cannot come from the budget. The limit of streams bounds its sum. */
const INITIAL_WINDOW_BYTES = 128 * 1024
/** The unread data of one stream, above which its writer waits. A stream starts with 128 KiB, like a TCP window. */
export const MAX_STREAM_WINDOW_BYTES = 4 * 1024 * 1024
/** The unread data of all streams of a member together, beyond the first 128 KiB of each. @limit */
export const MAX_SHARED_WINDOW_BYTES = 64 * 1024 * 1024
/** A window grows to at most this part of the free budget, so that stalled streams leave some for the others. */
const SHARE_OF_FREE = 1 / 8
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

/** What one window has taken from the budget. */
interface Loan {
  bytes: number
}

/** The memory from which the receive windows of one member grow. */
export class WindowBudget {
  #freeBytes = MAX_SHARED_WINDOW_BYTES
  /** An application can drop a stream whose connection has closed without reading or destroying it. */
  readonly #dropped = new FinalizationRegistry<Loan>((loan) => this.resize(loan, 0))

  /** The most that one window should have taken. */
  get shareBytes(): number {
    return Math.min(Math.floor(this.#freeBytes * SHARE_OF_FREE), MAX_STREAM_WINDOW_BYTES - INITIAL_WINDOW_BYTES)
  }

  newLoan(window: ReceiveWindow): Loan {
    const loan = { bytes: 0 }
    this.#dropped.register(window, loan)
    return loan
  }

  resize(loan: Loan, bytes: number): void {
    this.#freeBytes += loan.bytes - bytes
    loan.bytes = bytes
  }
}

/** The records that the application has not read. */
export class ReceiveWindow {
  // Invariant: `#credit`, `#readCost` and the cost of `#unread` add up to `#size`.
  readonly #unread = new Fifo<{ readonly bytes: Uint8Array; readonly cost: number }>()
  readonly #budget: WindowBudget
  #loan: Loan | undefined
  #credit = INITIAL_WINDOW_BYTES
  #readCost = 0
  #isClosed = false

  constructor(budget: WindowBudget) {
    this.#budget = budget
  }

  get #size(): number {
    return INITIAL_WINDOW_BYTES + (this.#loan?.bytes ?? 0)
  }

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

  /**
   * Returns the credit that is due to the sender, or 0. The window grows only while the reader keeps up. Credit cannot
   * be revoked, so a window above its share shrinks by what has been read.
   */
  takeCredit(): number {
    if (this.#isClosed || this.#readCost < this.#size / 4) return 0
    this.#loan ??= this.#budget.newLoan(this)
    const loan = this.#loan
    const belowShare = this.#budget.shareBytes - loan.bytes
    const growth = Math.max(-this.#readCost, Math.min(belowShare, this.isEmpty ? this.#readCost : 0))
    const credit = this.#readCost + growth
    this.#budget.resize(loan, loan.bytes + growth)
    this.#credit += credit
    this.#readCost = 0
    return credit
  }

  /** Discards what is unread, and returns the window's memory to the budget. */
  close(): void {
    this.#isClosed = true
    while (!this.isEmpty) this.#unread.shift()
    if (this.#loan) this.#budget.resize(this.#loan, 0)
  }
}
