// The index finds the members at an endpoint, at a cost that attackers cannot raise. It is compared with a map, using
// few distinct hashes so that chains are long.

import { runs } from '@hearsay/vitest-config/runs'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { EndpointIndex, MAX_CHAIN_STEPS } from '../src/table/endpoint-index.ts'

/** Returns all records with exactly this hash, and asserts that its chain contains no removed record. */
function all(index: EndpointIndex, hashes: ReadonlyMap<number, number>, hash: number): number[] {
  const found: number[] = []
  index.find(hash, (each) => {
    expect(hashes.has(each)).toBe(true)
    if (hashes.get(each) === hash) found.push(each)
    return false
  })
  return found.sort((a, b) => a - b)
}

const operation = fc.record({
  kind: fc.constantFrom('add', 'add', 'remove', 'move', 'find'),
  record: fc.nat(200),
  // 32-bit hashes whose low bits often collide.
  hash: fc.tuple(fc.nat(7), fc.constantFrom(0, 64, 0xffff_ff00)).map(([low, high]) => (high + low) >>> 0),
})

describe('EndpointIndex', () => {
  it('finds exactly the records that it contains, after any operations', async () => {
    await fc.assert(
      fc.property(fc.array(operation, { maxLength: 300, size: 'max' }), (operations) => {
        const hashes = new Map<number, number>()
        const index = new EndpointIndex((record) => hashes.get(record)!)
        for (const { kind, record, hash } of operations) {
          const known = hashes.has(record)
          if (kind === 'add' && !known) {
            hashes.set(record, hash)
            index.add(record)
          } else if (kind === 'remove' && known) {
            index.remove(record)
            hashes.delete(record)
          } else if (kind === 'move' && known) {
            index.remove(record)
            hashes.set(record, hash)
            index.add(record)
          } else if (kind === 'find' && known) {
            expect(index.find(hashes.get(record)!, (each) => each === record)).toBe(record)
          }
        }
        for (const hash of new Set(hashes.values())) {
          const expected = [...hashes].filter(([, each]) => each === hash).map(([record]) => record)
          expect(all(index, hashes, hash)).toEqual(expected.sort((a, b) => a - b))
        }
        expect(index.find(12_345, () => true)).toBe(-1)
      }),
      { numRuns: runs(100) },
    )
  })

  it('distinguishes thousands of endpoints', () => {
    const index = new EndpointIndex((record) => Math.imul(record, 0x9e3779b1) >>> 0)
    for (let record = 0; record < 5000; record++) index.add(record)
    for (let record = 0; record < 5000; record += 2) index.remove(record)
    for (let record = 0; record < 5000; record++)
      expect(index.find(Math.imul(record, 0x9e3779b1) >>> 0, (each) => each === record)).toBe(record % 2 ? record : -1)
  })

  it('keeps the newest record first in each chain, even after growing', () => {
    const hashOf = (record: number): number => (record * 7) % 200
    const index = new EndpointIndex(hashOf)
    for (let record = 0; record < 1000; record++) index.add(record)
    for (let hash = 0; hash < 200; hash++) {
      const seen: number[] = []
      index.find(hash, (record) => {
        seen.push(record)
        return false
      })
      const expected = [...Array(1000).keys()].filter((record) => hashOf(record) === hash)
      expect(seen).toEqual(expected.reverse())
    }
  })

  it('examines a limited number of records at one endpoint, starting with the latest match', () => {
    const index = new EndpointIndex(() => 7)
    for (let record = 0; record < 1000; record++) index.add(record)
    const steps = (wanted: number): number => {
      let looked = 0
      index.find(7, (each) => {
        looked++
        return each === wanted
      })
      return looked
    }
    expect(steps(-5)).toBe(MAX_CHAIN_STEPS)
    expect(steps(950)).toBe(50)
    expect(steps(950)).toBe(1)
  })
})
