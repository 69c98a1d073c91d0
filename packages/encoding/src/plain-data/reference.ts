/// <reference path="./msgpackr-no-eval.d.ts" />

/**
 * The reference codec, which validates a value and then calls msgpackr. It defines the encoding and the error messages,
 * handles the input that the fast paths decline, and serves as their test oracle.
 */

import { isUtf8 } from 'node:buffer'
import { isDate, isUint8Array } from 'node:util/types'
import { Packr, Unpackr } from 'msgpackr/index-no-eval'
import {
  type InvalidData,
  MAX_VALUE_DEPTH,
  MAX_VALUE_FIELDS,
  MAX_VALUE_OBJECTS,
  type PlainValue,
  TIMESTAMP_TYPE,
  wellFormed,
} from './values.ts'

/** msgpackr passes longer strings to a `TextDecoder`, which drops a leading byte order mark. */
const BOM_SAFE_TEXT_BYTES = 64
const BOM = Uint8Array.of(0xef, 0xbb, 0xbf)

/** The position of an encoded string: its header at `at`, its content from `start` to `end`. */
interface TextSpan {
  readonly at: number
  readonly start: number
  readonly end: number
}

/** Maximum timestamp in seconds: the latest that a `Date` can represent. */
const MAX_DATE_SECONDS = 8_640_000_000_000n

/**
 * Throws unless `bytes` is exactly one value made of nil, booleans, numbers, UTF-8 strings, binary data, timestamps,
 * arrays and maps with string keys. It runs before the decoder, which would otherwise build records, regular
 * expressions, errors and sets from extensions.
 */
export function scanMsgpack(bytes: Uint8Array, invalid: InvalidData): void {
  const scan = new Scan(bytes, 0, invalid)
  scan.value(0)
  scan.end()
}

/** A scanner that finds where values end, and throws for anything that {@link scanMsgpack} rejects. */
export class Scan {
  offset: number
  readonly #bytes: Uint8Array
  readonly #invalid: InvalidData
  /** The remaining field budget. It starts one higher because the top-level value is not a field. */
  #fieldsLeft = MAX_VALUE_FIELDS + 1
  #objectsLeft = MAX_VALUE_OBJECTS
  /** The strings from which the decoder would strip a byte order mark. */
  textsWithBom: TextSpan[] | undefined

  constructor(bytes: Uint8Array, offset: number, invalid: InvalidData) {
    this.#invalid = invalid
    this.offset = offset
    this.#bytes = bytes
  }

  /** Throws unless all input has been consumed. */
  end(): void {
    if (this.offset !== this.#bytes.length) throw this.#malformed(this.offset, 'trailing bytes after the value')
  }

  /** Scans one value of any type. The cases follow the order of the MessagePack specification. */
  value(depth: number) {
    const at = this.offset
    if (--this.#fieldsLeft < 0) throw this.#tooLarge(`${MAX_VALUE_FIELDS} properties and array elements`)
    const token = this.#uint(1)
    if (token <= 0x7f || token >= 0xe0) return
    if (token <= 0x8f) return this.#map(token & 0x0f, depth)
    if (token <= 0x9f) return this.#array(token & 0x0f, depth)
    if (token <= 0xbf) return this.#text(at, token & 0x1f)
    switch (token) {
      case 0xc0: // nil
      case 0xc2: // false
      case 0xc3: // true
        return
      case 0xc4:
      case 0xc5:
      case 0xc6:
        this.#countObject()
        return this.#skip(this.#uint(1 << (token - 0xc4))) // bytes
      case 0xc7:
        return this.#extension(this.#uint(1))
      case 0xca:
      case 0xcb:
        return this.#skip(token === 0xca ? 4 : 8) // floats
      case 0xcc:
      case 0xcd:
      case 0xce:
      case 0xcf:
        return this.#skip(1 << (token - 0xcc)) // unsigned
      case 0xd0:
      case 0xd1:
      case 0xd2:
      case 0xd3:
        return this.#skip(1 << (token - 0xd0)) // signed
      case 0xd6:
        return this.#extension(4)
      case 0xd7:
        return this.#extension(8)
      case 0xd9:
      case 0xda:
      case 0xdb:
        return this.#text(at, this.#uint(1 << (token - 0xd9)))
      case 0xdc:
      case 0xdd:
        return this.#array(this.#uint(token === 0xdc ? 2 : 4), depth)
      case 0xde:
      case 0xdf:
        return this.#map(this.#uint(token === 0xde ? 2 : 4), depth)
      default:
        throw this.#malformed(at, `token 0x${token.toString(16)} is not plain data`)
    }
  }

  #array(length: number, depth: number): void {
    this.#enter(depth, length)
    for (let i = 0; i < length; i++) this.value(depth + 1)
  }

  #map(length: number, depth: number): void {
    this.#enter(depth, 2 * length)
    for (let i = 0; i < length; i++) {
      this.#key()
      this.value(depth + 1)
    }
  }

