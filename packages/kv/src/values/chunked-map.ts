/**
 * A persistent map with structural sharing, so that the cost of a new version depends on the size of the change, not of
 * the map. Entries are kept in chunks, which are the leaves of a radix tree over their slots. A write copies one path
 * of the tree.
 */
import { SortedSlots, type SortKey } from './sorted-slots.ts'

/** Base-2 logarithm of the number of entries per chunk, and of children per inner node. */
const BITS = 5
const CHUNK_SIZE = 1 << BITS

/** Maps each name to its slot. The index is append-only, and is shared by all versions of a map. */
interface NameIndex {
  readonly slots: Map<string, number>
  readonly names: string[]
  sorted?: SortedSlots
}

/**
 * The times by which entries are indexed, so that they can be found without a scan. `Infinity` or absent if there is no
 * such time.
 */
interface Times {
  readonly earliestExpiryMs?: number
  readonly oldestTombstoneMs?: number
}

/**
 * A tree node, with the minimum timestamps of its subtree. `NaN` marks a draft: a copy that `with` is still modifying.
 */
interface TreeNode {
  /** The entries of a chunk, or the children of an inner node. */
  readonly items: (object | undefined)[]
  earliestExpiryMs: number
  oldestTombstoneMs: number
}

const NONE = Number.POSITIVE_INFINITY

const emptyNode: TreeNode = { items: [], earliestExpiryMs: NONE, oldestTombstoneMs: NONE }

/**
 * An immutable map. Iterates in the order in which names were first added to this version or one that shares its index.
 */
export class ChunkedMap<V extends object> {
  // Invariants: `size` counts the entries, which are all in the first `#slotCount` slots of `#index`. Each node has the
  // minimum times of its items. A map of more than two chunks uses at least half of its slots.
  readonly size: number
  readonly #index: NameIndex
  readonly #root: TreeNode
  /** Number of slot bits below those that index the root. It is 0 if the root is a chunk. */
  readonly #shift: number
  /** Number of slots in this version. Further slots that other versions added to the shared index are empty here. */
  readonly #slotCount: number

  private constructor(size: number, index: NameIndex, root: TreeNode, shift: number, slotCount: number) {
    this.size = size
    this.#index = index
    this.#root = root
    this.#shift = shift
    this.#slotCount = slotCount
  }

  static empty<V extends object>(): ChunkedMap<V> {
    return new ChunkedMap<V>(0, { slots: new Map(), names: [] }, emptyNode, 0, 0)
  }

  /** The earliest expiry among the entries, or `Infinity` if none expires. */
  get earliestExpiryMs(): number {
    return this.#root.earliestExpiryMs
  }

  /** The time of the oldest tombstone among the entries, or `Infinity` if there is none. */
  get oldestTombstoneMs(): number {
    return this.#root.oldestTombstoneMs
  }

