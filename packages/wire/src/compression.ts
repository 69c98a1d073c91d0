/** Compressed messages, in packets and on streams. */
import {
  ByteWriter,
  compressLzw,
  compressLzwWithin,
  compressSnappy,
  DecodeError,
  uncompressLzw,
  uncompressSnappy,
} from '@hearsay/encoding'
import { type Compressed, compressed, MessageType } from './messages.ts'

/**
 * The compression algorithm. Every member can decode `lzw`; `snappy` needs hearsay or a recent version of Grafana's
 * memberlist fork.
 */
export type Compression = 'lzw' | 'snappy' | 'none'

const algorithms = { lzw: 0, snappy: 1 } as const

/** The result may be larger than the message. */
export function compressMessage(message: Uint8Array, compression: Exclude<Compression, 'none'>): Uint8Array {
  return wrapped(compression, compression === 'lzw' ? compressLzw(message) : compressSnappy(message))
}

/** Compresses with LZW. `undefined`: the message, or about its first `sampleBytes`, does not become smaller. */
export function compressLargeMessage(message: Uint8Array, sampleBytes: number): Uint8Array | undefined {
  const data = compressLzwWithin(message, message.length - WRAPPER_BYTES - 1, sampleBytes)
  return data && wrapped('lzw', data)
}

/** Bytes that {@link looksRandom} samples. */
const SAMPLES = 128
/** Equal pairs among the 8,128 pairs of samples: about 32 in random bytes, 61 in a ring's tokens, 127 in base64, and 300 or more in text. */
const RANDOM_PAIRS_THRESHOLD = 100
const GOLDEN_RATIO = 0.618_033_988_749_895
const occurrences = new Uint8Array(256)

/**
 * Whether a message is mostly tokens, hashes or compressed data, which LZW only expands. It counts equal bytes in a sample of the whole
 * message, because its beginning is usually text. A message too short to sample never looks random.
 */
export function looksRandom(message: Uint8Array): boolean {
  if (message.length < 4 * SAMPLES) return false
  occurrences.fill(0)
  let equalPairs = 0
  // Steps of the golden ratio cover the message evenly, and do not fall in step with records of a fixed size.
  for (let sample = 1; sample <= SAMPLES && equalPairs <= RANDOM_PAIRS_THRESHOLD; sample++) {
    const turns = sample * GOLDEN_RATIO
    equalPairs += occurrences[message[Math.floor((turns - Math.floor(turns)) * message.length)]!]!++
  }
  return equalPairs <= RANDOM_PAIRS_THRESHOLD
}

/** The longest header of compressed data. */
const WRAPPER_BYTES = 17

function wrapped(compression: keyof typeof algorithms, data: Uint8Array): Uint8Array {
  const body: Compressed = { algorithm: algorithms[compression], data }
  const writer = new ByteWriter(1 + compressed.size(body))
  writer.u8(MessageType.compress)
  compressed.write(writer, body)
  return writer.finish()
}

/** The most bytes for one code of LZW, since each entry of the dictionary is one byte longer than another. */
const LONGEST_LZW_ENTRY_BYTES = 4096
/** A copy element of snappy expands three bytes to 64. */
const SNAPPY_RATIO = 22

/** The most bytes that a failed decompression may have produced. */
export function worstExpansion({ algorithm, data }: Compressed): number {
  const sizeBytes = data?.length ?? 0
  if (algorithm === algorithms.snappy) return SNAPPY_RATIO * sizeBytes
  if (algorithm !== algorithms.lzw) return 0
  const codes = Math.ceil((8 * sizeBytes) / 9)
  return codes * Math.min(codes, LONGEST_LZW_ENTRY_BYTES)
}

/** The decompressed message of at most `maxBytes`. Throws `DecodeError`. */
export function expandMessage({ algorithm, data }: Compressed, maxBytes: number): Uint8Array {
  const bytes = data ?? new Uint8Array(0)
  if (algorithm === algorithms.lzw) return uncompressLzw(bytes, maxBytes)
  if (algorithm === algorithms.snappy) return uncompressSnappy(bytes, maxBytes)
  throw new DecodeError('malformed', 0, `unknown compression algorithm ${algorithm}`)
}
