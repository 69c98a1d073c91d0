import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { OrderedMap } from '../src/collections/ordered-map.ts'

it('OrderedMap behaves like a Map in which each key is deleted before it is set', async () => {
  const step = fc.record({ key: fc.integer({ min: 0, max: 9 }), value: fc.option(fc.integer(), { nil: undefined }) })
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 100 }), (steps) => {
      const [map, plain] = [new OrderedMap<number, number>(), new Map<number, number>()]
      for (const { key, value } of steps) {
        expect(map.delete(key)).toBe(plain.delete(key))
        if (value === undefined) continue
        map.set(key, value)
        plain.set(key, value)
        expect([...map]).toEqual([...plain])
        expect(map.oldest).toEqual([...plain][0])
        expect([map.size, map.get(key), map.has(key + 1)]).toEqual([plain.size, value, plain.has(key + 1)])
      }
    }),
  )
})

it('OrderedMap allows deleting entries during iteration', () => {
  const map = new OrderedMap<number, string>().set(1, 'a').set(2, 'b').set(3, 'c')
  for (const [key] of map) if (key < 3) map.delete(key)
  expect([...map]).toEqual([[3, 'c']])
})
