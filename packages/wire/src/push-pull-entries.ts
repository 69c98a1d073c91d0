/**
 * The entries of a push/pull. One message has thousands of them, so they are written and read without the schema, as long as they
 * have the form in which every peer writes them: all fields in order, byte fields as raw strings, numbers unsigned. Entries in
 * another form are read by the codec `nodeState`, with the same result.
 */

import { ByteReader } from '@hearsay/encoding'
import { decodeName, putBytes, putInt, putText, putUint, textFieldRoom } from '@hearsay/encoding/internal'
import { MAX_NODE_STATE_BYTES } from './limits.ts'
import { type KnownNames, type NodeState, type NodeStates, nodeState } from './messages.ts'
import { type Bytes, decodeVersions, encodedKey, putVersions, VERSIONS_BYTES, type Versions } from './schema.ts'

const MAP_OF_SEVEN = 0x87
const NIL = 0xc0
const LONG_RAW_TAG = 0xda
/** The header of four bytes. */
const IPV4_TAG = 0xa4
const RAW_OF_VERSIONS = 0xa0 | VERSIONS_BYTES

/** Constant bytes, compared and written as two words of four bytes. The words overlap if there are fewer than eight bytes. */
interface Mark {
  readonly first: number
  readonly last: number
  readonly size: number
}

function mark(...bytes: readonly number[]): Mark {
  const view = new DataView(Uint8Array.from(bytes).buffer)
  return { first: view.getInt32(0), last: view.getInt32(bytes.length - 4), size: bytes.length }
}

// The bytes in front of each value. Versions always have the same header.
const ADDRESS = mark(MAP_OF_SEVEN, ...encodedKey('Addr'))
const INCARN = mark(...encodedKey('Incarnation').subarray(0, 6))
const ATION = mark(...encodedKey('Incarnation').subarray(6))
const META = mark(...encodedKey('Meta'))
const NAME = mark(...encodedKey('Name'))
const PORT = mark(...encodedKey('Port'))
const STATE = mark(...encodedKey('State'))
const VERSIONS = mark(...encodedKey('Vsn'), RAW_OF_VERSIONS)

/** The bytes of state and versions, at the end of an entry. */
const KIND_BYTES = 1 + VERSIONS.size + VERSIONS_BYTES

export interface Words {
  readonly bytes: Uint8Array
  readonly view: DataView
}

export const wordsOf = (bytes: Uint8Array): Words => ({
  bytes,
  view: new DataView(bytes.buffer, bytes.byteOffset, bytes.length),
})

/** The longest entry, without the content of its name, address and metadata. */
const ENTRY_ROOM_BYTES = 96

/** At least the bytes of an entry. */
export const entryRoom = ({ name, address, meta }: NodeState): number =>
  ENTRY_ROOM_BYTES + textFieldRoom(name) + (address?.length ?? 0) + (meta?.length ?? 0)

/** Writes an entry at `start`, where there has to be {@link entryRoom}. Returns the offset behind it. */
export function putEntry({ bytes, view }: Words, start: number, node: NodeState): number {
  let at = putBytes(bytes, putMark(view, start, ADDRESS), node.address)
  at = putUint(bytes, putMark(view, putMark(view, at, INCARN), ATION), node.incarnation)
  at = putBytes(bytes, putMark(view, at, META), node.meta)
  at = putText(bytes, putMark(view, at, NAME), node.name)
  at = putUint(bytes, putMark(view, at, PORT), node.port)
  at = putInt(bytes, putMark(view, at, STATE), node.state)
  return putVersions(bytes, putMark(view, at, VERSIONS), node.versions)
}

