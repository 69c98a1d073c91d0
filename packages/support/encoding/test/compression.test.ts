// Property tests of both decompressors: valid input round-trips, corrupt input yields output or a DecodeError, and
// memory stays bounded.

import { runs } from '@hearsay/vitest-config/runs'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { ByteReader, readUvarint32, toHex } from '../src/bytes.ts'
import { DecodeError } from '../src/errors.ts'
import { compressLzw, uncompressLzw } from '../src/lzw.ts'
import { compressSnappy, uncompressSnappy } from '../src/snappy.ts'
import { damage, payloads } from './property-samples.ts'
import { reasonOf } from './samples.ts'

const algorithms = [
  ['LZW', compressLzw, uncompressLzw],
  ['snappy', compressSnappy, uncompressSnappy],
] as const
const BOUND_BYTES = 5000

describe.each(algorithms)('%s', (name, compress, uncompress) => {
  it('round-trips any input with an output limit of exactly its size', async () => {
    await fc.assert(
      fc.property(payloads, (input) => {
        const back = uncompress(compress(input), input.length)
        expect(Buffer.compare(back, input)).toBe(0)
        expect(back.buffer.byteLength).toBe(input.length)
        if (input.length > 0) expect(reasonOf(() => uncompress(compress(input), input.length - 1))).toBe('too-large')
      }),
      { numRuns: runs(150) },
    )
  })

  it('rejects compressed data truncated at any offset', async () => {
    await fc.assert(
      fc.property(payloads, (input) => {
        const whole = compress(input)
        for (let length = 0; length < whole.length; length += 1 + Math.floor(whole.length / 97))
          expect(
            reasonOf(() => uncompress(whole.subarray(0, length), input.length)),
            `cut at ${length}`,
          ).toMatch(
            // A truncated snappy block may declare a size that its remaining bytes cannot produce, which is reported as
            // malformed.
            name === 'LZW' ? /^truncated$/ : /^(truncated|malformed)$/,
          )
      }),
      { numRuns: 40 },
    )
  })

  it('decodes corrupt input or throws a DecodeError, within its memory limit', async () => {
    let read = 0
    let refused = 0
    await fc.assert(
      fc.property(payloads, payloads, damage, (input, other, harm) => {
        try {
          const output = uncompress(harm(compress(input), compress(other)), BOUND_BYTES)
          expect(output.length).toBeLessThanOrEqual(BOUND_BYTES)
          expect(output.buffer.byteLength).toBeLessThanOrEqual(BOUND_BYTES)
          expect(Buffer.compare(uncompress(compress(output), output.length), output)).toBe(0)
          read++
        } catch (error) {
          if (!(error instanceof DecodeError)) throw error
          refused++
        }
      }),
      { numRuns: 500 },
    )
    // Both outcomes must occur often, or half of this test would be vacuous.
    expect(Math.min(read, refused)).toBeGreaterThan(20)
  })
})

describe('LZW', () => {
  it('ignores any bytes after the End code', async () => {
    await fc.assert(
      fc.property(payloads, fc.uint8Array({ maxLength: 30 }), (input, tail) => {
        const stream = Uint8Array.of(...compressLzw(input), ...tail)
        expect(Buffer.compare(uncompressLzw(stream, input.length), input)).toBe(0)
      }),
      { numRuns: runs(200) },
    )
  })
})

describe('snappy', () => {
  it('decodes arbitrary bytes to exactly the declared size, or fails', async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ minLength: 1, maxLength: 60 }), (block) => {
        reasonOf(() => expect(uncompressSnappy(block, BOUND_BYTES).length).toBe(readUvarint32(new ByteReader(block))))
      }),
      { numRuns: runs(1000) },
    )
  })

  it('rejects trailing bytes after the last element', async () => {
    await fc.assert(
      fc.property(payloads, fc.uint8Array({ minLength: 1, maxLength: 9 }), (input, tail) => {
        const block = Uint8Array.of(...compressSnappy(input), ...tail)
        expect(
          reasonOf(() => uncompressSnappy(block, BOUND_BYTES + input.length)),
          toHex(block),
        ).not.toBe('none')
      }),
      { numRuns: runs(150) },
    )
  })
})
