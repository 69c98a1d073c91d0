/** Validates and decodes MessagePack in one pass, with the same results as the reference codec. */
import type { BytePages } from '../bytes.ts'
import { readKey, readString } from './strings.ts'
import { MAX_VALUE_DEPTH, type PlainValue, TIMESTAMP_TYPE } from './values.ts'

const TWO_TO_32 = 0x1_0000_0000
/** Maximum magnitude of a 64-bit integer that is decoded as a number, matching the reference codec. */
const MAX_NUMBER = 2n ** 53n
/** The latest time that a `Date` can represent, in seconds. */
const LAST_DATE_SECOND = 8_640_000_000_000

/** Scratch space for assembling floats, which is cheaper than creating a `DataView` for each input. */
const words = new DataView(new ArrayBuffer(8))

/**
 * Decodes the single value from `start` to `end`, which must be within `bytes`. Returns `undefined` for invalid or
 * unusual input, which the caller passes to the reference codec. Objects and fields are not counted, so the caller must
 * limit the length.
 */
export function fastDecode(bytes: Uint8Array, start: number, end: number, pages?: BytePages): PlainValue | undefined {
  const decoder = new Decoder(bytes, start, end, pages)
  const value = decoder.value(0)
  return decoder.at === end ? value : undefined
}

/** A single-pass decoder. Each method returns `undefined` if the input must be left to the reference codec. */
class Decoder {
  at: number
  readonly #bytes: Uint8Array
  readonly #end: number
  readonly #pages: BytePages | undefined
  /**
   * Allocation budget shared by all arrays, at one element per input byte, so that nested arrays cannot each claim the
   * whole input.
   */
  #elementsLeft: number

  constructor(bytes: Uint8Array, start: number, end: number, pages: BytePages | undefined) {
    this.at = start
    this.#bytes = bytes
    this.#end = end
    this.#pages = pages
    this.#elementsLeft = end - start
  }

  value(depth: number): PlainValue | undefined {
    if (this.at >= this.#end) return undefined
    const token = this.#bytes[this.at++]!
    if (token <= 0x7f) return token
    if (token <= 0x8f) return this.#object(token & 0x0f, depth)
    if (token <= 0x9f) return this.#array(token & 0x0f, depth)
    if (token <= 0xbf) return this.#string(token & 0x1f)
    if (token >= 0xe0) return token - 0x100
    switch (token) {
      case 0xc0:
        return null
      case 0xc2:
        return false
      case 0xc3:
        return true
      case 0xc4:
      case 0xc5:
      case 0xc6:
        return this.#binary(this.#uint(1 << (token - 0xc4)))
      case 0xc7:
        return this.#uint(1) === 12 ? this.#date(12) : undefined
      case 0xca:
        return this.#float32()
      case 0xcb:
        return this.#float64()
      case 0xcc:
      case 0xcd:
      case 0xce:
        return this.#uint(1 << (token - 0xcc))
      case 0xcf:
      case 0xd3:
        return this.#int64(token === 0xd3)
      case 0xd0:
      case 0xd1:
      case 0xd2:
        return this.#int(1 << (token - 0xd0))
      case 0xd6:
        return this.#date(4)
      case 0xd7:
        return this.#date(8)
      case 0xd9:
      case 0xda:
      case 0xdb:
        return this.#string(this.#uint(1 << (token - 0xd9)))
      case 0xdc:
      case 0xdd:
        return this.#array(this.#uint(token === 0xdc ? 2 : 4), depth)
      case 0xde:
      case 0xdf:
        return this.#object(this.#uint(token === 0xde ? 2 : 4), depth)
      default:
        return undefined
    }
  }

  #object(count: number | undefined, depth: number): PlainValue | undefined {
    if (count === undefined || depth >= MAX_VALUE_DEPTH) return undefined
    const object: Record<string, PlainValue> = {}
    for (let index = 0; index < count; index++) {
      const key = this.#key()
      if (key === undefined) return undefined
      const item = this.value(depth + 1)
      if (item === undefined) return undefined
      object[key] = item
    }
    return object
  }

