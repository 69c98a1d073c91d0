/**
 * The MessagePack codec for plain data. Each function tries a single fast pass first. Invalid, unusual and very large
 * values go to the reference codec, so a getter in a value may be read more than once.
 */
import { type BytePages, type ByteWriter, equalWindows } from './bytes.ts'
import { fastDecode } from './plain-data/fast-decoder.ts'
import { BUFFER_FULL, fastEncode } from './plain-data/fast-encoder.ts'
import { Preparation } from './plain-data/prepare.ts'
import { referenceDecode, referenceEncode } from './plain-data/reference.ts'
import { type InvalidData, MAX_VALUE_OBJECTS, type PlainValue, type SizeLimit } from './plain-data/values.ts'

export type { PlainArgument, PlainData } from './plain-data/types.ts'
export type { InvalidData, PlainValue, SizeLimit } from './plain-data/values.ts'

/**
 * Maximum size of a value on the fast path, which does not count objects and fields. A value this small cannot exceed
 * those limits.
 */
const MAX_FAST_BYTES = MAX_VALUE_OBJECTS

/**
 * The buffer for {@link encodeData}, allocated on first use. The operating system commits only the pages that are
 * written.
 */
let scratch: Uint8Array | undefined
/**
 * Whether a shared buffer is in use. This guards against reentrancy, since a getter in the value may encode another
 * value.
 */
let isEncoding = false

/**
 * Encodes plain data as standard MessagePack in a new buffer. For any other value, the error gives the location of the
 * problem, starting with `path`. A part that occurs several times is encoded, and counts toward the limits, each time.
 */
export function encodeData(value: unknown, path: string, invalid: InvalidData, limit?: SizeLimit): Uint8Array {
  if (isEncoding) return referenceEncode(value, path, invalid, limit)
  scratch ??= new Uint8Array(MAX_FAST_BYTES)
  const end = encodeExclusively(value, scratch, 0)
  return end < 0 ? referenceEncode(value, path, invalid, limit) : scratch.slice(0, end)
}

/** Throws what {@link encodeData} would throw, without building an encoding that repeats each shared part. */
export function assertData(value: unknown, path: string, invalid: InvalidData): void {
  scratch ??= new Uint8Array(MAX_FAST_BYTES)
  if (isEncoding || encodeExclusively(value, scratch, 0) < 0)
    new Preparation(invalid, undefined).prepare(value, path, 0)
}

/**
 * Whether `bytes` is the encoding of `value`, as far as one pass without allocation shows. Also returns false for
 * invalid, unusual and very large values.
 */
export function surelyEncodes(value: unknown, bytes: Uint8Array): boolean {
  if (isEncoding) return false
  scratch ??= new Uint8Array(MAX_FAST_BYTES)
  return encodeExclusively(value, scratch, 0) === bytes.length && equalWindows(scratch, 0, bytes, 0, bytes.length)
}

/** The size of the buffers that {@link encodePooledData} shares between values. */
const SLAB_BYTES = 8192
/** A slab with less free space than this is replaced, so that values up to this size are always encoded in one pass. */
const MIN_SLAB_FREE_BYTES = 1024

let slab = new Uint8Array(0)
let slabBuffer = slab.buffer
let slabOffset = 0

/**
 * Like {@link encodeData}, but a small result is a view into a shared 8 KiB buffer, because allocating costs more than
 * encoding. The result retains that buffer and exposes other values through its `buffer` property. Use it only for
 * bytes that are copied soon, never for bytes that are stored or passed to an application.
 */
export function encodePooledData(value: unknown, path: string, invalid: InvalidData, limit?: SizeLimit): Uint8Array {
  if (isEncoding) return referenceEncode(value, path, invalid, limit)
  if (slab.length - slabOffset < MIN_SLAB_FREE_BYTES) {
    slab = new Uint8Array(SLAB_BYTES)
    slabBuffer = slab.buffer
    slabOffset = 0
  }
  const start = slabOffset
  const end = encodeExclusively(value, slab, start)
  if (end < 0)
    return end === BUFFER_FULL ? encodeData(value, path, invalid, limit) : referenceEncode(value, path, invalid, limit)
  slabOffset = end
  return new Uint8Array(slabBuffer, start, end - start)
}

/** Like {@link encodeData}, but appends to `out`. A value that fits into its free space is not copied. */
export function appendData(out: ByteWriter, value: unknown, path: string, invalid: InvalidData): void {
  const end = isEncoding ? BUFFER_FULL : encodeExclusively(value, out.claim(0), out.size)
  if (end < 0) out.bytes(encodeData(value, path, invalid))
  else out.seek(end)
}

function encodeExclusively(value: unknown, shared: Uint8Array, offset: number): number {
  isEncoding = true
  try {
    return fastEncode(value, shared, offset, Math.min(shared.length, offset + MAX_FAST_BYTES), 0)
  } finally {
    isEncoding = false
  }
}

/**
 * Decodes one MessagePack value. The result does not reference `encoded`. Safe for untrusted input: throws unless the
 * input is exactly one plain value. With `pages`, byte arrays in the result may be views of shared pages.
 */
export function decodeData(encoded: Uint8Array, invalid: InvalidData, pages?: BytePages): PlainValue {
  return decodeDataRange(encoded, 0, encoded.length, invalid, pages)
}

/** The same as `decodeData(bytes.subarray(start, end), invalid)`, without creating the view. */
export function decodeDataRange(
  bytes: Uint8Array,
  start: number,
  end: number,
  invalid: InvalidData,
  pages?: BytePages,
): PlainValue {
  const isFast = start >= 0 && end <= bytes.length && end - start <= MAX_FAST_BYTES
  const value = isFast ? fastDecode(bytes, start, end, pages) : undefined
  return value === undefined ? referenceDecode(bytes.subarray(start, end), invalid) : value
}
