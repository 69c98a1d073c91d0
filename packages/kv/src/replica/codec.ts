/** The encodings of key-value pairs: as a broadcast, as the full state of a push/pull, and as a snapshot. */
import { crc32 } from 'node:zlib'
import { ByteWriter, FieldReader, FieldWriter, TextCache, writeUvarint } from '@hearsay/encoding'
import { delimitedSize, MAX_VARINT_BYTES, tagSize, textSize, WireType } from '@hearsay/encoding/internal'
import { KvError } from '../types/errors.ts'
import { asUnixMs, type UnixMs } from '../types/system.ts'

/**
 * A key with its value: the `KeyValuePair` of dskit, a protobuf message.
 *
 * | # | field | type | |
 * |---|---|---|---|
 * | 1 | key | string | never empty |
 * | 2 | value | bytes | encoded by the codec |
 * | 3 | codec | string | id of the codec |
 * | 4 | deleted | bool | marked for deletion |
 * | 5 | update time | int64 | Unix milliseconds of the deletion; 0: not set |
 * | 15 | saved at | int64 | hearsay extension, for a value from a stale snapshot; other readers skip it |
 * | 16 | deletion log | bytes | hearsay extension, in a separate pair; other readers skip it |
 * | 17 | own names | repeated string | hearsay extension, in full states and snapshots; other readers skip it |
 * | 18 | shared | bool | hearsay extension, in snapshots; other readers skip it |
 * | 19 | remembered | bytes | hearsay extension, in a separate pair; other readers skip it |
 */
export interface KvPair {
  readonly key: string
  /** The encoded value. In a decoded pair, it is a view of the message. */
  readonly value: Uint8Array
  readonly codecId: string
  readonly deleted: boolean
  /** When the key was deleted; 0 when it was not. A deletion without a time has no effect. */
  readonly updateTimeMs: UnixMs
  /**
   * When the value was saved, if it is from a stale snapshot. Snapshots set it on values that are not merged yet, and
   * full states on those that were merged recently.
   */
  readonly savedAtMs?: UnixMs
  /** An encoded deletion log. The other fields of such a pair are ignored. */
  readonly deletionLog?: Uint8Array
  /** The entries of a dskit value that hearsay is known to have written, although they have no mark. */
  readonly ownNames?: readonly string[]
  /** Whether a saved value has entries from a cluster with dskit members. */
  readonly isShared?: boolean
  /** @internal A full state of the values with remembered entries. The other fields of such a pair are ignored. */
  readonly remembered?: Uint8Array
}

const KEY = 1
const VALUE = 2
const CODEC = 3
const DELETED = 4
const UPDATE_TIME = 5
const SAVED_AT = 15
const DELETION_LOG = 16
const OWN_NAME = 17
const SHARED = 18
const REMEMBERED = 19

/** Maximum number of entries that one pair can attribute to hearsay. Further names are ignored. */
const MAX_OWN_NAMES = 65_536

const nothing = new Uint8Array(0)

// Unlike `Buffer.toString` and `Buffer.write`, these work on any `Uint8Array`.
const { latin1Slice, latin1Write } = Buffer.prototype as {
  latin1Slice(this: Uint8Array, start: number, end: number): string
  latin1Write(this: Uint8Array, text: string, at: number, size: number): number
}

/** The bytes of a pair, or the result of {@link packBytes}. */
export type EncodedPair = Uint8Array | string

/**
 * Copies bytes into a string with one character per byte. A string has 16 bytes of overhead, and a typed array with its
 * buffer about 200.
 */
export const packBytes = (bytes: Uint8Array): string => latin1Slice.call(bytes, 0, bytes.length)

/** The inverse of {@link packBytes}. A small result is a view of Node's buffer pool. */
export function unpackBytes(packed: string): Uint8Array {
  const { buffer, byteOffset, length } = Buffer.from(packed, 'latin1')
  return new Uint8Array(buffer, byteOffset, length)
}

let unpacked = new Uint8Array(0)

