/** A ring as stored: an immutable list of entries, split into chunks that successive versions share. */

import { compareText } from '@hearsay/encoding/internal'
import { brandValue } from '@hearsay/runtime/internal'
import type { InstanceDesc } from './instance-desc.ts'
import { firstWhere } from './token-index.ts'

/** Entries per chunk. A write copies one chunk in 0.08 µs, whereas copying a Map with 1000 entries takes 48 µs. */
const CHUNK_SIZE = 32

/** Entry and tombstone counts of a chunk or a ring. */
interface Census {
  /** Number of entries. */
  readonly size: number
  /** Number of entries that are tombstones. */
  readonly tombstoneCount: number
  /** Timestamp of the oldest tombstone in Unix seconds, or `Infinity` if there is none. */
  readonly oldestTombstone: number
}

/** An immutable run of adjacent entries in a ring. */
class Chunk implements Census {
  /** The entries by slot. An empty slot is `undefined`. */
  readonly entries: readonly (InstanceDesc | undefined)[]
  readonly size: number
  readonly tombstoneCount: number
  readonly oldestTombstone: number
  #live: Chunk | undefined

  /** Pass `census` if the counts for these entries are already known. */
  constructor(entries: readonly (InstanceDesc | undefined)[], census: Census = censusOf(entries)) {
    this.entries = entries
    this.size = census.size
    this.tombstoneCount = census.tombstoneCount
    this.oldestTombstone = census.oldestTombstone
  }

  /**
   * Returns a chunk with one live entry replaced by another, which keeps the counts. Returns `undefined` for any other
   * edit.
   */
  renewed(slot: number, entry: InstanceDesc): Chunk | undefined {
    const before = this.entries[slot]
    if (before === undefined || before === entry || before.isTombstone || entry.isTombstone || entry.isVoid)
      return undefined
    const entries = this.entries.slice()
    entries[slot] = entry
    return new Chunk(entries, this)
  }

  /** Returns a chunk without the tombstones older than `limitMs`, or this chunk if there are none. */
  withoutTombstones(limitMs: number): Chunk {
    if (this.oldestTombstone * 1000 >= limitMs) return this
    // The tombstone-free chunk is cached: readers need it for every ring version, and most chunks are shared by many
    // versions.
    if (limitMs !== Number.POSITIVE_INFINITY) return this.#without(limitMs)
    this.#live ??= this.#without(limitMs)
    return this.#live
  }

  #without(limitMs: number): Chunk {
    const isOld = (entry: InstanceDesc) => entry.isTombstone && Number(entry.timestamp) * 1000 < limitMs
    return new Chunk(this.entries.map((entry) => (entry === undefined || isOld(entry) ? undefined : entry)))
  }
}

function censusOf(entries: readonly (InstanceDesc | undefined)[]): Census {
  let size = 0
  let tombstoneCount = 0
  let oldestTombstone = Number.POSITIVE_INFINITY
  for (let at = 0; at < entries.length; at++) {
    const entry = entries[at]
    if (entry === undefined) continue
    size++
    if (!entry.isTombstone) continue
    tombstoneCount++
    oldestTombstone = Math.min(oldestTombstone, Number(entry.timestamp))
  }
  return { size, tombstoneCount, oldestTombstone }
}

/** Copy-on-write editor for a list of chunks. Consecutive edits within one chunk copy it only once. */
class ChunkEditor {
  readonly #before: readonly Chunk[]
  #after: Chunk[] | undefined
  /** Index of the chunk being edited, or -1 if there is none. */
  #at = -1
  #entries: (InstanceDesc | undefined)[] = []

  constructor(chunks: readonly Chunk[]) {
    this.#before = chunks
  }

