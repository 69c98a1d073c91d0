/** Reads watched leases periodically, in one statement for all of them, while notifications do not arrive. */
import { nodeClock, untraced } from '@hearsay/runtime/internal'
import type { LeaseRecord } from '../silence.ts'
import { ignore } from './connection.ts'

/**
 * Polling interval. Expiry is measured from when a renewal is observed, so polling delays a takeover by up to this
 * long.
 */
const POLL_MS = 500
/** Timeout of a read, since its connection may be dead. */
const READ_TIMEOUT_MS = 2000

export type ReadLeases = (leases: readonly string[], signal: AbortSignal) => Promise<ReadonlyMap<string, LeaseRecord>>

interface Subscription {
  readonly lease: string
  readonly onRecord: (record: LeaseRecord | undefined) => void
}

export class Poller {
  readonly #read: ReadLeases
  readonly #subscriptions = new Set<Subscription>()
  /** Cancels the timer. Defined while a poll is scheduled. */
  #disarm: (() => void) | undefined
  #isReading = false

  constructor(read: ReadLeases) {
    this.#read = read
  }

  /** Returns a function that ends the subscription. */
  subscribe(lease: string, onRecord: Subscription['onRecord']): () => void {
    const subscription = { lease, onRecord }
    this.#subscriptions.add(subscription)
    this.#schedule()
    return () => {
      this.#subscriptions.delete(subscription)
      if (this.#subscriptions.size > 0) return
      this.#disarm?.()
      this.#disarm = undefined
    }
  }

  #schedule(): void {
    if (this.#subscriptions.size > 0 && !this.#isReading)
      this.#disarm ??= nodeClock.arm(POLL_MS, () => void untraced(() => this.#poll()))
  }

  async #poll(): Promise<void> {
    this.#disarm = undefined
    this.#isReading = true
    const polled = [...this.#subscriptions]
    const leases = [...new Set(polled.map(({ lease }) => lease))]
    // Ignore read errors, because waiting callers report an unreachable server when their own requests fail.
    const records = await this.#read(leases, AbortSignal.timeout(READ_TIMEOUT_MS)).catch(ignore)
    this.#isReading = false
    this.#schedule()
    if (!records) return
    for (const subscription of polled)
      if (this.#subscriptions.has(subscription)) subscription.onRecord(records.get(subscription.lease))
  }
}
