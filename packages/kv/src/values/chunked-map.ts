/** An immutable map whose versions share most of their memory, so that work on a new version follows the change and not the size. */

/** Entries in one chunk. A write copies a chunk: for one changed entry of 1000 that takes 0.08 µs, and copying a Map 48 µs. */
const CHUNK_SIZE = 32

/** The position of each name. It is shared by all versions of a map, and names are only ever added. */
interface NameIndex {
  readonly slots: Map<string, number>
  readonly names: string[]
}

type Chunk<V> = readonly (V | undefined)[]

/** Iterates in the order in which names were added first, to this version or to one that shares its index. */
export class ChunkedMap<V extends object> {
  readonly size: number
  readonly #index: NameIndex
  readonly #chunks: readonly Chunk<V>[]
  /** Slots of this version. The shared index may have more, which other versions added; those are empty here. */
  readonly #slotCount: number

  private constructor(size: number, index: NameIndex, chunks: readonly Chunk<V>[], slotCount: number) {
    this.size = size
    this.#index = index
    this.#chunks = chunks
    this.#slotCount = slotCount
  }

  static empty<V extends object>(): ChunkedMap<V> {
    return new ChunkedMap<V>(0, { slots: new Map(), names: [] }, [], 0)
  }

  get(name: string): V | undefined {
    const slot = this.#index.slots.get(name)
    return slot === undefined || slot >= this.#slotCount ? undefined : this.#at(slot)
  }

  *entries(): IterableIterator<[string, V]> {
    for (let slot = 0; slot < this.#slotCount; slot++) {
      const value = this.#at(slot)
      if (value !== undefined) yield [this.#index.names[slot]!, value]
    }
  }

  /** The entries that another version does not have, or has with another value. What both share is skipped, a chunk at a time. */
  *entriesUnlike(other: ChunkedMap<V>): IterableIterator<[string, V]> {
    // A map from another copy of this package has other private members.
    if (!(#index in other) || this.#index !== other.#index) {
      for (const entry of this.entries()) if ((other as ChunkedMap<V>).get(entry[0]) !== entry[1]) yield entry
      return
    }
    for (const [at, chunk] of this.#chunks.entries()) {
      const theirs = other.#chunks[at]
      if (chunk === undefined || chunk === theirs) continue
      for (const [place, value] of chunk.entries())
        if (value !== undefined && value !== theirs?.[place]) yield [this.#index.names[at * CHUNK_SIZE + place]!, value]
    }
  }

  /** What `join` makes of the entries of each chunk. A chunk keeps it, so that another version only does it for what has changed. */
  joined(join: (entries: readonly (readonly [string, V])[]) => Uint8Array): Uint8Array[] {
    return this.#chunks.length > 1 ? [...this.joinedInSteps(join)] : [join([...this.entries()])]
  }

  /** The same as {@link joined}, chunk by chunk. */
  joinedInSteps(join: (entries: readonly (readonly [string, V])[]) => Uint8Array): Generator<Uint8Array> {
    return this.ofChunks(joinedChunks, join)
  }

  /** What `compute` makes of the entries of each chunk, unless it is in `known`. */
  *ofChunks<Result>(
    known: WeakMap<object, Result>,
    compute: (entries: readonly (readonly [string, V])[]) => Result,
  ): Generator<Result> {
    for (const [at, chunk] of this.#chunks.entries()) {
      let result = known.get(chunk)
      if (result === undefined) {
        const entries: [string, V][] = []
        for (const [place, value] of chunk.entries())
          if (value !== undefined) entries.push([this.#index.names[at * CHUNK_SIZE + place]!, value])
        result = compute(entries)
        known.set(chunk, result)
      }
      yield result
    }
  }

  /** A version with these entries set, or removed where `undefined`. The same object when there are none. */
  with(changes: Iterable<readonly [string, V | undefined]>): ChunkedMap<V> {
    let { size } = this
    let index = this.#index
    let slotCount = this.#slotCount
    let chunks: (V | undefined)[][] | undefined
    const copied = new Set<number>()
    for (const [name, value] of changes) {
      let slot = index.slots.get(name)
      if (slot === undefined || slot >= slotCount) {
        if (value === undefined) continue
        slot ??= index.names.length
        // An index that others have filled would leave this version mostly empty. All maps begin with the same empty one.
        if (slotCount === 0 || slot > 2 * slotCount + CHUNK_SIZE) {
          index = copyIndex(index, slotCount)
          slot = slotCount
        }
        if (slot === index.names.length) {
          index.slots.set(name, slot)
          index.names.push(name)
        }
        slotCount = slot + 1
      }
      chunks ??= this.#chunks.slice() as (V | undefined)[][]
      const at = Math.floor(slot / CHUNK_SIZE)
      if (!copied.has(at)) {
        while (chunks.length < at) chunks.push([])
        chunks[at] = chunks[at]?.slice() ?? []
        copied.add(at)
      }
      const chunk = chunks[at]!
      const before = chunk[slot % CHUNK_SIZE]
      size += (value === undefined ? 0 : 1) - (before === undefined ? 0 : 1)
      chunk[slot % CHUNK_SIZE] = value
    }
    if (chunks === undefined) return this
    const next = new ChunkedMap(size, index, chunks, slotCount)
    // Names are never removed from a shared index, so a map that shrank gets a new one.
    return slotCount > 2 * CHUNK_SIZE && size < slotCount / 2 ? ChunkedMap.empty<V>().with(next.entries()) : next
  }

  #at(slot: number): V | undefined {
    return this.#chunks[Math.floor(slot / CHUNK_SIZE)]?.[slot % CHUNK_SIZE]
  }
}

/** See {@link ChunkedMap.joined}. */
const joinedChunks = new WeakMap<object, Uint8Array>()

function copyIndex(index: NameIndex, slotCount: number): NameIndex {
  const names = index.names.slice(0, slotCount)
  return { names, slots: new Map(names.map((name, slot) => [name, slot])) }
}