  set(slot: number, entry: InstanceDesc | undefined): void {
    const at = Math.floor(slot / CHUNK_SIZE)
    if (at !== this.#at) {
      const { entries } = (this.#after ?? this.#before)[at]!
      if (entries[slot % CHUNK_SIZE] === entry) return
      this.#close()
      this.#at = at
      this.#entries = entries.slice()
    }
    this.#entries[slot % CHUNK_SIZE] = entry
  }

  /** Returns the edited chunks, or the original list if nothing changed. */
  finish(): readonly Chunk[] {
    this.#close()
    return this.#after ?? this.#before
  }

  #close(): void {
    if (this.#at < 0) return
    this.#after ??= this.#before.slice()
    this.#after[this.#at] = new Chunk(this.#entries)
    this.#at = -1
  }
}

/**
 * Number of binary searches before an index builds its map. Each registration creates an index that may be used only
 * once or twice.
 */
const SEARCHES_BEFORE_MAP = 16
/** Maximum number of new names inserted one by one. With more, all names are sorted again. */
const FEW_NEW_NAMES = 8

/** Maps names to slots. Shared by all versions of a ring that have the same names. */
class NameIndex {
  /** The names, in byte order. */
  readonly names: readonly string[]
  #slots: Map<string, number> | undefined
  #searchCount = 0

  constructor(names: readonly string[]) {
    this.names = names
  }

  /**
   * Returns the slot of a name, or -1 if it has none. `guess`, usually the slot after the previous result, is checked
   * first.
   */
  slotOf(name: string, guess = 0): number {
    const { names } = this
    if (names[guess] === name) return guess
    if (this.#slots === undefined && ++this.#searchCount <= SEARCHES_BEFORE_MAP) {
      const slot = insertionPoint(names, name)
      return names[slot] === name ? slot : -1
    }
    this.#slots ??= new Map(names.map((each, slot) => [each, slot]))
    return this.#slots.get(name) ?? -1
  }
}

/** An entry to set, or to remove if `entry` is `undefined`. */
export type RingEdit = readonly [name: string, entry: InstanceDesc | undefined]

/**
 * An immutable ring as stored: entries by name, including tombstones. It never contains an entry that stores reject
 * (`InstanceDesc.isVoid`).
 */
export class RingDesc implements Census {
  static {
    brandValue(RingDesc, 'RingDesc')
  }

  /** The empty ring. */
  static readonly empty = new RingDesc(new NameIndex([]), [])

  // Invariant: `size`, `tombstoneCount` and `oldestTombstone` describe the entries of `#chunks` exactly. The names of
  // `#index` are distinct and in byte order. No edit changes a version that shares a chunk or the index.
  /** Number of entries, tombstones included. */
  readonly size: number
  /** Number of tombstones. */
  readonly tombstoneCount: number
  /** Timestamp of the oldest tombstone in Unix seconds, or `Infinity` if there is none. */
  readonly oldestTombstone: number
  /** Whether the decoded bytes contained additional invalid entries (`InstanceDesc.isVoid`). Set by the decoder. */
  isAbridged = false
  readonly #index: NameIndex
  readonly #chunks: readonly Chunk[]
  /** Set if this ring only adds one name to the ring with these chunks, so that comparing the two takes no pass. */
  #grown: { readonly from: readonly Chunk[]; readonly name: string } | undefined

  private constructor(index: NameIndex, chunks: readonly Chunk[], census: Census = sumOf(chunks)) {
    this.#index = index
    this.#chunks = chunks
    this.size = census.size
    this.tombstoneCount = census.tombstoneCount
    this.oldestTombstone = census.oldestTombstone
  }

  /** Creates a ring with a single instance, such as the delta for a heartbeat. */
  static single(name: string, entry: InstanceDesc): RingDesc {
    return entry.isVoid ? RingDesc.empty : new RingDesc(new NameIndex([name]), [new Chunk([entry])])
  }

  /**
   * Creates a ring from entries. If a name is repeated, the last entry wins. If most names match those of `like`, the
   * two rings share an index and merge faster.
   */
  static of(entries: Iterable<readonly [string, InstanceDesc]>, like: RingDesc = RingDesc.empty): RingDesc {
    const names: string[] = []
    const columns: InstanceDesc[] = []
    for (const [name, entry] of entries) {
      names.push(name)
      columns.push(entry)
    }
    return RingDesc.ofColumns(names, columns, like)
  }

