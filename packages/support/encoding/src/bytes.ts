/**
 * Byte utilities: a bounds-checked reader, a growable writer, varints for protobuf and snappy, and helpers for
 * comparison, concatenation, copying and hex.
 */
import { assertArray } from './arguments.ts'
import { DecodeError, type DecodeReason, EncodingError } from './errors.ts'
import { decodeText } from './text.ts'

/**
 * A sequential byte reader. Reading past the end throws a {@link DecodeError} with the offset. Integers are big-endian
 * unless the method name ends in `le`.
 */
export class ByteReader {
  readonly bytes: Uint8Array
  /** The offset of the next read. */
  offset: number
  /** The offset at which the input ends. */
  end: number

  constructor(bytes: Uint8Array, offset = 0, end = bytes.length) {
    assertArray(bytes)
    this.bytes = bytes
    this.offset = offset
    this.end = end
  }

  get remaining(): number {
    return this.end - this.offset
  }

  /** Returns the next byte without consuming it. */
  peek(): number {
    if (this.offset >= this.end) throw this.truncated(1)
    return this.bytes[this.offset]!
  }

  u8(): number {
    if (this.offset >= this.end) throw this.truncated(1)
    return this.bytes[this.offset++]!
  }

  u16(): number {
    const at = this.#advance(2)
    return (this.bytes[at]! << 8) | this.bytes[at + 1]!
  }

  u32(): number {
    const at = this.#advance(4)
    const b = this.bytes
    return ((b[at]! << 24) | (b[at + 1]! << 16) | (b[at + 2]! << 8) | b[at + 3]!) >>> 0
  }

  u64(): bigint {
    const high = this.u32()
    return (BigInt(high) << 32n) | BigInt(this.u32())
  }

  u32le(): number {
    const at = this.#advance(4)
    const b = this.bytes
    return (b[at]! | (b[at + 1]! << 8) | (b[at + 2]! << 16) | (b[at + 3]! << 24)) >>> 0
  }

  u64le(): bigint {
    const low = this.u32le()
    return (BigInt(this.u32le()) << 32n) | BigInt(low)
  }

  f64le(): number {
    const at = this.#advance(8)
    return new DataView(this.bytes.buffer, this.bytes.byteOffset + at, 8).getFloat64(0, true)
  }

  /** Consumes the next `length` bytes and returns a view of them, not a copy. */
  take(length: number): Uint8Array {
    const at = this.#advance(length)
    return this.bytes.subarray(at, at + length)
  }

  /** Consumes the next `length` bytes as a string; see {@link decodeText}. */
  text(length: number): string {
    const at = this.#advance(length)
    return decodeText(this.bytes, at, at + length)
  }

  /** Skips `expected` if it comes next, and returns whether it did. */
  accept(expected: Uint8Array): boolean {
    const { bytes, offset } = this
    if (expected.length > this.end - offset) return false
    for (let index = 0; index < expected.length; index++) if (bytes[offset + index] !== expected[index]) return false
    this.offset = offset + expected.length
    return true
  }

  skip(length: number): void {
    this.#advance(length)
  }

  /** Returns a reader for the next `length` bytes. Its offsets remain relative to the whole array. */
  window(length: number): ByteReader {
    const at = this.#advance(length)
    return new ByteReader(this.bytes, at, at + length)
  }

  /** Returns a view of all remaining bytes, not a copy. */
  rest(): Uint8Array {
    return this.take(this.remaining)
  }

  /** Creates the error for a read of `wanted` bytes past the end. */
  truncated(wanted: number): DecodeError {
    return new DecodeError(
      'truncated',
      this.offset,
      `expected ${wanted} more byte(s) at offset ${this.offset}, but ${this.remaining} remain`,
    )
  }

  /** Throws a {@link DecodeError}. */
  fail(reason: DecodeReason, detail: string, offset = this.offset): never {
    throw new DecodeError(reason, offset, detail)
  }

  #advance(length: number): number {
    const at = this.offset
    if (!(length >= 0) || length > this.end - at) throw this.truncated(length)
    this.offset = at + length
    return at
  }
}

