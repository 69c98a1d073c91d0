// The value codec encodes and decodes only plain data, even if the input is hostile.
import { MAX_VALUE_FIELDS, MAX_VALUE_OBJECTS } from '@hearsay/encoding/internal'
import { runs } from '@hearsay/vitest-config/runs'
import * as fc from 'fast-check'
import { Packr } from 'msgpackr'
import { describe, expect, it } from 'vitest'
import { decodeValue, encodeValue, MAX_VALUE_DEPTH, type PlainValue } from '../src/values/msgpack.ts'

const hex = (text: string) => Uint8Array.from(Buffer.from(text.replace(/\s+/g, ''), 'hex'))
const refusal = expect.objectContaining({ code: 'VALUE_INVALID' })

/** Encodes with all extensions that a hostile sender might use. */
const liberal = new Packr({ useRecords: true, structuredClone: true, moreTypes: true, useBigIntExtension: true })

describe('the decoder rejects hostile MessagePack', () => {
  const cyclic: { self?: unknown } = {}
  cyclic.self = cyclic
  it.each([
    ['records', [{ a: 1 }, { a: 2 }, { a: 3 }]],
    ['a regular expression', /(a+)+$/],
    ['an error', new Error('x')],
    ['a set', new Set([1, 2])],
    ['a cycle', cyclic],
    ['a typed array', new Float64Array(2)],
    ['a large integer', 2n ** 80n],
    ['undefined', undefined],
    ['a nested set', { a: [{ b: new Set([1]) }] }],
  ])('with %s', (_, value) => {
    expect(() => decodeValue(liberal.pack(value))).toThrowError(refusal)
  })

  it.each([
    ['a record definition', 'd4 72 40 91 a1 61 01'],
    ['a two-byte record definition', 'd5 72 40 00 91 a1 61 01'],
    ['a bundled string', 'd6 62 00 00 00 00'],
    ['a pointer', 'd6 70 00 00 00 01'],
    ['an unknown extension', 'c7 03 05 01 02 03'],
    ['a timestamp of another size', 'd5 ff 00 00'],
    ['a timestamp out of range', 'c7 0c ff 00 00 00 00 7f ff ff ff ff ff ff ff'],
    ['the token that is never used', 'c1'],
    ['__proto__ as a key', '81 a9 5f 5f 70 72 6f 74 6f 5f 5f 01'],
    ['__proto__ as a key with a long header', '81 d9 09 5f 5f 70 72 6f 74 6f 5f 5f 01'],
    ['a key that is a number', '81 01 01'],
    ['a key that is a map', '81 80 01'],
    ['text that is not UTF-8', 'a2 c3 28'],
    ['an array longer than the input', 'dd ff ff ff ff 01'],
    ['a map longer than the input', 'df ff ff ff ff a1 61 01'],
    ['a byte array longer than the input', 'c6 ff ff ff ff 01'],
    ['a string longer than the input', 'db ff ff ff ff 61'],
    ['nothing', ''],
    ['bytes after the value', '01 02'],
    ['half a value', '92 01'],
    ['half a header', 'dc 00'],
  ])('with %s', (_, bytes) => {
    expect(() => decodeValue(hex(bytes))).toThrowError(refusal)
  })

  it('nested 100,000 levels deep, without overflowing the stack', () => {
    expect(() => decodeValue(new Uint8Array(100_001).fill(0x91))).toThrowError(refusal)
    expect(() => decodeValue(Buffer.concat([Buffer.alloc(100_000, 0x91), Buffer.of(0x01)]))).toThrowError(refusal)
  })

  it.each([
    ['numbers', MAX_VALUE_FIELDS + 1, 0x01],
    ['objects', MAX_VALUE_OBJECTS, 0x80],
    ['lists', MAX_VALUE_OBJECTS, 0x90],
  ])('with more %s than the limit', (_, items, token) => {
    const bytes = Buffer.alloc(5 + items, token)
    bytes[0] = 0xdd
    bytes.writeUInt32BE(items, 1)
    expect(() => decodeValue(bytes)).toThrowError(refusal)
  })

  it('in any form, always with a KvError', async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 64 }), (bytes) => {
        try {
          encodeValue(decodeValue(bytes))
        } catch (error) {
          expect(error).toEqual(refusal)
        }
      }),
      { numRuns: runs(5000) },
    )
  })

  it('but accepts a key that only resembles __proto__', () => {
    expect(decodeValue(encodeValue({ x__proto__: 1, __proto_: 2 }))).toEqual({ x__proto__: 1, __proto_: 2 })
  })
})

