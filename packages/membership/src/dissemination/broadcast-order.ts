/** Orders queued broadcasts that have the same transmit count: longest first, then newest. */
import { PagedMap } from '../table/paged-map.ts'

/** An item of a {@link TransmitTier}. Its size must not change while it is in a tier. */
export interface Sized<Item> extends Aged<Item> {
  readonly sizeBytes: number
  /** The tier that contains the item. Set only by the tier. */
  tier: object | undefined
}

/** Each size below this limit has its own list. Larger items do not fit in a UDP packet and are rare. */
const SMALL_BYTES = 2048
const WORD_BITS = 32

/** The items with the same transmit count. All operations take constant time, except on large items. */
export class TransmitTier<Item extends Sized<Item>> {
  /** Bitmap of the small sizes present, so that finding the longest item that fits scans at most 64 words. */
  readonly #sizes = new Uint32Array(SMALL_BYTES / WORD_BITS)
  /** Lists of small items, by size. Empty lists are kept, since sizes repeat. */
  readonly #small = new PagedMap<AgeList<Item>>()
  /** Large items, in sending order. */
  readonly #large: Item[] = []
  // Invariant: `size` is the number of items, and each refers to this tier.
  /** Number of items. Read-only outside this class. */
  size = 0

  /** Inserts an item, which must not be in any tier. */
  insert(item: Item): void {
    const { sizeBytes } = item
    this.size++
    item.tier = this
    if (sizeBytes >= SMALL_BYTES) return void this.#large.splice(this.#largeAt(sizeBytes, item.id), 0, item)
    let list = this.#small.get(sizeBytes)
    if (list === undefined) {
      list = new AgeList()
      this.#small.set(sizeBytes, list)
    }
    list.insert(item)
    this.#sizes[sizeBytes >>> 5]! |= 1 << (sizeBytes & 31)
  }

  /** Removes an item. Returns false if it is not in this tier. */
  remove(item: Item): boolean {
    if (item.tier !== this) return false
    const { sizeBytes } = item
    item.tier = undefined
    this.size--
    if (sizeBytes >= SMALL_BYTES) {
      this.#large.splice(this.#largeAt(sizeBytes, item.id), 1)
      return true
    }
    const list = this.#small.get(sizeBytes)!
    list.remove(item)
    if (list.newest === undefined) this.#sizes[sizeBytes >>> 5]! &= ~(1 << (sizeBytes & 31))
    return true
  }

  /** Returns the first item in sending order whose size is at most `maxSizeBytes`. */
  fitting(maxSizeBytes: number): Item | undefined {
    if (this.size === 0) return undefined
    if (maxSizeBytes >= SMALL_BYTES) {
      const large = this.#large[this.#largeAt(maxSizeBytes, Number.POSITIVE_INFINITY)]
      if (large) return large
    }
    const sizeBytes = this.#longest(Math.min(maxSizeBytes, SMALL_BYTES - 1))
    return sizeBytes < 0 ? undefined : this.#small.get(sizeBytes)!.newest
  }

  /** Yields the items longer than `sizeBytes`, in sending order. The tier must not change during iteration. */
  *longer(sizeBytes: number): Generator<Item, void> {
    for (const item of this.#large) {
      if (item.sizeBytes <= sizeBytes) return
      yield item
    }
    for (let at = this.#longest(SMALL_BYTES - 1); at > sizeBytes; at = this.#longest(at - 1))
      yield* this.#small.get(at)!.newestFirst()
  }

  /** The last item in sending order, which is the oldest item of the smallest size. */
  get last(): Item | undefined {
    for (let word = 0; word < this.#sizes.length; word++) {
      const bits = this.#sizes[word]!
      if (bits !== 0) return this.#small.get(word * WORD_BITS + 31 - Math.clz32(bits & -bits))!.oldest
    }
    return this.#large.at(-1)
  }

  *[Symbol.iterator](): Generator<Item, void> {
    yield* this.longer(-1)
  }

  /** Returns the index or insertion point of the large item with this size and ID. */
  #largeAt(sizeBytes: number, id: number): number {
    let low = 0
    for (let high = this.#large.length; low < high;) {
      const middle = (low + high) >>> 1
      const other = this.#large[middle]!
      if (other.sizeBytes !== sizeBytes ? other.sizeBytes > sizeBytes : other.id > id) low = middle + 1
      else high = middle
    }
    return low
  }

