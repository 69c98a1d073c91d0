/**
 * Fast path for push/pull entries, of which one message may have thousands. It bypasses the schema for the canonical
 * encoding that all known peers use: all fields in order, byte fields as raw strings, and unsigned numbers. Any other
 * encoding falls back to the `nodeState` codec, with the same result.
 */

import { ByteReader } from '@hearsay/encoding'
import { decodeName, putBytes, putInt, putText, putUint, textFieldRoom } from '@hearsay/encoding/internal'
import { assertBytes } from './byte-arguments.ts'
import { MAX_NODE_STATE_BYTES } from './limits.ts'
import { type KnownNames, type NodeState, type NodeStates, nodeState } from './messages.ts'
import { type Bytes, decodeVersions, encodedKey, putVersions, VERSIONS_BYTES, type Versions } from './schema.ts'

const MAP_OF_SEVEN = 0x87
const NIL = 0xc0
const LONG_RAW_TAG = 0xda
/** The MessagePack header of a four-byte raw string, as used for an IPv4 address. */
const IPV4_TAG = 0xa4
const RAW_OF_VERSIONS = 0xa0 | VERSIONS_BYTES

/**
 * A constant byte sequence, compared and written as two 32-bit words. The words overlap if it is shorter than eight
 * bytes.
 */
interface Mark {
  readonly first: number
  readonly last: number
  readonly size: number
}

function mark(...bytes: readonly number[]): Mark {
  const view = new DataView(Uint8Array.from(bytes).buffer)
  return { first: view.getInt32(0), last: view.getInt32(bytes.length - 4), size: bytes.length }
}

// The constant bytes that precede each field value. The header of the versions value is also constant.
const ADDRESS = mark(MAP_OF_SEVEN, ...encodedKey('Addr'))
const INCARN = mark(...encodedKey('Incarnation').subarray(0, 6))
const ATION = mark(...encodedKey('Incarnation').subarray(6))
const META = mark(...encodedKey('Meta'))
const NAME = mark(...encodedKey('Name'))
const PORT = mark(...encodedKey('Port'))
const STATE = mark(...encodedKey('State'))
const VERSIONS = mark(...encodedKey('Vsn'), RAW_OF_VERSIONS)

/** Size of the state and versions at the end of an entry. */
const KIND_BYTES = 1 + VERSIONS.size + VERSIONS_BYTES

export interface Words {
  readonly bytes: Uint8Array
  readonly view: DataView
}

export const wordsOf = (bytes: Uint8Array): Words => ({
  bytes,
  view: new DataView(bytes.buffer, bytes.byteOffset, bytes.length),
})

/** Maximum size of an encoded entry, excluding the contents of its name, address and metadata. */
const ENTRY_OVERHEAD_BYTES = 96

/** Returns an upper bound on the encoded size of an entry. */
export const maxEntrySize = ({ name, address, meta }: NodeState): number =>
  ENTRY_OVERHEAD_BYTES + textFieldRoom(name) + (address?.length ?? 0) + (meta?.length ?? 0)

/**
 * Writes an entry at `start` and returns the offset after it. The buffer must have enough free space; see
 * {@link maxEntrySize}.
 */
export function putEntry({ bytes, view }: Words, start: number, node: NodeState): number {
  assertBytes(node.address, 'address')
  assertBytes(node.meta, 'meta')
  let at = putBytes(bytes, putMark(view, start, ADDRESS), node.address)
  at = putUint(bytes, putMark(view, putMark(view, at, INCARN), ATION), node.incarnation)
  at = putBytes(bytes, putMark(view, at, META), node.meta)
  at = putText(bytes, putMark(view, at, NAME), node.name)
  at = putUint(bytes, putMark(view, at, PORT), node.port)
  at = putInt(bytes, putMark(view, at, STATE), node.state)
  return putVersions(bytes, putMark(view, at, VERSIONS), node.versions)
}

/** Returns the end offset of the entry at `start`, or -1 if the entry is not canonical or extends past `end`. */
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

/** Returns whether the two entries that end at the given offsets have the same state and versions. */
export function haveSameKind(bytes: Uint8Array, end: number, otherEnd: number): boolean {
  for (let back = KIND_BYTES; back > 0; back--) if (bytes[end - back] !== bytes[otherEnd - back]) return false
  return true
}

/**
 * Decodes the entry at `start`, which {@link entryEnd} must have validated. Byte fields are views. To avoid
 * allocations, `latest` and `guess` are reused if they equal the entry's versions and name.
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

/** The entry of a live member with an IPv4 address. {@link plainEntryAt} reuses one instance for all results. */
export interface PlainEntry {
  readonly address: Uint8Array
  port: number
  incarnation: number
}

