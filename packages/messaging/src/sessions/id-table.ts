/**
 * Values by the number of a request. Such numbers are nearly consecutive and short-lived, which makes a `Map` rebuild itself all the time and
 * keeps its entries from dying young. So a value takes the slot of its number if that is free, and a `Map` holds only the rest.
 */
const SLOT_COUNT = 128

export class IdTable<Value> {
  /** Created when first needed. */
  #slots: { readonly ids: number[]; readonly values: (Value | undefined)[] } | undefined
  #others: Map<number, Value> | undefined
  #size = 0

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

  /** The number must be new. */
  add(id: number, value: Value): void {
    const slot = id % SLOT_COUNT
    this.#slots ??= { ids: new Array<number>(SLOT_COUNT).fill(FREE), values: new Array(SLOT_COUNT).fill(undefined) }
    this.#size++
    if (this.#slots.ids[slot] === FREE) {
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

  /** The few entries that have a slot, in no order. */
  slotted(): [number, Value][] {
    const { ids = [], values = [] } = this.#slots ?? {}
    return ids.flatMap((id, slot): [number, Value][] => (id === FREE ? [] : [[id, values[slot]!]]))
  }

  /** The other entries, in the order in which they were added. */
  others(): Iterable<[number, Value]> {
    return this.#others ?? []
  }

  *[Symbol.iterator](): IterableIterator<[number, Value]> {
    yield* this.slotted()
    yield* this.others()
  }
}

const FREE = -1
