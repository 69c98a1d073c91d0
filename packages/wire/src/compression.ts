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
