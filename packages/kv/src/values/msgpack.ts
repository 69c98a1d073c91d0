/// <reference path="./msgpackr-no-eval.d.ts" />

import { isUtf8 } from 'node:buffer'
import { Packr, Unpackr } from 'msgpackr/index-no-eval'
import { KvError } from '../errors.ts'

/** The deepest nesting of arrays and maps. */
export const MAX_VALUE_DEPTH = 64

/** The most values in one message, keys included. */
export const MAX_VALUE_ITEMS = 1_048_576

/** The timestamp extension of the MessagePack specification, -1, and the only one accepted. */
const TIMESTAMP_TYPE = 0xff
/** The last second a Date can hold. */
const MAX_DATE_SECONDS = 8_640_000_000_000n

/**
 * Throws VALUE_INVALID unless `bytes` are exactly one value made of nil, booleans, numbers, strings in UTF-8, bytes, timestamps, arrays, and
 * maps with strings as keys. It runs before the decoder, which would also build records, regular expressions, errors and sets from
 * extensions in the data.
 */
export function scanMsgpack(bytes: Uint8Array): void {
  const scan = new Scan(bytes)
  scan.value(0)
  scan.end()
}

/** Finds out where values end, and throws for what {@link scanMsgpack} does not accept. */
export class Scan {
  offset: number
  readonly #bytes: Uint8Array
  #itemsLeft = MAX_VALUE_ITEMS

  constructor(bytes: Uint8Array, offset = 0) {
    this.offset = offset
    this.#bytes = bytes
  }

