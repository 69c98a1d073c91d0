/**
 * LZW that is byte-identical to Go's `compress/lzw` with least-significant-bit order and eight-bit literals. This is
 * the GIF variant, without TIFF's early code width change.
 *
 * The encoder splits its input into phrases, each the longest match in the dictionary. Each phrase adds an entry that
 * consists of the phrase and the next byte. The encoder first finds all phrases of one dictionary and then packs their
 * codes, since two short loops are faster than one combined loop.
 *
 * Format constants are repeated in each function, and tables are held in closures. Bundlers turn module-level constants
 * into variables, which makes the loops twice as slow: the engine can no longer assume that the values are small
 * integers, or that the tables never change.
 */
import { assertArray } from './arguments.ts'
import { concatBytes } from './bytes.ts'
import { DecodeError } from './errors.ts'

/** Number of phrases that fill a dictionary. */
export const DICTIONARY_PHRASES = 3838
/** Number of initial phrases whose average length selects the search strategy for the rest of a dictionary. */
const SAMPLE_PHRASES = 500
const LONG_PHRASE_BYTES = 2

const DICTIONARY_CODES = 4096
/** Size of the hash table, far larger than the number of codes to keep collisions rare. */
const DICTIONARY_SLOTS = 32_768

/** The phrases of one dictionary. */
export interface Phrases {
  /** The code of each phrase, with one extra slot for the final Clear or End code. */
  readonly codes: Uint16Array
  count: number
  /**
   * Finds the phrases of a new dictionary in `input`, from `start`. Returns the offset at which the dictionary filled
   * or the input ended.
   */
  find(input: Uint8Array, start: number): number
}

export function makePhrases(): Phrases {
  const found = new Uint16Array(DICTIONARY_PHRASES + 1)
  // A hash table from (prefix, next byte) to code, with 0 for a free slot, and the (prefix, next byte) of each code.
  const slots = new Uint16Array(DICTIONARY_SLOTS)
  const keys = new Int32Array(DICTIONARY_CODES).fill(-1)
  // Caches the last path followed from each code. `words` holds its four bytes, and `ends` has a bit set after the
  // known bytes (0 if all are known). `paths` holds the codes along it, in eight slots per code, starting with the code
  // itself.
  const words = new Int32Array(DICTIONARY_CODES)
  const ends = new Int32Array(DICTIONARY_CODES)
  const paths = new Uint16Array(DICTIONARY_CODES * 8)
  for (let code = 0; code < DICTIONARY_CODES; code++) paths[code * 8] = code

  /**
   * Finds phrases byte by byte until their count reaches `until`. `begun` is the code of the partial phrase before
   * `start`.
   */
  function findByBytes(input: Uint8Array, start: number, begun: number, mask: number, until: number): number {
    const LAST_FIXED_CODE = 257
    const { length } = input
    const codes = found
    const codeIn = slots
    const keyOf = keys
    let { count } = phrases
    let prefix = begun
    for (let at = start; at < length; at++) {
      const byte = input[at]!
      const key = (prefix << 8) | byte
      let slot = slotOf(prefix, byte, mask)
      let code = codeIn[slot]!
      // Fast path: the first slot nearly always matches. An empty slot never does, since code 0 has no key.
      if (keyOf[code] === key) {
        prefix = code
        continue
      }
      while (code !== 0 && keyOf[code] !== key) {
        slot = (slot + 1) & mask
        code = codeIn[slot]!
      }
      if (code !== 0) {
        prefix = code
        continue
      }
      codes[count++] = prefix
      codeIn[slot] = LAST_FIXED_CODE + count
      keyOf[LAST_FIXED_CODE + count] = key
      prefix = byte
      if (count === until) {
        phrases.count = count
        return at
      }
    }
    codes[count++] = prefix
    phrases.count = count
    return length
  }

  /**
   * Like `findByBytes`, but matches up to four bytes at a time. Cluster messages repeat phrases of 20 to 30 bytes, so
   * the path from a code usually equals the cached one. This is 40% faster for such input, but slower when phrases are
   * short.
   */
  function findByPaths(input: Uint8Array, start: number, begun: number, mask: number, until: number): number {
    const LAST_FIXED_CODE = 257
    const view = new DataView(input.buffer, input.byteOffset, input.length)
    const lastWordAt = input.length - 4
    const codes = found
    const codeIn = slots
    const keyOf = keys
    const wordOf = words
    const endOf = ends
    const pathOf = paths
    let { count } = phrases
    let prefix = begun
    let at = start
    while (at <= lastWordAt) {
      const word = view.getInt32(at, true)
      const difference = (wordOf[prefix]! ^ word) | endOf[prefix]!
      const path = prefix << 3
      if (difference === 0) {
        prefix = pathOf[path | 4]!
        at += 4
        continue
      }
      // The lowest set bit locates the first byte that differs or is unknown. Continue byte by byte from there.
      let taken = (32 - Math.clz32(~difference & (difference - 1))) >> 3
      const from = prefix
      let code = pathOf[path | taken]!
      at += taken
      let byte: number
      let key: number
      let slot: number
      do {
        prefix = code
        byte = input[at++]!
        key = (prefix << 8) | byte
        slot = slotOf(prefix, byte, mask)
        code = codeIn[slot]!
        while (code !== 0 && keyOf[code] !== key) {
          slot = (slot + 1) & mask
          code = codeIn[slot]!
        }
        pathOf[path | ++taken] = code
      } while (code !== 0 && taken < 4)
      wordOf[from] = word
      endOf[from] = taken === 4 ? 0 : 1 << (taken << 3)
      if (code !== 0) {
        prefix = code
        continue
      }
      codes[count++] = prefix
      pathOf[path | taken] = LAST_FIXED_CODE + count
      codeIn[slot] = LAST_FIXED_CODE + count
      keyOf[LAST_FIXED_CODE + count] = key
      prefix = byte
      if (count === until) {
        phrases.count = count
        return at - 1
      }
    }
    phrases.count = count
    return findByBytes(input, at, prefix, mask, until)
  }

  const phrases: Phrases = {
    codes: found,
    count: 0,
    find(input, start) {
      phrases.count = 0
      if (start === input.length) return start
      const mask = slotsFor(input.length - start) - 1
      slots.fill(0, 0, mask + 1)
      const at = findByBytes(input, start + 1, input[start]!, mask, SAMPLE_PHRASES)
      if (at === input.length) return at
      if (at - start < LONG_PHRASE_BYTES * SAMPLE_PHRASES)
        return findByBytes(input, at + 1, input[at]!, mask, DICTIONARY_PHRASES)
      ends.fill(1)
      return findByPaths(input, at + 1, input[at]!, mask, DICTIONARY_PHRASES)
    },
  }
  return phrases
}