  #enter(depth: number, itemCount: number): void {
    this.#countObject()
    if (depth >= MAX_VALUE_DEPTH) throw this.#malformed(this.offset, `nested deeper than ${MAX_VALUE_DEPTH}`)
    // Each item takes at least one byte, so a larger count is invalid and is rejected before anything is allocated.
    if (itemCount > this.#bytes.length - this.offset) throw this.#malformed(this.offset, 'unexpected end of input')
  }

  #key(): void {
    const at = this.offset
    const token = this.#uint(1)
    const isShort = token >= 0xa0 && token <= 0xbf
    if (!isShort && !(token >= 0xd9 && token <= 0xdb)) throw this.#malformed(at, 'a map key is not a string')
    const length = isShort ? token & 0x1f : this.#uint(1 << (token - 0xd9))
    const start = this.offset
    this.#text(at, length)
    // Reject `__proto__`, since msgpackr would silently rename that key.
    if (length === PROTO.length && PROTO.every((byte, i) => this.#bytes[start + i] === byte))
      throw this.#malformed(at, '__proto__ is not allowed as a key')
  }

  #text(at: number, length: number): void {
    const bytes = this.#bytes
    const start = this.offset
    this.#skip(length)
    if (isShortAscii(bytes, start, this.offset)) return
    if (!isUtf8(bytes.subarray(start, this.offset))) throw this.#malformed(start, 'a string is not valid UTF-8')
    if (length > BOM_SAFE_TEXT_BYTES && bytes[start] === BOM[0] && BOM.every((byte, i) => bytes[start + i] === byte)) {
      this.textsWithBom ??= []
      this.textsWithBom.push({ at, start, end: this.offset })
    }
  }

  #countObject(): void {
    if (--this.#objectsLeft < 0) throw this.#tooLarge(`${MAX_VALUE_OBJECTS} objects, arrays, dates and byte arrays`)
  }

  #extension(length: number): void {
    this.#countObject()
    const at = this.offset
    const type = this.#uint(1)
    if (type !== TIMESTAMP_TYPE || (length !== 4 && length !== 8 && length !== 12))
      throw this.#malformed(at, `unsupported extension ${type} of ${length} bytes`)
    const start = this.offset
    this.#skip(length)
    if (length === 12) {
      const seconds = new DataView(this.#bytes.buffer, this.#bytes.byteOffset).getBigInt64(start + 4)
      if (seconds > MAX_DATE_SECONDS || seconds < -MAX_DATE_SECONDS) throw this.#malformed(at, 'timestamp out of range')
    }
  }

