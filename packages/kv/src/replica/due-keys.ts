import { Heap, type HeapNode } from '@hearsay/runtime/internal'

/** A priority queue of keys by time, in which a key is added, moved or removed in O(log n). */
export class DueKeys {
  // Invariant: `#byKey` has exactly the nodes of `#heap`.
  readonly #heap = new Heap<string>()
  readonly #byKey = new Map<string, HeapNode<string>>()

  get size(): number {
    return this.#heap.size
  }

  /** The key with the earliest time. */
  get first(): string | undefined {
    return this.#heap.first
  }

  /** The earliest time; `Infinity` without keys. */
  get firstAt(): number {
    return this.#heap.firstAt
  }

  has(key: string): boolean {
    return this.#byKey.has(key)
  }

  /** Adds a key, or updates its time. */
  set(key: string, at: number): void {
    const node = this.#byKey.get(key)
    if (node === undefined) this.#byKey.set(key, this.#heap.add(key, at))
    else this.#heap.move(node, at)
  }

  delete(key: string): void {
    const node = this.#byKey.get(key)
    if (node === undefined) return
    this.#byKey.delete(key)
    this.#heap.remove(node)
  }
}