  /** Like {@link of}, but takes parallel arrays of names and entries. */
  static ofColumns(
    names: readonly string[],
    entries: readonly InstanceDesc[],
    like: RingDesc = RingDesc.empty,
  ): RingDesc {
    const known = RingDesc.#isOfThisCopy(like) ? like.#index.names.length : 0
    if (known > 0 && 2 * names.length >= known)
      return like.#emptied().with(names.map((name, at) => [name, entries[at]!] as const))
    if (isAscending(names) && !entries.some(({ isVoid }) => isVoid)) return RingDesc.#ofSorted(names, entries)
    const order = Array.from(names.keys()).sort((a, b) => compareText(names[a]!, names[b]!))
    // The sort is stable, so the last entry for a repeated name stays last.
    const kept = order.filter((at, place) => names[at] !== names[order[place + 1]!] && !entries[at]!.isVoid)
    return RingDesc.#ofSorted(
      kept.map((at) => names[at]!),
      kept.map((at) => entries[at]!),
    )
  }

  /** Returns the entry with this name, which may be a tombstone. */
  get(name: string): InstanceDesc | undefined {
    const slot = this.#index.slotOf(name)
    return slot < 0 ? undefined : this.#at(slot)
  }

  /** Every entry, in byte order of the names. */
  *entries(): IterableIterator<[string, InstanceDesc]> {
    for (let slot = 0; slot < this.#index.names.length; slot++) {
      const entry = this.#at(slot)
      if (entry !== undefined) yield [this.#index.names[slot]!, entry]
    }
  }

  /** The same as {@link entries}. */
  [Symbol.iterator](): IterableIterator<[string, InstanceDesc]> {
    return this.entries()
  }

  /** Calls `visit` for each entry. Much faster than iterating over {@link entries}. */
  forEach(visit: (name: string, entry: InstanceDesc) => void): void {
    const { names } = this.#index
    for (let at = 0; at < this.#chunks.length; at++) {
      const { entries } = this.#chunks[at]!
      for (let slot = 0; slot < entries.length; slot++) {
        const entry = entries[slot]
        if (entry !== undefined) visit(names[at * CHUNK_SIZE + slot]!, entry)
      }
    }
  }

  /**
   * Calls `visit` with both versions of each entry that is a different object in `other`, in byte order of the names.
   * Shared chunks are skipped.
   */
  forEachUnlike(
    other: RingDesc,
    visit: (name: string, entry: InstanceDesc, others: InstanceDesc | undefined) => void,
  ): void {
    if (!RingDesc.#isOfThisCopy(other)) {
      this.forEach((name, entry) => {
        const others = other.get(name)
        if (entry !== others) visit(name, entry, others)
      })
      return
    }
    const added = this.#grown?.from === other.#chunks ? this.#grown.name : undefined
    if (added !== undefined) return void visit(added, this.get(added)!, undefined)
    const { names } = this.#index
    const isAlike = this.#index === other.#index
    let last = -1
    for (let at = 0; at < this.#chunks.length; at++) {
      const chunk = this.#chunks[at]!
      const counterpart = isAlike ? other.#chunks[at]! : undefined
      if (chunk === counterpart) continue
      for (let slot = 0; slot < chunk.entries.length; slot++) {
        const entry = chunk.entries[slot]
        if (entry === undefined) continue
        const name = names[at * CHUNK_SIZE + slot]!
        let others: InstanceDesc | undefined
        if (counterpart !== undefined) others = counterpart.entries[slot]
        else {
          const found = other.#index.slotOf(name, last + 1)
          if (found >= 0) {
            last = found
            others = other.#at(found)
          }
        }
        if (entry !== others) visit(name, entry, others)
      }
    }
  }

  /** Every name, in byte order. */
  names(): string[] {
    if (this.size === this.#index.names.length) return this.#index.names.slice()
    return Array.from(this.entries(), ([name]) => name)
  }

  /** Returns a ring with these edits applied in order, or this ring if they change nothing. */
  with(changes: Iterable<RingEdit>): RingDesc {
    const renewed = Array.isArray(changes) && changes.length === 1 && this.#renewed(changes[0][0], changes[0][1])
    if (renewed) return renewed
    const editor = new ChunkEditor(this.#chunks)
    let added: Map<string, InstanceDesc> | undefined
    let last = -1
    for (const [name, change] of changes) {
      const entry = change?.isVoid ? undefined : change
      const slot = this.#index.slotOf(name, last + 1)
      if (slot >= 0) {
        last = slot
        editor.set(slot, entry)
      } else if (entry === undefined) added?.delete(name)
      else {
        added ??= new Map()
        added.set(name, entry)
      }
    }
    const ring = this.#with(editor.finish())
    return added === undefined || added.size === 0 ? ring : ring.#withNames(added)
  }

  /** Returns a ring without the tombstones older than `limitMs`, or this ring if there are none. */
  withoutTombstones(limitMs: number): RingDesc {
    if (this.oldestTombstone * 1000 >= limitMs) return this
    return this.#with(this.#chunks.map((chunk) => chunk.withoutTombstones(limitMs)))
  }

  /**
   * Fast path for the most common edit, replacing an existing instance's entry. Returns `undefined` for any other edit.
   */
  #renewed(name: string, entry: InstanceDesc | undefined): RingDesc | undefined {
    const slot = entry === undefined ? -1 : this.#index.slotOf(name)
    if (entry === undefined || slot < 0) return undefined
    const at = Math.floor(slot / CHUNK_SIZE)
    const chunk = this.#chunks[at]!.renewed(slot % CHUNK_SIZE, entry)
    if (chunk === undefined) return undefined
    const chunks = this.#chunks.slice()
    chunks[at] = chunk
    return new RingDesc(this.#index, chunks, this)
  }

  #with(chunks: readonly Chunk[]): RingDesc {
    if (chunks === this.#chunks) return this
    const ring = new RingDesc(this.#index, chunks)
    // Names of removed entries stay in the shared index, until they are more than half of it.
    return 2 * ring.size < this.#index.names.length ? RingDesc.of(ring) : ring
  }

  #withNames(added: ReadonlyMap<string, InstanceDesc>): RingDesc {
    const hasEmptySlots = this.size < this.#index.names.length
    if (added.size > FEW_NEW_NAMES || hasEmptySlots) return RingDesc.of([...this.entries(), ...added])
    const names = this.#index.names.slice()
    const entries = ([] as (InstanceDesc | undefined)[]).concat(...this.#chunks.map((chunk) => chunk.entries))
    // The last chunk may have unused slots.
    entries.length = names.length
    for (const [name, entry] of added) {
      const slot = insertionPoint(names, name)
      names.splice(slot, 0, name)
      entries.splice(slot, 0, entry)
    }
    const ring = RingDesc.#ofSorted(names, entries as InstanceDesc[])
    if (added.size === 1) ring.#grown = { from: this.#chunks, name: added.keys().next().value! }
    return ring
  }

  /** Returns a ring with the same name index and empty slots. */
  #emptied(): RingDesc {
    const empty = new Chunk(Array.from({ length: CHUNK_SIZE }, () => undefined))
    return new RingDesc(
      this.#index,
      this.#chunks.map(() => empty),
    )
  }

  /** Whether private members are accessible, which they are not for a ring from another copy of this package. */
  static #isOfThisCopy(ring: RingDesc): boolean {
    return #index in ring
  }

  static #ofSorted(names: readonly string[], entries: readonly InstanceDesc[]): RingDesc {
    if (names.length === 0) return RingDesc.empty
    const chunks: Chunk[] = []
    for (let start = 0; start < entries.length; start += CHUNK_SIZE)
      chunks.push(new Chunk(entries.slice(start, start + CHUNK_SIZE)))
    return new RingDesc(new NameIndex(names), chunks)
  }

  #at(slot: number): InstanceDesc | undefined {
    return this.#chunks[Math.floor(slot / CHUNK_SIZE)]!.entries[slot % CHUNK_SIZE]
  }
}

function sumOf(chunks: readonly Chunk[]): Census {
  let size = 0
  let tombstoneCount = 0
  let oldestTombstone = Number.POSITIVE_INFINITY
  for (let at = 0; at < chunks.length; at++) {
    const chunk = chunks[at]!
    size += chunk.size
    tombstoneCount += chunk.tombstoneCount
    if (chunk.oldestTombstone < oldestTombstone) oldestTombstone = chunk.oldestTombstone
  }
  return { size, tombstoneCount, oldestTombstone }
}

/** The slot of the first name that is not before `name` in byte order. */
export const insertionPoint = (names: readonly string[], name: string): number =>
  firstWhere(names.length, (slot) => compareText(names[slot]!, name) >= 0)

/** Whether the names are strictly ascending, with no duplicates. */
function isAscending(names: readonly string[]): boolean {
  for (let at = 1; at < names.length; at++) if (compareText(names[at - 1]!, names[at]!) >= 0) return false
  return true
}