function slotOf(prefix: number, byte: number, mask: number): number {
  return ((prefix << 3) + (byte << 7) + byte) & mask
}

/**
 * Returns the hash table size for an input. Short inputs use a small table, since it is cleared for each dictionary.
 */
function slotsFor(inputBytes: number): number {
  let count = 512
  while (count < inputBytes * 8 && count < DICTIONARY_SLOTS) count *= 2
  return count
}

/** Compresses with LZW. Incompressible input grows by up to 50%. */
export function compressLzw(input: Uint8Array): Uint8Array {
  return compressLzwWithin(input, Number.POSITIVE_INFINITY)!
}

/**
 * Like {@link compressLzw}, but returns `undefined` if the output exceeds `maxBytes`, or if roughly the first
 * `sampleBytes` of the input do not compress.
 */
export function compressLzwWithin(
  input: Uint8Array,
  maxBytes: number,
  sampleBytes: number = Number.POSITIVE_INFINITY,
): Uint8Array | undefined {
  assertArray(input)
  const encoding = startEncoding()
  let isSampleChecked = false
  for (;;) {
    const isLast = encodeDictionary(input, encoding)
    if (encoding.size > maxBytes) return undefined
    if (isLast) return concatBytes(encoding.pieces)
    // Check the compression ratio once, when the next dictionary could extend past the sample.
    if (!isSampleChecked && encoding.at >= sampleBytes - 2 * DICTIONARY_PHRASES) {
      if (encoding.size >= encoding.at) return undefined
      isSampleChecked = true
    }
  }
}

/** Like {@link compressLzw}, but yields at the first end of a dictionary after each `stepBytes` of input. */
export function* compressLzwInSteps(input: Uint8Array, stepBytes: number): Generator<void, Uint8Array> {
  const encoding = startEncoding()
  for (let stepAt = 0; !encodeDictionary(input, encoding);) {
    if (encoding.at - stepAt < stepBytes) continue
    stepAt = encoding.at
    yield
  }
  return concatBytes(encoding.pieces)
}

/** The progress of an encoder between two dictionaries, where it needs none of the shared tables. */
interface Encoding {
  readonly pieces: Uint8Array[]
  /** The total size of the pieces. */
  size: number
  /** The input offset of the next dictionary. */
  at: number
  /** Pending output bits (fewer than eight) that do not fill a byte yet. */
  rest: number
  restBits: number
}

