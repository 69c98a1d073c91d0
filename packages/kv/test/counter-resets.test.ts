// Tests the three ways to reset a counter: clear(), deleting the key, and fixed windows.

import { runs } from '@hearsay/vitest-config/runs'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { decodeSnapshot, encodePair, encodeSnapshot } from '../src/replica/codec.ts'
import type { KvStore } from '../src/store/kv-store.ts'
import { asUnixMs } from '../src/types/system.ts'
import { Counter, type CounterAddOptions, counter } from '../src/values/counter.ts'
import { Stores } from './stores.ts'

const add = (store: KvStore, amount: number, options?: CounterAddOptions) =>
  store.update('k', counter, (c) => c.add(amount, options))
const clear = (store: KvStore) => store.update('k', counter, (c) => c.clear())
const values = (...stores: KvStore[]): number[] => stores.map((store) => store.get('k', counter)?.value ?? 0)

describe('clear() concurrent with add(100)', () => {
  it.each(['a', 'b', 'ab'])('results in 100 if the counter had earlier increments from members %s', async (counted) => {
    const stores = new Stores()
    const [a, b] = [stores.start('a'), stores.start('b')]
    if (counted.includes('a')) await add(a, 5)
    if (counted.includes('b')) await add(b, 7)
    await stores.exchange(a, b)
    await clear(a)
    await add(b, 100)
    await stores.exchange(a, b)
    expect(values(a, b, stores.restart(a, 'c'))).toEqual([100, 100, 100])
    // The result must persist after the tombstones are purged.
    await stores.system.advance(3_600_000)
    await add(b, 1)
    await stores.exchange(a, b)
    expect(values(a, b)).toEqual([101, 101])
    await clear(a)
    await stores.exchange(a, b)
    expect(values(a, b)).toEqual([0, 0])
  })

  it('preserves exactly the increments that no clear() observed, in any order of edits and state exchanges', async () => {
    const step = fc.record({
      does: fc.constantFrom('add', 'add', 'clear', 'hear', 'hear', 'hear'),
      who: fc.nat(2),
      from: fc.nat(2),
      amount: fc.integer({ min: -99, max: 99 }),
      skewMs: fc.nat(30),
    })
    const property = fc.property(fc.array(step, { maxLength: 50, size: 'max' }), (steps) => {
      const replicas = [0, 1, 2].map(() => ({ state: counter.empty(), seen: new Set<number>() }))
      const cleared = new Set<number>()
      const hear = (who: number, from: number): void => {
        const [to, sender] = [replicas[who]!, replicas[from]!]
        to.state = counter.merge(to.state, counter.decode(counter.encode(sender.state)), asUnixMs(1e12)).state
        for (const index of sender.seen) to.seen.add(index)
      }
      for (const [index, { does, who, from, amount, skewMs }] of steps.entries()) {
        const replica = replicas[who]!
        const edit = (change: (visible: Counter) => Counter): void => {
          const next = change(counter.dropTombstones(replica.state, undefined).state)
          replica.state = counter.replace(replica.state, next, asUnixMs(1e12 + index + skewMs), `w${who}`).state
        }
        if (does === 'hear') hear(who, from)
        else if (does === 'add') {
          edit((c) => c.add(amount))
          replica.seen.add(index)
        } else {
          edit((c) => c.clear())
          for (const seen of replica.seen) cleared.add(seen)
        }
      }
      for (const from of [0, 1, 2, 0]) for (const who of [0, 1, 2]) hear(who, from)
      const left = steps.filter(({ does }, index) => does === 'add' && !cleared.has(index))
      const sum = left.reduce((total, { amount }) => total + amount, 0)
      expect(replicas.map(({ state }) => state.value)).toEqual([sum, sum, sum])
      expect(new Set(replicas.map(({ state }) => counter.encode(state).join())).size).toBe(1)
    })
    await fc.assert(property, { numRuns: runs(1000) })
  })
})

it('kv.delete of a counter keeps the concurrent increments of old and new writers', async () => {
  const stores = new Stores()
  const [a, b, c] = [stores.start('a'), stores.start('b'), stores.start('c')]
  await add(b, 5)
  await stores.exchange(a, b, c)
  await a.delete('k')
  await stores.system.advance(10)
  await add(b, 100)
  await add(c, 1)
  await stores.exchange(a, b, c)
  expect(values(a, b, c)).toEqual([101, 101, 101])
})

