// The indexes that find expired entries and keys agree with a scan.

import { runs } from '@hearsay/vitest-config/runs'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { DueKeys } from '../src/replica/due-keys.ts'
import { ChunkedMap } from '../src/values/chunked-map.ts'

describe('the timestamp index of a large map', () => {
  const slot = fc.oneof(fc.nat(40), fc.nat(1500))
  const change = fc.tuple(slot, fc.option(fc.nat(100), { nil: undefined }))

  it('finds the same entries as a scan, in every version', async () => {
    await fc.assert(
      fc.property(fc.nat(1500), fc.array(fc.array(change), { maxLength: 6 }), fc.nat(100), (size, writes, time) => {
        const timed = (ms: number) => ({ earliestExpiryMs: ms, oldestTombstoneMs: 100 - ms })
        let map = ChunkedMap.empty<ReturnType<typeof timed>>()
        const versions = [map]
        for (const changes of [Array.from({ length: size }, (_, at) => [at, 50] as const), ...writes]) {
          map = map.with(changes.map(([at, ms]) => [`n${at}`, ms === undefined ? undefined : timed(ms)]))
          versions.push(map)
        }
        const names = (entries: Iterable<[string, unknown]>) => Array.from(entries, ([name]) => name).join()
        for (const each of versions) {
          const all = [...each.entries()]
          expect(each.earliestExpiryMs).toBe(Math.min(...all.map(([, value]) => value.earliestExpiryMs)))
          expect(names(each.expiredBy(time))).toBe(names(all.filter(([, value]) => value.earliestExpiryMs <= time)))
          expect(names(each.withTombstonesBefore(time))).toBe(
            names(all.filter(([, value]) => value.oldestTombstoneMs < time)),
          )
          for (const other of versions)
            expect(names(each.entriesUnlike(other))).toBe(
              names(all.filter(([name, value]) => other.get(name) !== value)),
            )
        }
      }),
      { numRuns: runs(30) },
    )
  })
})

describe('the priority queue of keys by expiry time', () => {
  it('always returns the key with the earliest time first', async () => {
    const step = fc.tuple(fc.nat(30).map(String), fc.option(fc.nat(50), { nil: undefined }))
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 200, size: 'max' }), (steps) => {
        const [queue, model] = [new DueKeys(), new Map<string, number>()]
        for (const [key, at] of steps) {
          for (const table of [queue, model]) at === undefined ? table.delete(key) : table.set(key, at)
          expect(queue.firstAt).toBe(Math.min(...model.values()))
          expect(model.get(queue.first ?? '') ?? Number.POSITIVE_INFINITY).toBe(queue.firstAt)
        }
      }),
      { numRuns: runs(50) },
    )
  })
})