  /** Returns the largest size in the bitmap that is at most `at`, or -1 if there is none. */
  #longest(at: number): number {
    if (at < 0) return -1
    let word = at >>> 5
    // Mask out the bits above `at` in the first word.
    let bits = (this.#sizes[word]! & (0xffffffff >>> (31 - (at & 31)))) >>> 0
    while (bits === 0) {
      if (--word < 0) return -1
      bits = this.#sizes[word]!
    }
    return word * WORD_BITS + 31 - Math.clz32(bits)
  }
}

/** An item of an {@link AgeList}. Only the list modifies the links. */
export interface Aged<Item> {
  readonly id: number
  /** The next newer item; `undefined` for the newest, and while the item is in no list. */
  newer: Item | undefined
  older: Item | undefined
}

/** Maximum number of steps searched from a cached position. */
const NEAR = 4

/**
 * A linked list of items of equal size, ordered by age. Items are sent newest first and enter the next tier in that
 * order: at one of the ends, or near the latest insertion. The two latest positions are remembered, so that searches
 * are short.
 */
export class AgeList<Item extends Aged<Item>> {
  newest: Item | undefined
  oldest: Item | undefined
  /** The two most recent insertions in the middle of the list, used as starting points for searches. */
  #latest: Item | undefined
  #beforeLatest: Item | undefined

  /** Inserts an item. It must not be in any list, and its ID must be unique. */
  insert(item: Item): void {
    const { newest, oldest } = this
    if (newest === undefined) this.newest = this.oldest = item
    else if (newest.id < item.id) {
      item.older = newest
      newest.newer = item
      this.newest = item
    } else if (item.id < oldest!.id) {
      item.newer = oldest
      oldest!.older = item
      this.oldest = item
    } else {
      const older = this.#olderThan(item.id)
      item.older = older
      item.newer = older.newer
      older.newer!.older = item
      older.newer = item
      this.#latest = item
    }
  }

  /** Removes an item, which must be in this list. */
  remove(item: Item): void {
    const { newer, older } = item
    if (newer === undefined) this.newest = older
    else newer.older = older
    if (older === undefined) this.oldest = newer
    else older.newer = newer
    item.newer = item.older = undefined
    if (item === this.#latest) this.#latest = newer ?? older
    if (item === this.#beforeLatest) this.#beforeLatest = newer ?? older
  }

  *newestFirst(): Generator<Item, void> {
    for (let at = this.newest; at !== undefined; at = at.older) yield at
  }

  /** Returns the newest item older than `id`. The list must contain both an older and a newer item. */
  #olderThan(id: number): Item {
    const latest = this.#latest
    const near = latest && search(latest, id, NEAR)
    if (near) return near
    const before = this.#beforeLatest
    this.#beforeLatest = latest
    const nearBefore = before && search(before, id, NEAR)
    if (nearBefore) return nearBefore
    const { newest } = this
    const start = latest && Math.abs(latest.id - id) < newest!.id - id ? latest : newest!
    return search(start, id, Number.POSITIVE_INFINITY)!
  }
}

/** Returns the newest item that is older than `id`, or `undefined` if it is more than `steps` away. */
function search<Item extends Aged<Item>>(from: Item, id: number, steps: number): Item | undefined {
  let at = from
  for (let left = steps; left > 0; left--) {
    if (at.id > id) {
      at = at.older!
      if (at.id < id) return at
    } else {
      const next = at.newer!
      if (next.id > id) return at
      at = next
    }
  }
  return undefined
}
