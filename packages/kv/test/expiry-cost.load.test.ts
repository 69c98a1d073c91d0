// The cost of an expiry depends on the change, not on the store's size. The tests count iteration steps over arrays and
// maps.
import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { runs } from '../../../vitest.runs.ts'
import type { AnyValueType } from '../src/contract/value-type.ts'
import { DueKeys } from '../src/replication/due-keys.ts'
import { ChunkedMap } from '../src/values/chunked-map.ts'
import { lastWriterMap } from '../src/values/last-writer-map.ts'
import { orSet } from '../src/values/or-set.ts'
import { register } from '../src/values/register.ts'
import { Peer } from './machine-peer.ts'

const RETENTION_MS = 10_000
const LONG_MS = 3_600_000

/** Runs `work`, and counts every item that it copies from an array, or steps over in an array or a map. */
function countSteps(work: () => void): number {
  let count = 0
  const arrayIterator = Object.getPrototypeOf([].values())
  const mapIterator = Object.getPrototypeOf(new Map().values())
  const { slice } = Array.prototype
  const [arrayNext, mapNext] = [arrayIterator.next, mapIterator.next]
  const counted = (next: () => unknown) =>
    function (this: unknown) {
      count++
      return next.call(this)
    }
  arrayIterator.next = counted(arrayNext)
  mapIterator.next = counted(mapNext)
  Array.prototype.slice = function (this: unknown[], start, end) {
    count += this.length
    return slice.call(this, start, end)
  }
  try {
    work()
  } finally {
    Array.prototype.slice = slice
    arrayIterator.next = arrayNext
    mapIterator.next = mapNext
  }
  return count
}

/** Returns TTLs such that only the middle one of `size` entries expires after a second. */
const ttlOf = (at: number, size: number) => ({ ttlMs: at === size / 2 ? 1000 : LONG_MS + at })

function write(peer: Peer, key: string, { codecId }: AnyValueType, state: unknown): void {
  peer.handle({ kind: 'write', mode: 'merge', key, codecId, state, expectedVersion: 0 })
}

const shapes: Record<string, (peer: Peer, size: number) => void> = {
  'entries of a map': (peer, size) => {
    let map = lastWriterMap.empty()
    for (let at = 0; at < size; at++) map = map.set(`n${at}`, 1, ttlOf(at, size))
    write(peer, 'k', lastWriterMap, map)
  },
  'elements of a set': (peer, size) => {
    let set = orSet.empty()
    for (let at = 0; at < size; at++) set = set.add(`n${at}`, ttlOf(at, size))
    write(peer, 'k', orSet, set)
  },
  keys: (peer, size) => {
    for (let at = 0; at < size; at++) write(peer, `k${at}`, register, register.empty().set(1, ttlOf(at, size)))
  },
}

describe.each(Object.entries(shapes))('among 50,000 %s', (_, fill) => {
  function stepsAmong(size: number) {
    const options = { leftIngestersTimeoutMs: RETENTION_MS, obsoleteEntriesTimeoutMs: RETENTION_MS }
    // Disable sending, so that the values are not encoded.
    const peer = new Peer({ ...options, maySend: () => false }, [lastWriterMap, orSet, register])
    fill(peer, size)
    const parts = (of: 'state' | 'visible') =>
      [...peer.machine.entries()].reduce((sum, entry) => sum + entry.type.names(entry[of]).length, 0)
    const expiry = countSteps(() => peer.advance(1000))
    expect([parts('visible'), parts('state')]).toEqual([size - 1, size])
    peer.advance(RETENTION_MS)
    const drop = countSteps(() => peer.advance(1))
    expect(parts('state')).toBe(size - 1)
    return { expiry, drop }
  }

  it('one expiry and dropping its tombstone take at most twice as many steps as among 1,000', () => {
    const [few, many] = [stepsAmong(1000), stepsAmong(50_000)]
    expect(many.expiry).toBeLessThanOrEqual(2 * few.expiry)
    expect(many.drop).toBeLessThanOrEqual(2 * few.drop)
  })
})

describe('keys that expire together', () => {
  it('are swept in several turns of the event loop', () => {
    const peer = new Peer({}, [register])
    for (let at = 0; at < 2000; at++) write(peer, `k${at}`, register, register.empty().set(1, { ttlMs: 10 }))
    peer.effects.length = 0
    peer.advance(10)
    expect(peer.notified().length).toBeLessThan(1000)
    peer.advance(10)
    expect(peer.notified()).toHaveLength(2000)
  })
})

describe('the timestamp index of a large map', () => {
  const slot = fc.oneof(fc.nat(40), fc.nat(1500))
  const change = fc.tuple(slot, fc.option(fc.nat(100), { nil: undefined }))

  it('finds the same entries as a scan, in every version', () => {
    fc.assert(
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
  it('always returns the key with the earliest time first', () => {
    const step = fc.tuple(fc.nat(30).map(String), fc.option(fc.nat(50), { nil: undefined }))
    fc.assert(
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
