// Checks an instance's replica key ranges against a lookup of each key.

import { runs } from '@hearsay/vitest-config/runs'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import type { RingDesc } from '../src/instances/ring-desc.ts'
import { rangesInclude } from '../src/lookup/key-ranges.ts'
import { operations } from '../src/lookup/operations.ts'
import { RingView } from '../src/lookup/ring-view.ts'
import { anyRing, at, I, NOW, ring } from './rings.ts'

const LAST = 2 ** 32 - 1

describe('token ranges', () => {
  const z = { zone: 'z' }
  const rangesOf = (desc: RingDesc, id: string): number[] => [
    ...new RingView(desc, at(1), { zoneAwareness: true, replicationFactor: 1 }).tokenRanges(id),
  ]
  const two = (a: number[], b: number[]) => ring({ A: I(1, 'ACTIVE', a, z), B: I(1, 'ACTIVE', b, z) })

  it('cover the whole ring for a single instance', () => {
    expect(rangesOf(ring({ A: I(1, 'ACTIVE', [7, 70], z) }), 'A')).toEqual([0, LAST])
    expect(rangesOf(ring({ A: I(1, 'ACTIVE', [7], z) }), 'A')).toEqual([0, LAST])
    expect(rangesOf(ring({ A: I(1, 'ACTIVE', [0], z) }), 'A')).toEqual([0, LAST])
  })

  it.each([
    [
      [25, 75],
      [10, 50, 100],
      [10, 24, 50, 74],
      [0, 9, 25, 49, 75, LAST],
    ],
    [
      [10, 20, 30, 40, 50],
      [1000, 2000, 3000, 4000],
      [0, 49, 4000, LAST],
      [50, 3999],
    ],
    [[99], [100], [0, 98, 100, LAST], [99, 99]],
    [[0], [LAST], [LAST, LAST], [0, LAST - 1]],
    // dskit omits a range in this case.
    [[1], [0], [0, 0], [1, LAST]],
  ])('are correct for two instances with tokens %j and %j', (a, b, ofA, ofB) => {
    expect(rangesOf(two(a, b), 'A')).toEqual(ofA)
    expect(rangesOf(two(a, b), 'B')).toEqual(ofB)
  })

  it('contain exactly the keys that the instance replicates, for any replication factor', async () => {
    await fc.assert(
      fc.property(anyRing, fc.integer({ min: 1, max: 4 }), fc.boolean(), (desc, replicationFactor, zoneAwareness) => {
        const strategy = { supportsExpansion: false, needed: () => 0 }
        const serving = desc.with(
          [...desc].map(([name, entry]) => [
            name,
            entry.isTombstone ? entry : entry.with({ state: 0, timestamp: 100_000 }),
          ]),
        )
        const view = new RingView(serving, NOW, {
          replicationFactor,
          zoneAwareness,
          strategy,
          heartbeatTimeoutMs: 1e15,
        })
        // If the replication factor equals the number of zones, the unnamed zone is treated like any other, as in
        // dskit.
        fc.pre(!zoneAwareness || !view.zones.includes(''))
        if (view.tokenCount === 0) return
        for (const { id } of view.instances) {
          const ranges = view.tokenRanges(id)
          for (const key of [...Array(15).keys(), LAST]) {
            const isReplica = view
              .get({ token: key }, operations.reporting)
              .instances.some((instance) => instance.id === id)
            expect(rangesInclude(ranges, key)).toBe(isReplica)
          }
        }
      }),
      { numRuns: runs(500) },
    )
  })

  it('throw for an unknown instance', () => {
    expect(() => rangesOf(two([1], [2]), 'C')).toThrow(expect.objectContaining({ code: 'INSTANCE_UNKNOWN' }))
  })
})
