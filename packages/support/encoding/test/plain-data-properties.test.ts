/** Compares the codec's fast paths with the reference codec. */
import { deepStrictEqual } from 'node:assert'
import { inspect } from 'node:util'
import { runInNewContext } from 'node:vm'
import { runs } from '@hearsay/vitest-config/runs'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { fastDecode } from '../src/plain-data/fast-decoder.ts'
import { BUFFER_FULL, fastEncode } from '../src/plain-data/fast-encoder.ts'
import { referenceDecode, referenceEncode } from '../src/plain-data/reference.ts'
import { decodeData, decodeDataRange, encodeData } from '../src/plain-data.ts'
import { damage } from './property-samples.ts'

class Invalid extends Error {}
const invalid = (message: string): Error => new Invalid(message)
const settings = { numRuns: runs(1000, 200) }

/** Returns the result of `run`, or the message of its validation error. Any other error fails the test. */
function outcome(run: () => unknown): unknown {
  try {
    return { result: run() }
  } catch (error) {
    if (error instanceof Invalid) return { refused: error.message }
    throw error
  }
}

/** Formats a value for comparison. */
const show = (value: unknown): string => inspect(value, { depth: null, maxArrayLength: null, maxStringLength: null })

const around = (edges: readonly number[]): fc.Arbitrary<number> =>
  fc.tuple(fc.constantFrom(...edges), fc.integer({ min: -2, max: 2 })).map(([edge, step]) => edge + step)
const powers = [0, 5, 7, 8, 15, 16, 31, 32, 53, 63, 64]

const numbers = fc.oneof(
  fc.double(),
  fc.maxSafeInteger(),
  around(powers.flatMap((power) => [2 ** power, -(2 ** power)])),
  fc.constantFrom(-0, Number.NaN),
)
const bigints = fc
  .tuple(fc.constantFrom(...powers), fc.constantFrom(1n, -1n), fc.bigInt(-2n, 2n))
  .map(([power, sign, step]) => sign * 2n ** BigInt(power) + step)
const fitsIn64Bits = (value: bigint): boolean => value >= -(2n ** 63n) && value < 2n ** 64n
const dates = fc.oneof(
  fc.date({ noInvalidDate: true }),
  around([0, 1000, -1000, 1.7e12, 2 ** 31 * 1000, 2 ** 32 * 1000, 2 ** 34 * 1000]).map((time) => new Date(time)),
)
const wellFormedTexts = fc.oneof(
  fc.string({ maxLength: 20, size: 'max' }),
  fc.string({ unit: 'binary' }),
  fc
    .tuple(fc.constantFrom('', '\ufeff', '\ufffd', '\x80', 'é', '\u0100', '😀'), around([2, 16, 31, 64, 255]))
    .map(([first, length]) => first + 'x'.repeat(length)),
)
const texts = fc.oneof(wellFormedTexts, fc.string({ unit: fc.constantFrom('a', '\ud83d', '\ude00', '\ufffd') }))
/** A small set of keys, so that they recur in different orders. `Aa` and `BB` have the same hash. */
const commonKeys = fc.constantFrom(
  '',
  'a',
  'id',
  'ie',
  'idx',
  'Aa',
  'BB',
  '0',
  '7',
  'constructor',
  'toJSON',
  '__proto_',
)

const treesOf = (leaves: fc.Arbitrary<unknown>, keys: fc.Arbitrary<string>): fc.Arbitrary<unknown> =>
  fc.letrec((tie) => ({
    value: fc.oneof(
      { maxDepth: 3 },
      leaves,
      fc.array(tie('value'), { maxLength: 18 }),
      fc.array(leaves, { minLength: 14, maxLength: 18 }),
      fc.dictionary(keys, fc.option(tie('value'), { nil: undefined })),
      fc.dictionary(keys, fc.option(leaves, { nil: undefined }), { minKeys: 15, maxKeys: 20 }),
    ),
  })).value

const usualLeaves = fc.oneof(
  fc.constantFrom(null, true, false),
  numbers,
  bigints.filter(fitsIn64Bits),
  dates,
  texts,
  fc.uint8Array(),
  around([255]).map((length) => Buffer.alloc(length, length)),
)
const usualKeys = fc.oneof(commonKeys, wellFormedTexts).filter((key) => key !== '__proto__')
const usualValues = treesOf(usualLeaves, usualKeys)

