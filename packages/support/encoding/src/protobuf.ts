/**
 * Schemaless reading and writing of protobuf fields. Message codecs are written by hand on top of this module, so that
 * they can preserve unknown fields verbatim and read long packed fields into typed arrays.
 */
import { assertArray, assertText } from './arguments.ts'
import {
  ByteReader,
  ByteWriter,
  readUvarint32,
  readUvarint53,
  readUvarint64,
  readVarint,
  readVarint53,
  readVarintLow32,
  skipVarint,
  uvarintSize,
  writeUvarint,
  writeUvarint64,
  writeVarint,
} from './bytes.ts'
import { EncodingError } from './errors.ts'
import { viewOf } from './snappy.ts'
import { decodeText, type TextCache, textSize, writeText } from './text.ts'

/** Protobuf wire types. Groups are not supported. */
export const WireType = {
  varint: 0,
  fixed64: 1,
  bytes: 2,
  startGroup: 3,
  endGroup: 4,
  fixed32: 5,
} as const

/**
 * Reads the fields of one protobuf message in order: `while (fields.next()) switch (fields.number) …`. Consume each
 * field exactly once, with the method for its type or with `skip`.
 *
 * Methods throw `DecodeError`: 'malformed' for a wire type mismatch, a group or field number 0, and 'truncated' if the
 * message ends early.
 */
export class FieldReader {
  /** Number of the current field. */
  number = 0
  /** Wire type of the current field. */
  wireType = 0
  readonly #reader: ByteReader
  #fieldStart = 0

  constructor(bytes: Uint8Array, start = 0, end: number = bytes.length) {
    this.#reader = new ByteReader(bytes, start, end)
  }

