/** A heap node. It stores its own position, so that sifting needs no lookups by key. */
interface Item {
  readonly key: string
  at: number
  position: number
}

/**
 * A priority queue of keys by time: an indexed binary min-heap, in which a key is added, moved or removed in O(log n).
 */
export class DueKeys {
  readonly #heap: Item[] = []
  readonly #byKey = new Map<string, Item>()

  get size(): number {
    return this.#heap.length
  }

  /** The key with the earliest time. */
  get first(): string | undefined {
    return this.#heap[0]?.key
  }

  /** The earliest time; `Infinity` without keys. */
  get firstAt(): number {
    return this.#heap[0]?.at ?? Number.POSITIVE_INFINITY
  }

  /** Adds a key, or updates its time. */
  set(key: string, at: number): void {
    let item = this.#byKey.get(key)
    if (item === undefined) {
      item = { key, at, position: this.#heap.length }
      this.#byKey.set(key, item)
    }
    item.at = at
    this.#sift(item, item.position)
  }

  delete(key: string): void {
    const item = this.#byKey.get(key)
    if (item === undefined) return
    this.#byKey.delete(key)
    const last = this.#heap.at(-1)!
    // Unlike pop() in optimized code, this makes V8 release the spare capacity of the array.
    this.#heap.length--
    if (last !== item) this.#sift(last, item.position)
  }

  /** Sifts an item up or down from a vacant position until the heap is ordered. */
  #sift(item: Item, from: number): void {
    const heap = this.#heap
    let position = from
    while (position > 0) {
      const parent = (position - 1) >> 1
      if (heap[parent]!.at <= item.at) break
      this.#put(heap[parent]!, position)
      position = parent
    }
    for (let child = 2 * position + 1; child < heap.length; child = 2 * position + 1) {
      if (child + 1 < heap.length && heap[child + 1]!.at < heap[child]!.at) child++
      if (heap[child]!.at >= item.at) break
      this.#put(heap[child]!, position)
      position = child
    }
    this.#put(item, position)
  }

  #put(item: Item, position: number): void {
    this.#heap[position] = item
    item.position = position
  }
}