/** Maximum length for which a copy loop is faster than `set`. */
const SHORT_BYTES = 24

/**
 * A byte writer with a growable buffer. If the initial capacity is the exact size, nothing is copied. Integers are
 * big-endian unless the method name ends in `le`.
 */
export class ByteWriter {
  #bytes: Uint8Array
  #size = 0

  constructor(capacityBytes = 64) {
    this.#bytes = new Uint8Array(capacityBytes)
  }

  /** Bytes written so far. */
  get size(): number {
    return this.#size
  }

  u8(value: number): void {
    this.#grow(1)
    this.#bytes[this.#size++] = value
  }

  u16(value: number): void {
    const at = this.reserve(2)
    this.#bytes[at] = value >>> 8
    this.#bytes[at + 1] = value
  }

  u32(value: number): void {
    this.patchU32(this.reserve(4), value)
  }

  f64le(value: number): void {
    const at = this.reserve(8)
    new DataView(this.#bytes.buffer, at, 8).setFloat64(0, value, true)
  }

  u64le(value: bigint): void {
    const at = this.reserve(8)
    new DataView(this.#bytes.buffer, at, 8).setBigUint64(0, value, true)
  }

  bytes(bytes: Uint8Array): void {
    assertArray(bytes)
    // Reserve before reading `#bytes`, since `reserve` may replace the array.
    const at = this.reserve(bytes.length)
    if (bytes.length > SHORT_BYTES) this.#bytes.set(bytes, at)
    else {
      const target = this.#bytes
      for (let index = 0; index < bytes.length; index++) target[at + index] = bytes[index]!
    }
  }

  /**
   * Ensures capacity for `length` bytes after {@link size} and returns the buffer for direct writes. Call {@link seek}
   * afterwards to set the new size. Any later write may replace the buffer.
   */
  claim(length: number): Uint8Array {
    this.#grow(length)
    return this.#bytes
  }

  /** Sets the write position. */
  seek(offset: number): void {
    this.#size = offset
  }

  /** Appends `length` bytes, which `write` must fill. */
  fill(length: number, write: (target: Uint8Array, offset: number) => void): void {
    const at = this.reserve(length)
    write(this.#bytes, at)
  }

  /** Reserves `length` bytes to be filled in later, and returns their offset. */
  reserve(length: number): number {
    this.#grow(length)
    const at = this.#size
    this.#size = at + length
    return at
  }

  patchU8(offset: number, value: number): void {
    this.#bytes[offset] = value
  }

  patchU32(offset: number, value: number): void {
    this.#bytes[offset] = value >>> 24
    this.#bytes[offset + 1] = value >>> 16
    this.#bytes[offset + 2] = value >>> 8
    this.#bytes[offset + 3] = value
  }

  /** Opens a gap of `length` bytes at `offset` by shifting the bytes after it. */
  insert(offset: number, length: number): void {
    const end = this.#size
    this.reserve(length)
    this.#bytes.copyWithin(offset + length, offset, end)
  }

  /** Number of bytes that can be written before the buffer has to grow. */
  get room(): number {
    return this.#bytes.length - this.#size
  }

  /** Returns a view of the bytes written since `offset`. */
  since(offset: number): Uint8Array {
    return this.#bytes.subarray(offset, this.#size)
  }

  /** Returns the bytes in an unshared array. The writer must not be used afterwards. */
  finish(): Uint8Array {
    return this.#size === this.#bytes.length ? this.#bytes : this.#bytes.slice(0, this.#size)
  }

  #grow(wanted: number): void {
    const needed = this.#size + wanted
    if (needed <= this.#bytes.length) return
    const larger = new Uint8Array(Math.max(needed, this.#bytes.length * 2))
    larger.set(this.#bytes.subarray(0, this.#size))
    this.#bytes = larger
  }
}

/* Varints: seven bits per byte, least significant group first. */

/** Maximum length of a varint. */
export const MAX_VARINT_BYTES = 10

/** Reads an unsigned 32-bit varint. Fails with 'malformed' if the value is larger. */
export function readUvarint32(reader: ByteReader): number {
  const start = reader.offset
  // Fast path for one-byte values, which include nearly all tags. The general path allocates a `bigint`.
  const first = reader.u8()
  if (first < 0x80) return first
  reader.offset = start
  const value = readUvarint64(reader)
  if (value > 0xffff_ffffn) reader.fail('malformed', `${value} does not fit in 32 bits`, start)
  return Number(value)
}

/** Reads a varint and keeps its low 32 bits, as Go does for 32-bit fields. */
export function readVarintLow32(reader: ByteReader): number {
  const start = reader.offset
  let value = 0
  for (let index = 0; index < MAX_VARINT_BYTES; index++) {
    const byte = reader.u8()
    if (index < 5) value |= (byte & 0x7f) << (7 * index)
    if (byte < 0x80) return value >>> 0
  }
  return tooLong(reader, start)
}

/** Reads an unsigned varint as a number. Fails with 'malformed' above 2^53 − 1. */
export function readUvarint53(reader: ByteReader): number {
  const start = reader.offset
  let value = 0
  let scale = 1
  for (let index = 0; index < MAX_VARINT_BYTES; index++) {
    const byte = reader.u8()
    value += (byte & 0x7f) * scale
    scale *= 128
    if (byte >= 0x80) continue
    if (value > Number.MAX_SAFE_INTEGER) reader.fail('malformed', 'the integer exceeds 2^53 - 1', start)
    return value
  }
  return tooLong(reader, start)
}

/** Reads a signed 64-bit varint as a number. Fails with 'malformed' beyond ±(2^53 − 1). */
export function readVarint53(reader: ByteReader): number {
  const start = reader.offset
  const value = readVarint(reader)
  return typeof value === 'number' ? value : reader.fail('malformed', `${value} is not a safe integer`, start)
}

/** Reads a signed 64-bit varint: a number within ±(2^53 − 1), otherwise a `bigint`. */
export function readVarint(reader: ByteReader): number | bigint {
  const start = reader.offset
  // Up to seven bytes (49 bits) always fit in a number. Unix timestamps take five.
  let value = 0
  let scale = 1
  for (let index = 0; index < 7; index++) {
    const byte = reader.u8()
    value += (byte & 0x7f) * scale
    if (byte < 0x80) return value
    scale *= 128
  }
  reader.offset = start
  const long = BigInt.asIntN(64, readUvarint64(reader))
  return Number.isSafeInteger(Number(long)) ? Number(long) : long
}

/** Reads an unsigned 64-bit varint. */
export function readUvarint64(reader: ByteReader): bigint {
  const start = reader.offset
  // Accumulate the first four bytes as a number, since most varints are no longer than that.
  let low = 0
  for (let index = 0; index < 4; index++) {
    const byte = reader.u8()
    low |= (byte & 0x7f) << (7 * index)
    if (byte < 0x80) return BigInt(low)
  }
  let value = BigInt(low)
  for (let index = 4; index < MAX_VARINT_BYTES; index++) {
    const byte = reader.u8()
    value |= BigInt(byte & 0x7f) << BigInt(7 * index)
    if (byte < 0x80) return BigInt.asUintN(64, value)
  }
  return tooLong(reader, start)
}

export function skipVarint(reader: ByteReader): void {
  const start = reader.offset
  for (let index = 0; index < MAX_VARINT_BYTES; index++) if (reader.u8() < 0x80) return
  tooLong(reader, start)
}

/** Writes an unsigned varint. Throws `EncodingError` OUT_OF_RANGE unless `value` is a non-negative safe integer. */
export function writeUvarint(writer: ByteWriter, value: number): void {
  if (!Number.isSafeInteger(value) || value < 0)
    throw new EncodingError('OUT_OF_RANGE', `${value} is not an unsigned integer below 2^53`)
  let rest = value
  while (rest >= 0x80) {
    writer.u8((rest % 0x80) | 0x80)
    rest = Math.floor(rest / 0x80)
  }
  writer.u8(rest)
}

/**
 * Writes a protobuf int64 varint; negative values take ten bytes. Throws OUT_OF_RANGE unless `value` is a safe integer.
 */
export function writeVarint(writer: ByteWriter, value: number): void {
  if (!Number.isSafeInteger(value)) throw new EncodingError('OUT_OF_RANGE', `${value} is not a safe integer`)
  if (value >= 0) writeUvarint(writer, value)
  else writeUvarint64(writer, BigInt(value))
}

/** Writes the low 64 bits. */
export function writeUvarint64(writer: ByteWriter, value: bigint): void {
  let rest = BigInt.asUintN(64, value)
  while (rest >= 0x80n) {
    writer.u8(Number(rest & 0x7fn) | 0x80)
    rest >>= 7n
  }
  writer.u8(Number(rest))
}

/** Returns the number of bytes that {@link writeUvarint} writes. */
export function uvarintSize(value: number): number {
  let size = 1
  for (let rest = value; rest >= 0x80; rest = Math.floor(rest / 0x80)) size++
  return size
}

function tooLong(reader: ByteReader, start: number): never {
  return reader.fail('malformed', `the varint is longer than ${MAX_VARINT_BYTES} bytes`, start)
}

/* Operations on whole byte arrays. */

/** Minimum length for which `Buffer.compare` is faster than a loop. For 2.6 kB, it takes 0.2 µs instead of 4.9 µs. */
const LONG_BYTES = 64

type Compare = (this: Uint8Array, other: Uint8Array, from: number, to: number, start: number, end: number) => number

// `Buffer` is not available in browsers.
const nodeCompare = globalThis.Buffer?.prototype.compare as Compare | undefined

export function equalBytes(a: Uint8Array, b: Uint8Array): boolean {
  return a.length === b.length && equalWindows(a, 0, b, 0, a.length)
}

/** Whether the `length` bytes at `aStart` in `a` equal those at `bStart` in `b`. Both ranges must be in bounds. */
export function equalWindows(a: Uint8Array, aStart: number, b: Uint8Array, bStart: number, length: number): boolean {
  if (length >= LONG_BYTES && nodeCompare)
    return nodeCompare.call(a, b, bStart, bStart + length, aStart, aStart + length) === 0
  for (let i = 0; i < length; i++) if (a[aStart + i] !== b[bStart + i]) return false
  return true
}

export function concatBytes(parts: readonly Uint8Array[]): Uint8Array {
  let size = 0
  for (const part of parts) size += part.length
  const joined = new Uint8Array(size)
  let at = 0
  for (const part of parts) {
    joined.set(part, at)
    at += part.length
  }
  return joined
}

const PAGE_BYTES = 16 * 1024

/**
 * A slab allocator for copies of a few kilobytes, where allocating a buffer costs more than copying. Each copy retains
 * its whole page, so use it for data with similar lifetimes.
 */
export class BytePages {
  #page = new Uint8Array(0)
  #used = 0
  readonly #pageBytes: number

  constructor(pageBytes: number = PAGE_BYTES) {
    this.#pageBytes = pageBytes
  }

  copy(bytes: Uint8Array): Uint8Array {
    assertArray(bytes)
    const { length } = bytes
    // Large copies get their own buffer, as do very small ones, which would otherwise retain a whole page.
    if (length > this.#pageBytes / 4 || length < this.#pageBytes / 32) return new Uint8Array(bytes)
    if (length > this.#page.length - this.#used) {
      this.#page = new Uint8Array(this.#pageBytes)
      this.#used = 0
    }
    const copy = this.#page.subarray(this.#used, this.#used + length)
    copy.set(bytes)
    this.#used += length
    return copy
  }
}

/** Encodes bytes as lowercase hex digits. */
export function toHex(bytes: Uint8Array): string {
  assertArray(bytes)
  return bytes.toHex()
}

/** Decodes hex digits of either case, with or without white space. Throws `EncodingError` INVALID_HEX. */
export function fromHex(text: string): Uint8Array {
  const digits = text.replace(/\s+/g, '')
  if (digits.length % 2 !== 0 || !/^[0-9a-f]*$/i.test(digits))
    throw new EncodingError('INVALID_HEX', 'the string must consist of pairs of hex digits')
  return Uint8Array.fromHex(digits)
}
