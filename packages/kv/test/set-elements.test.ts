// Tests the identity of set elements, and how much per-writer metadata an element retains.
import { describe, expect, it } from 'vitest'
import type { KvStore } from '../src/store/kv-store.ts'
import type { WriteOptions } from '../src/values/common.ts'
import type { PlainValue } from '../src/values/msgpack.ts'
import { orSet } from '../src/values/or-set.ts'
import { Stores } from './stores.ts'

const add = (store: KvStore, value: PlainValue, options?: WriteOptions) =>
  store.update('k', orSet, (set) => set.add(value, options))
const elements = (store: KvStore): PlainValue[] => [...(store.get('k', orSet) ?? [])]

describe('a set element', () => {
  it.each<[PlainValue, PlainValue]>([
    [
      { host: 'h', port: 1 },
      { port: 1, host: 'h' },
    ],
    [[{ b: { y: 1, x: 2 }, a: 1 }], [{ a: 1, b: { x: 2, y: 1 }, c: undefined }]],
    [5, 5n],
  ])('is found by any value that decodes to an equal one: %o', (one, other) => {
    const set = orSet.empty().add(one)
    expect([set.has(other), set.add(other).size, set.delete(other).size]).toEqual([true, 1, 0])
  })

  it('keeps the order of its properties', async () => {
    const stores = new Stores()
    const a = stores.start('a')
    await add(a, { port: 1, host: 'h' })
    await add(a, { host: 'h', port: 1 })
    expect(JSON.stringify(elements(stores.restart(a, 'b')))).toBe('[{"port":1,"host":"h"}]')
  })

  it('stays one element when members add it concurrently with different property orders, including in JSON', async () => {
    const stores = new Stores()
    const [a, b] = [stores.start('a'), stores.start('b')]
    await add(a, { host: 'h', port: 1 })
    await add(b, { port: 1, host: 'h' })
    await stores.exchange(a, b)
    const set = a.get('k', orSet)!
    expect([set.size, elements(b).length]).toEqual([1, 1])
    expect(orSet.encode(orSet.fromJson(orSet.toJson(set)))).toEqual(orSet.encode(set))
    await a.update('k', orSet, (state) => state.delete({ host: 'h', port: 1 }))
    await stores.exchange(a, b)
    expect(elements(b)).toEqual([])
  })
})

describe('adding an element again', () => {
  it('does not grow the set with each process', async () => {
    const stores = new Stores()
    let store = stores.start('first')
    for (let start = 0; start < 100; start++) {
      await stores.system.advance(3_600_000)
      store = stores.restart(store, `api-0/${String(start).padStart(36, '0')}`)
      await add(store, 'eu')
    }
    expect(elements(store)).toEqual(['eu'])
    expect(store.entry('k')!.sizeBytes).toBeLessThan(200)
  })

  it('does not shorten a longer TTL set by another member', async () => {
    const stores = new Stores()
    const [a, b] = [stores.start('a'), stores.start('b')]
    await add(a, 'eu')
    await stores.exchange(a, b)
    await add(b, 'eu', { ttlMs: 1000 })
    await stores.exchange(a, b)
    await stores.system.advance(2000)
    expect([elements(a), elements(b)]).toEqual([['eu'], ['eu']])
  })

  it("keeps the element when two members replace each other's additions", async () => {
    const stores = new Stores()
    const [a, b] = [stores.start('a'), stores.start('b')]
    for (let round = 0; round < 3; round++) {
      await add(a, 'eu')
      await add(b, 'eu')
      await stores.exchange(a, b)
      expect([elements(a), elements(b)]).toEqual([['eu'], ['eu']])
    }
  })
})
