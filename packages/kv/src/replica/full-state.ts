/** Builds the local state for a push/pull from all entries that may be sent. */

import { type EncodedPair, encodePair, fullStateBytes, type KvPair } from './codec.ts'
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
  readonly #maxBytes: () => number
  readonly #maySend: (codecId: string) => boolean
  /** Index of the first entry of the next full state, if the previous one was truncated at the size limit. */
  #cutAt = 0

  constructor(entries: EntryTable, maxBytes: () => number, maySend: (codecId: string) => boolean) {
    this.#entries = entries
    this.#maxBytes = maxBytes
    this.#maySend = maySend
  }

  /**
   * Returns the pairs of a full state, from {@link encodable} entries. Entries beyond the
   * size limit are omitted, and the next state starts with them: concurrent writers can exceed the limit together,
   * and a peer would reject an oversized state entirely. Rings and published state are always included, so that a new
   * member has them once it has joined. `extensionsOf` gives hearsay's additional fields of an entry's pair.
   */
  pairs(entries: readonly Entry[], extensionsOf: (entry: Entry) => Partial<KvPair> | undefined): EncodedPair[] {
    const all = entries.map((entry) => {
      const extensions = extensionsOf(entry)
      return extensions ? encodePair({ ...pairOf(entry, entry.value), ...extensions }) : entry.encoded
    })
    const maxBytes = this.#maxBytes()
    if (fullStateBytes(all) <= maxBytes) return all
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

  /** Returns the entries that can be encoded. By default, only types that may be sent are included. */
  encodable(onSkipped?: OnSkipped, wants: (codecId: string) => boolean = this.#maySend): Entry[] {
    const entries: Entry[] = []
    for (const entry of this.#entries.byKey.values()) {
      if (!wants(entry.type.codecId)) continue
      try {
        if (entry.encoded) entries.push(entry)
      } catch (cause) {
        onSkipped?.(entry.key, cause)
      }
    }
    return entries
  }

  /** Encodes the changed keys in steps. Large values of types without `encodeInSteps` are left to {@link pairs}. */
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
