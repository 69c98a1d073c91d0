/**
 * Snappy's block format: the uncompressed size as a varint, then literals and copies. Not the framed stream format.
 *
 * The encoder follows the reference algorithm: 64 KiB blocks, a hash table of four-byte sequences, and faster skipping
 * where nothing matches. Its output is identical to that of the C++ and Go implementations.
 */
import { assertArray } from './arguments.ts'
import { ByteReader, concatBytes, MAX_VARINT_BYTES, readUvarint32, uvarintSize } from './bytes.ts'
import { DecodeError } from './errors.ts'

// Snappy mostly performs short copies, which are done word by word through a `DataView`. A byte loop is four times
// slower, and one call to `set` or `copyWithin` costs as much as copying fifty bytes individually.

/** Size of the chunk (four 32-bit words) that is copied in one step. */
const CHUNK_BYTES = 16
/** Above this length `set` is faster than copying chunks. */
const LONG_BYTES = 64

/** Returns a `DataView` of the same memory, for word-sized access. */
export function viewOf(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.length)
}

/**
 * Copies between two arrays, in whole chunks if both are long enough. Excess bytes in the target are overwritten later.
 */
export function copyLiteral(
  source: Uint8Array,
  from: DataView,
  start: number,
  target: Uint8Array,
  to: DataView,
  targetStart: number,
  length: number,
): void {
  const room = Math.min(source.length - start, target.length - targetStart)
  if (length > LONG_BYTES) target.set(source.subarray(start, start + length), targetStart)
  else if (length + CHUNK_BYTES <= room) {
    // Most literals fit in the first chunk.
    copyChunk(from, start, to, targetStart)
    for (let index = CHUNK_BYTES; index < length; index += CHUNK_BYTES)
      copyChunk(from, start + index, to, targetStart + index)
  } else for (let index = 0; index < length; index++) target[targetStart + index] = source[start + index]!
}

/** Copies bytes forwards within the output. The source and target ranges may overlap. */
export function repeat(bytes: Uint8Array, view: DataView, start: number, targetStart: number, length: number): void {
  if (targetStart - start >= 4 && targetStart + length + CHUNK_BYTES <= bytes.length) {
    copyChunk(view, start, view, targetStart)
    for (let index = CHUNK_BYTES; index < length; index += CHUNK_BYTES)
      copyChunk(view, start + index, view, targetStart + index)
  } else for (let index = 0; index < length; index++) bytes[targetStart + index] = bytes[start + index]!
}

function copyChunk(from: DataView, start: number, to: DataView, targetStart: number): void {
  to.setInt32(targetStart, from.getInt32(start, true), true)
  to.setInt32(targetStart + 4, from.getInt32(start + 4, true), true)
  to.setInt32(targetStart + 8, from.getInt32(start + 8, true), true)
  to.setInt32(targetStart + 12, from.getInt32(start + 12, true), true)
}

/** Size of an independently compressed block, chosen so that copy offsets fit in two bytes. */
const BLOCK_BYTES = 65_536
/** The last bytes of a block are not searched for new matches, so that word reads need no bounds check. */
const INPUT_MARGIN_BYTES = 15
const MAX_TABLE_BITS = 14
const MIN_TABLE_BITS = 8

/**
 * Up to this size the output is written to a shared buffer and copied, which is faster than allocating the worst case.
 */
const SHORT_BYTES = 2 * BLOCK_BYTES
/** Maximum size of the varint length header. */
const HEADER_BYTES = 5

// Buffers shared by all calls: the hash table from four-byte sequences to block offsets, and the output buffer for
// short inputs.
const offsets = new Uint16Array(1 << MAX_TABLE_BITS)
const short = new Uint8Array(HEADER_BYTES + maxElementsSize(SHORT_BYTES))

export function compressSnappy(input: Uint8Array): Uint8Array {
  assertArray(input)
  const isShort = input.length <= SHORT_BYTES
  // The operating system commits memory only for the pages that are written.
  const output = isShort ? short : new Uint8Array(HEADER_BYTES + maxElementsSize(input.length))
  const view = viewOf(input)
  const outputView = viewOf(output)
  let out = writeHeader(output, input.length)
  for (let start = 0; start < input.length; start += BLOCK_BYTES) {
    const end = Math.min(start + BLOCK_BYTES, input.length)
    out = compressBlock(input, view, start, end, output, outputView, out)
  }
  const isMostlyFull = 2 * out > output.length
  return !isShort && isMostlyFull ? output.subarray(0, out) : output.slice(0, out)
}