  /** Advances to the next field. Returns false at the end of the message. */
  next(): boolean {
    const reader = this.#reader
    if (reader.offset >= reader.end) return false
    this.#fieldStart = reader.offset
    const tag = readUvarint32(reader)
    this.number = tag >>> 3
    this.wireType = tag & 7
    if (this.number === 0) reader.fail('malformed', 'invalid field number 0', this.#fieldStart)
    if (this.wireType === WireType.startGroup || this.wireType === WireType.endGroup || this.wireType > 5)
      reader.fail('malformed', `unsupported wire type ${this.wireType} in field ${this.number}`, this.#fieldStart)
    return true
  }

  /** Reads a `uint32`, keeping the low 32 bits as Go does. */
  uint32(): number {
    return readVarintLow32(this.#expect(WireType.varint))
  }

  /** Reads an `int32` or an enum as the signed low 32 bits. */
  int32(): number {
    return readVarintLow32(this.#expect(WireType.varint)) | 0
  }

  /** Reads a `uint64` as a number. Fails with 'malformed' above 2^53 − 1. */
  uint53(): number {
    return readUvarint53(this.#expect(WireType.varint))
  }

  /** Reads an `int64` as a number. Fails with 'malformed' beyond ±(2^53 − 1). */
  int53(): number {
    return readVarint53(this.#expect(WireType.varint))
  }

  uint64(): bigint {
    return readUvarint64(this.#expect(WireType.varint))
  }

  int64(): bigint {
    return BigInt.asIntN(64, readUvarint64(this.#expect(WireType.varint)))
  }

  /** Reads an `int64`: a number within ±(2^53 − 1), otherwise a `bigint`. */
  integer(): number | bigint {
    return readVarint(this.#expect(WireType.varint))
  }

  /** Reads a `bool`. Any non-zero value is true. */
  bool(): boolean {
    return readUvarint64(this.#expect(WireType.varint)) !== 0n
  }

  fixed32(): number {
    return this.#expect(WireType.fixed32).u32le()
  }

  fixed64(): bigint {
    return this.#expect(WireType.fixed64).u64le()
  }

  double(): number {
    return this.#expect(WireType.fixed64).f64le()
  }

  /** Skips a length-delimited field and returns the offset of its content, which ends at {@link offset}. */
  content(): number {
    this.#expect(WireType.bytes)
    const size = readUvarint53(this.#reader)
    const start = this.#reader.offset
    this.#reader.skip(size)
    return start
  }

  /** Reads a `bytes` field and returns a view, not a copy. */
  bytes(): Uint8Array {
    const start = this.content()
    return this.#reader.bytes.subarray(start, this.offset)
  }

  /** Reads a `string`; see `decodeText`. Pass a cache for strings that repeat. */
  text(cache?: TextCache): string {
    const start = this.content()
    const { bytes, offset } = this.#reader
    return cache === undefined ? decodeText(bytes, start, offset) : cache.decode(bytes, start, offset)
  }

  /** Returns a reader for the fields of a nested message. */
  message(): FieldReader {
    const start = this.content()
    return new FieldReader(this.#reader.bytes, start, this.offset)
  }

  /**
   * Repositions the reader on another message in the same buffer. For many small messages, this is much faster than
   * creating a reader for each.
   */
  moveTo(start: number, end: number): void {
    this.#reader.offset = start
    this.#reader.end = end
  }

  /** Returns a reader for the values of a repeated scalar field, whether it is packed or holds a single value. */
  scalars(): ByteReader {
    const reader = this.#reader
    if (this.wireType === WireType.bytes) return reader.window(readUvarint53(reader))
    this.#expect(WireType.varint)
    const start = reader.offset
    skipVarint(reader)
    return new ByteReader(reader.bytes, start, reader.offset)
  }

  /** Skips the current field of any type. */
  skip(): void {
    const reader = this.#reader
    if (this.wireType === WireType.varint) skipVarint(reader)
    else if (this.wireType === WireType.fixed64) reader.skip(8)
    else if (this.wireType === WireType.fixed32) reader.skip(4)
    else reader.skip(readUvarint53(reader))
  }

  /** The offset of the current field's tag. */
  get start(): number {
    return this.#fieldStart
  }

  /** The end of the field that was just read or skipped. */
  get offset(): number {
    return this.#reader.offset
  }

  /** The bytes of the field that was just read or skipped, with its tag: a view, not a copy. */
  raw(): Uint8Array {
    const { bytes, offset } = this.#reader
    return new Uint8Array(bytes.buffer, bytes.byteOffset + this.#fieldStart, offset - this.#fieldStart)
  }

  /** Throws a `DecodeError` 'malformed' with the offset of the current field. */
  fail(detail: string): never {
    this.#reader.fail('malformed', detail, this.#fieldStart)
  }

  /** Checks the wire type of the current field, and returns the underlying reader. */
  #expect(wireType: number): ByteReader {
    if (this.wireType !== wireType) this.fail(`field ${this.number} has wire type ${this.wireType}, not ${wireType}`)
    return this.#reader
  }
}

/** Writes the fields of one protobuf message. Zero values are written too, so the caller must omit defaults. */
export class FieldWriter {
  readonly #out: ByteWriter

  constructor(out: ByteWriter = new ByteWriter()) {
    this.#out = out
  }

  /**
   * Writes a `uint32` or `uint64`. Throws `EncodingError` OUT_OF_RANGE unless `value` is a non-negative safe integer.
   */
  uint(field: number, value: number): void {
    writeUvarint(this.#tag(field, WireType.varint), value)
  }

  /**
   * Writes an `int32`, `int64` or enum; negative values take ten bytes. Throws OUT_OF_RANGE unless `value` is a safe
   * integer.
   */
  int(field: number, value: number): void {
    writeVarint(this.#tag(field, WireType.varint), value)
  }

  /** Writes the low 64 bits of `value` as a `uint64` or `int64`. */
  int64(field: number, value: bigint): void {
    writeUvarint64(this.#tag(field, WireType.varint), value)
  }

  bool(field: number, value: boolean): void {
    this.#tag(field, WireType.varint).u8(value ? 1 : 0)
  }

  fixed64(field: number, value: bigint): void {
    this.#tag(field, WireType.fixed64).u64le(value)
  }

  double(field: number, value: number): void {
    this.#tag(field, WireType.fixed64).f64le(value)
  }

  /** Writes a `string`; see `encodeText`. */
  text(field: number, value: string): void {
    assertText(value)
    this.#tag(field, WireType.bytes)
    const size = textSize(value)
    writeUvarint(this.#out, size)
    this.#out.seek(writeText(this.#out.claim(size), this.#out.size, value))
  }

  bytes(field: number, value: Uint8Array): void {
    assertArray(value)
    this.#tag(field, WireType.bytes)
    writeUvarint(this.#out, value.length)
    this.#out.bytes(value)
  }

  /** Writes a packed `repeated uint32`. As in Go, an empty list writes no field. */
  packedUint32(field: number, values: Uint32Array | readonly number[]): void {
    assertArray(values)
    if (values.length === 0) return
    this.#tag(field, WireType.bytes)
    const size = packedUint32Size(values)
    writeUvarint(this.#out, size)
    this.#out.fill(size, (target, offset) => writePackedUint32(target, offset, values))
  }

  /** Writes a nested message by calling `write`, and fills in its length afterwards. */
  message(field: number, write: (fields: FieldWriter) => void): void {
    this.#tag(field, WireType.bytes)
    const at = this.#out.reserve(1)
    write(this)
    let size = this.#out.size - at - 1
    const last = at + uvarintSize(size) - 1
    if (last > at) this.#out.insert(at + 1, last - at)
    for (let i = at; i < last; i++) {
      this.#out.patchU8(i, (size % 128) | 0x80)
      size = Math.floor(size / 128)
    }
    this.#out.patchU8(last, size)
  }

  /** Appends fields that are already encoded, such as unknown fields preserved from a reader. */
  raw(fields: Uint8Array): void {
    this.#out.bytes(fields)
  }

  /** Returns the encoded message. The writer must not be used afterwards. */
  finish(): Uint8Array {
    return this.#out.finish()
  }

  #tag(field: number, wireType: number): ByteWriter {
    writeUvarint(this.#out, tagOf(field, wireType))
    return this.#out
  }
}

/** Returns the size of a field's tag in bytes. */
export function tagSize(field: number): number {
  return uvarintSize(tagOf(field, 0))
}

/** Returns the encoded size of a length-delimited field with `size` bytes of content. */
export function delimitedSize(field: number, size: number): number {
  return tagSize(field) + uvarintSize(size) + size
}

/** Returns the content size of a packed `repeated uint32` in bytes. */
export function packedUint32Size(values: Uint32Array | readonly number[]): number {
  let size = 0
  for (let i = 0; i < values.length; i++) {
    const value = values[i]! >>> 0
    size += value < 0x80 ? 1 : value < 0x4000 ? 2 : value < 0x20_0000 ? 3 : value < 0x1000_0000 ? 4 : 5
  }
  return size
}

function writePackedUint32(target: Uint8Array, offset: number, values: Uint32Array | readonly number[]): void {
  let at = offset
  for (let i = 0; i < values.length; i++) {
    let rest = values[i]! >>> 0
    while (rest >= 0x80) {
      target[at++] = (rest & 0x7f) | 0x80
      rest >>>= 7
    }
    target[at++] = rest
  }
}

function tagOf(field: number, wireType: number): number {
  if (!(Number.isInteger(field) && field >= 1 && field < 2 ** 29))
    throw new EncodingError('OUT_OF_RANGE', `invalid field number ${field}`)
  return field * 8 + wireType
}

const EMPTY = new Uint32Array(0)

/**
 * Number of values in a shared page. Short lists share pages, since allocating a buffer takes as long as decoding the
 * list.
 */
const PAGE_VALUES = 4096
let page = EMPTY
/** The index of the first unused value in the page. */
let free = 0

/** Collects a `repeated uint32`, which may be packed, unpacked, or a mix of both. */
export class RepeatedUint32 {
  #values = EMPTY
  #length = 0

  /** Reads the current field. Throws `DecodeError` as {@link FieldReader} does. */
  read(fields: FieldReader): void {
    const reader = fields.scalars()
    while (reader.remaining > 0) {
      if (page.length - free < Math.min(reader.remaining, PAGE_VALUES / 4)) {
        page = new Uint32Array(PAGE_VALUES)
        free = 0
      }
      const count = readVarints(reader, page, free)
      if (this.#length === 0 && reader.remaining === 0) {
        // Common case: the whole list is in one field and fits in the page, so it needs no copy.
        this.#values = page.subarray(free, free + count)
        free += count
      } else {
        this.#ensureCapacity(count)
        this.#values.set(page.subarray(free, free + count), this.#length)
      }
      this.#length += count
    }
  }

  /** Returns all values, possibly in a buffer shared with other lists. The collector must not be used afterwards. */
  finish(): Uint32Array {
    return this.#length === this.#values.length ? this.#values : this.#values.slice(0, this.#length)
  }

  #ensureCapacity(count: number): void {
    const needed = this.#length + count
    if (needed <= this.#values.length) return
    const grown = new Uint32Array(Math.max(needed, this.#values.length * 2))
    grown.set(this.#values.subarray(0, this.#length))
    this.#values = grown
  }
}

/** Mask for the continuation bit of each byte in a 32-bit word. */
const CONTINUES = 0x80808080 | 0
/** The continuation bits of a varint that is exactly four bytes long. */
const FOUR_BYTES = 0x00808080

/**
 * Decodes varints into `values` from `start`, and returns their count. It reads four bytes at a time, because ring
 * tokens are uniform over 32 bits, so fifteen in sixteen take five bytes.
 */
function readVarints(reader: ByteReader, values: Uint32Array, start: number): number {
  const { bytes, end } = reader
  const view = viewOf(bytes)
  let at = reader.offset
  let index = start
  const last = end - 5
  while (at <= last && index < values.length) {
    const word = view.getInt32(at, true)
    const more = word & CONTINUES
    // Combine the low seven bits of each byte, first into two 14-bit pairs and then into 28 bits.
    const pairs = (word & 0x007f_007f) | ((word >>> 1) & 0x3f80_3f80)
    const low = (pairs & 0x3fff) | ((pairs >>> 2) & 0x0fff_c000)
    if (more === CONTINUES && bytes[at + 4]! < 0x80) {
      values[index++] = low | (bytes[at + 4]! << 28)
      at += 5
    } else if (more === FOUR_BYTES) {
      values[index++] = low
      at += 4
    } else {
      reader.offset = at
      values[index++] = readVarintLow32(reader)
      at = reader.offset
    }
  }
  reader.offset = at
  while (reader.offset < end && index < values.length) values[index++] = readVarintLow32(reader)
  return index - start
}
