/** The mutable copies that one call of an update function gets of the entries that it reads. */
import { equalBytes } from '@hearsay/encoding/internal'
import { surelyEncodes } from '@hearsay/encoding/plain-data'
import { decodeValue, encodeBriefly, encodeStored } from './msgpack.ts'

/** Whether `encoded` is the encoding of what `stored` decodes to, which differs from `stored` for a small `bigint`. */
const encodesSameValue = (encoded: Uint8Array, stored: Uint8Array): boolean =>
  equalBytes(encoded, stored) || equalBytes(encoded, encodeStored(decodeValue(stored)))

const INT64_TAG = 0xd3

/**
 * Whether a copy of `stored` that encodes as `encoded` is unchanged. Decoding is needed only if the first difference is
 * a 64-bit integer, which may be a `bigint` that was read as a number.
 */
export function isUnchangedCopy(encoded: Uint8Array, stored: Uint8Array): boolean {
  let at = 0
  while (at < stored.length && encoded[at] === stored[at]) at++
  return at === stored.length || (stored[at] === INT64_TAG && encodesSameValue(encoded, stored))
}

/** Whether a copy no longer has the value that `bytes` encode. */
export function hasChanged(value: object, bytes: Uint8Array): boolean {
  try {
    return !surelyEncodes(value, bytes) && !encodesSameValue(encodeBriefly(value), bytes)
  } catch {
    // Only a change can have made a decoded value impossible to encode.
    return true
  }
}

/** An object, and the entry that it was read from or set as. */
interface Link {
  readonly value: object
  readonly name: string
  readonly bytes: Uint8Array
}

/** The size up to which comparing a copy with its entry costs less than finding that entry in a large map. */
const SMALL_ENTRY_BYTES = 64

export class OwnCopies {
  // Invariant: `#index` has the first `#index.size` of `#reads`, and no read has a name after `#greatestName`.
  readonly #reads: Link[] = []
  /** The copies by the array that they were decoded from, which no two entries share. */
  #index: Map<Uint8Array, Link> | undefined
  #greatestName = ''
  /** The latest `set` of each object since the first copy was made. */
  #sets: Map<object, Link> | undefined
  #lastSet: Link | undefined

  /** Returns the value of an entry, which is decoded on its first read. */
  read(name: string, bytes: Uint8Array): unknown {
    // An iteration reads the names in ascending order, so it repeats none and needs no index.
    const known = this.#reads.length === 0 || name > this.#greatestName ? undefined : this.#indexed().get(bytes)
    if (known) return known.value
    const value = decodeValue(bytes)
    if (typeof value !== 'object' || value === null) return value
    this.#reads.push({ value, name, bytes })
    if (name > this.#greatestName) this.#greatestName = name
    return value
  }

  #indexed(): ReadonlyMap<Uint8Array, Link> {
    this.#index ??= new Map()
    for (const link of this.#reads.slice(this.#index.size)) this.#index.set(link.bytes, link)
    return this.#index
  }

  noteSet(name: string, value: unknown, bytes: Uint8Array): void {
    if (this.#reads.length === 0 || typeof value !== 'object' || value === null) return
    this.#lastSet = { value, name, bytes }
    this.#sets = (this.#sets ?? new Map()).set(value, this.#lastSet)
  }

  /**
   * Whether a copy differs from the entry that it was last set as, or else read from, and the result still has that
   * entry. `bytesIn` returns the encoding of an entry of the result.
   */
  hasLostChange(bytesIn: (name: string) => Uint8Array | undefined): boolean {
    const isLost = ({ value, name, bytes }: Link): boolean =>
      bytes.length <= SMALL_ENTRY_BYTES
        ? hasChanged(value, bytes) && bytesIn(name) === bytes
        : bytesIn(name) === bytes && hasChanged(value, bytes)
    // An object such as `{ ...copy }` shares parts with the copy, and no later `set` can have stored a change to them.
    const isLate = this.#lastSet !== undefined && isLost(this.#lastSet)
    for (const read of this.#reads)
      if (isLost(this.#sets?.get(read.value) ?? read) || (isLate && hasChanged(read.value, read.bytes))) return true
    return false
  }
}