  #key(): string | undefined {
    if (this.at >= this.#end) return undefined
    const token = this.#bytes[this.at++]!
    let length: number | undefined
    if (token >= 0xa0 && token <= 0xbf) length = token & 0x1f
    else if (token >= 0xd9 && token <= 0xdb) length = this.#uint(1 << (token - 0xd9))
    return length !== undefined && this.#skip(length) ? readKey(this.#bytes, this.at - length, length) : undefined
  }

  #array(length: number | undefined, depth: number): PlainValue | undefined {
    if (length === undefined || length > this.#elementsLeft || depth >= MAX_VALUE_DEPTH) return undefined
    this.#elementsLeft -= length
    const array = new Array<PlainValue>(length)
    for (let index = 0; index < length; index++) {
      const item = this.value(depth + 1)
      if (item === undefined) return undefined
      array[index] = item
    }
    return array
  }

  #string(length: number | undefined): string | undefined {
    return length !== undefined && this.#skip(length) ? readString(this.#bytes, this.at - length, length) : undefined
  }

  #binary(length: number | undefined): Uint8Array | undefined {
    if (length === undefined || !this.#skip(length)) return undefined
    const view = this.#bytes.subarray(this.at - length, this.at)
    // Avoid `slice`, which does not copy when the input is a `Buffer`.
    return this.#pages ? this.#pages.copy(view) : new Uint8Array(view)
  }

  #date(length: 4 | 8 | 12): Date | undefined {
    if (this.#uint(1) !== TIMESTAMP_TYPE || !this.#skip(length)) return undefined
    const bytes = this.#bytes
    const end = this.at
    const low = int32(bytes, end - 4) >>> 0
    if (length === 4) return new Date(low * 1000)
    const high = int32(bytes, end - 8)
    const seconds = (length === 8 ? high & 3 : high) * TWO_TO_32 + low
    const nanoseconds = length === 8 ? high >>> 2 : int32(bytes, end - 12)
    return Math.abs(seconds) > LAST_DATE_SECOND ? undefined : new Date(nanoseconds / 1e6 + seconds * 1000)
  }

  #float32(): number | undefined {
    if (!this.#skip(4)) return undefined
    words.setInt32(0, int32(this.#bytes, this.at - 4))
    return words.getFloat32(0)
  }

  #float64(): number | undefined {
    if (!this.#skip(8)) return undefined
    words.setInt32(0, int32(this.#bytes, this.at - 8))
    words.setInt32(4, int32(this.#bytes, this.at - 4))
    return words.getFloat64(0)
  }

  #int64(isSigned: boolean): number | bigint | undefined {
    if (!this.#skip(8)) return undefined
    const word = int32(this.#bytes, this.at - 8)
    const high = isSigned ? word : word >>> 0
    const low = int32(this.#bytes, this.at - 4) >>> 0
    const number = high * TWO_TO_32 + low
    if (Math.abs(number) <= Number.MAX_SAFE_INTEGER) return number
    const exact = (BigInt(high) << 32n) + BigInt(low)
    return exact === MAX_NUMBER || exact === -MAX_NUMBER ? number : exact
  }

  /** Reads a signed integer of `width` bytes (1, 2 or 4). */
  #int(width: number): number | undefined {
    const unsigned = this.#uint(width)
    const unusedBits = 32 - 8 * width
    return unsigned === undefined ? undefined : (unsigned << unusedBits) >> unusedBits
  }

  /** Reads an unsigned integer of `width` bytes (1, 2 or 4). */
  #uint(width: number): number | undefined {
    const bytes = this.#bytes
    const { at } = this
    if (!this.#skip(width)) return undefined
    if (width === 1) return bytes[at]!
    return width === 2 ? (bytes[at]! << 8) | bytes[at + 1]! : int32(bytes, at) >>> 0
  }

  /** Advances by `length` bytes. Returns false if the input is too short. */
  #skip(length: number): boolean {
    if (length > this.#end - this.at) return false
    this.at += length
    return true
  }
}

const int32 = (bytes: Uint8Array, at: number): number =>
  (bytes[at]! << 24) | (bytes[at + 1]! << 16) | (bytes[at + 2]! << 8) | bytes[at + 3]!
