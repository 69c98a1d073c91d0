/**
 * Validates and encodes plain data in one pass, with the same output as the reference codec.
 *
 * Each function writes to `bytes` between `at` and `limit`. It returns the offset after the written data, or one of the
 * negative results {@link BUFFER_FULL} and {@link DECLINED}.
 */
import { MAX_VALUE_DEPTH, TIMESTAMP_TYPE, wellFormed } from './values.ts'

/** The result when the encoded value does not fit before the limit. */
export const BUFFER_FULL = -1
/**
 * The result for an invalid or unusual value, such as an object from another realm, which is left to the reference
 * codec.
 */
const DECLINED = -2

const TWO_TO_32 = 0x1_0000_0000
/** Maximum string length for which an ASCII loop is faster than the two native calls needed for UTF-8. */
const SHORT_TEXT_LENGTH = 64

// Unlike `Buffer.write`, `utf8Write` works on any `Uint8Array`. It encodes a lone surrogate as U+FFFD.
const { utf8Write } = Buffer.prototype as {
  utf8Write(this: Uint8Array, text: string, at: number, size: number): number
}
/**
 * Scratch space for splitting numbers into 32-bit words, which is cheaper than creating a `DataView` for each target.
 */
const words = new DataView(new ArrayBuffer(8))

/** Encodes a value. `depth` is the number of enclosing arrays and objects. */
export function fastEncode(value: unknown, bytes: Uint8Array, at: number, limit: number, depth: number): number {
  if (typeof value === 'string') return writeString(value, bytes, at, limit)
  if (typeof value === 'number') return writeNumber(value, bytes, at, limit)
  if (typeof value === 'boolean') return writeToken(value ? 0xc3 : 0xc2, bytes, at, limit)
  if (typeof value === 'bigint') return writeBigInt(value, bytes, at, limit)
  if (typeof value !== 'object') return DECLINED
  if (value === null) return writeToken(0xc0, bytes, at, limit)
  if (Array.isArray(value)) return writeArray(value, bytes, at, limit, depth)
  const prototype: unknown = Object.getPrototypeOf(value)
  if (prototype === Object.prototype || prototype === null)
    return writeObject(value as Record<string, unknown>, bytes, at, limit, depth)
  if (value instanceof Uint8Array) return writeBytes(value, bytes, at, limit)
  return prototype === Date.prototype ? writeDate(value as Date, bytes, at, limit) : DECLINED
}

function writeObject(
  object: Record<string, unknown>,
  bytes: Uint8Array,
  start: number,
  limit: number,
  depth: number,
): number {
  if (depth >= MAX_VALUE_DEPTH) return DECLINED
  if (start >= limit) return BUFFER_FULL
  let at = start + 1
  let count = 0
  // V8 compiles `for … in` with this check to loads by index. `Object.keys` and `Object.hasOwn` look up each name.
  for (const key in object) {
    // biome-ignore lint/suspicious/noPrototypeBuiltins: only this form is optimized away
    if (!Object.prototype.hasOwnProperty.call(object, key)) continue
    const item = object[key]
    if (key === '__proto__') return DECLINED
    if (item === undefined) continue
    at = writeKey(key, bytes, at, limit)
    if (at < 0) return at
    at = fastEncode(item, bytes, at, limit, depth + 1)
    if (at < 0) return at
    count++
  }
  if (count < 16) {
    bytes[start] = 0x80 | count
    return at
  }
  // Shift the contents to fit a longer header. The count was not known earlier, since `undefined` properties are
  // omitted.
  const extraBytes = count < 0x1_0000 ? 2 : 4
  if (at + extraBytes > limit) return BUFFER_FULL
  bytes.copyWithin(start + 1 + extraBytes, start + 1, at)
  writeCount(0xde, count, bytes, start, limit)
  return at + extraBytes
}

