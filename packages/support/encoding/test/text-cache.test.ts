// A cached string always equals what `decodeText` returns.

import { runs } from '@hearsay/vitest-config/runs'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { decodeText, MAX_CACHED_TEXT_BYTES, TextCache } from '../src/text.ts'
import { utf8 } from './samples.ts'

const decode = (cache: TextCache, bytes: Uint8Array): string => cache.decode(bytes, 0, bytes.length)

describe('TextCache', () => {
  it('returns the same string as decodeText on hits and misses', async () => {
    const cache = new TextCache()
    // Use a small alphabet, so that strings repeat, differ only slightly, and contain invalid bytes, zeros and partial
    // UTF-8.
    const letters = fc.constantFrom(0x00, 0x61, 0x62, 0x80, 0xc3, 0xff)
    const texts = fc.array(letters, { maxLength: MAX_CACHED_TEXT_BYTES + 3 }).map((all) => Uint8Array.from(all))
    await fc.assert(
      fc.property(texts, (bytes) => {
        for (let time = 0; time < 2; time++) expect(decode(cache, bytes)).toBe(decodeText(bytes))
      }),
      { numRuns: runs(5000) },
    )
  })

  it('distinguishes strings that differ in one byte at any position, or in length', () => {
    const cache = new TextCache()
    for (let length = 0; length <= MAX_CACHED_TEXT_BYTES; length++) {
      const bytes = new Uint8Array(length).fill(0x61)
      expect(decode(cache, bytes)).toBe('a'.repeat(length))
      for (let at = 0; at < length; at++) {
        const other = bytes.slice()
        other[at] = 0x62
        expect(decode(cache, other)).toBe(`${'a'.repeat(at)}b${'a'.repeat(length - at - 1)}`)
      }
    }
  })

  it('stays correct after decoding more strings than its capacity', () => {
    const cache = new TextCache()
    for (let round = 0; round < 2; round++)
      for (let index = 0; index < 10_000; index++)
        expect(decode(cache, utf8(`member-${index}`))).toBe(`member-${index}`)
  })

  it('decodes only the given range', () => {
    expect(new TextCache().decode(utf8('xxabcdefyy'), 2, 8)).toBe('abcdef')
  })
})