  #uint(width: number): number {
    const at = this.offset
    this.#skip(width)
    let value = 0
    for (let index = at; index < this.offset; index++) value = value * 256 + this.#bytes[index]!
    return value
  }

  #skip(length: number): void {
    if (length > this.#bytes.length - this.offset) throw this.#malformed(this.offset, 'unexpected end of input')
    this.offset += length
  }

  #tooLarge(limit: string): Error {
    return this.#invalid(
      `the value is too large: it has more than ${limit}. Split it, or pass it as a string or bytes.`,
    )
  }

  #malformed(offset: number, why: string): Error {
    return this.#invalid(`invalid MessagePack value: ${why} (at byte ${offset})`)
  }
}

const PROTO = Array.from('__proto__', (character) => character.charCodeAt(0))

/** Maximum length for which an ASCII loop is faster than calling `isUtf8`. */
const SHORT_TEXT_BYTES = 96

function isShortAscii(bytes: Uint8Array, start: number, end: number): boolean {
  if (end - start > SHORT_TEXT_BYTES) return false
  for (let at = start; at < end; at++) if (bytes[at]! >= 0x80) return false
  return true
}

// Disable `useToJSON`, so that a property named `toJSON` is not called.
const packr = new Packr({ useRecords: false, variableMapSize: true, useToJSON: false })
const unpackr = new Unpackr({
  useRecords: false,
  mapsAsObjects: true,
  copyBuffers: true,
  int64AsType: 'auto' as 'number',
})

/**
 * Small values are copied here for decoding, since msgpackr creates a `DataView` for each new array, which costs more
 * than the copy.
 */
const scratch = new Uint8Array(1024)

/**
 * Encodes plain data as standard MessagePack. For any other value, the error gives the problem's location, starting
 * with `path`.
 */
export function referenceEncode(value: unknown, path: string, invalid: InvalidData): Uint8Array {
  // Copy the result, since msgpackr returns a view of a large buffer that it reuses.
  const bytes = new Uint8Array(packr.pack(prepare(value, path, 0, invalid)))
  // Each object and field takes at least one byte, so only a large value can exceed the decoder's limits.
  if (bytes.length > MAX_VALUE_OBJECTS) scanMsgpack(bytes, invalid)
  return bytes
}

/**
 * Decodes one MessagePack value. The result does not reference `encoded`. Safe for untrusted input: throws unless the
 * input is exactly one plain value.
 */
export function referenceDecode(encoded: Uint8Array, invalid: InvalidData): PlainValue {
  const scan = new Scan(encoded, 0, invalid)
  scan.value(0)
  scan.end()
  const bytes = scan.textsWithBom ? withDoubledBoms(encoded, scan.textsWithBom) : encoded
  if (bytes.length <= scratch.length) {
    scratch.set(bytes)
    return unpackr.unpack(scratch, bytes.length) as PlainValue
  }
  // Pass a new plain view, since msgpackr adds a property to its input, and returns Buffers if the input is a Buffer.
  return unpackr.unpack(new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.byteLength)) as PlainValue
}

/**
 * Returns a copy in which each of the given strings starts with an extra byte order mark, which the decoder then
 * strips.
 */
function withDoubledBoms(bytes: Uint8Array, texts: readonly TextSpan[]): Uint8Array {
  const parts: Uint8Array[] = []
  let copiedTo = 0
  for (const { at, start, end } of texts) {
    const header = Buffer.of(0xdb, 0, 0, 0, 0)
    header.writeUInt32BE(BOM.length + end - start, 1)
    parts.push(bytes.subarray(copiedTo, at), header, BOM)
    copiedTo = start
  }
  parts.push(bytes.subarray(copiedTo))
  return Buffer.concat(parts)
}

/**
 * Returns whether a prototype is the `Object.prototype` of any realm. Jest, for example, runs each test file in its own
 * realm.
 */
const isObjectPrototype = (prototype: object): boolean =>
  prototype === Object.prototype ||
  (Object.getPrototypeOf(prototype) === null && Object.hasOwn(prototype, 'isPrototypeOf'))

/**
 * Checks that a value is plain, and returns it in the form that the encoder writes correctly. The value itself is not
 * changed.
 */