const plain: PlainEntry = { address: new Uint8Array(4), port: 0, incarnation: 0 }

/**
 * Like {@link entryAt}, but does not allocate. Returns `undefined` unless the entry is alive and has an IPv4 address,
 * short metadata, and the given name and versions.
 */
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

// The functions below return the end offset of the value at `at`, or -1 if it does not match. An `at` of -1 is
// propagated. A value that extends past `end` is detected when the next one is read.

function pastMark(view: DataView, at: number, end: number, { first, last, size }: Mark): number {
  if (at < 0 || at + size > end) return -1
  return view.getInt32(at) === first && view.getInt32(at + size - 4) === last ? at + size : -1
}

/** Skips a raw string or nil. */
function pastRaw(bytes: Uint8Array, at: number, end: number): number {
  if (at < 0 || at >= end) return -1
  const tag = bytes[at]!
  if (tag >= 0xa0 && tag <= 0xbf) return at + 1 + (tag & 0x1f)
  if (tag === LONG_RAW_TAG) return at + 3 + ((bytes[at + 1]! << 8) | bytes[at + 2]!)
  return tag === NIL ? at + 1 : -1
}

/** Skips an unsigned integer with at most `most` bytes (0, 1, 2 or 4) after its tag. */
function pastUint(bytes: Uint8Array, at: number, end: number, most: number): number {
  if (at < 0 || at >= end) return -1
  const tag = bytes[at]!
  if (tag < 0x80) return at + 1
  const width = tag >= 0xcc && tag <= 0xce ? 1 << (tag - 0xcc) : most + 1
  return width > most ? -1 : at + 1 + width
}

const nameAt = (bytes: Uint8Array, start: number, end: number, guess: string | undefined): string =>
  guess !== undefined && isText(bytes, start, end, guess) ? guess : decodeName(bytes, start, end)

/** Returns whether the bytes are ASCII and equal `text`. Compares from the end, where member names usually differ. */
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

/** Returns the offset after the header of a raw string or nil. */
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

/** Typical size of an encoded entry, used to preallocate the buffer. */
const ENTRY_BYTES = 128

/**
 * Outgoing push/pull entries, encoded as they are added, which is faster than keeping an object for each of thousands
 * of members. Iteration yields what the receiver will decode, so unknown versions appear as zeros.
 */
export class PackedStates implements NodeStates {
  // Invariant: the first `#end` bytes of `#words` are exactly `#length` encoded entries, in the order of addition.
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
    const needed = this.#end + maxEntrySize(entry)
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

/** Number of mismatched names per index lookup while the local and received member lists are in different orders. */
const MISSES_PER_SEARCH = 16

/**
 * Received push/pull entries, decoded lazily as they are visited. Retaining objects for thousands of members until the
 * merge ends would cause long garbage collections.
 */
export class ReceivedStates implements NodeStates {
  #bytes: Uint8Array = new Uint8Array(0)
  // Invariant: each offset is the start of a complete entry in `#bytes`. `#kinds` is a subsequence of `#entries` that
  // has every combination of state and versions.
  /** The offset of each canonical entry, or the decoded entry if its encoding was not canonical. */
  readonly #entries: (number | NodeState)[] = []
  readonly #kinds: (number | NodeState)[] = []
  /** The end offset of the last canonical entry in {@link #kinds}. */
  #kindEnd = 0

  get length(): number {
    return this.#entries.length
  }

  /** Reads entries until there are `count` in total, or until one is incomplete or not canonical. */
  read(reader: ByteReader, count: number): void {
    const { bytes, end } = reader
    const entries = this.#entries
    // The buffer may have been replaced by a larger one, in which earlier entries keep their offsets.
    this.#bytes = bytes
    const words = wordsOf(bytes)
    while (entries.length < count) {
      const { offset } = reader
      const past = entryEnd(words, offset, Math.min(end, offset + MAX_NODE_STATE_BYTES))
      if (past < 0) return
      entries.push(offset)
      if (this.#kindEnd === 0 || !haveSameKind(bytes, past, this.#kindEnd)) {
        this.#kinds.push(offset)
        this.#kindEnd = past
      }
      reader.offset = past
    }
  }

  /** Adds an entry that was decoded by the schema-based codec. */
  add(entry: NodeState): void {
    this.#entries.push(entry)
    this.#kinds.push(entry)
  }

  get kinds(): Iterable<NodeState> {
    return this.#decode(this.#kinds)
  }

  /** Decodes the entries in order. Byte fields are views of the received buffer. */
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
        // Only a known name can resynchronize the position in the local member list.
        if (index >= 0) {
          next = index + 1
          misses++
        }
      }
      visitor(node)
    }
    return repeated
  }

  /** Returns whether an entry only repeats known state. Most entries do, and are skipped without being decoded. */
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