/** Like {@link compressSnappy}, but yields after each `stepBytes` of input, which is a multiple of 64 KiB. */
export function* compressSnappyInSteps(input: Uint8Array, stepBytes: number): Generator<void, Uint8Array> {
  const pieces = new SnappyPieces()
  for (let at = 0; at < input.length; at += stepBytes) {
    if (at > 0) yield
    pieces.compressed(input.subarray(at, at + stepBytes))
  }
  return pieces.finish()
}

/**
 * Decompresses a snappy block into `room` if it is given and large enough, otherwise into a new array. Pass `room` to
 * avoid an allocation for a short-lived result.
 *
 * Throws `DecodeError`: 'too-large', before allocating, if the declared size exceeds `maxOutputBytes`, and 'malformed'
 * or 'truncated' for a corrupt block.
 */
export function uncompressSnappy(block: Uint8Array, maxOutputBytes: number, room?: Uint8Array): Uint8Array {
  const reader = new ByteReader(block)
  const size = readSize(reader, maxOutputBytes)
  const output = room !== undefined && size <= room.length ? room.subarray(0, size) : allocateUninitialized(size)
  uncompressBody(block, output, { at: reader.offset, out: 0 }, block.length)
  return output
}

/** The input that one step decodes is this fraction of `stepBytes`, because it can expand up to 22 times. */
const STEP_INPUT_SHARE = 1 / 4

/** Like {@link uncompressSnappy}, but yields the size of its buffer after about each `stepBytes` of output. */
export function* uncompressSnappyInSteps(
  block: Uint8Array,
  maxOutputBytes: number,
  stepBytes: number,
): Generator<number, Uint8Array> {
  const reader = new ByteReader(block)
  const output = allocateUninitialized(readSize(reader, maxOutputBytes))
  const progress = { at: reader.offset, out: 0 }
  const inputBytes = Math.ceil(stepBytes * STEP_INPUT_SHARE)
  while (!uncompressBody(block, output, progress, Math.min(block.length, progress.at + inputBytes))) yield output.length
  return output
}

function readSize(reader: ByteReader, maxOutputBytes: number): number {
  const size = readUvarint32(reader)
  if (size > maxOutputBytes)
    reader.fail('too-large', `the declared size is ${size} bytes, and the limit is ${maxOutputBytes}`, 0)
  // Reject an impossible declared size before allocating. One element of two or three bytes yields at most 64 bytes.
  if (size > Math.ceil(reader.remaining / 2) * 64)
    reader.fail('malformed', `${reader.remaining} bytes cannot expand to the declared ${size}`, 0)
  return size
}

/** Minimum size for which allocating uninitialized memory is faster. */
const LARGE_BYTES = 64 * 1024

/** Allocates a buffer that may be uninitialized. The caller must overwrite all of it. */
function allocateUninitialized(size: number): Uint8Array {
  const { Buffer } = globalThis
  return size < LARGE_BYTES || !Buffer ? new Uint8Array(size) : new Uint8Array(Buffer.allocUnsafeSlow(size).buffer)
}