function prepare(value: unknown, path: string, depth: number, invalid: InvalidData): unknown {
  switch (typeof value) {
    case 'boolean':
      return value
    case 'number':
      return needs64Bits(value) ? BigInt(value) : value
    case 'bigint':
      if (BigInt.asIntN(64, value) !== value && BigInt.asUintN(64, value) !== value)
        throw notPlainData(invalid, path, 'an integer beyond 64 bits')
      return value
    case 'string':
      return wellFormed(value)
    case 'object':
      break
    default:
      throw notPlainData(invalid, path, value === undefined ? 'undefined' : `a ${typeof value}`)
  }
  if (value === null) return null
  if (value instanceof Uint8Array) return value
  if (value instanceof Date) {
    if (Number.isNaN(value.getTime())) throw notPlainData(invalid, path, 'an invalid Date')
    return value
  }
  const isList = Array.isArray(value)
  const prototype: object | null = isList ? null : Object.getPrototypeOf(value)
  if (prototype !== null && prototype !== Object.prototype) {
    // The encoder recognizes only the classes of this realm.
    if (isUint8Array(value)) return new Uint8Array(value.buffer, value.byteOffset, value.length)
    if (isDate(value)) return prepare(new Date(value.getTime()), path, depth, invalid)
  }
  if (depth >= MAX_VALUE_DEPTH)
    throw notPlainData(invalid, path, `a value nested deeper than ${MAX_VALUE_DEPTH} (does it contain itself?)`)
  if (isList) return prepareArray(value, path, depth, invalid)
  if (prototype === null || isObjectPrototype(prototype))
    return prepareObject(value as Record<string, unknown>, path, depth, invalid)
  throw notPlainData(invalid, path, `an instance of ${(value as object).constructor?.name || 'a class'}`)
}

function prepareArray(
  array: readonly unknown[],
  path: string,
  depth: number,
  invalid: InvalidData,
): readonly unknown[] {
  let prepared: unknown[] | undefined
  for (let index = 0; index < array.length; index++) {
    const item = array[index]
    // Numbers are always valid, so skip building their error path.
    const next = prepare(item, typeof item === 'number' ? path : `${path}[${index}]`, depth + 1, invalid)
    if (next === item) continue
    prepared ??= Array.from(array)
    prepared[index] = next
  }
  return prepared ?? array
}

function prepareObject(
  object: Record<string, unknown>,
  path: string,
  depth: number,
  invalid: InvalidData,
): Record<string, unknown> {
  const prepared: Record<string, unknown> = {}
  for (const given of Object.keys(object)) {
    const item = object[given]
    if (given === '__proto__') throw notPlainData(invalid, path, 'a property named __proto__')
    if (item === undefined) continue
    const name = wellFormed(given)
    if (name !== given && (Object.hasOwn(object, name) || Object.hasOwn(prepared, name)))
      throw notPlainData(invalid, path, 'two property names that differ only in a lone surrogate')
    prepared[name] = prepare(item, `${path}.${name}`, depth + 1, invalid)
  }
  // Always return the copy, since a getter could give the encoder a different value from the one that was validated.
  return prepared
}

/**
 * Returns whether `value` is a safe integer outside the 32-bit range, which msgpackr would otherwise encode as a float.
 */
const needs64Bits = (value: number): boolean =>
  Number.isSafeInteger(value) && (value > 0xffff_ffff || value < -0x8000_0000)

function notPlainData(invalid: InvalidData, path: string, what: string): Error {
  const place = path.length > MAX_SHOWN_PATH_LENGTH ? `${path.slice(0, MAX_SHOWN_PATH_LENGTH)}…` : path
  const allowed = 'null, booleans, numbers, strings, dates, byte arrays, arrays and plain objects'
  return invalid(`${place}: ${what} cannot be stored or sent; use only ${allowed}`)
}

/** Maximum number of characters of a path shown in an error. */
const MAX_SHOWN_PATH_LENGTH = 80
