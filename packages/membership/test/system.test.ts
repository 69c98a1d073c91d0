// The production random source is uniform in [0, 1) and does not repeat. The tests draw more numbers than one pool
// holds, with bounds of six standard deviations.
import { describe, expect, it } from 'vitest'
import { nodeSystem } from '../src/options/system.ts'
import { secretKeys } from '../src/table/system.ts'

describe('the production random source', () => {
  const { random } = nodeSystem()
  const drawn = Array.from({ length: 20_000 }, random)

  it('is uniformly distributed in [0, 1)', () => {
    const counts = Array<number>(16).fill(0)
    for (const each of drawn) {
      expect(each).toBeGreaterThanOrEqual(0)
      expect(each).toBeLessThan(1)
      counts[Math.floor(each * 16)]!++
    }
    for (const count of counts)
      expect(Math.abs(count - drawn.length / 16)).toBeLessThan(6 * Math.sqrt(drawn.length / 16))
  })

  it('has 53 random bits', () => {
    for (let bit = 1; bit <= 53; bit++) {
      const ones = drawn.filter((each) => Math.floor(each * 2 ** bit) % 2 === 1).length
      expect(Math.abs(ones - drawn.length / 2), `bit ${bit}`).toBeLessThan(3 * Math.sqrt(drawn.length))
    }
  })

  it('never repeats a number, within one instance or across instances', () => {
    const other = nodeSystem()
    expect(new Set([...drawn, ...drawn.map(() => other.random())]).size).toBe(2 * drawn.length)
  })
})

describe('secret hash keys', () => {
  it('differ on every call', () => {
    expect(secretKeys(4)).toHaveLength(4)
    expect(secretKeys(4)).not.toEqual(secretKeys(4))
  })
})