/** Decodes the elements that begin before `end`, and advances `progress`. Returns whether the block is complete. */
function uncompressBody(
  block: Uint8Array,
  output: Uint8Array,
  progress: { at: number; out: number },
  end: number,
): boolean {
  const from = viewOf(block)
  const to = viewOf(output)
  let { at, out } = progress
  while (at < end) {
    const tagAt = at
    const tag = block[at++]!
    if ((tag & 3) === 0) {
      let length = (tag >> 2) + 1
      if (length > 60) {
        const extra = length - 60
        length = littleEndian(block, at, extra) + 1
        at += extra
      }
      if (length > block.length - at)
        throw new DecodeError('truncated', tagAt, 'a literal extends past the end of the block')
      if (length > output.length - out) throw new DecodeError('malformed', tagAt, 'the output is longer than declared')
      copyLiteral(block, from, at, output, to, out, length)
      at += length
      out += length
      continue
    }
    let length = 1 + (tag >> 2)
    let offset: number
    if ((tag & 3) === 2) {
      if (block.length - at < 2) throw new DecodeError('truncated', at, 'truncated element')
      offset = block[at]! | (block[at + 1]! << 8)
      at += 2
    } else if ((tag & 3) === 1) {
      length = 4 + ((tag >> 2) & 7)
      if (at >= block.length) throw new DecodeError('truncated', at, 'truncated element')
      offset = ((tag >> 5) << 8) | block[at++]!
    } else {
      offset = littleEndian(block, at, 4)
      at += 4
    }
    if (offset === 0 || offset > out) throw new DecodeError('malformed', tagAt, 'invalid copy offset')
    if (length > output.length - out) throw new DecodeError('malformed', tagAt, 'the output is longer than declared')
    repeat(output, to, out - offset, out, length)
    out += length
  }
  progress.at = at
  progress.out = out
  if (at < block.length) return false
  if (out !== output.length) throw new DecodeError('truncated', at, 'the output is shorter than declared')
  return true
}

function littleEndian(block: Uint8Array, at: number, width: number): number {
  if (width > block.length - at) throw new DecodeError('truncated', at, 'truncated element')
  let value = 0
  for (let i = width - 1; i >= 0; i--) value = value * 256 + block[at + i]!
  return value
}

/** Compresses one block into `output` at `outputAt`, and returns the offset after it. */
function compressBlock(
  input: Uint8Array,
  view: DataView,
  start: number,
  end: number,
  output: Uint8Array,
  outputView: DataView,
  outputAt: number,
): number {
  let out = outputAt
  let literalFrom = start
  if (end - start > INPUT_MARGIN_BYTES + 1) {
    const table = offsets
    const bits = tableBits(end - start)
    const shift = 32 - bits
    // Offset 0 can double as the empty marker, since a candidate's bytes are always compared.
    table.fill(0, 0, 1 << bits)
    const limit = end - INPUT_MARGIN_BYTES
    let at = start + 1
    let nextHash = hash(view.getUint32(at, true), shift)
    for (;;) {
      // After every 32 misses in a row the stride grows by one, so that incompressible input is skipped quickly.
      let misses = 32
      let candidate: number
      let next = at
      do {
        at = next
        const stride = misses >> 5
        next = at + stride
        misses += stride
        if (next > limit) return emitLiteral(input, view, literalFrom, end, output, outputView, out)
        candidate = start + table[nextHash]!
        table[nextHash] = at - start
        nextHash = hash(view.getUint32(next, true), shift)
      } while (view.getUint32(at, true) !== view.getUint32(candidate, true))

      out = emitLiteral(input, view, literalFrom, at, output, outputView, out)
      for (;;) {
        const base = at
        at = matchEnd(input, view, candidate + 4, at + 4, end)
        out = emitCopy(output, out, base - candidate, at - base)
        literalFrom = at
        if (at >= limit)
          return literalFrom < end ? emitLiteral(input, view, literalFrom, end, output, outputView, out) : out
        table[hash(view.getUint32(at - 1, true), shift)] = at - 1 - start
        const current = view.getUint32(at, true)
        const slot = hash(current, shift)
        candidate = start + table[slot]!
        table[slot] = at - start
        if (current !== view.getUint32(candidate, true)) break
      }
      at += 1
      nextHash = hash(view.getUint32(at, true), shift)
    }
  }
  return emitLiteral(input, view, literalFrom, end, output, outputView, out)
}

/** Returns the offset, at most `end`, at which the bytes from `at` first differ from the bytes from `earlier`. */
function matchEnd(input: Uint8Array, view: DataView, earlier: number, at: number, end: number): number {
  let from = earlier
  let to = at
  for (; to + 4 <= end; to += 4) {
    const difference = view.getInt32(from, true) ^ view.getInt32(to, true)
    // The lowest set bit locates the first differing byte.
    if (difference !== 0) return to + ((31 - Math.clz32(difference & -difference)) >> 3)
    from += 4
  }
  for (; to < end && input[from] === input[to]; to++) from++
  return to
}

