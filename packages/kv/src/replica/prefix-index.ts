/** Finds the keys with a prefix without visiting the others. */

/** Number of keys at which a chunk is split. It bounds the elements that an insertion or removal has to move. */
const CHUNK_KEYS = 256

export class PrefixIndex {
  // Invariant: the keys ascend across all chunks, and each chunk has at least one and fewer than CHUNK_KEYS.
  /** The sorted keys, in non-empty chunks. */
  readonly #chunks: string[][] = []

  /** Adds a key, unless it is in the index. */
  add(key: string): void {
    const index = this.#chunkIndexOf(key)
    this.#chunks[index] ??= []
    const keys = this.#chunks[index]
    const at = countBefore(keys, key)
    if (keys[at] === key) return
    keys.splice(at, 0, key)
    if (keys.length >= CHUNK_KEYS) this.#chunks.splice(index + 1, 0, keys.splice(CHUNK_KEYS / 2))
  }

  /** Removes a key, if it is in the index. */
  delete(key: string): void {
    const index = this.#chunkIndexOf(key)
    const keys = this.#chunks[index] ?? []
    const at = countBefore(keys, key)
    if (keys[at] !== key) return
    keys.splice(at, 1)
    if (keys.length === 0) this.#chunks.splice(index, 1)
  }

  /** Returns the first `limit` keys that start with `prefix` and sort after `after`, sorted. */
  find(prefix: string, after?: string, limit: number = Number.POSITIVE_INFINITY): string[] {
    const parts: string[][] = []
    let leftCount = limit
    // No string lies between `after` and this one.
    const first = after === undefined || after < prefix ? prefix : `${after}\0`
    for (let index = this.#chunkIndexOf(first); index < this.#chunks.length; index++) {
      const keys = this.#chunks[index]!
      const start = countBefore(keys, first)
      // A search reads few of the strings, each of which is a cache miss in a large store.
      const matchCount = countLeading(keys.length - start, (at) => keys[start + at]!.startsWith(prefix))
      const end = start + Math.min(matchCount, leftCount)
      parts.push(keys.slice(start, end))
      leftCount -= end - start
      if (end < keys.length) break
    }
    // Unlike `flat` and `push`, this allocates the result once.
    return ([] as string[]).concat(...parts)
  }

  /** Returns the index of the last chunk that starts at or before `key`, or 0 if there is none. */
  #chunkIndexOf(key: string): number {
    const chunks = this.#chunks
    return Math.max(0, countLeading(chunks.length, (index) => chunks[index]![0]! <= key) - 1)
  }
}

const countBefore = (keys: readonly string[], key: string): number => countLeading(keys.length, (at) => keys[at]! < key)

/** Counts, by binary search, the leading indexes for which `holds` is true. */
export function countLeading(length: number, holds: (index: number) => boolean): number {
  let low = 0
  for (let high = length; low < high;) {
    const middle = (low + high) >>> 1
    if (holds(middle)) low = middle + 1
    else high = middle
  }
  return low
}