/** The stream begins with a Clear code, which is 256 in nine bits. */
const startEncoding = (): Encoding => ({ pieces: [Uint8Array.of(0)], size: 1, at: 0, rest: 1, restBits: 1 })

/** Encodes the next dictionary, and returns whether it was the last. */
const encodeDictionary = /* @__PURE__ */ makeEncoder()

function makeEncoder(): (input: Uint8Array, encoding: Encoding) => boolean {
  const phrases = makePhrases()
  // Output buffer for one dictionary: at most twelve bits per code, plus slack for 32-bit writes.
  const packed = new Uint8Array(2 * DICTIONARY_PHRASES)
  const view = new DataView(packed.buffer)

  /** Packs the first `count` codes of a dictionary. Returns the number of full bytes. */
  function pack(count: number, encoding: Encoding): number {
    const output = view
    const { codes } = phrases
    let width = 9
    let widerAt = 255
    let pending = encoding.rest
    let bits = encoding.restBits
    let out = 0
    for (let at = 0; at < count; at++) {
      if (at === widerAt) {
        width++
        widerAt = 2 * widerAt + 257
      }
      pending |= codes[at]! << bits
      bits += width
      // Pack two codes per iteration, unless this is the last code or the next one is wider.
      if (at + 1 < count && at + 1 !== widerAt) {
        pending |= codes[++at]! << bits
        bits += width
      }
      output.setInt32(out, pending, true)
      out += bits >>> 3
      pending >>>= bits & 24
      bits &= 7
    }
    encoding.rest = pending
    encoding.restBits = bits
    return out
  }

  return (input, encoding) => {
    const CLEAR = 256
    const END = 257
    encoding.at = phrases.find(input, encoding.at)
    const isLast = phrases.count < DICTIONARY_PHRASES
    phrases.codes[phrases.count] = isLast ? END : CLEAR
    let out = pack(phrases.count + 1, encoding)
    if (isLast && encoding.restBits > 0) packed[out++] = encoding.rest
    encoding.size += out
    encoding.pieces.push(packed.slice(0, out))
    return isLast
  }
}

/* Decoding. */

/** Maximum initial size of the output buffer. The input consumed to fill it is used to estimate the final size. */
const FIRST_OUTPUT_BYTES = 64 * 1024
/** Maximum factor by which the buffer grows in one step, because the start of the data may not be representative. */
const MAX_GROWTH = 16

/**
 * Decompresses up to the End code and ignores any bytes after it. The result may be a view of a larger array. The
 * stream need not start with a Clear code or clear a full dictionary.
 *
 * Throws `DecodeError`: 'too-large' if the output exceeds `maxOutputBytes`, 'truncated' if the End code is missing, and
 * 'malformed' for an undefined code.
 */
export function uncompressLzw(input: Uint8Array, maxOutputBytes: number): Uint8Array {
  assertArray(input)
  return decode(input, maxOutputBytes, startDecoding(input, maxOutputBytes), input.length, maxOutputBytes)!
}

/**
 * Like {@link uncompressLzw}, but yields the size of its buffer at the first Clear code after each `stepBytes` of input
 * or output.
 */
export function* uncompressLzwInSteps(
  input: Uint8Array,
  maxOutputBytes: number,
  stepBytes: number,
): Generator<number, Uint8Array> {
  const decoding = startDecoding(input, maxOutputBytes)
  for (;;) {
    const output = decode(input, maxOutputBytes, decoding, decoding.at + stepBytes, decoding.out + stepBytes)
    if (output) return output
    yield decoding.output.length
  }
}

/** The progress of a decoder after a Clear code, where it needs none of the shared tables. */
interface Decoding {
  output: Uint8Array<ArrayBuffer>
  out: number
  at: number
  /** Input bits that were read, but not decoded yet. */
  pending: number
  bits: number
}

function startDecoding(input: Uint8Array, maxOutputBytes: number): Decoding {
  const sizeBytes = Math.min(maxOutputBytes, Math.max(256, Math.min(input.length * 4, FIRST_OUTPUT_BYTES)))
  return { output: new Uint8Array(sizeBytes), out: 0, at: 0, pending: 0, bits: 0 }
}

/** Returns the output, or `undefined` at a Clear code beyond `lastAt` of the input or `lastOut` of the output. */
const decode = /* @__PURE__ */ makeDecoder()

