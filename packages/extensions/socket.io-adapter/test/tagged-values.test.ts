// Goal: values for a custom parser round-trip through JSON. Method: comparison with `structuredClone`.
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { decodeValues, encodeValues } from '../src/codec.ts'
import { fromTagged, MAX_VALUE_DEPTH, toTagged } from '../src/tagged-values.ts'

const roundTrip = (value: unknown): unknown => fromTagged(decodeValues(encodeValues([toTagged(value)]))[0])

it('tagged values round-trip like structuredClone', async () => {
  const values = fc.anything({ withBigInt: true, withDate: true, withMap: true, withSet: true, withTypedArray: true })
  await fc.assert(fc.property(values, (value) => void expect(roundTrip(value)).toEqual(structuredClone(value))))
})

it('tagged values keep only the viewed bytes of a typed array, and preserve special property names', () => {
  const view = new Uint16Array([1, 2, 3]).subarray(1, 2)
  expect(roundTrip(view)).toStrictEqual(new Uint16Array([2]))
  const value = [JSON.parse('{"__proto__":{"a":1},"_placeholder":true,"num":0}'), Buffer.from([1])]
  const [object, bytes] = roundTrip(value) as [object, Buffer]
  expect(Object.entries(object)).toEqual(Object.entries(value[0]))
  expect(Object.getPrototypeOf(object)).toBe(Object.prototype)
  expect(bytes).toEqual(Buffer.from([1]))
})

it('tagged values reject circular references, excessive depth and unknown tags', () => {
  const circular: unknown[] = []
  circular.push(circular)
  expect(() => toTagged(circular)).toThrow('Check it for circular references.')
  const depth = MAX_VALUE_DEPTH + 2
  expect(() => fromTagged(JSON.parse(`${'[0,'.repeat(depth)}1${']'.repeat(depth)}`))).toThrow('levels deep')
  expect(() => fromTagged([99])).toThrow('unknown tag')
  expect(() => fromTagged([6, 'Uint8Array', 2 ** 31])).toThrow('no bytes')
})
