/** Builds the local state for a push/pull from all entries that may be sent. */

import { type EncodedPair, encodeFullState, encodePair, fullStateBytes, type KvPair, LENGTH_BYTES } from './codec.ts'
import type { EntryTable } from './entries.ts'
import { type Entry, pairOf } from './entry.ts'
import { LARGE_VALUE_BYTES } from './reading.ts'
import { RESERVED_SHARE, reserveOf } from './reserves.ts'

/**
 * A large value is encoded ahead once its changes amount to this share of it. The cost is then proportional to the
 * changes, and a push/pull still finds most of the value's chunks encoded.
 */
const REENCODED_SHARE = 1 / 128

/** Called with a key that cannot be encoded. */
type OnSkipped = (key: string, cause: unknown) => void

export class FullStates {
  readonly #entries: EntryTable
  readonly #capacity: { readonly maxBytes: number }
  readonly #maySend: (codecId: string) => boolean
  /** Index of the first entry of the next full state, if the previous one was truncated at the size limit. */
  #cutAt = 0

  constructor(entries: EntryTable, capacity: { readonly maxBytes: number }, maySend: (codecId: string) => boolean) {
    this.#entries = entries
    this.#capacity = capacity
    this.#maySend = maySend
  }

  /**
   * Encodes a full state from {@link encodable} entries. `extensionsOf` gives hearsay's additional fields of an entry's
   * pair, and `headOf` what precedes the pairs, given the bytes that they leave free.
   */
  encode(
    entries: readonly Entry[],
    extensionsOf: (entry: Entry) => Partial<KvPair> | undefined,
    headOf?: (freeBytes: number) => readonly Uint8Array[],
  ): Uint8Array {
    let freeBytes = this.#capacity.maxBytes
    const all = entries.map((entry) => {
      const extensions = extensionsOf(entry)
      const pair = extensions ? encodePair({ ...pairOf(entry, entry.value), ...extensions }) : entry.encoded
      freeBytes -= LENGTH_BYTES + pair.length
      return pair
    })
    if (freeBytes >= 0) return encodeFullState(all, headOf?.(freeBytes))
    const fitting = this.#fitting(entries)
    return encodeFullState(fitting, headOf?.(this.#capacity.maxBytes - fullStateBytes(fitting)))
  }

  /**
   * Omits the entries beyond the size limit, and makes the next state start with them: concurrent writers can exceed
   * the limit together, and a peer would reject an oversized state entirely. Rings and published state are always
   * included, so that a new member has them once it has joined.
   */
  #fitting(entries: readonly Entry[]): EncodedPair[] {
    const maxBytes = this.#capacity.maxBytes
    const fitting: EncodedPair[] = []
    const pairs: EncodedPair[] = []
    let left = maxBytes
    const shares = { rings: RESERVED_SHARE * maxBytes, published: RESERVED_SHARE * maxBytes }
    for (const { key, type, encoded: pair } of entries) {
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
    return fitting
  }

  /**
   * Returns the entries that can be encoded, in the form that `asSent` gives them, if any. By default, only types that
   * may be sent are included.
   */
  encodable(
    onSkipped?: OnSkipped,
    wants: (codecId: string) => boolean = this.#maySend,
    asSent: (entry: Entry) => Entry | undefined = (entry) => entry,
  ): Entry[] {
    const entries: Entry[] = []
    for (const entry of this.#entries.byKey.values()) {
      const sent = wants(entry.type.codecId) && isEncodable(entry, onSkipped) && asSent(entry)
      if (sent) entries.push(sent)
    }
    return entries
  }

  /** Encodes the changed keys in steps. Large values of types without `encodeInSteps` are left to {@link encode}. */
  *encodeInSteps(): Generator<unknown, void> {
    const entries = this.#entries
    // Keys that change meanwhile wait for the next call.
    let leftCount = entries.unencoded.size
    for (const [key, measuredBytes] of entries.unencoded) {
      if (leftCount-- === 0) return
      const entry = entries.byKey.get(key)!
      const isDue = entry.type.encodeInSteps && entry.sentBytes >= measuredBytes * (1 + REENCODED_SHARE)
      if (entry.sentBytes >= LARGE_VALUE_BYTES && !isDue) continue
      yield* entry.encodeInSteps()
      if (entries.byKey.get(key) === entry) entries.measure(key)
    }
  }
}

function isEncodable(entry: Entry, onSkipped: OnSkipped | undefined): boolean {
  try {
    return entry.isEncoded || entry.encoded !== ''
  } catch (cause) {
    onSkipped?.(entry.key, cause)
    return false
  }
}
