/**
 * MessagePack as memberlist and Serf use it. Strings and bytes are written as raw strings, and integers in the smallest
 * form of their Go type. Every form that old and new peers write can be read.
 */
import type { ByteReader } from './bytes.ts'
import { DecodeError } from './errors.ts'
import { decodeText, TextCache, textSize, writeText } from './text.ts'

/** Maximum nesting depth of a protocol message, including its top-level map. */
export const MAX_MSGPACK_DEPTH = 1023
/**
 * Maximum length of a byte field encoded as an array. No known peer uses this form, and it is read element by element.
 */
export const MAX_ARRAY_FORM_BYTES = 4096

const NIL = 0xc0
const FALSE = 0xc2
const TRUE = 0xc3

const names = /* @__PURE__ */ new TextCache()

/** Like `decodeText`, but cached, which is faster for repeated strings such as member names. */
export const decodeName = (bytes: Uint8Array, start: number, end: number): string => names.decode(bytes, start, end)

/** Reads a map header and returns the number of entries. Nil counts as an empty map. */
export function readMapHeader(reader: ByteReader): number {
  const start = reader.offset
  const tag = reader.u8()
  if (tag >= 0x80 && tag <= 0x8f) return tag & 0x0f
  if (tag === NIL) return 0
  if (tag === 0xde) return reader.u16()
  if (tag === 0xdf) return reader.u32()
  throw new DecodeError('malformed', start, `expected a map, got 0x${tag.toString(16)}`)
}

/** Reads an array header and returns the length. Nil counts as an empty array. */
export function readArrayHeader(reader: ByteReader): number {
  const start = reader.offset
  const tag = reader.u8()
  if (tag >= 0x90 && tag <= 0x9f) return tag & 0x0f
  if (tag === NIL) return 0
  if (tag === 0xdc) return reader.u16()
  if (tag === 0xdd) return reader.u32()
  throw new DecodeError('malformed', start, `expected an array, got 0x${tag.toString(16)}`)
}

/** Reads a field name, and returns a view of its bytes. */
export function readKey(reader: ByteReader): Uint8Array {
  const start = reader.offset
  const key = readRaw(reader)
  if (key === undefined || key === null) throw new DecodeError('malformed', start, 'expected a field name')
  if (key.length === 0) throw new DecodeError('malformed', start, 'empty field name')
  return key
}

/**
 * Reads a byte field encoded as raw, str8, bin, nil or an array of bytes. Returns a view, except for the array form.
 */
export function readBytes(reader: ByteReader): Uint8Array | null {
  const start = reader.offset
  const raw = readRaw(reader)
  if (raw !== undefined) return raw
  return readByteArray(reader, start)
}

/** Reads a string. Nil decodes as the empty string. */
export function readText(reader: ByteReader): string {
  const start = reader.offset
  const length = readRawHeader(reader)
  if (length === IS_NIL) return ''
  if (length === IS_OTHER) return decodeText(readByteArray(reader, start))
  reader.skip(length)
  // Use the name cache, since nearly all strings are member names.
  return decodeName(reader.bytes, reader.offset - length, reader.offset)
}

/** Reads an integer in any encoding, and requires it to be from `min` to `max`. Nil decodes as zero. */
export function readInteger(reader: ByteReader, min: number, max: number): number {
  const start = reader.offset
  const value = readAnyInteger(reader, start)
  if (value < min || value > max) throw new DecodeError('malformed', start, `${value} is outside ${min} … ${max}`)
  return value
}

/**
 * Reads a Go `int`. Unsigned values from 2^63 wrap around, as in Go. Above 53 bits the result is inexact, but still
 * suitable for bounds checks.
 */
export function readInt(reader: ByteReader): number {
  const start = reader.offset
  if (reader.peek() !== 0xcf) return readAnyInteger(reader, start)
  reader.u8()
  return Number(BigInt.asIntN(64, reader.u64()))
}

/** Reads a boolean encoded as true, false, 0, 1 or nil. */
export function readBool(reader: ByteReader): boolean {
  const start = reader.offset
  const tag = reader.u8()
  if (tag === TRUE || tag === 1) return true
  if (tag === FALSE || tag === 0 || tag === NIL) return false
  throw new DecodeError('malformed', start, `expected a boolean, got 0x${tag.toString(16)}`)
}

/**
 * Skips a value of any type without recursion. `open` holds the number of values that remain in each open container. If
 * the input is truncated, the reader is left at the incomplete item, and a later call with the same `open` resumes
 * there.
 */
export function skipValue(reader: ByteReader, open: number[] = [1], maxDepth = MAX_MSGPACK_DEPTH): void {
  let start = reader.offset
  try {
    while (open.length > 0) {
      const top = open.length - 1
      if (open[top] === 0) {
        open.pop()
        continue
      }
      start = reader.offset
      // As in Go, an empty container also counts towards the depth limit.
      if (open.length >= maxDepth && isContainer(reader.peek()))
        throw new DecodeError('too-deep', start, `containers nested more than ${maxDepth} deep`)
      const children = skipHead(reader)
      open[top]!--
      if (children > 0) open.push(children)
    }
  } catch (error) {
    reader.offset = start
    throw error
  }
}

