// Equal version combinations are stored once, and only while a record uses them. The pool is compared with an array of
// objects.

import { runs } from '@hearsay/vitest-config/runs'
import type { Versions } from '@hearsay/wire'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { MAX_VERSION_KINDS, VersionPool } from '../src/table/version-pool.ts'
import { range, versionsOf } from './harness.ts'

const RECORDS = 6
const kindOf = (kind: number): Versions =>
  versionsOf({ protocolCurrent: kind & 255, delegateCurrent: (kind >> 8) & 255, delegateMax: kind >> 16 })

describe('VersionPool', () => {
  it('returns what was added, after any changes', async () => {
    const change = fc.record({ record: fc.nat(RECORDS - 1), kind: fc.option(fc.nat(8)) })
    await fc.assert(
      fc.property(fc.array(change, { maxLength: 100, size: 'max' }), (changes) => {
        const pool = new VersionPool()
        const numbers = Array<number>(RECORDS).fill(0)
        const model = Array<Versions | null>(RECORDS).fill(null)
        for (const { record, kind } of changes) {
          pool.drop(numbers[record]!)
          model[record] = kind === null ? null : kindOf(kind)
          numbers[record] = pool.put(model[record])
          expect(numbers.map((number) => pool.get(number))).toEqual(model)
          // There is exactly one number per combination in use, and never more numbers than records.
          expect(new Set(numbers).size).toBe(new Set(model.map((each) => JSON.stringify(each))).size)
          expect(Math.max(...numbers)).toBeLessThanOrEqual(RECORDS)
        }
      }),
      { numRuns: runs(200) },
    )
  })

  it('stores a copy of the versions', () => {
    const pool = new VersionPool()
    const versions = { ...kindOf(1) }
    const number = pool.put(versions)
    versions.protocolMax = 77
    expect(pool.get(number)).toEqual(kindOf(1))
  })

  it('is full with too many distinct versions, and has capacity again when fewer are in use', () => {
    const pool = new VersionPool()
    expect(range(MAX_VERSION_KINDS).find((kind) => pool.put(kindOf(kind)) !== kind + 1)).toBeUndefined()
    expect(pool.put(kindOf(MAX_VERSION_KINDS))).toBe(0)
    expect(pool.put(kindOf(40_000))).toBe(40_001)
    // Two records use this combination.
    pool.drop(40_001)
    expect(pool.put(kindOf(MAX_VERSION_KINDS))).toBe(0)
    pool.drop(40_001)
    expect(pool.put(kindOf(MAX_VERSION_KINDS))).toBe(40_001)
    expect(pool.get(40_001)).toEqual(kindOf(MAX_VERSION_KINDS))
  })
})
