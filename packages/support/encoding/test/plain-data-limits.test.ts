/** A value beyond a limit is refused while it is read, at a cost that follows its size in memory. */
import { describe, expect, it } from 'vitest'
import { referenceEncode } from '../src/plain-data/reference.ts'
import { MAX_VALUE_DEPTH, MAX_VALUE_FIELDS, MAX_VALUE_OBJECTS } from '../src/plain-data/values.ts'
import { decodeData, encodeData } from '../src/plain-data.ts'

const invalid = (message: string): Error => new Error(message)
const encode = (value: unknown): Uint8Array => referenceEncode(value, '$', invalid)
const rows = (count: number, row: unknown): unknown[] => new Array(count).fill(row)
const nested = (depth: number, value: unknown): unknown => (depth === 0 ? value : nested(depth - 1, [value]))

/** Returns an object with `size` fields, and the number of times that it was read. */
function counted(size: number) {
  const reads = { count: 0 }
  const object = Object.fromEntries(Array.from({ length: size - 1 }, (_, at) => [`f${at}`, at]))
  Object.defineProperty(object, 'last', { enumerable: true, get: () => ++reads.count })
  return { object, reads }
}

describe('a value with shared parts', () => {
  it('is refused after one read of an object that 20,000 rows share', () => {
    const { object, reads } = counted(1000)
    expect(() => encode(rows(20_000, object))).toThrow('MAX_VALUE_FIELDS')
    expect(reads.count).toBe(1)
  })

  it('is refused after a few reads if it doubles on each of 40 levels', () => {
    const { object, reads } = counted(1)
    let value: unknown = object
    for (let level = 0; level < 40; level++) value = { left: value, right: value }
    expect(() => encode(value)).toThrow('MAX_VALUE_OBJECTS')
    expect(reads.count).toBeLessThanOrEqual(8)
  })

  it.each([
    ['string', 'x'.repeat(1_000_000)],
    ['byte array', new Uint8Array(1_000_000)],
    ['property name', { ['x'.repeat(1_000_000)]: 1 }],
  ])("stops at the caller's limit if it repeats a large %s", (_, part) => {
    let reads = 0
    const value = rows(20_000, {
      get part() {
        reads++
        return part
      },
    })
    const limit = { maxBytes: 5_000_000, tooLarge: () => new Error('over the limit') }
    expect(() => encodeData(value, '$', invalid, limit)).toThrow('over the limit')
    expect(reads).toBeLessThan(10)
  })

  it('is refused without a limit of the caller, if it has 20 GB', () => {
    expect(() => encode(rows(20_000, new Uint8Array(1_000_000)))).toThrow('MAX_VALUE_BYTES')
  })

  it('is encoded like a copy without shared parts', () => {
    const part = { list: rows(9, 2 ** 40), text: 'a\ud800', gone: undefined }
    const copy = () => structuredClone(part)
    expect(encode([part, { part }, part])).toEqual(encode([copy(), { part: copy() }, copy()]))
  })

  it('is refused if only a later occurrence is nested too deeply', () => {
    const part = nested(10, 1)
    expect(() => encode([part, nested(MAX_VALUE_DEPTH - 11, part)])).not.toThrow()
    expect(() => encode([part, nested(MAX_VALUE_DEPTH - 10, part)])).toThrow('nested deeper')
  })

  it.each([
    ['MAX_VALUE_FIELDS', rows(MAX_VALUE_FIELDS / 1024, rows(1023, 1)), 1],
    ['MAX_VALUE_OBJECTS', rows((MAX_VALUE_OBJECTS - 1) / 1023, rows(1022, [])), []],
  ])('is accepted exactly up to %s, as by the decoder', (name, most, extra) => {
    expect(decodeData(encode(most), invalid)).toHaveLength(most.length)
    expect(() => encode([...most, extra])).toThrow(name)
  })
})
