/** The local state of a push/pull: every entry that may be sent, encoded. */

import type { StateSize } from './capacity.ts'
import { encodeFullState, fullStateBytes } from './codec.ts'
import type { Entry, EntryTable } from './entries.ts'
import { LARGE_VALUE_BYTES } from './reading.ts'
import { RESERVED_SHARE, reserveOf } from './reserves.ts'

/** Called with a key that cannot be encoded. */
type OnSkipped = (key: string, cause: unknown) => void

/** Number of entries processed per step of {@link FullStates.encodeInSteps}. */
const ENTRIES_PER_STEP = 1024

export class FullStates {
  readonly #entries: EntryTable
  readonly #size: StateSize
  readonly #maySend: (codecId: string) => boolean
  /** Where the last state ended, if it was too large to be sent completely. */
  #cutAt = 0

  constructor(entries: EntryTable, size: StateSize, maySend: (codecId: string) => boolean) {
    this.#entries = entries
    this.#size = size
    this.#maySend = maySend
  }

  /**
   * Entries that cannot be encoded are left out and reported to `onSkipped`. So are those that do not fit: members that write at the same time may
   * exceed the limit together, and a peer would refuse all of the state. The next state begins with them. Rings and published state are
   * in every state, so that a new member has them when it has joined.
   */
  encode(onSkipped?: OnSkipped, wants?: (codecId: string) => boolean): Uint8Array {
    const entries = this.encodable(onSkipped, wants)
    const all = entries.map((entry) => entry.pair)
    const { maxBytes } = this.#size
    if (fullStateBytes(all) <= maxBytes) return encodeFullState(all)
    const fitting: Uint8Array[] = []
    const pairs: Uint8Array[] = []
    let left = maxBytes
    const shares = { rings: RESERVED_SHARE * maxBytes, published: RESERVED_SHARE * maxBytes }
    for (const { key, type, pair } of entries) {
      const reserve = reserveOf(key, type.codecId)
      const sizeBytes = fullStateBytes([pair])
      if (reserve === undefined || sizeBytes > shares[reserve]) pairs.push(pair)
      else {
        shares[reserve] -= sizeBytes
        left -= sizeBytes
        fitting.push(pair)
      }
    }
    const roomBytes = left
    for (let count = pairs.length; count > 0; count--) {
      const pair = pairs[this.#cutAt % pairs.length]!
      const sizeBytes = fullStateBytes([pair])
      if (sizeBytes > left && sizeBytes <= roomBytes) break
      this.#cutAt = (this.#cutAt + 1) % pairs.length
      if (sizeBytes > left) continue
      left -= sizeBytes
      fitting.push(pair)
    }
    return encodeFullState(fitting)
  }

  /** The entries that can be encoded, by default of the types that may be sent. */
  encodable(onSkipped?: OnSkipped, wants: (codecId: string) => boolean = this.#maySend): Entry[] {
    const entries: Entry[] = []
    // mutant: full-state
    for (const entry of this.#entries.byKey.values()) {
      if (!wants(entry.type.codecId)) continue
      try {
        if (entry.pair) entries.push(entry)
      } catch (cause) {
        onSkipped?.(entry.key, cause)
      }
    }
    return entries
  }

  /** Encodes what {@link encode} will need, in steps. Large values of types that cannot do that are left to it. */
  *encodeInSteps(): Generator<unknown, void> {
    let count = 0
    for (const entry of this.#entries.byKey.values()) {
      if (++count % ENTRIES_PER_STEP === 0) yield
      const isSmall = this.#size.boundOf(entry.key) < LARGE_VALUE_BYTES
      if (this.#maySend(entry.type.codecId) && (isSmall || entry.type.encodeInSteps)) yield* entry.encodeInSteps()
    }
  }
}
