/** The place of a value in a {@link Heap}, by which it is moved or removed. Only the heap may modify it. */
export interface HeapNode<Value> {
  readonly value: Value
  at: number
  readonly order: number
  /** Index in the heap, which saves a search. */
  position: number
}

/**
 * A priority queue of values by time: an indexed binary min-heap, in which a value is added, moved or removed in
 * O(log n). The heap creates its own nodes, so that V8 sees one object shape here, whatever the values are.
 */
export class Heap<Value> {
  readonly #nodes: HeapNode<Value>[] = []

  get size(): number {
    return this.#nodes.length
  }

  /** The value with the earliest time. */
  get first(): Value | undefined {
    return this.#nodes[0]?.value
  }

  /** The earliest time; `Infinity` if the heap is empty. */
  get firstAt(): number {
    return this.#nodes.length === 0 ? Number.POSITIVE_INFINITY : this.#nodes[0]!.at
  }

  /** Adds a value. Of values with equal times, the one with the lowest `order` comes first. */
  add(value: Value, at: number, order = 0): HeapNode<Value> {
    const node: HeapNode<Value> = { value, at, order, position: this.#nodes.length }
    this.#sift(node, node.position)
    return node
  }

  /** Changes the time of a node, which must be in this heap. */
  move(node: HeapNode<Value>, at: number): void {
    node.at = at
    this.#sift(node, node.position)
  }

  /** Removes a node, which must be in this heap. */
  remove(node: HeapNode<Value>): void {
    const nodes = this.#nodes
    const last = nodes[nodes.length - 1]!
    // Unlike pop() in optimized code, this makes V8 release the spare capacity of the array.
    nodes.length--
    if (last !== node) this.#sift(last, node.position)
  }

  /** Removes all values and returns them, in no particular order. */
  clear(): Value[] {
    return this.#nodes.splice(0).map(({ value }) => value)
  }

  /** Sifts a node up or down from a vacant position until the heap is ordered. */
  #sift(node: HeapNode<Value>, from: number): void {
    const position = this.#siftUp(node, from)
    this.#put(node, position === from ? this.#siftDown(node, from) : position)
  }

  /** Moves the later ancestors of a vacant position down, and returns the position that they leave vacant. */
  #siftUp(node: HeapNode<Value>, from: number): number {
    let position = from
    while (position > 0) {
      const parentPosition = (position - 1) >> 1
      const parent = this.#nodes[parentPosition]!
      if (!isBefore(node, parent)) break
      this.#put(parent, position)
      position = parentPosition
    }
    return position
  }

  /** Moves the earlier descendants of a vacant position up, and returns the position that they leave vacant. */
  #siftDown(node: HeapNode<Value>, from: number): number {
    const nodes = this.#nodes
    const size = nodes.length
    let position = from
    for (let next = 2 * position + 1; next < size; next = 2 * position + 1) {
      let child = nodes[next]!
      if (next + 1 < size && isBefore(nodes[next + 1]!, child)) child = nodes[++next]!
      if (!isBefore(child, node)) break
      nodes[position] = child
      child.position = position
      position = next
    }
    return position
  }

  #put(node: HeapNode<Value>, position: number): void {
    this.#nodes[position] = node
    node.position = position
  }
}

function isBefore(a: HeapNode<unknown>, b: HeapNode<unknown>): boolean {
  return a.at === b.at ? a.order < b.order : a.at < b.at
}