function writeArray(array: readonly unknown[], bytes: Uint8Array, start: number, limit: number, depth: number): number {
  if (depth >= MAX_VALUE_DEPTH) return DECLINED
  const { length } = array
  let at = length < 16 ? writeToken(0x90 | length, bytes, start, limit) : writeCount(0xdc, length, bytes, start, limit)
  for (let index = 0; index < length && at >= 0; index++) at = fastEncode(array[index], bytes, at, limit, depth + 1)
  return at
}

function writeKey(key: string, bytes: Uint8Array, at: number, limit: number): number {
  const end = writeShortAscii(key, bytes, at, limit)
  if (end !== DECLINED) return end
  // Decline keys with lone surrogates, since two distinct keys could become equal in UTF-8.
  return wellFormed(key) === key ? writeUtf8(key, bytes, at, limit) : DECLINED
}

function writeString(text: string, bytes: Uint8Array, at: number, limit: number): number {
  const end = writeShortAscii(text, bytes, at, limit)
  return end === DECLINED ? writeUtf8(text, bytes, at, limit) : end
}

function writeShortAscii(text: string, bytes: Uint8Array, at: number, limit: number): number {
  const { length } = text
  if (length > SHORT_TEXT_LENGTH) return DECLINED
  const start = at + (length < 32 ? 1 : 2)
  if (start + length > limit) return BUFFER_FULL
  let allUnits = 0
  for (let index = 0; index < length; index++) {
    const unit = text.charCodeAt(index)
    allUnits |= unit
    bytes[start + index] = unit
  }
  if (allUnits >= 0x80) return DECLINED
  if (length < 32) bytes[at] = 0xa0 | length
  else {
    bytes[at] = 0xd9
    bytes[at + 1] = length
  }
  return start + length
}

function writeUtf8(text: string, bytes: Uint8Array, at: number, limit: number): number {
  if (at + text.length > limit) return BUFFER_FULL
  // A code unit takes at most three bytes. If that many fit, the text need not be measured, which saves a native call.
  const maxSize = at + 5 + 3 * text.length <= limit ? 3 * text.length : undefined
  const expectedSize = maxSize === undefined ? Buffer.byteLength(text) : text.length
  const guessedStart = at + textHeaderBytes(expectedSize)
  if (guessedStart + expectedSize > limit) return BUFFER_FULL
  const size = utf8Write.call(bytes, text, guessedStart, maxSize ?? expectedSize)
  if (size < expectedSize) return DECLINED
  const start = at + textHeaderBytes(size)
  if (start > guessedStart) bytes.copyWithin(start, guessedStart, guessedStart + size)
  if (size < 32) bytes[at] = 0xa0 | size
  else writeSize(0xd9, size, bytes, at, limit)
  return start + size
}

const textHeaderBytes = (size: number): number => (size < 32 ? 1 : size < 0x100 ? 2 : size < 0x1_0000 ? 3 : 5)

function writeBytes(value: Uint8Array, bytes: Uint8Array, at: number, limit: number): number {
  const { length } = value
  const start = writeSize(0xc4, length, bytes, at, limit)
  if (start < 0 || start + length > limit) return BUFFER_FULL
  bytes.set(value, start)
  return start + length
}

function writeNumber(value: number, bytes: Uint8Array, at: number, limit: number): number {
  if (value >>> 0 === value)
    return value < 0x80 ? writeToken(value, bytes, at, limit) : writeSize(0xcc, value, bytes, at, limit)
  if ((value | 0) === value) {
    if (value >= -0x20) return writeToken(value, bytes, at, limit)
    if (value >= -0x80) return write8(0xd0, value, bytes, at, limit)
    return value >= -0x8000 ? write16(0xd1, value, bytes, at, limit) : write32(0xd2, value, bytes, at, limit)
  }
  if (Number.isSafeInteger(value)) return write64(0xd3, Math.floor(value / TWO_TO_32) | 0, value | 0, bytes, at, limit)
  words.setFloat64(0, value)
  return write64(0xcb, words.getInt32(0), words.getInt32(4), bytes, at, limit)
}

