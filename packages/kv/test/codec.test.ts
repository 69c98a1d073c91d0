// Tests the encoding of pairs and full states against recorded dskit messages and corrupt input.

import { runs } from '@hearsay/vitest-config/runs'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { decodeFullState, decodePair, encodeFullState, encodePair, type KvPair } from '../src/replica/codec.ts'
import { asUnixMs } from '../src/types/system.ts'

const hex = (text: string) => Uint8Array.from(Buffer.from(text.replace(/\s+/g, ''), 'hex'))

const ringBytes = hex(`
  47 50 0a 45 0a 0a 69 6e 67 65 73 74 65 72 2d 30 12 37 0a 0d 31 30 2e 01 02 b4 37 3a 39 30 39 35
  10 80 e2 cf aa 06 32 06 64 80 bc c1 96 0b 3a 06 7a 6f 6e 65 2d 61 40 98 da cf aa 06 4a 0a 69 6e
  67 65 73 74 65 72 2d 30`)
const ringPair = hex(
  `0a 0f ${Buffer.from('collectors/ring').toString('hex')} 12 48 ${Buffer.from(ringBytes).toString('hex')} 1a 08 72 69 6e 67 44 65 73 63`,
)
const deletedRingPair = hex(`${Buffer.from(ringPair).toString('hex')} 20 01 28 c0 94 9d ff bc 31`)
const stateBytes = hex(
  `00 00 00 10 0a 01 6b 12 01 00 1a 08 72 69 6e 67 44 65 73 63 00 00 00 6e ${Buffer.from(deletedRingPair).toString('hex')}`,
)

const ring: KvPair = {
  key: 'collectors/ring',
  value: ringBytes,
  codecId: 'ringDesc',
  deleted: false,
  updateTimeMs: asUnixMs(0),
}
const deletedRing: KvPair = { ...ring, deleted: true, updateTimeMs: asUnixMs(1_700_000_123_456) }
const emptyRing: KvPair = { ...ring, key: 'k', value: hex('00') }

describe('a key-value pair', () => {
  it('has the same bytes as in dskit', () => {
    expect(ringPair).toHaveLength(101)
    expect(decodePair(ringPair)).toEqual(ring)
    expect(encodePair(ring)).toEqual(ringPair)
  })

  it('has the same bytes as in dskit when it is deleted', () => {
    expect(deletedRingPair).toHaveLength(110)
    expect(decodePair(deletedRingPair)).toEqual(deletedRing)
    expect(encodePair(deletedRing)).toEqual(deletedRingPair)
  })

  it('omits zero-valued fields from its encoding', () => {
    const empty = { key: '', value: new Uint8Array(0), codecId: '', deleted: false, updateTimeMs: asUnixMs(0) }
    expect(encodePair(empty)).toHaveLength(0)
    expect(decodePair(new Uint8Array(0))).toEqual(empty)
  })

  it('is decoded with reordered, repeated and unknown fields', () => {
    const bytes = hex('1a 01 63 20 00 20 01 0a 01 78 0a 01 6b 32 02 ff ff 38 05 12 01 09 28 07')
    expect(decodePair(bytes)).toEqual({
      key: 'k',
      value: hex('09'),
      codecId: 'c',
      deleted: true,
      updateTimeMs: 7,
    })
  })

  it.each([
    ['a varint where the key should be', '08 01'],
    ['a varint where the value should be', '10 01'],
    ['a varint where the codec should be', '18 01'],
    ['bytes where the flag should be', '22 01 01'],
    ['bytes where the time should be', '2a 01 01'],
    ['a length beyond the end', '0a 05 61'],
    ['field number 0', '02 00'],
    ['an endless varint', '28 ff ff ff ff ff ff ff ff ff ff ff 01'],
  ])('is rejected if it has %s', (_, bytes) => {
    expect(decodePair(hex(bytes))).toBeUndefined()
  })

  it('keeps a negative timestamp, and ignores one outside the safe integer range', () => {
    expect(decodePair(hex('28 ff ff ff ff ff ff ff ff ff 01'))?.updateTimeMs).toBe(-1)
    expect(decodePair(hex('28 ff ff ff ff ff ff ff ff 7f'))?.updateTimeMs).toBe(0)
  })

  it('keeps the bytes of a key that is not UTF-8', () => {
    const bytes = hex('0a 02 ff 61 1a 01 63')
    expect(encodePair(decodePair(bytes)!)).toEqual(bytes)
  })

  it('survives an encoding round trip', async () => {
    const pair = fc.record({
      key: fc.string({ unit: 'grapheme' }),
      value: fc.uint8Array({ maxLength: 300 }),
      codecId: fc.string(),
      deleted: fc.boolean(),
      updateTimeMs: fc.integer({ min: 0, max: 8.64e15 }).map(asUnixMs),
    })
    await fc.assert(
      fc.property(pair, (original) => {
        expect(decodePair(encodePair(original))).toEqual(original)
      }),
    )
  })

  it('never makes the decoder throw on arbitrary bytes', async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 200 }), (bytes) => {
        decodePair(bytes)
        decodeFullState(bytes)
      }),
      { numRuns: runs(2000) },
    )
  })
})

