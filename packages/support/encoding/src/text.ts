/**
 * Lossless conversion between strings and UTF-8. A Go string may hold arbitrary bytes, and member names must be
 * forwarded unchanged. Invalid UTF-8 bytes are decoded as the lone surrogates U+DC80 … U+DCFF, which encode back to the
 * same bytes.
 */

import { assertArray, assertText } from './arguments.ts'

const strict = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true })

/** Decodes the bytes from `start` to `end`. `encodeText(decodeText(b))` equals `b` for all bytes. */
export function decodeText(bytes: Uint8Array, start = 0, end: number = bytes.length): string {
  assertArray(bytes)
  return (end - start <= SHORT_TEXT_BYTES ? shortAscii(bytes, start, end) : undefined) ?? longText(bytes, start, end)
}

/**
 * Encodes a string as UTF-8. Lone surrogates U+DC80 … U+DCFF are turned back into the raw bytes that they represent.
 */
export function encodeText(text: string): Uint8Array {
  assertText(text)
  const bytes = new Uint8Array(textSize(text))
  writeText(bytes, 0, text)
  return bytes
}

/** Returns a string as a receiver would decode it. Only strings with lone surrogates can change in that round trip. */
export const asReceived = (text: string): string => (text.isWellFormed() ? text : decodeText(encodeText(text)))

/**
 * Like {@link encodeText}, but writes {@link textSize} bytes into `target` at `offset`. Returns the offset after them.
 */
export function writeText(target: Uint8Array, offset: number, text: string): number {
  let at = offset
  for (let index = 0; index < text.length; index++) {
    const unit = text.charCodeAt(index)
    if (unit < 0x80) target[at++] = unit
    else if (unit < 0x800) {
      target[at++] = 0xc0 | (unit >>> 6)
      target[at++] = 0x80 | (unit & 0x3f)
    } else if (unit >= 0xd800 && unit <= 0xdbff && isLowSurrogate(text.charCodeAt(index + 1))) {
      const point = 0x10000 + ((unit - 0xd800) << 10) + (text.charCodeAt(++index) - 0xdc00)
      target[at++] = 0xf0 | (point >>> 18)
      target[at++] = 0x80 | ((point >>> 12) & 0x3f)
      target[at++] = 0x80 | ((point >>> 6) & 0x3f)
      target[at++] = 0x80 | (point & 0x3f)
    } else if (unit >= 0xdc80 && unit <= 0xdcff) target[at++] = unit - 0xdc00
    else {
      // Any other lone surrogate becomes U+FFFD, as in `TextEncoder`.
      const point = unit >= 0xd800 && unit <= 0xdfff ? 0xfffd : unit
      target[at++] = 0xe0 | (point >>> 12)
      target[at++] = 0x80 | ((point >>> 6) & 0x3f)
      target[at++] = 0x80 | (point & 0x3f)
    }
  }
  return at
}

/** Length in bytes of what {@link encodeText} returns. */
export function textSize(text: string): number {
  let size = 0
  for (let index = 0; index < text.length; index++) {
    const unit = text.charCodeAt(index)
    if (unit < 0x80) size += 1
    else if (unit < 0x800) size += 2
    else if (unit >= 0xd800 && unit <= 0xdbff && isLowSurrogate(text.charCodeAt(index + 1))) {
      size += 4
      index++
    } else size += unit >= 0xdc80 && unit <= 0xdcff ? 1 : 3
  }
  return size
}

/** Compares byte arrays lexicographically. Returns a negative number, zero or a positive number. */
export function compareBytes(a: Uint8Array, b: Uint8Array): number {
  const common = Math.min(a.length, b.length)
  for (let i = 0; i < common; i++) {
    const difference = a[i]! - b[i]!
    if (difference !== 0) return difference
  }
  return a.length - b.length
}

/** Compares strings by their UTF-8 bytes, as Go does. Returns a negative number, zero or a positive number. */
export function compareText(a: string, b: string): number {
  const length = Math.min(a.length, b.length)
  for (let index = 0; index < length; index++) {
    const left = a.charCodeAt(index)
    const right = b.charCodeAt(index)
    if (left === right) continue
    // UTF-16 code unit order differs from UTF-8 byte order only for surrogates.
    if ((left < 0xd800 && right < 0xd800) || left < 0x80 || right < 0x80) return left - right
    return compareBytes(encodeText(a), encodeText(b))
  }
  return a.length - b.length
}

/** Maximum length for which an ASCII loop is faster than a native decoder. */
const SHORT_TEXT_BYTES = 24

// One reusable array per string length. Passing it to `apply` is faster than concatenating characters.
const unitsOfLength = Array.from({ length: SHORT_TEXT_BYTES + 1 }, (_, length) => Array.from({ length }, () => 0))

function shortAscii(bytes: Uint8Array, start: number, end: number): string | undefined {
  const units = unitsOfLength[end - start]
  if (units === undefined) return undefined
  let all = 0
  for (let index = 0; index < units.length; index++) {
    const byte = bytes[start + index]!
    all |= byte
    units[index] = byte
  }
  return all < 0x80 ? String.fromCharCode.apply(null, units) : undefined
}

// The `Buffer` decoder of Node.js is four times faster than `TextDecoder`. It yields U+FFFD for invalid bytes.
const { utf8Slice } = (globalThis.Buffer?.prototype ?? {}) as { utf8Slice?(start: number, end: number): string }