function makeDecoder(): (
  input: Uint8Array,
  maxOutputBytes: number,
  decoding: Decoding,
  lastAt: number,
  lastOut: number,
) => Uint8Array | undefined {
  // Each dictionary entry is the previous expansion plus the next byte. These are adjacent in the output, so an offset
  // and a length suffice. The tables need no clearing, since only codes defined by the current stream are read.
  const places = new Int32Array(DICTIONARY_CODES)
  const lengths = new Int32Array(DICTIONARY_CODES)

  return (input, maxOutputBytes, decoding, lastAt, lastOut) => {
    const CLEAR = 256
    const END = 257
    const MIN_WIDTH = 9
    const MAX_WIDTH = 12
    const FIRST_TOP = 257
    const FIRST_LIMIT = 512
    const placeOf = places
    const lengthOf = lengths
    let { output, out, at, pending, bits } = decoding
    let view = new DataView(output.buffer)
    let width = MIN_WIDTH
    let top = FIRST_TOP
    let limit = FIRST_LIMIT
    /** The output offset of the previous expansion, or -1 if it must not become a dictionary entry. */
    let lastPlace = -1
    let lastLength = 0

    for (;;) {
      if (bits < width && at + 1 < input.length) {
        pending |= (input[at]! | (input[at + 1]! << 8)) << bits
        at += 2
        bits += 16
      }
      while (bits < width) {
        if (at >= input.length) throw new DecodeError('truncated', at, 'the LZW stream has no End code')
        pending |= input[at++]! << bits
        bits += 8
      }
      const code = pending & ((1 << width) - 1)
      pending >>>= width
      bits -= width

      if (code < CLEAR) {
        if (out >= output.length) {
          output = grown(output, out, out + 1, maxOutputBytes, at, input.length)
          view = new DataView(output.buffer)
        }
        output[out] = code
        if (lastPlace >= 0) {
          placeOf[top] = lastPlace
          lengthOf[top] = lastLength + 1
        }
        lastPlace = out++
        lastLength = 1
      } else {
        if (code === END) return output.subarray(0, out)
        if (code === CLEAR) {
          if (at > lastAt || out > lastOut) {
            Object.assign(decoding, { output, out, at, pending, bits })
            return undefined
          }
          width = MIN_WIDTH
          top = FIRST_TOP
          limit = FIRST_LIMIT
          lastPlace = -1
          continue
        }
        if (code > top) throw new DecodeError('malformed', at, `LZW code ${code} is not defined yet`)
        // Add the new entry before the lookup, since `code` may refer to it.
        if (lastPlace >= 0) {
          placeOf[top] = lastPlace
          lengthOf[top] = lastLength + 1
        }
        lastPlace = out
        lastLength = lengthOf[code]!
        out += lastLength
        if (out > output.length) {
          output = grown(output, lastPlace, out, maxOutputBytes, at, input.length)
          view = new DataView(output.buffer)
        }
        repeat(output, view, placeOf[code]!, lastPlace, out)
      }
      top++
      if (top < limit) continue
      if (width === MAX_WIDTH) {
        lastPlace = -1
        top--
      } else {
        width++
        limit *= 2
      }
    }
  }
}

/** Copies bytes forwards from `from` into the range from `start` to `end`. The ranges may overlap. */
function repeat(bytes: Uint8Array, words: DataView, from: number, start: number, end: number): void {
  let source = from
  let target = start
  // Copy eight bytes per iteration. Any bytes written past `end` are overwritten later.
  if (start - from >= 4 && end + 7 <= bytes.length)
    for (; target < end; target += 8) {
      words.setInt32(target, words.getInt32(source, true), true)
      words.setInt32(target + 4, words.getInt32(source + 4, true), true)
      source += 8
    }
  else for (; target < end; target++) bytes[target] = bytes[source++]!
}

/** Returns a larger copy of `output`, sized by extrapolating the expansion ratio of the input before `offset`. */
function grown(
  output: Uint8Array<ArrayBuffer>,
  used: number,
  needed: number,
  maxBytes: number,
  offset: number,
  inputBytes: number,
): Uint8Array<ArrayBuffer> {
  if (needed > maxBytes) throw new DecodeError('too-large', offset, `the LZW output exceeds ${maxBytes} bytes`)
  const expected = Math.ceil(1.06 * needed * (inputBytes / offset))
  const within = Math.min(Math.max(expected, 1.5 * output.length), MAX_GROWTH * output.length)
  const larger = new Uint8Array(Math.min(maxBytes, Math.max(needed, within)))
  larger.set(output.subarray(0, used))
  return larger
}