/** Returns whether `tag` starts an array or a map. */
const isContainer = (tag: number): boolean => (tag >= 0x80 && tag < 0xa0) || (tag >= 0xdc && tag <= 0xdf)

/** Skips a scalar or a container header, and returns the number of nested values that follow. */
function skipHead(reader: ByteReader): number {
  const start = reader.offset
  const tag = reader.u8()
  if (tag < 0x80 || tag >= 0xe0) return 0
  if (tag < 0x90) return 2 * (tag & 0x0f)
  if (tag < 0xa0) return tag & 0x0f
  if (tag < 0xc0) return skipBytes(reader, tag & 0x1f)
  if (tag === 0xc1) throw new DecodeError('malformed', start, 'unexpected reserved byte 0xc1')
  const width = LENGTH_BYTES[tag - 0xc0]!
  const length =
    width === 0 ? CONTENT_BYTES[tag - 0xc0]! : width === 1 ? reader.u8() : width === 2 ? reader.u16() : reader.u32()
  if (tag >= 0xdc) return tag >= 0xde ? 2 * length : length
  const isExtension = (tag >= 0xc7 && tag <= 0xc9) || (tag >= 0xd4 && tag <= 0xd8)
  // Go rejects the whole message if a timestamp extension has an invalid length.
  if (isExtension && reader.u8() === 0xff && length !== 4 && length !== 8 && length !== 12)
    throw new DecodeError('malformed', start, `invalid timestamp length: ${length} bytes`)
  return skipBytes(reader, length)
}

// Indexed by tag - 0xc0: the size of each type's length field, and the content size of the types that have no length
// field.
const LENGTH_BYTES = [0, 0, 0, 0, 1, 2, 4, 1, 2, 4, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1, 2, 4, 2, 4, 2, 4]
const CONTENT_BYTES = [0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 4, 8, 1, 2, 4, 8, 1, 2, 4, 8, 1, 2, 4, 8, 16]

function skipBytes(reader: ByteReader, length: number): 0 {
  reader.skip(length)
  return 0
}

/**
 * Reads a raw string, str8 or bin. Returns `null` for nil, and `undefined` for any other value, which is not consumed.
 */
function readRaw(reader: ByteReader): Uint8Array | null | undefined {
  const length = readRawHeader(reader)
  if (length >= 0) return reader.take(length)
  return length === IS_NIL ? null : undefined
}

const IS_NIL = -1
const IS_OTHER = -2

/**
 * Reads the header of a raw string, str8 or bin, and returns the length. Returns {@link IS_NIL} for nil, and
 * {@link IS_OTHER} for any other value, which is not consumed.
 */
function readRawHeader(reader: ByteReader): number {
  const tag = reader.peek()
  if (tag >= 0xa0 && tag <= 0xbf) {
    reader.offset++
    return tag & 0x1f
  }
  switch (tag) {
    case NIL:
      reader.offset++
      return IS_NIL
    case 0xc4:
    case 0xd9:
      reader.offset++
      return reader.u8()
    case 0xc5:
    case 0xda:
      reader.offset++
      return reader.u16()
    case 0xc6:
    case 0xdb:
      reader.offset++
      return reader.u32()
    default:
      return IS_OTHER
  }
}

function readByteArray(reader: ByteReader, start: number): Uint8Array {
  const tag = reader.peek()
  if ((tag & 0xf0) !== 0x90 && tag !== 0xdc && tag !== 0xdd)
    throw new DecodeError('malformed', start, `expected bytes, got 0x${tag.toString(16)}`)
  const count = readArrayHeader(reader)
  // Each element takes at least one byte.
  if (count > reader.remaining) throw reader.truncated(count)
  if (count > MAX_ARRAY_FORM_BYTES)
    throw new DecodeError(
      'too-large',
      reader.offset,
      `the byte field in array form is too long: ${count} elements, and the limit is ${MAX_ARRAY_FORM_BYTES}`,
    )
  const bytes = new Uint8Array(count)
  for (let index = 0; index < count; index++) bytes[index] = readInteger(reader, 0, 255)
  return bytes
}

function readAnyInteger(reader: ByteReader, start: number): number {
  const tag = reader.u8()
  if (tag < 0x80) return tag
  if (tag >= 0xe0) return tag - 0x100
  switch (tag) {
    case NIL:
      return 0
    case 0xcc:
      return reader.u8()
    case 0xcd:
      return reader.u16()
    case 0xce:
      return reader.u32()
    case 0xcf:
      return Number(reader.u64())
    case 0xd0:
      return (reader.u8() << 24) >> 24
    case 0xd1:
      return (reader.u16() << 16) >> 16
    case 0xd2:
      return reader.u32() | 0
    case 0xd3:
      return Number(BigInt.asIntN(64, reader.u64()))
    default:
      throw new DecodeError('malformed', start, `expected an integer, got 0x${tag.toString(16)}`)
  }
}

// Each `put` function writes at the given offset and returns the offset after the value. The caller must ensure enough
// capacity.