/** Where the entry at `start` ends. -1: it has another form, or is not complete before `end`. */
export function entryEnd({ bytes, view }: Words, start: number, end: number): number {
  const address = pastMark(view, start, end, ADDRESS)
  const incarnation = pastMark(view, pastMark(view, pastRaw(bytes, address, end), end, INCARN), end, ATION)
  const meta = pastMark(view, pastUint(bytes, incarnation, end, 4), end, META)
  const name = pastMark(view, pastRaw(bytes, meta, end), end, NAME)
  const port = pastMark(view, pastRaw(bytes, name, end), end, PORT)
  const state = pastMark(view, pastUint(bytes, port, end, 2), end, STATE)
  const versions = pastMark(view, pastUint(bytes, state, end, 0), end, VERSIONS)
  return versions < 0 || versions + VERSIONS_BYTES > end ? -1 : versions + VERSIONS_BYTES
}

/** Whether two entries, given by their ends, have the same state and versions. */
export function isOfKind(bytes: Uint8Array, end: number, otherEnd: number): boolean {
  for (let back = KIND_BYTES; back > 0; back--) if (bytes[end - back] !== bytes[otherEnd - back]) return false
  return true
}

/**
 * The entry at `start`, for which {@link entryEnd} has found an end. Byte fields are views. `latest` and `guess` are used again if
 * versions and name are equal to them.
 */
export function entryAt(bytes: Uint8Array, start: number, latest: Versions | null, guess?: string): NodeState {
  const end = bytes.length
  const address = start + ADDRESS.size
  const incarnation = pastRaw(bytes, address, end) + INCARN.size + ATION.size
  const meta = pastUint(bytes, incarnation, end, 4) + META.size
  const name = pastRaw(bytes, meta, end) + NAME.size
  const nameEnd = pastRaw(bytes, name, end)
  const port = nameEnd + PORT.size
  const state = pastUint(bytes, port, end, 2) + STATE.size
  const versions = state + 1 + VERSIONS.size
  return {
    name: nameAt(bytes, contentOf(bytes, name), nameEnd, guess),
    address: bytesAt(bytes, address, incarnation - INCARN.size - ATION.size),
    port: uintAt(bytes, port),
    meta: bytesAt(bytes, meta, name - NAME.size),
    incarnation: uintAt(bytes, incarnation),
    state: bytes[state]!,
    versions: latest !== null && isSame(bytes, versions, latest) ? latest : decodeVersions(bytes, versions),
  }
}

/** The entry of a member that is alive and has an IPv4 address. Each call overwrites the previous result. */
export interface PlainEntry {
  readonly address: Uint8Array
  port: number
  incarnation: number
}

const plain: PlainEntry = { address: new Uint8Array(4), port: 0, incarnation: 0 }

/** As {@link entryAt} without allocating. `undefined`: the entry has another name or versions, or long metadata. */
export function plainEntryAt(bytes: Uint8Array, start: number, latest: Versions, name: string): PlainEntry | undefined {
  const end = bytes.length
  const address = start + ADDRESS.size
  if (bytes[address] !== IPV4_TAG) return undefined
  const incarnation = address + 1 + plain.address.length + INCARN.size + ATION.size
  const meta = pastUint(bytes, incarnation, end, 4) + META.size
  if (bytes[meta] === LONG_RAW_TAG) return undefined
  const nameTag = pastRaw(bytes, meta, end) + NAME.size
  const nameEnd = pastRaw(bytes, nameTag, end)
  const port = nameEnd + PORT.size
  const state = pastUint(bytes, port, end, 2) + STATE.size
  if (bytes[state] !== 0 || !isSame(bytes, state + 1 + VERSIONS.size, latest)) return undefined
  if (!isText(bytes, contentOf(bytes, nameTag), nameEnd, name)) return undefined
  for (let index = 0; index < plain.address.length; index++) plain.address[index] = bytes[address + 1 + index]!
  plain.port = uintAt(bytes, port)
  plain.incarnation = uintAt(bytes, incarnation)
  return plain
}

function putMark(view: DataView, at: number, { first, last, size }: Mark): number {
  view.setInt32(at, first)
  view.setInt32(at + size - 4, last)
  return at + size
}

// These functions return where the value at `at` ends, or -1. For an `at` of -1 they return -1. A value that ends behind `end` is
// noticed when the next one is read.

function pastMark(view: DataView, at: number, end: number, { first, last, size }: Mark): number {
  if (at < 0 || at + size > end) return -1
  return view.getInt32(at) === first && view.getInt32(at + size - 4) === last ? at + size : -1
}

