import { runs } from '@hearsay/vitest-config/runs'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { fromHex, toHex } from '../src/bytes.ts'
import { compareBytes, compareText, decodeText, encodeText, textSize, writeText } from '../src/text.ts'
import { utf8 } from './samples.ts'

// Generates nearly valid UTF-8: complete characters mixed with arbitrary bytes.
const nearlyText = fc
  .array(fc.oneof(fc.string({ unit: 'grapheme', maxLength: 3 }).map(utf8), fc.uint8Array({ maxLength: 3 })), {
    maxLength: 20,
  })
  .map((parts) => Uint8Array.from(parts.flatMap((part) => [...part])))

describe('text', () => {
  it('round-trips arbitrary bytes', async () => {
    await fc.assert(
      fc.property(fc.oneof(fc.uint8Array({ maxLength: 100 }), nearlyText), (bytes) => {
        const text = decodeText(bytes)
        expect(toHex(encodeText(text))).toBe(toHex(bytes))
        expect(textSize(text)).toBe(bytes.length)
      }),
      { numRuns: runs(1000) },
    )
  })

  it('matches TextEncoder and TextDecoder for valid UTF-8', async () => {
    await fc.assert(
      fc.property(fc.string({ unit: 'grapheme', maxLength: 60 }), (text) => {
        expect(toHex(encodeText(text))).toBe(toHex(utf8(text)))
        expect(decodeText(utf8(text))).toBe(text)
      }),
    )
  })

  it.each([
    ['an invalid byte', 'ff', '\udcff'],
    ['a truncated sequence', 'e282', '\udce2\udc82'],
    ['an overlong form', 'c080', '\udcc0\udc80'],
    ['an encoded surrogate', 'edb280', '\udced\udcb2\udc80'],
    ['a point above U+10FFFF', 'f4908080', '\udcf4\udc90\udc80\udc80'],
    ['a byte order mark', 'efbbbf', '\ufeff'],
    ['a character followed by an invalid byte', 'f09f988080', '😀\udc80'],
  ])('preserves %s in a round trip', (_name, hex, text) => {
    expect(decodeText(fromHex(hex))).toBe(text)
    expect(toHex(encodeText(text))).toBe(hex)
  })

  it('encodes a lone surrogate outside the escape range as U+FFFD', () => {
    expect(toHex(encodeText('\ud800'))).toBe('efbfbd')
    expect(textSize('\ud800x\udc00')).toBe(7)
  })

  it('can be read and written at an offset in a larger buffer', () => {
    const bytes = utf8('..naïve..')
    expect(decodeText(bytes, 2, bytes.length - 2)).toBe('naïve')
    const target = new Uint8Array(10)
    expect(writeText(target, 2, 'naïve')).toBe(8)
    expect(toHex(target)).toBe(`0000${toHex(utf8('naïve'))}0000`)
  })

  it('sorts in the order of its UTF-8 bytes', async () => {
    await fc.assert(
      fc.property(nearlyText, nearlyText, nearlyText, (common, left, right) => {
        const [a, b] = [decodeText(Uint8Array.of(...common, ...left)), decodeText(Uint8Array.of(...common, ...right))]
        expect(Math.sign(compareText(a, b))).toBe(Math.sign(compareBytes(encodeText(a), encodeText(b))))
      }),
      { numRuns: runs(2000) },
    )
  })

  it('sorts by bytes when it contains an invalid byte or a character above U+FFFF', () => {
    expect(compareText('\udc80', 'é')).toBeLessThan(0)
    expect(compareText('é', '\udc80')).toBeGreaterThan(0)
    expect(compareText('\uffff', '😀')).toBeLessThan(0)
    expect(compareText('a', 'a')).toBe(0)
  })
})