const oddLeaves = fc.oneof(
  bigints,
  fc.constantFrom<unknown>(undefined, Symbol(), () => {}, new Map(), new Date(Number.NaN), new Int8Array(1)),
  fc.constantFrom<unknown>(Object.create({ inherited: 1 }), new (class Point {})(), new Array(2)),
  fc.constantFrom<unknown>(...runInNewContext('[{ a: [1] }, new Date(5), new Uint8Array(2)]')),
)
const anyValues = treesOf(
  fc.oneof({ arbitrary: usualLeaves, weight: 30 }, oddLeaves),
  fc.oneof({ arbitrary: usualKeys, weight: 30 }, texts, fc.constant('__proto__')),
)

const encoded = usualValues.map((value) => referenceEncode(value, '$', invalid))

describe('the plain data fast paths', () => {
  it('encode common values without falling back, to the same bytes as the reference codec', async () => {
    const target = new Uint8Array(1 << 20)
    await fc.assert(
      fc.property(usualValues, (value) => {
        const expected = referenceEncode(value, '$', invalid)
        expect(fastEncode(value, target, 0, target.length, 0)).toBe(expected.length)
        expect(Buffer.compare(target.subarray(0, expected.length), expected)).toBe(0)
      }),
      settings,
    )
  })

  it('decode common values without falling back, to the same result as the reference codec', async () => {
    await fc.assert(
      fc.property(encoded, (bytes) => {
        const decoded = fastDecode(Buffer.from(bytes), 0, bytes.length)
        const expected = referenceDecode(bytes, invalid)
        // Avoid `toStrictEqual`, which mistakes a property named `constructor` for the object's class.
        deepStrictEqual(decoded, expected)
        // Deep equality ignores property order, so compare the encodings too.
        const [ours, theirs] = [decoded, expected].map((value) => referenceEncode(value, '$', invalid))
        expect(Buffer.compare(ours!, theirs!)).toBe(0)
      }),
      settings,
    )
  })
})

describe('the plain data codec', () => {
  it('encodes or rejects any value in the same way as the reference codec', async () => {
    await fc.assert(
      fc.property(anyValues, (value) => {
        expect(outcome(() => encodeData(value, '$', invalid))).toEqual(
          outcome(() => referenceEncode(value, '$', invalid)),
        )
      }),
      settings,
    )
  })

  it('encodes into a buffer exactly when the value fits, and writes nothing before or after it', async () => {
    await fc.assert(
      fc.property(usualValues, fc.nat(9), fc.integer({ min: -16, max: 3 }), (value, offset, spare) => {
        const expected = referenceEncode(value, '$', invalid)
        const target = new Uint8Array(offset + Math.max(0, expected.length + spare)).fill(0xc1)
        const end = fastEncode(value, target, offset, target.length, 0)
        expect(end).toBe(spare < 0 ? BUFFER_FULL : offset + expected.length)
        if (spare < 0) return
        const whole = Buffer.concat([Buffer.alloc(offset, 0xc1), expected, Buffer.alloc(spare, 0xc1)])
        expect(Buffer.compare(target, whole)).toBe(0)
      }),
      settings,
    )
  })

  it('decodes or rejects corrupt input in the same way as the reference codec', async () => {
    await fc.assert(
      fc.property(encoded, encoded, damage, (bytes, others, spoil) => {
        const damaged = spoil(bytes, others)
        expect(show(outcome(() => decodeData(damaged, invalid)))).toBe(
          show(outcome(() => referenceDecode(damaged, invalid))),
        )
      }),
      settings,
    )
  })

  it('ignores the bytes outside the range that it decodes', async () => {
    await fc.assert(
      fc.property(encoded, fc.uint8Array(), fc.nat(9), (bytes, before, missing) => {
        const length = Math.max(0, bytes.length - missing)
        const all = Buffer.concat([before, bytes, before])
        deepStrictEqual(
          outcome(() => decodeDataRange(all, before.length, before.length + length, invalid)),
          outcome(() => referenceDecode(bytes.subarray(0, length), invalid)),
        )
      }),
      settings,
    )
  })
})

it('encodes text like the reference codec where its UTF-8 needs a longer header than its length suggests', () => {
  for (const size of [32, 256, 65_536])
    for (const text of [size - 2, size - 1, size].map((bytes) => `€${'a'.repeat(bytes - 3)}`)) {
      const expected = Buffer.from(referenceEncode(text, 'text', invalid))
      // With exactly enough capacity, the text is measured first.
      for (const bytes of [new Uint8Array(4 * size), new Uint8Array(expected.length)])
        expect(expected.equals(bytes.subarray(0, fastEncode(text, bytes, 0, bytes.length, 0)))).toBe(true)
    }
})
