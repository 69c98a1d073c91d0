/** Validates encoded plain data without decoding it. */

import { isUtf8 } from 'node:buffer'
import {
  type InvalidData,
  MAX_VALUE_DEPTH,
  MAX_VALUE_FIELDS,
  MAX_VALUE_OBJECTS,
  TIMESTAMP_TYPE,
  TOO_MANY_FIELDS,
  TOO_MANY_OBJECTS,
} from './values.ts'

/** msgpackr passes longer strings to a `TextDecoder`, which drops a leading byte order mark. */
const BOM_SAFE_TEXT_BYTES = 64
export const BOM = Uint8Array.of(0xef, 0xbb, 0xbf)

/** The position of an encoded string: its header at `at`, its content from `start` to `end`. */
export interface TextSpan {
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
    if (--this.#fieldsLeft < 0) throw this.#invalid(TOO_MANY_FIELDS)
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
    if (--this.#objectsLeft < 0) throw this.#invalid(TOO_MANY_OBJECTS)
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
