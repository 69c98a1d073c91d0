/** Bounds the decoded states that a store keeps beside the encodings of its entries. */

import { Fifo, invariant } from '@hearsay/runtime/internal'
import type { Entry } from './entry.ts'

/** Maximum number of small values that stay decoded after a read. Older ones stay while the application holds them. */
export const MAX_DECODED_KEYS = 8192

/** Number of states that stay decoded after the store itself has used them: two versions of each key of a batch. */
const RECENT_STATES = 128

export class DecodedStates {
  // Invariants: `#readOrder` lists exactly `#readKeys`, at most MAX_DECODED_KEYS. `#recent` has at most RECENT_STATES.
  readonly #entries: ReadonlyMap<string, Entry>
  /** The entries that the store has decoded most recently, as a ring buffer. */
  readonly #recent: Entry[] = []
  #next = 0
  readonly #readKeys = new Set<string>()
  readonly #readOrder = new Fifo<string>()

  constructor(entries: ReadonlyMap<string, Entry>) {
    this.#entries = entries
  }

  /** See {@link Entry.trackDecoding}. */
  readonly onDecoded = (entry: Entry): void => {
    this.#recent[this.#next]?.trim()
    this.#recent[this.#next] = entry
    this.#next = (this.#next + 1) % RECENT_STATES
  }

  /**
   * Returns the visible value of an entry for the application, which gets the same object for as long as it holds it.
   */
  read(entry: Entry): unknown {
    const isFirstRead = entry.retain()
    if (isFirstRead && !this.#readKeys.has(entry.key)) {
      if (this.#readKeys.size >= MAX_DECODED_KEYS) {
        const oldest = this.#readOrder.shift()!
        this.#readKeys.delete(oldest)
        this.#entries.get(oldest)?.release()
      }
      this.#readKeys.add(entry.key)
      this.#readOrder.push(entry.key)
    }
    const { visible, rules } = entry
    // Freezing is slow, so only the first read does it. The shared empty state is replaced on every read instead.
    return isFirstRead || visible === rules.sharedEmpty ? rules.readOnly(visible) : visible
  }

  /** @internal */
  assertInvariants(): void {
    invariant(this.#readOrder.length === this.#readKeys.size, '#readOrder lists #readKeys')
    invariant(this.#readKeys.size <= MAX_DECODED_KEYS, '#readKeys is within its limit')
  }
}
