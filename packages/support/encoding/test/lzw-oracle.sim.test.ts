// Compares the LZW encoder with a simple one that uses a map as its dictionary.

import { runs } from '@hearsay/vitest-config/runs'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { toHex } from '../src/bytes.ts'
import { compressLzw, uncompressLzw } from '../src/lzw.ts'
import { payloads } from './property-samples.ts'
import { lcg, lzwStream, utf8 } from './samples.ts'

function plainLzw(input: Uint8Array): Uint8Array {
  const codes: [code: number, width: number][] = []
  let width = 9
  let last = 257
  let entries = new Map<string, number>()
  const clear = (atWidth: number) => {
    codes.push([256, atWidth])
    width = 9
    last = 257
    entries = new Map()
  }
  const put = (code: number, entry: string) => {
    codes.push([code, width])
    last++
    entries.set(entry, last)
    if (last === 1 << width) width++
    if (last === 4095) clear(12)
  }
  clear(9)
  let text = ''
  const codeOf = (entry: string): number => (entry.length === 1 ? entry.charCodeAt(0) : entries.get(entry)!)
  for (const byte of input) {
    const longer = text + String.fromCharCode(byte)
    if (text !== '' && !entries.has(longer)) {
      put(codeOf(text), longer)
      text = String.fromCharCode(byte)
    } else text = longer
  }
  if (text !== '') put(codeOf(text), 'what follows the end')
  codes.push([257, width])
  return lzwStream(codes)
}

/**
 * Returns bytes in which no adjacent pair repeats, so that each byte gets its own code. Each odd stride visits all 256
 * values.
 */
function withoutRepetition(length: number): Uint8Array {
  let byte = 0
  return Uint8Array.from({ length }, (_, index) => {
    byte = (byte + 1 + 2 * (index >> 8)) & 0xff
    return byte
  })
}

/**
 * Returns similar records, like those of cluster members, which produce long phrases that diverge at arbitrary bytes.
 */
function alike(length: number, seed: number): Uint8Array {
  const noise = lcg(length, 0xff)
  const record = (index: number): string =>
    `member-${(index * seed) % 977}.zone-${noise[index]! % 3}.example.internal${noise[index + 1]! % 5 === 0 ? ':up' : '\u0000'};`
  let text = ''
  for (let index = 0; text.length < length; index++) text += record(index)
  return utf8(text).subarray(0, length)
}

const same = (input: Uint8Array): void => {
  const output = compressLzw(input)
  expect(toHex(output) === toHex(plainLzw(input)), `${input.length} bytes`).toBe(true)
  expect(Buffer.compare(uncompressLzw(output, input.length), input)).toBe(0)
}

describe('the LZW encoder', () => {
  it('matches a reference encoder for any input', async () => {
    await fc.assert(fc.property(payloads, same), { numRuns: runs(300) })
  })

  it.each([255, 767, 1791, 3838, 3838 + 255, 3838 + 767, 3838 + 1791, 2 * 3838, 3 * 3838])(
    'matches the reference encoder for input that ends near code %i',
    (codes) => {
      for (let length = codes - 3; length <= codes + 3; length++) same(withoutRepetition(length))
    },
  )

  it.each([1, 7, 331])('matches the reference encoder for similar records of any length (seed %i)', (seed) => {
    for (let length = 30_000; length < 30_040; length++) same(alike(length, seed))
    same(alike(200_000, seed))
  })

  it('matches the reference encoder for alternating long and short phrases', () => {
    const parts = [alike(40_000, 3), lcg(20_000, 0xff), alike(90_000, 5), new Uint8Array(30_000), lcg(9000, 0x0f)]
    same(Uint8Array.from(parts.flatMap((part) => [...part])))
  })

  it.each([0x01, 0x0f, 0xff])('matches the reference encoder for large input masked with %i', (mask) => {
    for (const length of [20_000, 70_000]) same(lcg(length, mask))
  })
})