  /** Throws unless everything has been read. */
  end(): void {
    if (this.offset !== this.#bytes.length) throw refused(this.offset, 'bytes follow the value')
  }

  /** One value of any kind. The cases are in the order of the MessagePack specification. */
  value(depth: number) {
    const at = this.offset
    if (--this.#itemsLeft < 0) throw refused(at, `more than ${MAX_VALUE_ITEMS} items`)
    const token = this.#uint(1)
    if (token <= 0x7f || token >= 0xe0) return
    if (token <= 0x8f) return this.#map(token & 0x0f, depth)
    if (token <= 0x9f) return this.#array(token & 0x0f, depth)
    if (token <= 0xbf) return this.#text(token & 0x1f)
    switch (token) {
      case 0xc0: // nil
      case 0xc2: // false
      case 0xc3: // true
        return
      case 0xc4:
      case 0xc5:
      case 0xc6:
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
        return this.#text(this.#uint(1 << (token - 0xd9)))
      case 0xdc:
      case 0xdd:
        return this.#array(this.#uint(token === 0xdc ? 2 : 4), depth)
      case 0xde:
      case 0xdf:
        return this.#map(this.#uint(token === 0xde ? 2 : 4), depth)
      default:
        throw refused(at, `token 0x${token.toString(16)} is not plain data`)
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
    if (depth >= MAX_VALUE_DEPTH) throw refused(this.offset, `nested deeper than ${MAX_VALUE_DEPTH}`)
    // Each item takes at least one byte, so a greater count is wrong, and nothing is allocated for it.
    if (itemCount > this.#bytes.length - this.offset) throw refused(this.offset, 'ends too early')
  }

  #key(): void {
    const at = this.offset
    if (--this.#itemsLeft < 0) throw refused(at, `more than ${MAX_VALUE_ITEMS} items`)
    const token = this.#uint(1)
    const isShort = token >= 0xa0 && token <= 0xbf
    if (!isShort && !(token >= 0xd9 && token <= 0xdb)) throw refused(at, 'a map key is not a string')
    const length = isShort ? token & 0x1f : this.#uint(1 << (token - 0xd9))
    const start = this.offset
    this.#text(length)
    // The decoder would rename it.
    if (length === PROTO.length && PROTO.every((byte, i) => this.#bytes[start + i] === byte))
      throw refused(at, '__proto__ is not allowed as a key')
  }

  #text(length: number): void {
    const start = this.offset
    this.#skip(length)
    if (!isShortAscii(this.#bytes, start, this.offset) && !isUtf8(this.#bytes.subarray(start, this.offset)))
      throw refused(start, 'a string is not UTF-8')
  }

  #extension(length: number): void {
    const at = this.offset
    const type = this.#uint(1)
    if (type !== TIMESTAMP_TYPE || (length !== 4 && length !== 8 && length !== 12))
      throw refused(at, `extension ${type} of ${length} bytes is not accepted`)
    const start = this.offset
    this.#skip(length)
    if (length === 12) {
      const seconds = new DataView(this.#bytes.buffer, this.#bytes.byteOffset).getBigInt64(start + 4)
      if (seconds > MAX_DATE_SECONDS || seconds < -MAX_DATE_SECONDS) throw refused(at, 'timestamp out of range')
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
    if (length > this.#bytes.length - this.offset) throw refused(this.offset, 'ends too early')
    this.offset += length
  }
}

const PROTO = Array.from('__proto__', (character) => character.charCodeAt(0))

/** Up to this length a loop is faster than a call of `isUtf8`. */
const SHORT_TEXT_BYTES = 96

function isShortAscii(bytes: Uint8Array, start: number, end: number): boolean {
  if (end - start > SHORT_TEXT_BYTES) return false
  for (let at = start; at < end; at++) if (bytes[at]! >= 0x80) return false
  return true
}

export const refused = (offset: number, why: string): KvError =>
  new KvError('VALUE_INVALID', `not an acceptable MessagePack value: ${why} (at byte ${offset})`)

/**
 * Plain data, as {@link encodeValue} takes and {@link decodeValue} returns it. Whole numbers beyond 2^53 are `bigint`, up to 64 bits.
 * Properties that are `undefined` are left out.
 */
export type PlainValue =
  | null
  | boolean
  | number
  | bigint
  | string
  | Uint8Array
  | Date
  | readonly PlainValue[]
  | { readonly [name: string]: PlainValue | undefined }

// With `useToJSON` a property called toJSON would be called.
const packr = new Packr({ useRecords: false, variableMapSize: true, useToJSON: false })
const unpackr = new Unpackr({
  useRecords: false,
  mapsAsObjects: true,
  copyBuffers: true,
  int64AsType: 'auto' as 'number',
})

/** Small values are decoded from here: the decoder makes a DataView of each new array, which costs more than the copy. */
const scratch = new Uint8Array(1024)

/**
 * Encodes plain data as standard MessagePack. The only extension is the timestamp; whole numbers beyond 32 bits are 64-bit integers, since
 * other languages do not accept floats for them. Throws VALUE_INVALID, with the path, for what is not plain data: functions, symbols,
 * instances of classes, `undefined` outside of a property, lone surrogates, integers beyond 64 bits, nesting beyond 64.
 */
export function encodeValue(value: PlainValue): Uint8Array {
  return encodeValueAt(value, '$')
}

/** {@link encodeValue} for a part of a larger value: errors have the path from `path` on. */
export function encodeValueAt(value: PlainValue, path: string): Uint8Array {
  // A copy, since the encoder returns a part of a large buffer that it uses again.
  const bytes = new Uint8Array(packr.pack(prepare(value, path, 0)))
  // Each item has at least one byte, so that only a long value can have too many to be read.
  if (bytes.length > MAX_VALUE_ITEMS) scanMsgpack(bytes)
  return bytes
}

/**
 * Decodes one MessagePack value. The result does not refer to `bytes`. Throws VALUE_INVALID for everything but exactly one plain value, so it
 * is safe with bytes from any source.
 */
export function decodeValue(bytes: Uint8Array): PlainValue {
  scanMsgpack(bytes)
  if (bytes.length <= scratch.length) {
    scratch.set(bytes)
    return unpackr.unpack(scratch, bytes.length) as PlainValue
  }
  // A new view, since the decoder adds a property to the array, and returns Buffers for a Buffer.
  return unpackr.unpack(new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.byteLength)) as PlainValue
}

/** {@link encodeValueAt} for a value from JSON. There an infinite number is one that was too large to be read. */
export function encodeJsonAt(value: unknown, path: string): Uint8Array {
  // It also makes sure that the value is not nested too deeply.
  const bytes = encodeValueAt(value as PlainValue, path)
  demandFinite(value, path)
  return bytes
}

function demandFinite(value: unknown, path: string): void {
  if (typeof value === 'number' && !Number.isFinite(value))
    throw new KvError('VALUE_INVALID', `${path}: a number that is too large; write it as a string`)
  if (Array.isArray(value)) for (const [index, item] of value.entries()) demandFinite(item, `${path}[${index}]`)
  else if (typeof value === 'object' && value !== null && !(value instanceof Uint8Array))
    for (const [name, item] of Object.entries(value)) demandFinite(item, `${path}.${name}`)
}

/** Checks that a value is plain, and replaces numbers that need 64 bits by `bigint`. Returns the same object when nothing differs. */
function prepare(value: unknown, path: string, depth: number): unknown {
  switch (typeof value) {
    case 'boolean':
      return value
    case 'number':
      return needs64Bits(value) ? BigInt(value) : value
    case 'bigint':
      if (BigInt.asIntN(64, value) !== value && BigInt.asUintN(64, value) !== value)
        throw unfit(path, 'an integer beyond 64 bits')
      return value
    case 'string':
      if (/\p{Surrogate}/u.test(value)) throw unfit(path, 'a string with half a surrogate pair')
      return value
    case 'object':
      break
    default:
      throw unfit(path, value === undefined ? 'undefined' : `a ${typeof value}`)
  }
  if (value === null) return null
  if (value instanceof Uint8Array) return value
  if (value instanceof Date) {
    if (Number.isNaN(value.getTime())) throw unfit(path, 'an invalid Date')
    return value
  }
  if (depth >= MAX_VALUE_DEPTH)
    throw unfit(path, `a value nested deeper than ${MAX_VALUE_DEPTH} (does it contain itself?)`)
  if (Array.isArray(value)) return prepareArray(value, path, depth)
  const prototype = Object.getPrototypeOf(value)
  if (prototype !== Object.prototype && prototype !== null)
    throw unfit(path, `an instance of ${(value as object).constructor?.name || 'a class'}`)
  return prepareObject(value as Record<string, unknown>, path, depth)
}

function prepareArray(array: readonly unknown[], path: string, depth: number): readonly unknown[] {
  let prepared: unknown[] | undefined
  for (let index = 0; index < array.length; index++) {
    const item = array[index]
    // A number is never refused, so it needs no path.
    const next = prepare(item, typeof item === 'number' ? path : `${path}[${index}]`, depth + 1)
    if (next === item) continue
    prepared ??= Array.from(array)
    prepared[index] = next
  }
  return prepared ?? array
}

function prepareObject(object: Record<string, unknown>, path: string, depth: number): Record<string, unknown> {
  const prepared: Record<string, unknown> = {}
  let differs = false
  for (const name of Object.keys(object)) {
    const item = object[name]
    if (name === '__proto__') throw unfit(path, 'a property called __proto__')
    if (/\p{Surrogate}/u.test(name)) throw unfit(path, 'a property name with half a surrogate pair')
    if (item !== undefined) prepared[name] = prepare(item, `${path}.${name}`, depth + 1)
    if (item === undefined || prepared[name] !== item) differs = true
  }
  return differs ? prepared : object
}

/** Whole, safe, and beyond the 32 bits in which the encoder writes integers. */
const needs64Bits = (value: number): boolean =>
  Number.isSafeInteger(value) && (value > 0xffff_ffff || value < -0x8000_0000)

function unfit(path: string, what: string): KvError {
  const place = path.length > MAX_SHOWN_PATH_LENGTH ? `${path.slice(0, MAX_SHOWN_PATH_LENGTH)}…` : path
  const allowed = 'null, booleans, numbers, strings, dates, bytes, lists and plain objects'
  return new KvError('VALUE_INVALID', `${place}: ${what} cannot be stored or sent; a value is made of ${allowed}`)
}

/** Characters of a path that an error shows. */
const MAX_SHOWN_PATH_LENGTH = 80

/** Freezes a value deeply, except for bytes, which cannot be frozen. */
export function freeze(value: PlainValue): PlainValue {
  if (typeof value !== 'object' || value === null || value instanceof Uint8Array) return value
  if (value instanceof Date) return Object.freeze(value)
  for (const item of Array.isArray(value) ? value : Object.values(value)) if (item !== undefined) freeze(item)
  return Object.freeze(value)
}

/** Plain data as JSON: dates, `bigint` and numbers that JSON lacks become strings, bytes base64. */
export function toJsonValue(value: PlainValue): unknown {
  if (typeof value === 'bigint' || (typeof value === 'number' && !Number.isFinite(value))) return value.toString()
  if (typeof value !== 'object' || value === null) return value
  if (value instanceof Uint8Array) return Buffer.from(value).toString('base64')
  if (value instanceof Date) return value.toISOString()
  if (Array.isArray(value)) return value.map(toJsonValue)
  return Object.fromEntries(Object.entries(value).map(([name, item]) => [name, toJsonValue(item ?? null)]))
}
