/**
 * A table keyed by request ID. IDs are nearly consecutive and short-lived, which makes a `Map` rehash constantly and
 * promotes its entries to the old generation. Values are therefore stored in a slot array, and a `Map` holds only the
 * collisions. The slots take 2 kB, and most sessions of a large cluster carry a few requests in their life, so the
 * `Map` also holds the first {@link SLOT_COUNT} values.
 */
const SLOT_COUNT = 128

export class IdTable<Value> {
  /** The slot arrays, allocated lazily. */
  #slots: { readonly ids: number[]; readonly values: (Value | undefined)[] } | undefined
  #others: Map<number, Value> | undefined
  #size = 0
  #addedCount = 0

  get size(): number {
    return this.#size
  }

  get(id: number): Value | undefined {
    const slot = id % SLOT_COUNT
    return this.#slots?.ids[slot] === id ? this.#slots.values[slot] : this.#others?.get(id)
  }

  has(id: number): boolean {
    return this.get(id) !== undefined
  }

  /** Adds a value. The ID must not be in the table. */
  add(id: number, value: Value): void {
    const slot = id % SLOT_COUNT
    if (++this.#addedCount > SLOT_COUNT)
      this.#slots ??= { ids: new Array<number>(SLOT_COUNT).fill(FREE), values: new Array(SLOT_COUNT).fill(undefined) }
    this.#size++
    if (this.#slots?.ids[slot] === FREE) {
      this.#slots.ids[slot] = id
      this.#slots.values[slot] = value
      return
    }
    this.#others ??= new Map()
    this.#others.set(id, value)
  }

  delete(id: number): boolean {
    const slot = id % SLOT_COUNT
    if (this.#slots?.ids[slot] === id) {
      this.#slots.ids[slot] = FREE
      this.#slots.values[slot] = undefined
    } else if (!this.#others?.delete(id)) return false
    this.#size--
    return true
  }

  clear(): void {
    this.#slots = undefined
    this.#others = undefined
    this.#size = 0
  }

  /** Returns the entries in the slot array, in no particular order. */
  slotted(): [number, Value][] {
    const { ids = [], values = [] } = this.#slots ?? {}
    return ids.flatMap((id, slot): [number, Value][] => (id === FREE ? [] : [[id, values[slot]!]]))
  }

  /** Returns the entries in the overflow map, in insertion order. */
  others(): Iterable<[number, Value]> {
    return this.#others ?? []
  }

  *[Symbol.iterator](): IterableIterator<[number, Value]> {
    yield* this.slotted()
    yield* this.others()
  }
}

const FREE = -1