function emitLiteral(
  input: Uint8Array,
  view: DataView,
  from: number,
  to: number,
  output: Uint8Array,
  outputView: DataView,
  outputAt: number,
): number {
  let out = outputAt
  const length = to - from
  const count = length - 1
  if (count < 60) output[out++] = count << 2
  else if (count < 0x100) {
    output[out++] = 60 << 2
    output[out++] = count
  } else {
    // A literal never exceeds one block, so its length fits in two bytes.
    output[out++] = 61 << 2
    output[out++] = count & 0xff
    output[out++] = count >> 8
  }
  copyLiteral(input, view, from, output, outputView, out, length)
  return out + length
}

function emitCopy(output: Uint8Array, outputAt: number, offset: number, copyLength: number): number {
  let out = outputAt
  let length = copyLength
  // Split long matches into 64-byte copies, leaving at least 4 bytes for the last one, which is the minimum for a
  // two-byte copy.
  while (length >= 68) {
    out = emitWideCopy(output, out, offset, 64)
    length -= 64
  }
  if (length > 64) {
    out = emitWideCopy(output, out, offset, 60)
    length -= 60
  }
  if (length >= 12 || offset >= 2048) return emitWideCopy(output, out, offset, length)
  output[out++] = ((offset >> 8) << 5) | ((length - 4) << 2) | 1
  output[out++] = offset & 0xff
  return out
}

function emitWideCopy(output: Uint8Array, outputAt: number, offset: number, length: number): number {
  output[outputAt] = ((length - 1) << 2) | 2
  output[outputAt + 1] = offset & 0xff
  output[outputAt + 2] = offset >> 8
  return outputAt + 3
}

/** Writes a varint at the start of `output`. Returns its length. */
function writeHeader(output: Uint8Array, size: number): number {
  let at = 0
  let rest = size
  while (rest >= 0x80) {
    output[at++] = (rest % 128) | 0x80
    rest = Math.floor(rest / 128)
  }
  output[at++] = rest
  return at
}

function hash(word: number, shift: number): number {
  return Math.imul(word, 0x1e35a7bd) >>> shift
}

function tableBits(blockBytes: number): number {
  let bits = MIN_TABLE_BITS
  while (bits < MAX_TABLE_BITS && 1 << bits < blockBytes) bits++
  return bits
}

/**
 * Returns the worst-case compressed size. A copy is never longer than the bytes it replaces, but a literal adds a
 * header.
 */
function maxElementsSize(inputBytes: number): number {
  return 32 + inputBytes + Math.ceil(inputBytes / 6)
}

/** Builds a snappy block incrementally. Incompressible pieces can be added as literals, which is faster. */
export class SnappyPieces {
  readonly #elements: Uint8Array[] = []
  #plainBytes = 0

  compressed(bytes: Uint8Array): void {
    if (bytes.length === 0) return
    this.#elements.push(compressSnappy(bytes).subarray(uvarintSize(bytes.length)))
    this.#plainBytes += bytes.length
  }

  /** Adds `head` and `bytes` without compression. Neither may be modified before {@link finish}. */
  literal(head: Uint8Array, bytes: Uint8Array): void {
    const size = head.length + bytes.length
    if (size === 0) return
    this.#elements.push(literalTag(size), head, bytes)
    this.#plainBytes += size
  }

  finish(): Uint8Array {
    const header = new Uint8Array(MAX_VARINT_BYTES)
    return concatBytes([header.subarray(0, writeHeader(header, this.#plainBytes)), ...this.#elements])
  }
}

/**
 * Encodes a literal's header. `size - 1` is stored in the tag if it is below 60, and otherwise in little-endian bytes
 * after it.
 */
function literalTag(size: number): Uint8Array {
  const last = size - 1
  if (last < 60) return Uint8Array.of(last << 2)
  const bytes: number[] = []
  for (let rest = last; rest > 0; rest = Math.floor(rest / 0x100)) bytes.push(rest % 0x100)
  return Uint8Array.of((59 + bytes.length) << 2, ...bytes)
}