/** A raw string, or nil. */
function pastRaw(bytes: Uint8Array, at: number, end: number): number {
  if (at < 0 || at >= end) return -1
  const tag = bytes[at]!
  if (tag >= 0xa0 && tag <= 0xbf) return at + 1 + (tag & 0x1f)
  if (tag === LONG_RAW_TAG) return at + 3 + ((bytes[at + 1]! << 8) | bytes[at + 2]!)
  return tag === NIL ? at + 1 : -1
}

/** An unsigned integer with at most 0, 1, 2 or 4 bytes behind its first one. */
function pastUint(bytes: Uint8Array, at: number, end: number, most: number): number {
  if (at < 0 || at >= end) return -1
  const tag = bytes[at]!
  if (tag < 0x80) return at + 1
  const width = tag >= 0xcc && tag <= 0xce ? 1 << (tag - 0xcc) : most + 1
  return width > most ? -1 : at + 1 + width
}

const nameAt = (bytes: Uint8Array, start: number, end: number, guess: string | undefined): string =>
  guess !== undefined && isText(bytes, start, end, guess) ? guess : decodeName(bytes, start, end)

/** Whether these bytes are `text`, all ASCII. Compared from the end, where names differ. */
function isText(bytes: Uint8Array, start: number, end: number, text: string): boolean {
  if (text.length !== end - start) return false
  let all = 0
  for (let index = text.length - 1; index >= 0; index--) {
    const byte = bytes[start + index]!
    if (text.charCodeAt(index) !== byte) return false
    all |= byte
  }
  return all < 0x80
}

/** Where the content of a raw string begins, or where nil ends. */
const contentOf = (bytes: Uint8Array, at: number): number => at + (bytes[at] === LONG_RAW_TAG ? 3 : 1)

const bytesAt = (bytes: Uint8Array, at: number, end: number): Bytes =>
  bytes[at] === NIL ? null : bytes.subarray(contentOf(bytes, at), end)

function uintAt(bytes: Uint8Array, at: number): number {
  const tag = bytes[at]!
  if (tag < 0x80) return tag
  if (tag === 0xcc) return bytes[at + 1]!
  if (tag === 0xcd) return (bytes[at + 1]! << 8) | bytes[at + 2]!
  return ((bytes[at + 1]! << 24) | (bytes[at + 2]! << 16) | (bytes[at + 3]! << 8) | bytes[at + 4]!) >>> 0
}

const isSame = (bytes: Uint8Array, at: number, versions: Versions): boolean =>
  bytes[at] === versions.protocolMin &&
  bytes[at + 1] === versions.protocolMax &&
  bytes[at + 2] === versions.protocolCurrent &&
  bytes[at + 3] === versions.delegateMin &&
  bytes[at + 4] === versions.delegateMax &&
  bytes[at + 5] === versions.delegateCurrent

/** The usual size of an entry. */
const ENTRY_BYTES = 128

/**
 * Outgoing push/pull entries, encoded as they are added, which is faster than keeping an object for each of thousands
 * of members. Iteration yields what the receiver will decode, so unknown versions appear as zeros.
 */
export class PackedStates implements NodeStates {
  #words: Words
  #end = 0
  #length = 0

  /** `count` is the expected number of entries. */
  constructor(count: number) {
    this.#words = wordsOf(new Uint8Array(count * ENTRY_BYTES))
  }

  /** Encodes `entries`, or returns them as they are if they are already packed. */
  static of(entries: NodeStates): PackedStates {
    if (entries instanceof PackedStates) return entries
    const states = new PackedStates(entries.length)
    for (const entry of entries) states.add(entry)
    return states
  }