/** Returns the value within a packed pair, in a buffer that the next call overwrites. */
export function borrowValue(packed: string, key: string, sizeBytes: number): Uint8Array {
  const end = valueEnd(key, sizeBytes)
  if (unpacked.length < sizeBytes) unpacked = new Uint8Array(Math.max(2 * sizeBytes, SLAB_BYTES))
  latin1Write.call(unpacked, packed.slice(end - sizeBytes, end), 0, sizeBytes)
  return unpacked.subarray(0, sizeBytes)
}

/** Encodes a pair: fields in ascending order, without zero values. */
export function encodePair(pair: KvPair): Uint8Array {
  const out = new ByteWriter(pairBytes(pair))
  writePair(out, pair)
  return out.finish()
}

/** The size of the buffers that {@link encodePooledPair} shares between pairs. */
const SLAB_BYTES = 8192
let slab = new ByteWriter(0)

/**
 * Like {@link encodePair}, but a small result is a view of a shared buffer, because allocating costs more than
 * encoding. The view retains that buffer, so use it for messages and not for stored pairs.
 */
export function encodePooledPair(pair: KvPair): Uint8Array {
  const sizeBytes = pairBytes(pair)
  if (sizeBytes > SLAB_BYTES / 8) return encodePair(pair)
  if (slab.room < sizeBytes) slab = new ByteWriter(SLAB_BYTES)
  const start = slab.size
  writePair(slab, pair)
  return slab.since(start)
}

function writePair(out: ByteWriter, pair: KvPair): void {
  const fields = new FieldWriter(out)
  if (pair.key !== '') fields.text(KEY, pair.key)
  if (pair.value.length > 0) fields.bytes(VALUE, pair.value)
  if (pair.codecId !== '') fields.text(CODEC, pair.codecId)
  if (pair.deleted) fields.bool(DELETED, true)
  if (pair.updateTimeMs !== 0) fields.int(UPDATE_TIME, pair.updateTimeMs)
  if (pair.savedAtMs) fields.int(SAVED_AT, pair.savedAtMs)
  if (pair.deletionLog) fields.bytes(DELETION_LOG, pair.deletionLog)
  if (pair.ownNames) for (const name of pair.ownNames) fields.text(OWN_NAME, name)
  if (pair.isShared) fields.bool(SHARED, true)
  if (pair.remembered) fields.bytes(REMEMBERED, pair.remembered)
}

/**
 * Decodes a pair, or returns `undefined` if it is malformed. Fields may be in any order, the last occurrence of a
 * repeated field wins, and unknown fields are skipped. An empty key is accepted here.
 */
export function decodePair(bytes: Uint8Array): KvPair | undefined {
  try {
    return readPair(new FieldReader(bytes))
  } catch {
    return undefined
  }
}

/**
 * Whether a message is the canonical encoding of the pair decoded from it, so that it can be stored and forwarded
 * unchanged. Always false for deleted pairs, whose exact size is not known.
 */
export function isAllOf(message: Uint8Array, pair: KvPair): boolean {
  return (
    !pair.deleted &&
    pair.updateTimeMs === 0 &&
    !pair.savedAtMs &&
    !pair.deletionLog &&
    !pair.ownNames &&
    !pair.isShared &&
    !pair.remembered &&
    pair.value.length > 0 &&
    message.length === pairBytes(pair) &&
    pair.value.byteOffset + pair.value.length === message.byteOffset + valueEnd(pair.key, pair.value.length)
  )
}

/**
 * Returns an upper bound of the size of an encoded pair. It is exact unless the pair has a timestamp or an empty field.
 */
