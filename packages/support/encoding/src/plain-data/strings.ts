/** Strings and property names for the fast decoder. */
import { isUtf8 } from 'node:buffer'

// Unlike `Buffer.toString`, `utf8Slice` works on any `Uint8Array`. It keeps a byte order mark, and yields U+FFFD for
// invalid bytes.
const { utf8Slice } = Buffer.prototype as { utf8Slice(this: Uint8Array, start: number, end: number): string }

/** Maximum string length that {@link shortAscii} supports. */
const SHORT_TEXT_BYTES = 16

/** Decodes the `length` bytes at `start`. Returns `undefined` if they are not valid UTF-8. */
export function readString(bytes: Uint8Array, start: number, length: number): string | undefined {
  if (length <= SHORT_TEXT_BYTES) {
    let allBytes = 0
    for (let index = 0; index < length; index++) allBytes |= bytes[start + index]!
    if (allBytes < 0x80) return shortAscii(bytes, start, length)
  }
  const text = utf8Slice.call(bytes, start, start + length)
  return !text.includes('\ufffd') || isUtf8(bytes.subarray(start, start + length)) ? text : undefined
}

/** Decodes a short ASCII string. Passing explicit arguments takes half the time of `apply` or a native decoder. */
function shortAscii(bytes: Uint8Array, at: number, length: number): string {
  if (length === 0) return ''
  const a = bytes[at]!
  if (length === 1) return String.fromCharCode(a)
  const b = bytes[at + 1]!
  if (length === 2) return String.fromCharCode(a, b)
  const c = bytes[at + 2]!
  if (length === 3) return String.fromCharCode(a, b, c)
  const d = bytes[at + 3]!
  if (length === 4) return String.fromCharCode(a, b, c, d)
  const e = bytes[at + 4]!
  if (length === 5) return String.fromCharCode(a, b, c, d, e)
  const f = bytes[at + 5]!
  if (length === 6) return String.fromCharCode(a, b, c, d, e, f)
  const g = bytes[at + 6]!
  if (length === 7) return String.fromCharCode(a, b, c, d, e, f, g)
  const h = bytes[at + 7]!
  if (length === 8) return String.fromCharCode(a, b, c, d, e, f, g, h)
  const i = bytes[at + 8]!
  if (length === 9) return String.fromCharCode(a, b, c, d, e, f, g, h, i)
  const j = bytes[at + 9]!
  if (length === 10) return String.fromCharCode(a, b, c, d, e, f, g, h, i, j)
  const k = bytes[at + 10]!
  if (length === 11) return String.fromCharCode(a, b, c, d, e, f, g, h, i, j, k)
  const l = bytes[at + 11]!
  if (length === 12) return String.fromCharCode(a, b, c, d, e, f, g, h, i, j, k, l)
  const m = bytes[at + 12]!
  if (length === 13) return String.fromCharCode(a, b, c, d, e, f, g, h, i, j, k, l, m)
  const n = bytes[at + 13]!
  if (length === 14) return String.fromCharCode(a, b, c, d, e, f, g, h, i, j, k, l, m, n)
  const o = bytes[at + 14]!
  if (length === 15) return String.fromCharCode(a, b, c, d, e, f, g, h, i, j, k, l, m, n, o)
  const p = bytes[at + 15]!
  return String.fromCharCode(a, b, c, d, e, f, g, h, i, j, k, l, m, n, o, p)
}

/** Maximum length of a cached property name. */
const MAX_CACHED_KEY_BYTES = 32
/** Maximum number of cached property names. A new name evicts an older one, so peers cannot grow the cache. */
const MAX_CACHED_KEYS = 1024

const keys: string[] = Array.from({ length: MAX_CACHED_KEYS }, () => '')
/** The byte length of each cached key. An empty slot holds the empty string. */
const keyLengths = new Uint8Array(MAX_CACHED_KEYS)
const keyBytes = new Uint8Array(MAX_CACHED_KEYS * MAX_CACHED_KEY_BYTES)

/**
 * Like {@link readString}, but also returns `undefined` for `__proto__`. A cache hit avoids allocating and
 * internalizing the name.
 */
export function readKey(bytes: Uint8Array, start: number, length: number): string | undefined {
  if (length > MAX_CACHED_KEY_BYTES) return readString(bytes, start, length)
  let hash = length
  for (let index = 0; index < length; index++) hash = (Math.imul(hash, 31) + bytes[start + index]!) | 0
  const slot = hash & (MAX_CACHED_KEYS - 1)
  const base = slot * MAX_CACHED_KEY_BYTES
  if (keyLengths[slot] === length) {
    let index = 0
    while (index < length && keyBytes[base + index] === bytes[start + index]) index++
    if (index === length) return keys[slot]
  }
  const key = readString(bytes, start, length)
  if (key === undefined || key === '__proto__') return undefined
  keys[slot] = key
  keyLengths[slot] = length
  for (let index = 0; index < length; index++) keyBytes[base + index] = bytes[start + index]!
  return key
}