  add(entry: NodeState): void {
    const needed = this.#end + entryRoom(entry)
    if (needed > this.#words.bytes.length) this.#grow(needed)
    this.#end = putEntry(this.#words, this.#end, entry)
    this.#length++
  }

  get length(): number {
    return this.#length
  }

  /** The encoded entries. Do not modify them. */
  get bytes(): Uint8Array {
    return this.#words.bytes.subarray(0, this.#end)
  }

  /** Decodes the entries. Byte fields are views of the encoded buffer. */
  *[Symbol.iterator](): Generator<NodeState, void> {
    const reader = new ByteReader(this.bytes)
    while (reader.remaining > 0) yield nodeState.read(reader)
  }

  #grow(neededBytes: number): void {
    const { bytes } = this.#words
    const larger = new Uint8Array(Math.max(neededBytes, 2 * bytes.length))
    larger.set(bytes)
    this.#words = wordsOf(larger)
  }
}

/** While the two member lists are in a different order, only one in this many names is looked up. */
const MISSES_PER_SEARCH = 16

/**
 * Received entries, which are decoded when they are visited. Objects for thousands of members that are all kept until the last one
 * is merged would cost much time in garbage collection.
 */
export class ReceivedStates implements NodeStates {
  #bytes: Uint8Array = new Uint8Array(0)
  /** Where an entry begins, or the entry itself if it had another form. */
  readonly #entries: (number | NodeState)[] = []
  readonly #kinds: (number | NodeState)[] = []
  /** Where the last one of {@link #kinds} ends. */
  #kindEnd = 0

  get length(): number {
    return this.#entries.length
  }

  /** Reads entries until there are `count`, or until one is not complete or has another form. */
  read(reader: ByteReader, count: number): void {
    const { bytes, end } = reader
    const entries = this.#entries
    // A larger array has the earlier entries at the same offsets.
    this.#bytes = bytes
    const words = wordsOf(bytes)
    while (entries.length < count) {
      const { offset } = reader
      const past = entryEnd(words, offset, Math.min(end, offset + MAX_NODE_STATE_BYTES))
      if (past < 0) return
      entries.push(offset)
      if (this.#kindEnd === 0 || !isOfKind(bytes, past, this.#kindEnd)) {
        this.#kinds.push(offset)
        this.#kindEnd = past
      }
      reader.offset = past
    }
  }

  /** Adds an entry that the codec has read. */
  add(entry: NodeState): void {
    this.#entries.push(entry)
    this.#kinds.push(entry)
  }

  get kinds(): Iterable<NodeState> {
    return this.#decode(this.#kinds)
  }

  /** Byte fields are views. */
  [Symbol.iterator](): Generator<NodeState, void> {
    return this.#decode(this.#entries)
  }

  visit(known: KnownNames, visitor: (node: NodeState) => void): number {
    let versions: Versions | null = null
    let next = 0
    let misses = 0
    let repeated = 0
    for (const entry of this.#entries) {
      const guess = known.name(next)
      if (guess !== undefined && this.#isRepeated(entry, versions, guess, next, known)) {
        next++
        misses = 0
        repeated++
        continue
      }
      const node: NodeState = typeof entry === 'number' ? entryAt(this.#bytes, entry, versions, guess) : entry
      versions = node.versions
      if (node.name === guess) {
        next++
        misses = 0
      } else if (misses % MISSES_PER_SEARCH > 0) misses++
      else {
        const index = known.find(node.name)
        // An unknown name says nothing about the order.
        if (index >= 0) {
          next = index + 1
          misses++
        }
      }
      visitor(node)
    }
    return repeated
  }

  /** True for most entries, which are then not decoded. */
  #isRepeated(
    entry: number | NodeState,
    versions: Versions | null,
    name: string,
    index: number,
    known: KnownNames,
  ): boolean {
    if (typeof entry !== 'number' || versions === null || !known.repeats) return false
    const plain = plainEntryAt(this.#bytes, entry, versions, name)
    return plain !== undefined && known.repeats(index, plain.address, plain.port, plain.incarnation)
  }

  *#decode(entries: readonly (number | NodeState)[]): Generator<NodeState, void> {
    let versions: Versions | null = null
    for (const entry of entries) {
      const node: NodeState = typeof entry === 'number' ? entryAt(this.#bytes, entry, versions) : entry
      versions = node.versions
      yield node
    }
  }
}