export function pairBytes(pair: KvPair): number {
  const { key, value, codecId, deleted, updateTimeMs, savedAtMs, deletionLog, ownNames, isShared, remembered } = pair
  return (
    delimitedSize(KEY, textSize(key)) +
    delimitedSize(VALUE, value.length) +
    delimitedSize(CODEC, textSize(codecId)) +
    (deleted ? tagSize(DELETED) + 1 : 0) +
    (updateTimeMs === 0 ? 0 : tagSize(UPDATE_TIME) + MAX_VARINT_BYTES) +
    (savedAtMs ? tagSize(SAVED_AT) + MAX_VARINT_BYTES : 0) +
    (deletionLog ? delimitedSize(DELETION_LOG, deletionLog.length) : 0) +
    (ownNames?.reduce((sum, name) => sum + delimitedSize(OWN_NAME, textSize(name)), 0) ?? 0) +
    (isShared ? tagSize(SHARED) + 1 : 0) +
    (remembered ? delimitedSize(REMEMBERED, remembered.length) : 0)
  )
}

/** Returns a view of the value within a pair from {@link encodePair}. */
export function valueIn(encoded: Uint8Array, key: string, sizeBytes: number): Uint8Array {
  const end = valueEnd(key, sizeBytes)
  return encoded.subarray(end - sizeBytes, end)
}

const valueEnd = (key: string, sizeBytes: number): number =>
  delimitedSize(KEY, textSize(key)) + delimitedSize(VALUE, sizeBytes)

const codecIds = new TextCache()

function readPair(fields: FieldReader): KvPair {
  let key = ''
  let value: Uint8Array = nothing
  let codecId = ''
  let deleted = false
  let updateTimeMs = asUnixMs(0)
  let savedAt: bigint | undefined
  let deletionLog: Uint8Array | undefined
  let ownNames: string[] | undefined
  let isShared = false
  let remembered: Uint8Array | undefined
  while (fields.next()) {
    switch (fields.number) {
      case KEY:
        key = fields.text()
        break
      case VALUE:
        value = fields.bytes()
        break
      case CODEC:
        codecId = fields.text(codecIds)
        break
      case DELETED:
        deleted = fields.bool()
        break
      case UPDATE_TIME:
        updateTimeMs = asTime(fields.int64())
        break
      case SAVED_AT:
        savedAt = fields.int64()
        break
      case DELETION_LOG:
        deletionLog = fields.bytes()
        break
      case OWN_NAME:
        ownNames ??= []
        if (ownNames.length < MAX_OWN_NAMES) ownNames.push(fields.text())
        else fields.skip()
        break
      case SHARED:
        isShared = fields.bool()
        break
      case REMEMBERED:
        remembered = fields.bytes()
        break
      default:
        fields.skip()
    }
  }
  let pair: KvPair = { key, value, codecId, deleted, updateTimeMs }
  if (ownNames) pair = { ...pair, ownNames }
  if (isShared) pair = { ...pair, isShared }
  if (remembered) return { ...pair, remembered }
  if (deletionLog) return { ...pair, deletionLog }
  return savedAt ? { ...pair, savedAtMs: asTime(savedAt) } : pair
}

/**
 * Converts a decoded timestamp. One outside the safe integer range could not be forwarded unchanged, so it is treated
 * as unset.
 */
function asTime(updateTime: bigint): UnixMs {
  const time = Number(updateTime)
  return asUnixMs(Number.isSafeInteger(time) ? time : 0)
}

/** An absent value is the empty protobuf message as a snappy block. */
const emptyMessage = Uint8Array.of(0)

/** Returns the bytes that the value type should decode. */
export const valueBytes = ({ value }: KvPair): Uint8Array => (value.length === 0 ? emptyMessage : value)

/** The big-endian length before each pair. */
export const LENGTH_BYTES = 4

/** Maximum number of pairs read from a full state: four times the default key limit. */
export const MAX_STATE_PAIRS = 1_048_576

/** The decodable part of a full state. Pairs before the first error are valid. */
export interface DecodedFullState {
  /** The decoded pairs. Their values are views of the input buffer. */
  readonly pairs: readonly KvPair[]
  /** Number of pairs skipped because they have no key. */
  readonly skippedCount: number
  /** The offset and reason of the first error, or `undefined` if the whole state was read. */
  readonly fault: { readonly offset: number; readonly detail: string } | undefined
}