/** Maximum encoded size of a header, number or boolean. */
export const SCALAR_ROOM_BYTES = 9

/** Returns the encoded size of an unsigned integer of up to 32 bits. */
export const uintSize = (value: number): number => (value < 0x80 ? 1 : value < 0x100 ? 2 : value < 0x10000 ? 3 : 5)

/** Writes an unsigned integer of up to 53 bits. */
export function putUint(target: Uint8Array, at: number, value: number): number {
  if (value < 0x80) {
    target[at] = value
    return at + 1
  }
  if (value < 0x100) {
    target[at] = 0xcc
    target[at + 1] = value
    return at + 2
  }
  if (value < 0x10000) return put16(target, at, 0xcd, value)
  return value < 2 ** 32 ? put32(target, at, 0xce, value) : put64(target, at, 0xcf, value)
}

/** Returns the encoded size of a Go `int`, which uses the signed encodings for values above 127. */
export const intSize = (value: number): number =>
  value < -0x20 ? negativeSize(value) : value < 0x80 ? 1 : value < 0x8000 ? 3 : value < 0x8000_0000 ? 5 : 9

const negativeSize = (value: number): number =>
  value >= -0x80 ? 2 : value >= -0x8000 ? 3 : value >= -0x8000_0000 ? 5 : 9

/** Writes a Go `int`. */
export function putInt(target: Uint8Array, at: number, value: number): number {
  if (value >= -0x20 && value < 0x80) {
    target[at] = value
    return at + 1
  }
  if (value >= -0x80 && value < 0) {
    target[at] = 0xd0
    target[at + 1] = value
    return at + 2
  }
  if (value >= -0x8000 && value < 0x8000) return put16(target, at, 0xd1, value)
  if (value >= -0x8000_0000 && value < 0x8000_0000) return put32(target, at, 0xd2, value)
  return put64(target, at, 0xd3, value)
}

export function putBool(target: Uint8Array, at: number, value: boolean): number {
  target[at] = value ? TRUE : FALSE
  return at + 1
}

/** Returns the encoded size of a raw string, including its header. */
export const rawSize = (length: number): number => length + (length < 32 ? 1 : length < 0x10000 ? 3 : 5)

export function putRawHeader(target: Uint8Array, at: number, length: number): number {
  if (length < 32) {
    target[at] = 0xa0 | length
    return at + 1
  }
  return length < 0x10000 ? put16(target, at, 0xda, length) : put32(target, at, 0xdb, length)
}

/** Returns the encoded size of a byte field, including its header. */
export const bytesSize = (value: Uint8Array | null): number => (value === null ? 1 : rawSize(value.length))

export function putBytes(target: Uint8Array, at: number, value: Uint8Array | null): number {
  if (value === null) {
    target[at] = NIL
    return at + 1
  }
  const start = putRawHeader(target, at, value.length)
  // For short values such as addresses a loop is faster than `set`.
  if (value.length > 24) target.set(value, start)
  else for (let index = 0; index < value.length; index++) target[start + index] = value[index]!
  return start + value.length
}

/** Returns the encoded size of a string, including its header. */
export const textFieldSize = (value: string): number => rawSize(textSize(value))

/** Returns an upper bound on the encoded size of a string. UTF-8 needs at most three bytes per UTF-16 code unit. */
export const textFieldRoom = (value: string): number => SCALAR_ROOM_BYTES + 3 * value.length

export function putText(target: Uint8Array, at: number, value: string): number {
  const { length } = value
  // Write the string as ASCII in one pass, and redo it as UTF-8 in the rare case that it is not ASCII.
  const start = putRawHeader(target, at, length)
  let all = 0
  for (let index = 0; index < length; index++) {
    const unit = value.charCodeAt(index)
    all |= unit
    target[start + index] = unit
  }
  return all < 0x80 ? start + length : writeText(target, putRawHeader(target, at, textSize(value)), value)
}

/** Writes the header of a map or an array. */
export function putContainerHeader(target: Uint8Array, at: number, kind: 'map' | 'array', length: number): number {
  if (length >= 0x10000) return put32(target, at, kind === 'map' ? 0xdf : 0xdd, length)
  if (length >= 16) return put16(target, at, kind === 'map' ? 0xde : 0xdc, length)
  target[at] = (kind === 'map' ? 0x80 : 0x90) | length
  return at + 1
}

function put16(target: Uint8Array, at: number, tag: number, value: number): number {
  target[at] = tag
  target[at + 1] = value >>> 8
  target[at + 2] = value
  return at + 3
}

function put32(target: Uint8Array, at: number, tag: number, value: number): number {
  target[at] = tag
  target[at + 1] = value >>> 24
  target[at + 2] = value >>> 16
  target[at + 3] = value >>> 8
  target[at + 4] = value
  return at + 5
}

function put64(target: Uint8Array, at: number, tag: number, value: number): number {
  const high = Math.floor(value / 2 ** 32)
  const low = value - high * 2 ** 32
  // Write the low word first, since the high word overwrites its placeholder tag.
  put32(target, at + 4, 0, low)
  put32(target, at, tag, high)
  return at + 9
}