function writeBigInt(value: bigint, bytes: Uint8Array, at: number, limit: number): number {
  const isSigned = BigInt.asIntN(64, value) === value
  if (!isSigned && BigInt.asUintN(64, value) !== value) return DECLINED
  words.setBigUint64(0, value)
  return write64(isSigned ? 0xd3 : 0xcf, words.getInt32(0), words.getInt32(4), bytes, at, limit)
}

/**
 * Writes a date in the shortest of the three timestamp formats. As in the reference codec, the two short ones end at
 * 2^32 seconds.
 */
function writeDate(date: Date, bytes: Uint8Array, at: number, limit: number): number {
  const time = date.getTime()
  if (Number.isNaN(time)) return DECLINED
  const seconds = Math.floor(time / 1000)
  const nanoseconds = (time - seconds * 1000) * 1e6
  if (seconds >>> 0 !== seconds) {
    if (at + 15 > limit) return BUFFER_FULL
    write16(0xc7, (12 << 8) | TIMESTAMP_TYPE, bytes, at, limit)
    setInt32(bytes, at + 3, nanoseconds)
    setInt32(bytes, at + 7, Math.floor(seconds / TWO_TO_32))
    setInt32(bytes, at + 11, seconds)
    return at + 15
  }
  if (writeToken(nanoseconds === 0 ? 0xd6 : 0xd7, bytes, at, limit) < 0) return BUFFER_FULL
  return nanoseconds === 0
    ? write32(TIMESTAMP_TYPE, seconds, bytes, at + 1, limit)
    : write64(TIMESTAMP_TYPE, nanoseconds << 2, seconds | 0, bytes, at + 1, limit)
}

/** Writes an unsigned number in 8, 16 or 32 bits, with the tag `token`, `token + 1` or `token + 2` respectively. */
function writeSize(token: number, size: number, bytes: Uint8Array, at: number, limit: number): number {
  return size < 0x100 ? write8(token, size, bytes, at, limit) : writeCount(token + 1, size, bytes, at, limit)
}

/** Writes an unsigned number in 16 or 32 bits, with the tag `token` or `token + 1` respectively. */
function writeCount(token: number, count: number, bytes: Uint8Array, at: number, limit: number): number {
  return count < 0x1_0000 ? write16(token, count, bytes, at, limit) : write32(token + 1, count, bytes, at, limit)
}

function writeToken(token: number, bytes: Uint8Array, at: number, limit: number): number {
  if (at >= limit) return BUFFER_FULL
  bytes[at] = token
  return at + 1
}

function write8(token: number, value: number, bytes: Uint8Array, at: number, limit: number): number {
  if (at + 2 > limit) return BUFFER_FULL
  bytes[at] = token
  bytes[at + 1] = value
  return at + 2
}

function write16(token: number, value: number, bytes: Uint8Array, at: number, limit: number): number {
  if (at + 3 > limit) return BUFFER_FULL
  bytes[at] = token
  bytes[at + 1] = value >> 8
  bytes[at + 2] = value
  return at + 3
}

function write32(token: number, value: number, bytes: Uint8Array, at: number, limit: number): number {
  if (at + 5 > limit) return BUFFER_FULL
  bytes[at] = token
  setInt32(bytes, at + 1, value)
  return at + 5
}

function write64(token: number, high: number, low: number, bytes: Uint8Array, at: number, limit: number): number {
  if (at + 9 > limit) return BUFFER_FULL
  bytes[at] = token
  setInt32(bytes, at + 1, high)
  setInt32(bytes, at + 5, low)
  return at + 9
}

function setInt32(bytes: Uint8Array, at: number, value: number): void {
  bytes[at] = value >> 24
  bytes[at + 1] = value >> 16
  bytes[at + 2] = value >> 8
  bytes[at + 3] = value
}