export const chunkBytes = (chunks: readonly Uint8Array[]): number =>
  chunks.reduce((total, { length }) => total + length, 0)

/** The size of a full state of these pairs. */
export const fullStateBytes = (pairs: readonly EncodedPair[]): number =>
  pairs.reduce((total, pair) => total + LENGTH_BYTES + pair.length, 0)

/**
 * Encodes the user state of a push/pull: a sequence of length-prefixed pairs. It starts with the chunks of `head`,
 * which together must be such a sequence too.
 */
export function encodeFullState(pairs: readonly EncodedPair[], head: readonly Uint8Array[] = []): Uint8Array {
  const state = new Uint8Array(chunkBytes(head) + fullStateBytes(pairs))
  const view = new DataView(state.buffer)
  let offset = 0
  for (const chunk of head) {
    state.set(chunk, offset)
    offset += chunk.length
  }
  for (const pair of pairs) {
    view.setUint32(offset, pair.length)
    if (typeof pair === 'string') latin1Write.call(state, pair, offset + LENGTH_BYTES, pair.length)
    else state.set(pair, offset + LENGTH_BYTES)
    offset += LENGTH_BYTES + pair.length
  }
  return state
}

/**
 * Returns the head of a full state for a pair with a deletion log, given as `chunks`. The chunks are not copied, as
 * they may be megabytes.
 */
export function logHead(pair: KvPair, chunks: readonly Uint8Array[]): Uint8Array[] {
  const logBytes = chunkBytes(chunks)
  const fields = new ByteWriter(pairBytes(pair) + 2 * MAX_VARINT_BYTES)
  fields.bytes(encodePair(pair))
  writeUvarint(fields, (DELETION_LOG << 3) | WireType.bytes)
  writeUvarint(fields, logBytes)
  const length = Buffer.alloc(LENGTH_BYTES)
  length.writeUInt32BE(fields.size + logBytes)
  return [length, fields.finish(), ...chunks]
}

/** Decodes a full state up to `maxPairs`. Never throws. */
export function decodeFullState(state: Uint8Array, maxPairs?: number): DecodedFullState {
  const reader = new FullStateReader(state, maxPairs)
  const pairs: KvPair[] = []
  for (let pair = reader.next(); pair !== undefined; pair = reader.next()) pairs.push(pair)
  const { skippedCount, fault } = reader
  return { pairs, skippedCount, fault }
}

/** Reads a full state pair by pair, so that a caller can do other work in between. */
export class FullStateReader implements Pick<DecodedFullState, 'skippedCount' | 'fault'> {
  skippedCount = 0
  fault: DecodedFullState['fault']
  /** The bytes of the last pair. */
  message: Uint8Array = nothing
  readonly #state: Uint8Array
  readonly #view: DataView
  readonly #maxPairs: number
  #count = 0
  #offset = 0

  constructor(state: Uint8Array, maxPairs: number = Number.POSITIVE_INFINITY) {
    this.#state = state
    this.#view = new DataView(state.buffer, state.byteOffset, state.byteLength)
    this.#maxPairs = maxPairs
  }

