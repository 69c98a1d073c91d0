/** Tests the mechanisms specific to the codec's fast paths: shared buffers, caches and size limits. */
import { describe, expect, it } from 'vitest'
import { ByteWriter, fromHex, toHex } from '../src/index.ts'
import { fastDecode } from '../src/plain-data/fast-decoder.ts'
import { referenceEncode } from '../src/plain-data/reference.ts'
import { appendData, assertData, decodeData, encodeData, encodePooledData, surelyEncodes } from '../src/plain-data.ts'

const invalid = (message: string): Error => new Error(message)

/** Appends to a writer that has a byte already, and room for small values only. */
const appended: typeof encodeData = (value, path, invalid) => {
  const out = new ByteWriter(64)
  out.u8(0)
  appendData(out, value, path, invalid)
  return out.since(1)
}

describe.each([
  ['appendData', appended],
  ['encodeData', encodeData],
  ['encodePooledData', encodePooledData],
])('%s', (_, encode) => {
  it('lets a getter encode another value', () => {
    let inner: Uint8Array | undefined
    const outer = {
      a: 'first',
      get b() {
        inner = encode(['inner', 'value'], '$', invalid)
        return 2
      },
    }
    expect(toHex(encode(outer, '$', invalid))).toBe('82a161a56669727374a16202')
    expect(toHex(inner!)).toBe('92a5696e6e6572a576616c7565')
  })

  it('propagates an error from a getter, and uses the fast path again afterwards', () => {
    const failing = {
      get a(): never {
        throw new RangeError('from the getter')
      },
    }
    expect(() => encode(failing, '$', invalid)).toThrow(RangeError)
    // If the reentrancy flag stayed set, the reference codec would be used, and it reads each element twice.
    let reads = 0
    encode(Object.defineProperty([0], 0, { get: () => ++reads }), '$', invalid)
    expect(reads).toBe(1)
  })

  it('leaves earlier results intact, whatever their size', () => {
    const values = Array.from({ length: 400 }, (_, index) => [index, 'x'.repeat(index % 7 === 0 ? 30 * index : index)])
    const results = values.map((value) => encode(value, '$', invalid))
    expect(results.map(toHex)).toEqual(values.map((value) => toHex(referenceEncode(value, '$', invalid))))
  })

  it('ignores enumerable properties of Object.prototype', () => {
    Object.assign(Object.prototype, { inherited: 1 })
    let bytes: Uint8Array
    try {
      bytes = encode({ a: 1 }, '$', invalid)
    } finally {
      Reflect.deleteProperty(Object.prototype, 'inherited')
    }
    expect(toHex(bytes)).toBe('81a16101')
  })
})

it('encodeData returns a buffer that contains no other data', () => {
  encodeData('secret'.repeat(100), '$', invalid)
  for (const value of [1, 'x'.repeat(100), 'x'.repeat(100_000)]) {
    const bytes = encodeData(value, '$', invalid)
    expect(bytes.buffer.byteLength).toBe(bytes.length)
  }
})

it('encodeData writes 32-bit headers for an array and an object of 65,536 entries', () => {
  for (const length of [65_535, 65_536]) {
    const list = Array.from({ length }, (_, index) => index)
    const value = { list, object: Object.fromEntries(list.map((index) => [`k${index}`, true])) }
    const bytes = encodeData(value, '$', invalid)
    expect(Buffer.compare(bytes, referenceEncode(value, '$', invalid))).toBe(0)
    expect(fastDecode(bytes, 0, bytes.length)).toEqual(value)
  }
})

it('the plain data decoder allocates no more array elements than the input has bytes', () => {
  // 60 nested lists, each of which claims 500,000 elements: 240 MB if all were allocated.
  const bytes = new Uint8Array(600_000).fill(0xc1)
  bytes.set(fromHex('dd0007a120'.repeat(60)))
  const lengths: number[] = []
  const { Array: original } = globalThis
  globalThis.Array = new Proxy(original, { construct: (_, [length]) => new original(lengths.push(length)) })
  try {
    fastDecode(bytes, 0, bytes.length)
  } finally {
    globalThis.Array = original
  }
  expect(lengths).toEqual([500_000])
})

it('the plain data decoder rejects a __proto__ key on every attempt and in every string encoding', () => {
  const name = toHex(Buffer.from('__proto__'))
  for (const header of ['a9', 'a9', 'd909', 'da0009', 'db00000009'])
    expect(() => decodeData(fromHex(`82a16101${header}${name}81a16101`), invalid)).toThrow(/__proto__ is not allowed/)
})

it('surelyEncodes accepts only the whole encoding of a value', () => {
  const bytes = Uint8Array.of(0x92, 1, 2)
  const values = [[1, 2], [1, 3], [1], [1, 2, 3], [1, Symbol()]]
  expect(values.map((value) => surelyEncodes(value, bytes))).toEqual([true, false, false, false, false])
  expect(surelyEncodes([1, 2], Uint8Array.of(...bytes, 0))).toBe(false)
})

describe('assertData', () => {
  it('validates a large value without encoding it', () => {
    const rows = Array(2000).fill({ text: 'x'.repeat(50_000) })
    const before = process.memoryUsage().arrayBuffers
    assertData(rows, 'state', (message) => new Error(message))
    expect(process.memoryUsage().arrayBuffers - before).toBeLessThan(10_000_000)
    expect(() => assertData([rows, Symbol()], 'state', (message) => new Error(message))).toThrow('state[1]: a symbol')
  })
})
