/** Sends members the whole values that comparisons have found to differ, with one message in flight per member. */
import type { KvSystem } from '../contract/system.ts'
import { encodeFullState } from '../replica/codec.ts'
import type { Entry } from '../replica/entry.ts'
import type { Counters } from '../telemetry/metrics.ts'
import { encodeBatch, FIRST_REPAIR_RECEIPT, MAX_PAIR_BYTES, type ReceiptMessage } from './messages.ts'

/** Maximum bytes of values in one anti-entropy message, unless a single value is larger. */
const MAX_MESSAGE_BYTES = 64 * 1024
/** Time after which the receipt of an acknowledged message counts as lost, since the member may have restarted. */
const RECEIPT_TIMEOUT_MS = 2000

interface Options {
  readonly system: Pick<KvSystem, 'now'>
  readonly counters: Counters
  readonly receiptOffset: number
  readonly post: (member: string, payload: Uint8Array, onEnd: (isAcknowledged: boolean) => void) => void
  /** Called when a member has acknowledged its repairs after {@link Repairs.complete}. */
  readonly onComplete: (member: string) => void
  /** Called when a member has rejected a value, or one could not be sent. */
  readonly onMissed: (member: string) => void
  /** Called when a message or its receipt was lost. The remaining values are dropped. */
  readonly onFailed: (member: string) => void
  /** Called when a message was lost that no repair waits for any more. */
  readonly onLateFailure: (member: string) => void
  readonly onOversized: (member: string) => void
}

interface Repair {
  /** The values still to be sent. */
  entries: Entry[]
  /** Whether the member has the whole store once it has acknowledged these values. */
  isLast: boolean
  /** The message in flight. Its receipt id is 0 if an acknowledgement is enough. */
  message?: { readonly receipt: number; receiptDueAt: number }
}

export class Repairs {
  // Invariant: between calls, every repair has a message in flight.
  readonly #options: Options
  readonly #repairs = new Map<string, Repair>()
  #needsReceipts = false
  #nextReceipt: number

  constructor(options: Options) {
    this.#options = options
    this.#nextReceipt = FIRST_REPAIR_RECEIPT + options.receiptOffset
  }

  has(member: string): boolean {
    return this.#repairs.has(member)
  }

  add(member: string, entries: readonly Entry[]): void {
    const repair = this.#repairs.get(member) ?? { entries: [], isLast: false }
    this.#repairs.set(member, repair)
    repair.entries = [...new Set([...repair.entries, ...entries])]
    if (repair.message === undefined) this.#sendNext(member, repair)
  }

  /** Calls `onComplete` once no repair of the member is left. */
  complete(member: string): void {
    const repair = this.#repairs.get(member)
    if (repair) repair.isLast = true
    else this.#options.onComplete(member)
  }

  /** Makes each further message wait until it is merged. Earlier calls of {@link complete} no longer count. */
  requireReceipts(): void {
    this.#needsReceipts = true
    for (const repair of this.#repairs.values()) repair.isLast = false
  }

  receiptArrived(member: string, { receipt, refused }: ReceiptMessage): void {
    const repair = this.#repairs.get(member)
    if (receipt === 0 || repair?.message?.receipt !== receipt) return
    if (refused.length > 0) this.#options.onMissed(member)
    this.#sendNext(member, repair)
  }

  /** Fails the repair of a member if its receipt is overdue. */
  expire(member: string): void {
    if (this.#options.system.now() >= (this.#repairs.get(member)?.message?.receiptDueAt ?? Infinity)) this.#fail(member)
  }

  /** Drops the repairs of all other members. */
  retain(members: readonly string[]): void {
    for (const member of this.#repairs.keys()) if (!members.includes(member)) this.#repairs.delete(member)
  }

  #fail(member: string): void {
    this.#repairs.delete(member)
    this.#options.onFailed(member)
  }

  #sendNext(member: string, repair: Repair): void {
    const { system, counters, post, onComplete, onLateFailure } = this.#options
    const pairs = this.#takePairs(member, repair.entries)
    if (pairs.length === 0) {
      if (repair.entries.length > 0) return this.#sendNext(member, repair)
      this.#repairs.delete(member)
      if (repair.isLast) onComplete(member)
      return
    }
    const receipt = this.#needsReceipts ? this.#nextReceipt++ : 0
    const message = { receipt, receiptDueAt: Infinity }
    repair.message = message
    counters.repairedPairs += pairs.length
    post(member, encodeBatch(encodeFullState(pairs), { isWhole: true, isRouted: false, receipt }), (isAcknowledged) => {
      if (this.#repairs.get(member)?.message !== message) {
        if (!isAcknowledged) onLateFailure(member)
      } else if (!isAcknowledged) this.#fail(member)
      else if (receipt === 0) this.#sendNext(member, repair)
      else message.receiptDueAt = system.now() + RECEIPT_TIMEOUT_MS
    })
  }

  /** Removes the values of the next message from `entries`, and returns those that can be sent. */
  #takePairs(member: string, entries: Entry[]): Uint8Array[] {
    const pairs: Uint8Array[] = []
    let bytes = 0
    let count = 0
    for (const entry of entries) {
      if (bytes >= MAX_MESSAGE_BYTES) break
      count++
      try {
        const { pair } = entry
        if (pair.length > MAX_PAIR_BYTES) this.#options.onOversized(member)
        else pairs.push(pair)
        bytes += pair.length
      } catch {
        // Skip a value that cannot be encoded.
        this.#options.onMissed(member)
      }
    }
    entries.splice(0, count)
    return pairs
  }
}