describe('plain data', () => {
  const plain: fc.Arbitrary<PlainValue> = fc.letrec<{ value: PlainValue }>((tie) => ({
    value: fc.oneof(
      { depthSize: 'small' },
      fc.constantFrom<PlainValue>(null, true, false),
      fc.maxSafeInteger(),
      fc.double({ noNaN: true }).map((value) => (Object.is(value, -0) ? 0 : value)),
      fc.bigInt({ min: 2n ** 54n, max: 2n ** 64n - 1n }),
      fc.bigInt({ min: -(2n ** 63n), max: -(2n ** 54n) }),
      fc.string({ unit: 'grapheme' }),
      fc.uint8Array({ maxLength: 20 }),
      fc.date({ noInvalidDate: true }),
      fc.array(tie('value'), { maxLength: 5 }),
      fc.dictionary(
        fc.string({ unit: 'grapheme' }).filter((key) => key !== '__proto__'),
        tie('value'),
        {
          maxKeys: 5,
          noNullPrototype: true,
        },
      ),
    ),
  })).value

  it('survives an encoding round trip', async () => {
    await fc.assert(
      fc.property(plain, (value) => {
        expect(decodeValue(encodeValue(value))).toEqual(value)
      }),
      { numRuns: runs(500) },
    )
  })

  it('does not refer to the bytes that it was decoded from', () => {
    const bytes = encodeValue({ a: Uint8Array.of(1, 2, 3), b: 'text' })
    const value = decodeValue(bytes)
    bytes.fill(0)
    expect(value).toEqual({ a: Uint8Array.of(1, 2, 3), b: 'text' })
  })

  it.each([
    ['a small map', { a: 1 }, '81 a1 61 01'],
    ['an integer from 64 up, which msgpackr can read as a record id', 65, '41'],
    ['an integer of more than 32 bits, as an integer', 2 ** 32, 'd3 00 00 00 01 00 00 00 00'],
    ['a negative integer of more than 32 bits', -(2 ** 31) - 1, 'd3 ff ff ff ff 7f ff ff ff'],
    ['an unsigned 64-bit integer', 2n ** 64n - 1n, 'cf ff ff ff ff ff ff ff ff'],
    ['a fraction', 1.5, 'cb 3f f8 00 00 00 00 00 00'],
    ['a time', new Date(1_700_000_000_000), 'd6 ff 65 53 f1 00'],
    // The 64-bit form could hold it too, but stored sets identify such an element by these bytes.
    ['a time after 2106, in 96 bits', new Date('2200-01-01T00:00:00Z'), 'c7 0c ff 00 00 00 00 00 00 00 01 b0 9e 19 00'],
    ['bytes', Uint8Array.of(1), 'c4 01 01'],
    ['a property that is undefined, left out', { a: undefined, b: 1 }, '81 a1 62 01'],
    ['a property called toJSON', { toJSON: 1 }, '81 a6 74 6f 4a 53 4f 4e 01'],
    ['an object without prototype', Object.assign(Object.create(null), { a: 1 }), '81 a1 61 01'],
  ])('is encoded as standard MessagePack: %s', (_, value, bytes) => {
    expect(encodeValue(value as PlainValue)).toEqual(hex(bytes))
  })

  it.each([
    ['undefined', undefined, '$: '],
    ['an array with undefined', { list: [1, undefined] }, '$.list[1]'],
    ['an array with a hole', new Array(2), '$[0]'],
    ['a function', { a: { b: () => 1 } }, '$.a.b'],
    ['a symbol', [Symbol('x')], '$[0]'],
    ['a Map', { a: new Map() }, '$.a'],
    ['an instance', new (class Point {})(), '$: '],
    ['an invalid date', new Date(Number.NaN), '$: '],
    ['an integer beyond 64 bits', 2n ** 64n, '$: '],
    ['names that differ only in half a surrogate pair', { '\ud800': 1, '\ud801': 2 }, '$: '],
    ['__proto__', JSON.parse('{"__proto__": 1}'), '$: '],
  ])('is required by the encoder, whose error gives the path of: %s', (_, value, path) => {
    expect(() => encodeValue(value as PlainValue)).toThrowError(refusal)
    expect(() => encodeValue(value as PlainValue)).toThrowError(path)
  })

  it('can be nested as deep as the decoder accepts', () => {
    const nested = (depth: number): PlainValue => (depth === 0 ? 1 : [nested(depth - 1)])
    expect(decodeValue(encodeValue(nested(MAX_VALUE_DEPTH)))).toEqual(nested(MAX_VALUE_DEPTH))
    expect(() => encodeValue(nested(MAX_VALUE_DEPTH + 1))).toThrowError(refusal)
    const cycle: unknown[] = []
    cycle.push(cycle)
    expect(() => encodeValue(cycle as PlainValue)).toThrowError(refusal)
  })

  it('is not mutated by the encoder, and small encodings are not views of a large buffer', () => {
    const value = Object.freeze({ a: undefined, big: 2 ** 40, list: Object.freeze([2 ** 40]) })
    const bytes = encodeValue(value)
    expect(value).toEqual({ a: undefined, big: 2 ** 40, list: [2 ** 40] })
    expect(bytes.buffer.byteLength).toBe(bytes.length)
    expect(Object.getPrototypeOf(bytes)).toBe(Uint8Array.prototype)
  })
})
