import { describe, expect, it } from 'vitest'
import { BytePages } from '../src/bytes.ts'

describe('BytePages', () => {
  it('returns copies of any length that do not overlap in memory', () => {
    const pages = new BytePages()
    const lengths = [0, 1, 100, 4095, 4096, 4097, 3000, 3000, 3000, 3000, 3000, 20_000, 7]
    const lent = lengths.map((length, index) => new Uint8Array(length).fill(index + 1))
    const copies = lent.map((bytes) => pages.copy(bytes))
    for (const bytes of lent) bytes.fill(0xff)
    copies[3]!.fill(0)
    for (const [index, copy] of copies.entries()) {
      expect(copy.length).toBe(lengths[index])
      if (index !== 3) expect(copy.every((byte) => byte === index + 1)).toBe(true)
    }
  })
})
