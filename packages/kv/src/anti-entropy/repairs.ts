/** Sends members the whole values that comparisons have found to differ, with one message in flight per member. */

import { encodeBatch, MAX_PAIR_BYTES } from '../connections/messages.ts'
import { encodeFullState } from '../replica/codec.ts'
import type { Entry } from '../replica/entry.ts'
import type { Counters } from '../telemetry/metrics.ts'

/** Maximum bytes of values in one anti-entropy message, unless a single value is larger. */
const MAX_MESSAGE_BYTES = 64 * 1024

interface Options {
  readonly counters: Counters
  /** Sends a message, and resolves when it is acknowledged. */
  readonly send: (member: string, payload: Uint8Array) => Promise<void>
  /** Called when a message was lost. The remaining values are dropped. */
  readonly onFailed: (member: string) => void
  readonly onOversized: (member: string, key: string) => void
}

export class Repairs {
  // Invariant: between calls, every repair has a message in flight.
  readonly #options: Options
  /** For each member, the values still to be sent. */
  readonly #repairs = new Map<string, Set<Entry>>()

  constructor(options: Options) {
    this.#options = options
  }

  add(member: string, entries: readonly Entry[]): void {
    const running = this.#repairs.get(member)
    if (running) for (const entry of entries) running.add(entry)
    else void this.#run(member, new Set(entries))
  }

  /** Drops the repairs of all other members. */
  retain(members: readonly string[]): void {
    for (const member of this.#repairs.keys()) if (!members.includes(member)) this.#repairs.delete(member)
  }

  async #run(member: string, entries: Set<Entry>): Promise<void> {
    const { counters, send, onFailed } = this.#options
    const isCurrent = (): boolean => this.#repairs.get(member) === entries
    this.#repairs.set(member, entries)
    try {
      while (isCurrent() && entries.size > 0) {
        const pairs = this.#takePairs(member, entries)
        counters.repairedPairs += pairs.length
        if (pairs.length > 0)
          await send(member, encodeBatch(encodeFullState(pairs), { isWhole: true, isRouted: false, receipt: 0 }))
      }
    } catch {
      onFailed(member)
    }
    if (isCurrent()) this.#repairs.delete(member)
  }

  /** Removes the values of the next message from `entries`, and returns those that can be sent. */
  #takePairs(member: string, entries: Set<Entry>): Uint8Array[] {
    const pairs: Uint8Array[] = []
    let bytes = 0
    for (const entry of entries) {
      if (bytes >= MAX_MESSAGE_BYTES) break
      entries.delete(entry)
      try {
        const { pair } = entry
        if (pair.length > MAX_PAIR_BYTES) this.#options.onOversized(member, entry.key)
        else pairs.push(pair)
        bytes += pair.length
      } catch {
        // Skip a value that cannot be encoded.
      }
    }
    return pairs
  }
}