describe('a counter with a fixed window', () => {
  const windowMs = 60_000

  it('expires on all members at the same time, regardless of when each one incremented it', async () => {
    const stores = new Stores()
    const { system } = stores
    const [a, b] = [stores.start('a'), stores.start('b')]
    await system.advance(windowMs - (system.wallNow() % windowMs))
    await add(a, 1, { windowMs })
    await system.advance(windowMs - 10)
    await add(a, 2, { windowMs })
    await b.mergeIn('k', counter, counter.fromJson({ add: 4, windowMs }))
    await stores.exchange(a, b)
    await system.advance(9)
    expect(values(a, b)).toEqual([7, 7])
    await system.advance(1)
    expect(values(a, b)).toEqual([0, 0])
    await add(a, 8, { windowMs })
    await stores.exchange(a, b)
    expect(values(a, b)).toEqual([8, 8])
  })

  it('also expires increments that were concurrent with clear()', async () => {
    const stores = new Stores()
    const [a, b] = [stores.start('a'), stores.start('b')]
    await add(b, 5, { windowMs })
    await stores.exchange(a, b)
    await clear(a)
    await add(b, 100, { windowMs })
    await stores.exchange(a, b)
    expect(values(a, b)).toEqual([100, 100])
    await stores.system.advance(windowMs)
    expect(values(a, b)).toEqual([0, 0])
  })

  it('is rejected if combined with ttlMs, or if its length is invalid', () => {
    expect(() => counter.empty().add(1, { windowMs, ttlMs: 5 })).toThrow('mutually exclusive')
    expect(() => counter.empty().add(1, { windowMs: 0 })).toThrow('windowMs: must be at least 1 millisecond')
    expect(() => counter.fromJson({ add: 1, windowMs, ttlMs: 5 })).toThrow('$.windowMs')
  })
})

it('the encoded size of a counter grows with each process, and shrinks when one member clears it and adds the total back', async () => {
  const stores = new Stores()
  let store = stores.start('first')
  for (let start = 0; start < 100; start++) {
    store = stores.restart(store, `api-0/${String(start).padStart(36, '0')}`)
    await add(store, 1)
  }
  expect(store.entry('k')!.sizeBytes / 100).toBeCloseTo(60, -1)
  const other = stores.restart(store, 'other')
  await add(other, 1)
  await stores.exchange(store, other)
  await store.update('k', counter, (c) => c.clear().add(c.value))
  await add(other, 1000)
  await stores.exchange(store, other)
  await stores.system.advance(3_600_000)
  await add(store, 1)
  expect(values(store)).toEqual([1102])
  expect(store.entry('k')!.sizeBytes).toBeLessThan(200)
})

describe('a counter that is compacted repeatedly while a writer is cut off', () => {
  const compact = (store: KvStore) => store.update('k', counter, (c) => c.clear().add(c.value))
  const PURGED_MS = 400_000

  /** `a` compacts the 1 of `b`, and then receives its 10. */
  async function compactedOnce(lateAmount = 10) {
    const stores = new Stores()
    const [a, b] = [stores.start('a'), stores.start('b')]
    await add(b, 1)
    await stores.exchange(a, b)
    await compact(a)
    await add(b, lateAmount)
    await stores.send(b, a)
    return { stores, a, b }
  }

  it.each([0, PURGED_MS])('keeps all increments if the outage ends %i ms after the second compaction', async (ms) => {
    const { stores, a, b } = await compactedOnce()
    await add(b, 100)
    await stores.system.advance(PURGED_MS)
    await compact(a)
    await add(b, 1000)
    await stores.system.advance(ms)
    await stores.send(b, a)
    expect(values(a)).toEqual([1111])
    await stores.send(a, b)
    expect(values(a, b)).toEqual([1111, 1111])
  })

  it.each([0, PURGED_MS])('keeps the increments of a writer that saw only the first one (%i ms)', async (ms) => {
    const { stores, a, b } = await compactedOnce(-10)
    await add(b, 100)
    await stores.send(a, b)
    await stores.system.advance(PURGED_MS)
    await compact(a)
    await stores.system.advance(ms)
    await stores.exchange(a, b)
    expect(values(a, b)).toEqual([91, 91])
  })

  it('keeps all increments if an earlier release has purged the totals of the first compaction', async () => {
    const { stores, a, b } = await compactedOnce(-10)
    await stores.system.advance(PURGED_MS)
    const { pairs, takenAt } = decodeSnapshot(a.snapshot())
    const value = counter.encode(a.get('k', counter)!)
    const purged = pairs.map((pair) => encodePair(pair.key === 'k' ? { ...pair, value } : pair))
    const upgraded = stores.start('a2')
    upgraded.restore(encodeSnapshot(purged, takenAt))
    await compact(upgraded)
    await add(b, 1000)
    await stores.system.advance(PURGED_MS)
    await stores.exchange(upgraded, b)
    expect(values(upgraded, b)).toEqual([991, 991])
  })
})

it('a writer does not count an increment twice if the change that preserves it overtakes the clear()', () => {
  const now = asUnixMs(1e12)
  const first = counter.merge(counter.empty(), counter.empty().add(1), now, 'b').state
  const cleared = counter.replace(first, first.clear(), now, 'a').state
  const second = counter.merge(first, first.add(10), now, 'b').state
  const reset = counter.merge(cleared, second, now).state
  const preserved = new Map([...reset.counts].filter(([name]) => /^~(reached|kept)/.test(name)))
  expect(counter.merge(second, new Counter(preserved), now).state.value).toBe(10)
})
