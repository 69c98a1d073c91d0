/**
 * The hashes by which a source skips the items that its reader has. Each item is decided alone, in one scan. Digests of
 * buckets would need a second scan, before which a write can move an item into a bucket that has compared equal.
 */
import { hash } from 'node:crypto'

export const HASH_BYTES = 8
/** Maximum number of items that one copy compares. A larger one is divided by its keys. */
export const MAX_COMPARED_ITEMS = 2 ** 21

const digestOf = (item: Uint8Array): string => hash('sha256', item, 'binary')

/** Returns the hashes of encoded items, one after the other. */
export function hashesOf(bytes: Uint8Array, sizes: readonly number[]): Uint8Array {
  const hashes = Buffer.alloc(sizes.length * HASH_BYTES)
  let end = 0
  for (const [at, size] of sizes.entries()) {
    end += size
    hashes.write(digestOf(bytes.subarray(end - size, end)), at * HASH_BYTES, HASH_BYTES, 'latin1')
  }
  return hashes
}

/** A hash table with open addressing, which takes 16 to 32 bytes for each hash. */
export class ItemHashes {
  size = 0
  /** Pairs of words. A pair of zeros is a free slot, so an item with that hash is never skipped. */
  #words = new Int32Array(64)
  readonly #digest = Buffer.alloc(HASH_BYTES)

  /** Adds the result of {@link hashesOf}. */
  add(hashes: Uint8Array): void {
    const view = new DataView(hashes.buffer, hashes.byteOffset, hashes.length)
    for (let at = 0; at + HASH_BYTES <= hashes.length; at += HASH_BYTES) {
      if (4 * ++this.size > this.#words.length) this.#grow()
      this.#insert(view.getInt32(at), view.getInt32(at + 4))
    }
  }

  has(item: Uint8Array): boolean {
    const digest = this.#digest
    digest.write(digestOf(item), 'latin1')
    const slot = this.#slotOf(digest.readInt32BE(0), digest.readInt32BE(4))
    return this.#words[slot] !== 0 || this.#words[slot + 1] !== 0
  }

  #insert(high: number, low: number): void {
    const slot = this.#slotOf(high, low)
    this.#words[slot] = high
    this.#words[slot + 1] = low
  }

  /** Returns the slot that has the hash, or else the free one in which it belongs. */
  #slotOf(high: number, low: number): number {
    const words = this.#words
    const mask = words.length - 2
    let slot = low & mask
    while ((words[slot] !== 0 || words[slot + 1] !== 0) && (words[slot] !== high || words[slot + 1] !== low))
      slot = (slot + 2) & mask
    return slot
  }

  #grow(): void {
    const old = this.#words
    this.#words = new Int32Array(2 * old.length)
    for (let slot = 0; slot < old.length; slot += 2)
      if (old[slot] !== 0 || old[slot + 1] !== 0) this.#insert(old[slot]!, old[slot + 1]!)
  }
}