  /** Returns the next pair that has a key, or `undefined` at the end or after an error. */
  next(): KvPair | undefined {
    while (this.fault === undefined && this.#offset < this.#state.length) {
      if (this.#count >= this.#maxPairs) return this.#stop(`more than ${this.#maxPairs} pairs`)
      const rest = this.#state.length - this.#offset - LENGTH_BYTES
      if (rest < 0) return this.#stop('truncated length prefix')
      const length = this.#view.getUint32(this.#offset)
      if (length > rest) return this.#stop(`truncated pair: expected ${length} bytes, but ${rest} remain`)
      const start = this.#offset + LENGTH_BYTES
      this.message = this.#state.subarray(start, start + length)
      const pair = decodePair(this.message)
      if (pair === undefined) return this.#stop('malformed pair')
      this.#offset = start + length
      this.#count++
      if (pair.key !== '') return pair
      this.skippedCount++
    }
    return undefined
  }

  #stop(detail: string): undefined {
    this.fault = { offset: this.#offset, detail }
  }
}

/*
 * A snapshot of a store, big-endian:
 *
 *     48 53 4b 56        "HSKV"
 *     01                 version of the layout
 *     <8>                when it was taken, Unix milliseconds
 *     <4> <n>            a full state after its length: every key, deleted ones included
 *     <4>                CRC-32 of everything before
 */
const MAGIC = 0x48534b56
const VERSION = 1
const HEADER_BYTES = 17
const CHECKSUM_BYTES = 4

/** A decoded snapshot. Values are views of its bytes. */
export interface Snapshot {
  readonly takenAt: UnixMs
  readonly pairs: readonly KvPair[]
}

/** The size of the pairs that are encoded or copied in one step, which takes a few milliseconds. */
export const STEP_BYTES = 128 * 1024

/** Encodes a snapshot from pairs returned by {@link encodePair}. */
export function encodeSnapshot(pairs: readonly EncodedPair[], takenAt: UnixMs): Uint8Array {
  const steps = encodeSnapshotInSteps(pairs, takenAt)
  for (;;) {
    const step = steps.next()
    if (step.done) return step.value
  }
}

/** Encodes the bytes of a snapshot that precede its full state. */
export function snapshotHeader(takenAt: UnixMs, stateBytes: number): Uint8Array {
  const view = new DataView(new ArrayBuffer(HEADER_BYTES))
  view.setUint32(0, MAGIC)
  view.setUint8(4, VERSION)
  view.setBigUint64(5, BigInt(Math.floor(takenAt)))
  view.setUint32(13, stateBytes)
  return new Uint8Array(view.buffer)
}

/** Like {@link encodeSnapshot}, but yields between steps. */
export function* encodeSnapshotInSteps(pairs: readonly EncodedPair[], takenAt: UnixMs): Generator<void, Uint8Array> {
  const stateBytes = fullStateBytes(pairs)
  const bytes = new Uint8Array(HEADER_BYTES + stateBytes + CHECKSUM_BYTES)
  const view = new DataView(bytes.buffer)
  bytes.set(snapshotHeader(takenAt, stateBytes))
  let offset = HEADER_BYTES
  let checksum = crc32(bytes.subarray(0, offset))
  for (let end = 0; end < pairs.length;) {
    const start = end
    if (start > 0) yield
    for (let size = 0; size < STEP_BYTES && end < pairs.length; end++) size += pairs[end]!.length
    const part = encodeFullState(pairs.slice(start, end))
    bytes.set(part, offset)
    offset += part.length
    checksum = crc32(part, checksum)
  }
  view.setUint32(offset, checksum)
  return bytes
}

/** Decodes a snapshot, or throws SNAPSHOT_DAMAGED with the reason. */
export function decodeSnapshot(bytes: Uint8Array): Snapshot {
  if (bytes.length < HEADER_BYTES + CHECKSUM_BYTES) throw damaged(`it is too short (${bytes.length} bytes)`)
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength)
  if (view.getUint32(0) !== MAGIC) throw damaged('it does not begin with HSKV')
  if (view.getUint8(4) !== VERSION) throw damaged(`its format version is ${view.getUint8(4)}, not ${VERSION}`)
  const length = view.getUint32(13)
  if (bytes.length !== HEADER_BYTES + length + CHECKSUM_BYTES) throw damaged('length mismatch')
  const end = HEADER_BYTES + length
  if (crc32(bytes.subarray(0, end)) !== view.getUint32(end)) throw damaged('checksum mismatch')
  const { pairs, fault } = decodeFullState(bytes.subarray(HEADER_BYTES, end))
  if (fault !== undefined) throw damaged(fault.detail)
  return { takenAt: asUnixMs(Number(view.getBigUint64(5))), pairs }
}

const damaged = (how: string): KvError => new KvError('SNAPSHOT_DAMAGED', `invalid store snapshot: ${how}`)
