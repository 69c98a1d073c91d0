// A `PagedMap` behaves like a `Map` under random operations.
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { PagedMap } from '../src/table/paged-map.ts'

const step = fc.record({
  does: fc.constantFrom('set', 'set', 'take', 'take', 'get', 'clear'),
  index: fc.oneof(fc.nat(3), fc.integer({ min: 60, max: 66 }), fc.nat(100_000)),
  chance: fc.nat(20),
})

describe('PagedMap', () => {
  it('matches a Map under random operations', async () => {
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 100, size: 'max' }), (steps) => {
        const map = new PagedMap<{ readonly at: number }>()
        const plain = new Map<number, { readonly at: number }>()
        for (const [at, { does, index, chance }] of steps.entries()) {
          if (does === 'set') {
            const value = { at }
            map.set(index, value)
            plain.set(index, value)
          } else if (does === 'take') {
            expect(map.take(index)).toBe(plain.get(index))
            plain.delete(index)
          } else if (does === 'clear' && chance === 0) {
            map.clear()
            plain.clear()
          }
          expect(map.get(index)).toBe(plain.get(index))
        }
        for (const { index } of steps) expect(map.get(index)).toBe(plain.get(index))
      }),
    )
  })
})
