// Chunked copies must equal bytewise copies, including for overlapping ranges and at the end of an array.
import { describe, expect, it } from 'vitest'
import { copyLiteral, repeat, viewOf } from '../src/snappy.ts'
import { lcg } from './samples.ts'

const lengths = Array.from({ length: 70 }, (_, index) => index + 1)
/** Amounts of free space after the copied range. */
const rooms = [0, 1, 3, 4, 15, 16, 17, 40]

describe('chunked snappy copies', () => {
  it('repeat earlier output correctly at every distance', () => {
    for (const distance of [1, 2, 3, 4, 5, 7, 8, 15, 16, 17, 50])
      for (const length of lengths)
        for (const room of rooms) {
          const start = 60
          // Use a view with a non-zero byte offset.
          const bytes = lcg(start + length + room + 3, 0xff).subarray(3)
          const expected = bytes.slice()
          for (let index = 0; index < length; index++) expected[start + index] = expected[start - distance + index]!
          repeat(bytes, viewOf(bytes), start - distance, start, length)
          const what = `${length} bytes from ${distance} back, ${room} left`
          expect(Buffer.compare(bytes.subarray(0, start + length), expected.subarray(0, start + length)), what).toBe(0)
        }
  })

  it('copy literals from any offset without exceeding either buffer', () => {
    for (const length of lengths)
      for (const sourceRoom of rooms)
        for (const room of rooms) {
          const source = lcg(5 + length + sourceRoom, 0xff)
          const target = new Uint8Array(7 + length + room)
          copyLiteral(source, viewOf(source), 5, target, viewOf(target), 7, length)
          const what = `${length} bytes, ${sourceRoom} and ${room} left`
          expect(Buffer.compare(target.subarray(7, 7 + length), source.subarray(5, 5 + length)), what).toBe(0)
          expect(target.subarray(0, 7), what).toEqual(new Uint8Array(7))
        }
  })
})