  get(name: string): V | undefined {
    const slot = this.#index.slots.get(name)
    return slot === undefined || slot >= this.#slotCount
      ? undefined
      : (this.#chunkOf(slot).items[slot % CHUNK_SIZE] as V)
  }

  entries(): IterableIterator<[string, V]> {
    // Most maps are small, and an array iterator is several times faster than a generator.
    return this.#shift === 0 ? this.#entriesOf(this.#root, 0).values() : this.#entriesByChunk()
  }

  *#entriesByChunk(): IterableIterator<[string, V]> {
    for (let first = 0; first < this.#slotCount; first += CHUNK_SIZE)
      yield* this.#entriesOf(this.#chunkOf(first), first)
  }

  /** Returns the entries sorted by name, or by `keyOf`, which must be the same function for all versions of a map. */
  *sorted(keyOf?: (name: string) => SortKey): IterableIterator<[string, V]> {
    if (this.size === 0) return
    const index = this.#index
    index.sorted ??= new SortedSlots()
    for (const slot of index.sorted.of(index.names, keyOf)) {
      const item = this.#chunkOf(slot).items[slot % CHUNK_SIZE]
      if (item !== undefined) yield [index.names[slot]!, item as V]
    }
  }

  /** Returns the entries that have an expiry at or before `wallNow`. */
  expiredBy(wallNow: number): [string, V][] {
    return this.#select(({ earliestExpiryMs = NONE }) => earliestExpiryMs <= wallNow)
  }

  /** Returns the entries that have a tombstone older than `time`. */
  withTombstonesBefore(time: number): [string, V][] {
    return this.#select(({ oldestTombstoneMs = NONE }) => oldestTombstoneMs < time)
  }

  /** Returns the entries that are missing or different in `other`. Shared subtrees are skipped. */
  entriesUnlike(other: ChunkedMap<V>): IterableIterator<[string, V]> {
    const found: [string, V][] = []
    // A map from another copy of this package has other private members.
    if (!(#index in other) || this.#index !== other.#index) {
      for (const entry of this.entries()) if ((other as ChunkedMap<V>).get(entry[0]) !== entry[1]) found.push(entry)
      return found.values()
    }
    const visit = (node: TreeNode, shift: number, first: number): void => {
      const theirs = other.#nodeAt(first, shift)
      if (node === theirs) return
      for (let place = 0; place < node.items.length; place++) {
        const item = node.items[place]
        if (item === undefined || item === theirs.items[place]) continue
        if (shift === 0) found.push([this.#index.names[first + place]!, item as V])
        else visit(item as TreeNode, shift - BITS, first + (place << shift))
      }
    }
    visit(this.#root, this.#shift, 0)
    return found.values()
  }

  /**
   * Applies `join` to the entries of each chunk. Results are cached per chunk, so later versions recompute only changed
   * chunks.
   */
  joined(join: (entries: readonly (readonly [string, V])[]) => Uint8Array): Uint8Array[] {
    return this.#shift > 0 ? [...this.joinedInSteps(join)] : [join(this.#entriesOf(this.#root, 0))]
  }

  /** Incremental {@link joined}, one chunk per step. */
  joinedInSteps(join: (entries: readonly (readonly [string, V])[]) => Uint8Array): Generator<Uint8Array> {
    return this.ofChunks(joinedChunks, join)
  }

  /** Applies `compute` to the entries of each chunk whose result is not already in `known`. */
  *ofChunks<Result>(
    known: WeakMap<object, Result>,
    compute: (entries: readonly (readonly [string, V])[]) => Result,
  ): Generator<Result> {
    for (let first = 0; first < this.#slotCount; first += CHUNK_SIZE) {
      const chunk = this.#chunkOf(first)
      if (chunk === emptyNode) continue
      const result = known.getOrInsertComputed(chunk, () => compute(this.#entriesOf(chunk, first)))
      yield result
    }
  }

  /**
   * Returns a map with these entries set, or removed where the value is `undefined`. Returns this map if there are no
   * changes.
   */
  with(changes: Iterable<readonly [string, V | undefined]>): ChunkedMap<V> {
    let { size } = this
    let index = this.#index
    let slotCount = this.#slotCount
    let root = this.#root
    let rootShift = this.#shift
    for (const [name, value] of changes) {
      let slot = index.slots.get(name)
      if (slot === undefined || slot >= slotCount) {
        if (value === undefined) continue
        slot ??= index.names.length
        // Copy the shared index if this map is empty or other versions have added many names. Otherwise this version
        // would be mostly unused slots.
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
      for (; slot >>> rootShift >= CHUNK_SIZE; rootShift += BITS) root = draftOf([root])
      root = writable(root)
      let node = root
      for (let shift = rootShift; shift > 0; shift -= BITS) {
        const place = (slot >>> shift) % CHUNK_SIZE
        const child = writable((node.items[place] as TreeNode | undefined) ?? emptyNode)
        node.items[place] = child
        node = child
      }
      size += (value === undefined ? 0 : 1) - (node.items[slot % CHUNK_SIZE] === undefined ? 0 : 1)
      node.items[slot % CHUNK_SIZE] = value
    }
    if (root === this.#root) return this
    finishDraft(root, rootShift)
    const next = new ChunkedMap<V>(size, index, root, rootShift, slotCount)
    // Rebuild a map that has shrunk by half, because names are never removed from the shared index.
    return slotCount > 2 * CHUNK_SIZE && size < slotCount / 2 ? ChunkedMap.empty<V>().with(next.entries()) : next
  }

  #chunkOf(slot: number): TreeNode {
    return this.#nodeAt(slot, 0)
  }

  /** The node on the path to a slot at one level of the tree; the empty node if there is none. */
  #nodeAt(slot: number, level: number): TreeNode {
    if (level > this.#shift || slot >= this.#slotCount) return emptyNode
    let node = this.#root
    for (let shift = this.#shift; shift > level; shift -= BITS)
      node = (node.items[(slot >>> shift) % CHUNK_SIZE] as TreeNode | undefined) ?? emptyNode
    return node
  }

  #entriesOf({ items }: TreeNode, first: number): [string, V][] {
    const entries: [string, V][] = []
    for (let place = 0; place < items.length; place++)
      if (items[place] !== undefined) entries.push([this.#index.names[first + place]!, items[place] as V])
    return entries
  }

  /** Returns the matching entries, skipping subtrees whose minimum times do not match. */
  #select(matches: (times: Times) => boolean): [string, V][] {
    const found: [string, V][] = []
    const visit = ({ items }: TreeNode, shift: number, first: number): void => {
      for (let place = 0; place < items.length; place++) {
        const item = items[place]
        if (item === undefined || !matches(item)) continue
        if (shift === 0) found.push([this.#index.names[first + place]!, item as V])
        else visit(item as TreeNode, shift - BITS, first + (place << shift))
      }
    }
    visit(this.#root, this.#shift, 0)
    return found
  }
}

/** See {@link ChunkedMap.joined}. */
const joinedChunks = new WeakMap<object, Uint8Array>()

const draftOf = (items: TreeNode['items']): TreeNode => ({
  items,
  earliestExpiryMs: Number.NaN,
  oldestTombstoneMs: Number.NaN,
})

const isDraft = (node: TreeNode): boolean => Number.isNaN(node.earliestExpiryMs)

/**
 * Copy-on-write: returns a draft node as it is, and copies any other. A new array starts with one item, because V8
 * reserves 17 slots on the first push to an empty array.
 */
const writable = (node: TreeNode): TreeNode =>
  isDraft(node) ? node : draftOf(node === emptyNode ? [undefined] : node.items.slice())

/** Computes the minimum timestamps of a modified node and of its modified descendants. */
function finishDraft(node: TreeNode, shift: number): void {
  let expiry = NONE
  let tombstone = NONE
  for (const item of node.items) {
    if (item === undefined) continue
    if (shift > 0 && isDraft(item as TreeNode)) finishDraft(item as TreeNode, shift - BITS)
    const { earliestExpiryMs = NONE, oldestTombstoneMs = NONE }: Times = item
    if (earliestExpiryMs < expiry) expiry = earliestExpiryMs
    if (oldestTombstoneMs < tombstone) tombstone = oldestTombstoneMs
  }
  node.earliestExpiryMs = expiry
  node.oldestTombstoneMs = tombstone
}

function copyIndex(index: NameIndex, slotCount: number): NameIndex {
  const names = index.names.slice(0, slotCount)
  return { names, slots: new Map(names.map((name, slot) => [name, slot])) }
}
