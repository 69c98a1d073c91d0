/** Compression and decompression of packet and stream messages. */
import {
  ByteWriter,
  compressLzw,
  compressLzwWithin,
  compressSnappy,
  DecodeError,
  uncompressLzw,
  uncompressSnappy,
} from '@hearsay/encoding'
import {
  compressLzwInSteps,
  compressSnappyInSteps,
  concatBytes,
  uncompressLzwInSteps,
  uncompressSnappyInSteps,
} from '@hearsay/encoding/internal'
import { type Compressed, compressed, MessageType } from './messages.ts'

/**
 * The compression algorithm. Every member can decode `lzw`; `snappy` needs hearsay or a recent version of Grafana's
 * memberlist fork.
 */
export type Compression = 'lzw' | 'snappy' | 'none'

const algorithms = { lzw: 0, snappy: 1 } as const

/** Compresses a message and wraps it in a `compress` message. The result may be larger than the input. */
export function compressMessage(message: Uint8Array, compression: Exclude<Compression, 'none'>): Uint8Array {
  return wrapped(compression, compression === 'lzw' ? compressLzw(message) : compressSnappy(message))
}

/**
 * Compresses a message with LZW. Returns `undefined` if the message, or roughly its first `sampleBytes`, does not
 * shrink.
 */
export function compressLargeMessage(message: Uint8Array, sampleBytes: number): Uint8Array | undefined {
  const data = compressLzwWithin(message, message.length - WRAPPER_BYTES - 1, sampleBytes)
  return data && wrapped('lzw', data)
}

/** Size of the plain data that one step compresses or expands. With LZW, that takes up to 5 ms. */
export const STEP_BYTES: number = 256 * 1024

/** Like {@link compressMessage}, in steps of {@link STEP_BYTES}. */
export function* compressInSteps(
  message: Uint8Array,
  compression: Exclude<Compression, 'none'>,
): Generator<void, Uint8Array> {
  const data = yield* (compression === 'lzw' ? compressLzwInSteps : compressSnappyInSteps)(message, STEP_BYTES)
  yield
  return wrapped(compression, data)
}

const SAMPLE_PIECES = 8
const SAMPLE_PIECE_BYTES = 16 * 1024

/**
 * Estimates the ratio to which a message of more than {@link STEP_BYTES} compresses. The sample covers all of it,
 * because a state may begin with the random hashes of its deletion log.
 */
export function estimateRatio(message: Uint8Array, compression: Exclude<Compression, 'none'>): number {
  const pieces = Array.from({ length: SAMPLE_PIECES }, (_, index) => {
    const start = Math.floor(((index + 0.5) * message.length) / SAMPLE_PIECES - SAMPLE_PIECE_BYTES / 2)
    return message.subarray(start, start + SAMPLE_PIECE_BYTES)
  })
  return compressMessage(concatBytes(pieces), compression).length / (SAMPLE_PIECES * SAMPLE_PIECE_BYTES)
}

/** Number of bytes that {@link looksRandom} samples. */
const SAMPLES = 128
/**
 * Maximum number of equal pairs, among the 8,128 pairs of samples, in data that counts as random. Random bytes have
 * about 32, ring tokens 61, base64 127, and text 300 or more.
 */
const RANDOM_PAIRS_THRESHOLD = 100
const GOLDEN_RATIO = 0.618_033_988_749_895
const occurrences = new Uint8Array(256)

/**
 * Whether a message is mostly tokens, hashes or compressed data, which LZW only expands. It counts equal bytes in a
 * sample of the whole message, because its beginning is usually text. A message too short to sample never looks random.
 */
export function looksRandom(message: Uint8Array): boolean {
  if (message.length < 4 * SAMPLES) return false
  occurrences.fill(0)
  let equalPairs = 0
  // Golden-ratio steps cover the message evenly and avoid aliasing with fixed-size records.
  for (let sample = 1; sample <= SAMPLES && equalPairs <= RANDOM_PAIRS_THRESHOLD; sample++) {
    const turns = sample * GOLDEN_RATIO
    equalPairs += occurrences[message[Math.floor((turns - Math.floor(turns)) * message.length)]!]!++
  }
  return equalPairs <= RANDOM_PAIRS_THRESHOLD
}

/** Maximum size of the header of a `compress` message. */
const WRAPPER_BYTES = 17

function wrapped(compression: keyof typeof algorithms, data: Uint8Array): Uint8Array {
  const body: Compressed = { algorithm: algorithms[compression], data }
  const writer = new ByteWriter(1 + compressed.size(body))
  writer.u8(MessageType.compress)
  compressed.write(writer, body)
  return writer.finish()
}

/**
 * Maximum number of bytes that one LZW code expands to, since each dictionary entry extends an earlier one by one byte.
 */
const LONGEST_LZW_ENTRY_BYTES = 4096
/** Maximum expansion ratio of snappy: a three-byte copy element yields up to 64 bytes. */
const SNAPPY_RATIO = 22

/** Returns an upper bound on the number of bytes that a failed decompression may have produced. */
export function worstExpansion({ algorithm, data }: Compressed): number {
  const sizeBytes = data?.length ?? 0
  if (algorithm === algorithms.snappy) return SNAPPY_RATIO * sizeBytes
  if (algorithm !== algorithms.lzw) return 0
  const codes = Math.ceil((8 * sizeBytes) / 9)
  return codes * Math.min(codes, LONGEST_LZW_ENTRY_BYTES)
}

/** Decompresses a message. Throws `DecodeError` if the data is corrupt or expands to more than `maxBytes`. */
export function expandMessage({ algorithm, data }: Compressed, maxBytes: number): Uint8Array {
  const bytes = data ?? new Uint8Array(0)
  if (algorithm === algorithms.lzw) return uncompressLzw(bytes, maxBytes)
  if (algorithm === algorithms.snappy) return uncompressSnappy(bytes, maxBytes)
  throw new DecodeError('malformed', 0, `unknown compression algorithm ${algorithm}`)
}

/** Like {@link expandMessage}, in steps of {@link STEP_BYTES}. Each yields the size of the buffer for the output. */
export function* expandInSteps(wrapper: Compressed, maxBytes: number): Generator<number, Uint8Array> {
  const { algorithm, data } = wrapper
  if (data && algorithm === algorithms.lzw) return yield* uncompressLzwInSteps(data, maxBytes, STEP_BYTES)
  if (data && algorithm === algorithms.snappy) return yield* uncompressSnappyInSteps(data, maxBytes, STEP_BYTES)
  return expandMessage(wrapper, maxBytes)
}