describe('a full state', () => {
  it('has the same bytes as in dskit', () => {
    expect(stateBytes).toHaveLength(134)
    expect(encodeFullState([encodePair(emptyRing), encodePair(deletedRing)])).toEqual(stateBytes)
    expect(decodeFullState(stateBytes)).toEqual({ pairs: [emptyRing, deletedRing], skippedCount: 0, fault: undefined })
  })

  it('encodes to zero bytes if it has no pairs', () => {
    expect(encodeFullState([])).toHaveLength(0)
    expect(decodeFullState(new Uint8Array(0)).pairs).toEqual([])
  })

  it('is decoded past an empty pair and a pair without a key', () => {
    const nameless = encodePair({ ...ring, key: '' })
    const state = encodeFullState([nameless, new Uint8Array(0), encodePair(ring)])
    expect(decodeFullState(state)).toEqual({ pairs: [ring], skippedCount: 2, fault: undefined })
    expect(decodeFullState(state, 3).fault).toBeUndefined()
    expect(decodeFullState(state, 2).fault?.detail).toBe('more than 2 pairs')
  })

  it('yields the pairs before an oversized length prefix', () => {
    const whole = encodeFullState([ringPair, deletedRingPair, ringPair])
    const cut = whole.subarray(0, whole.length - 1)
    const { pairs, fault } = decodeFullState(cut)
    expect(pairs).toEqual([ring, deletedRing])
    expect(fault?.offset).toBe(4 + ringPair.length + 4 + deletedRingPair.length)
  })

  it('is decoded up to trailing bytes or a corrupt pair', () => {
    const trailing = decodeFullState(Uint8Array.from([...encodeFullState([ringPair]), 0, 0, 0]))
    expect(trailing.pairs).toEqual([ring])
    expect(trailing.fault).toBeDefined()
    const unparsable = decodeFullState(encodeFullState([ringPair, hex('08 01'), deletedRingPair]))
    expect(unparsable.pairs).toEqual([ring])
    expect(unparsable.fault).toBeDefined()
  })

  it('yields its leading pairs when truncated at any offset', () => {
    const whole = encodeFullState([ringPair, deletedRingPair, ringPair])
    for (let length = 0; length < whole.length; length++) {
      const { pairs, fault } = decodeFullState(whole.subarray(0, length))
      expect([ring, deletedRing, ring].slice(0, pairs.length)).toEqual(pairs)
      const isAtBoundary =
        length === 0 || length === 4 + ringPair.length || length === 8 + ringPair.length + deletedRingPair.length
      expect(fault === undefined).toBe(isAtBoundary)
    }
  })
})
