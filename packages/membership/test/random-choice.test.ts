// Random choices are uniform. Frequencies are counted over many samples, with a tolerance of six standard deviations.
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { RandomOrder } from '../src/detection/probe-schedule.ts'
import { pickPeers } from '../src/dissemination/peer-selection.ts'
import type { PeerTable } from '../src/types/members.ts'
import { seeded } from './harness.ts'

const near = (count: number, draws: number, probability: number): boolean =>
  Math.abs(count - draws * probability) < 6 * Math.sqrt(draws * probability * (1 - probability))

/** Builds a minimal table stub with `size` records, and gaps where `isHole` returns true. */
const tableOf = (size: number, isHole: (index: number) => boolean = () => false) =>
  ({ capacity: size, has: (index: number) => !isHole(index) }) as PeerTable

describe('a random choice of members', () => {
  it('returns the requested number of distinct eligible members, or all of them if there are fewer', async () => {
    await fc.assert(
      fc.property(
        fc.array(fc.constantFrom('eligible', 'other', 'hole'), { maxLength: 60 }),
        fc.integer({ min: 0, max: 8 }),
        fc.integer(),
        (kinds, k, seed) => {
          const table = tableOf(kinds.length, (index) => kinds[index] === 'hole')
          const chosen = pickPeers(table, k, (index) => kinds[index] !== 'other', seeded(seed))
          const eligible = kinds.filter((kind) => kind === 'eligible')
          expect(new Set(chosen).size).toBe(chosen.length)
          expect(chosen).toHaveLength(Math.min(k, eligible.length))
          expect(chosen.every((index) => kinds[index] === 'eligible')).toBe(true)
        },
      ),
    )
  })

  // Small tables are scanned and large ones are sampled. If few members are eligible, sampling falls back to a scan.
  it.each([
    ['scanned in full', 5, [0, 1, 3, 4]],
    ['sampled', 20, [1, 5, 18, 19]],
    ['nearly empty', 400, [3, 5, 100, 399]],
  ])('gives every pair the same chance, in either order, in a table that is %s', (_, size, eligible) => {
    const random = seeded(3)
    const counts = new Map<string, number>()
    const draws = 12_000
    for (let draw = 0; draw < draws; draw++) {
      const key = pickPeers(tableOf(size), 2, (index) => eligible.includes(index), random).join()
      counts.set(key, (counts.get(key) ?? 0) + 1)
    }
    expect(counts.size).toBe(12)
    for (const [pair, count] of counts) expect(near(count, draws, 1 / 12), `${pair}: ${count}`).toBe(true)
  })
})

describe('the random order of probes', () => {
  const pass = (order: RandomOrder, size: number): number[] => {
    const indices: number[] = []
    for (let index = order.next(size); index !== undefined; index = order.next(size)) indices.push(index)
    return indices
  }

  it('yields every index exactly once in each pass', () => {
    for (const size of [1, 2, 3, 4, 5, 16, 17, 63, 64, 65, 1000]) {
      const order = new RandomOrder(seeded(size))
      for (let round = 0; round < 3; round++)
        expect(pass(order, size).sort((a, b) => a - b)).toEqual([...Array(size).keys()])
    }
  })

  it('changes from pass to pass', () => {
    const order = new RandomOrder(seeded(1))
    expect(pass(order, 50)).not.toEqual(pass(order, 50))
  })

  it('continues when the table becomes smaller during a pass', () => {
    const order = new RandomOrder(seeded(1))
    order.next(100)
    expect(pass(order, 3).every((index) => index < 3)).toBe(true)
  })
})

describe('the first target in a random probe order', () => {
  const firsts = (size: number, passes: number): number[] => {
    const random = seeded(9)
    const counts = Array<number>(size).fill(0)
    for (let round = 0; round < passes; round++) counts[new RandomOrder(random).next(size)!]!++
    return counts
  }
  it('is each of 3 members equally often', () => {
    for (const count of firsts(3, 12_000)) expect(near(count, 12_000, 1 / 3)).toBe(true)
  })

  for (const size of [8, 12]) {
    it(`is each of ${size} members equally often`, () => {
      for (const [index, count] of firsts(size, 12_000).entries())
        expect(near(count, 12_000, 1 / size), `${index}: ${count}`).toBe(true)
    })
  }
})