function longText(bytes: Uint8Array, start: number, end: number): string {
  if (utf8Slice) {
    const text = utf8Slice.call(bytes as Uint8Array & Buffer, start, end)
    return text.includes('\ufffd') ? decodeInvalid(bytes.subarray(start, end)) : text
  }
  const window = bytes.subarray(start, end)
  try {
    return strict.decode(window)
  } catch {
    return decodeInvalid(window)
  }
}

const isLowSurrogate = (unit: number): boolean => unit >= 0xdc00 && unit <= 0xdfff

/** Maximum number of code units passed in one call, since JavaScript engines limit the number of arguments. */
const UNITS_AT_ONCE = 4096

/** Decodes byte by byte: each byte that is not part of valid UTF-8 becomes U+DC00 plus the byte. */
export function decodeInvalid(bytes: Uint8Array): string {
  const units = new Uint16Array(bytes.length)
  let count = 0
  for (let at = 0; at < bytes.length;) {
    const first = bytes[at]!
    const length = sequenceLength(bytes, at, first)
    if (length === 0) units[count++] = 0xdc00 + first
    else if (length === 1) units[count++] = first
    else if (length === 2) units[count++] = ((first & 0x1f) << 6) | (bytes[at + 1]! & 0x3f)
    else if (length === 3)
      units[count++] = ((first & 0x0f) << 12) | ((bytes[at + 1]! & 0x3f) << 6) | (bytes[at + 2]! & 0x3f)
    else {
      const point =
        ((first & 0x07) << 18) |
        ((bytes[at + 1]! & 0x3f) << 12) |
        ((bytes[at + 2]! & 0x3f) << 6) |
        (bytes[at + 3]! & 0x3f)
      units[count++] = 0xd7c0 + (point >>> 10)
      units[count++] = 0xdc00 | (point & 0x3ff)
    }
    at += length || 1
  }
  let text = ''
  for (let at = 0; at < count; at += UNITS_AT_ONCE)
    text += String.fromCharCode.apply(
      null,
      units.subarray(at, Math.min(count, at + UNITS_AT_ONCE)) as unknown as number[],
    )
  return text
}

/**
 * Returns the length of the UTF-8 sequence at `at`, or 0 if it is invalid according to table 3-7 of the Unicode
 * standard.
 */
function sequenceLength(bytes: Uint8Array, at: number, first: number): number {
  if (first < 0x80) return 1
  if (first < 0xc2 || first > 0xf4) return 0
  const length = first < 0xe0 ? 2 : first < 0xf0 ? 3 : 4
  if (at + length > bytes.length) return 0
  const second = bytes[at + 1]!
  const least = first === 0xe0 ? 0xa0 : first === 0xf0 ? 0x90 : 0x80
  const most = first === 0xed ? 0x9f : first === 0xf4 ? 0x8f : 0xbf
  if (second < least || second > most) return 0
  for (let index = 2; index < length; index++) if ((bytes[at + index]! & 0xc0) !== 0x80) return 0
  return length
}

/** Maximum length of a cached string. */
export const MAX_CACHED_TEXT_BYTES = 31

/** Number of slots in one cache. A new string evicts an older one, so peers cannot grow the cache. */
const CACHED_TEXTS = 2048
const SLOT_BITS = 11
const WORDS_PER_SLOT = 8

/**
 * A decoding cache for repeated strings, such as member names. A cache hit takes a third of the time of decoding and
 * allocates nothing.
 */
export class TextCache {
  readonly #texts: string[] = Array.from({ length: CACHED_TEXTS }, () => '')
  /** The byte length of each cached string. An empty slot holds the empty string. */
  readonly #lengths = new Uint8Array(CACHED_TEXTS)
  /** The bytes of the cached strings, packed four per word. */
  readonly #words = new Int32Array(CACHED_TEXTS * WORDS_PER_SLOT)
  /** The packed bytes of the string being looked up. */
  readonly #wanted = new Int32Array(WORDS_PER_SLOT)

  /** The same as `decodeText(bytes, start, end)`. */
  decode(bytes: Uint8Array, start: number, end: number): string {
    const length = end - start
    if (length > MAX_CACHED_TEXT_BYTES) return decodeText(bytes, start, end)
    const slot = this.#packAndHash(bytes, start, end)
    const count = (length + 3) >> 2
    if (this.#lengths[slot] === length && this.#holds(slot, count)) return this.#texts[slot]!
    const text = decodeText(bytes, start, end)
    this.#texts[slot] = text
    this.#lengths[slot] = length
    for (let index = 0; index < count; index++) this.#words[slot * WORDS_PER_SLOT + index] = this.#wanted[index]!
    return text
  }

  /** Packs the bytes into {@link #wanted}, and returns the slot that they hash to. */
  #packAndHash(bytes: Uint8Array, start: number, end: number): number {
    const wanted = this.#wanted
    let hash = end - start
    let count = 0
    let at = start
    for (; at + 4 <= end; at += 4) {
      const word = bytes[at]! | (bytes[at + 1]! << 8) | (bytes[at + 2]! << 16) | (bytes[at + 3]! << 24)
      wanted[count++] = word
      hash = mixed(hash ^ word)
    }
    if (at < end) {
      let word = 0
      for (; at < end; at++) word = (word << 8) | bytes[at]!
      wanted[count] = word
      hash = mixed(hash ^ word)
    }
    return hash >>> (32 - SLOT_BITS)
  }

  #holds(slot: number, count: number): boolean {
    const base = slot * WORDS_PER_SLOT
    for (let index = 0; index < count; index++) if (this.#words[base + index] !== this.#wanted[index]) return false
    return true
  }
}

function mixed(hash: number): number {
  const product = Math.imul(hash, 0x9e3779b1)
  return product ^ (product >>> 15)
}
