import {
  ByteWriter,
  readUvarint32,
  readUvarint53,
  readUvarint64,
  readVarint53,
  readVarintLow32,
  skipVarint,
} from '../src/bytes.ts'
import { DecodeError, type DecodeReason } from '../src/errors.ts'

export const utf8 = (text: string): Uint8Array => new TextEncoder().encode(text)

/** Generates the pseudo-random inputs of the Go recordings. */
export function lcg(length: number, mask: number): Uint8Array {
  let x = 1
  return Uint8Array.from({ length }, () => {
    x = (Math.imul(x, 1103515245) + 12345) & 0x7fffffff
    return (x >> 16) & mask
  })
}

/** Returns the reason of the DecodeError that `work` throws, or `none` if it succeeds. Any other error is rethrown. */
export function reasonOf(work: () => unknown): DecodeReason | 'none' {
  try {
    work()
    return 'none'
  } catch (error) {
    if (error instanceof DecodeError) return error.reason
    throw error
  }
}

/** Builds an LZW stream from explicit codes and widths, for streams that our encoder never produces. */
export function lzwStream(codes: Iterable<readonly [code: number, width: number]>): Uint8Array {
  const bytes: number[] = []
  let pending = 0
  let bits = 0
  for (const [code, width] of codes) {
    pending |= code << bits
    bits += width
    for (; bits >= 8; bits -= 8) {
      bytes.push(pending & 0xff)
      pending >>>= 8
    }
  }
  if (bits > 0) bytes.push(pending & 0xff)
  return Uint8Array.from(bytes)
}

/** Returns the bytes that `write` writes to a new writer. */
export const written = (write: (writer: ByteWriter) => void): Uint8Array => {
  const writer = new ByteWriter()
  write(writer)
  return writer.finish()
}

/** All varint readers, by name. */
export const varintReaders = { readUvarint32, readVarintLow32, readUvarint53, readVarint53, readUvarint64, skipVarint }
