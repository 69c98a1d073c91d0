// Columns grow with amortized copying and little unused capacity.
import { describe, expect, it } from 'vitest'
import { capacityFor, grown } from '../src/table/column-growth.ts'

describe('a growing member table column', () => {
  it('is copied only a few times in total, and leaves about an eighth of its capacity unused', () => {
    let [capacity, copied] = [0, 0]
    for (let count = 1; count <= 100_000; count++) {
      if (count <= capacity) continue
      copied += capacity
      capacity = capacityFor(count)
      expect(capacity).toBeGreaterThanOrEqual(count)
      expect(capacity).toBeLessThanOrEqual(count * 1.125 + 17)
    }
    expect(copied).toBeLessThan(10 * 100_000)
  })

  it('keeps its content', () => {
    expect(grown(Uint16Array.of(1, 2), new Uint16Array(4))).toEqual(Uint16Array.of(1, 2, 0, 0))
  })
})
