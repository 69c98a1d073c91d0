// Goal: converged stores list their contents in one order, whatever the order of arrival.

import { expect, it } from 'vitest'
import { counter, lastWriterMap, orSet } from '../src/index.ts'
import { Stores } from './stores.ts'

it('converged stores iterate and serialize keys, maps, sets and counters alike', async () => {
  const stores = new Stores()
  const all = ['c', 'a', 'b'].map((name) => [name, stores.start(name)] as const)
  const elements = { a: [300, 'b', { x: 1, y: 2 }], b: [-1, 'a', { y: 2, x: 1 }], c: [2.5, '\u0000', 'B'] }
  for (const [name, store] of all) {
    await store.update(name, counter, (state) => state.add(1))
    await store.update('count', counter, (state) => state.add(1))
    await store.update('map', lastWriterMap, (map) => map.set(name, 1))
    for (const element of elements[name as 'a']) await store.update('set', orSet, (set) => set.add(element))
  }
  await stores.exchange(...all.map(([, store]) => store))
  const forms = all.map(([, store]) => {
    expect(store.keys()).toEqual(['a', 'b', 'c', 'count', 'map', 'set'])
    expect(store.entries().map(({ key }) => key)).toEqual(store.keys())
    expect(JSON.stringify(store.get('map'))).toBe('{"a":1,"b":1,"c":1}')
    expect([...store.get('set', orSet)!]).toEqual([-1, 2.5, 300, '\u0000', { x: 1, y: 2 }, 'B', 'a', 'b'])
    const entries = ['count', 'map', 'set'].map((key) => store.entry(key)!)
    return JSON.stringify([store.get('set'), entries.map(({ type, state }) => type.toJson(state))])
  })
  expect(new Set(forms).size).toBe(1)
})

it('a large map stays sorted while it changes, and so does an iterator of an earlier version', async () => {
  const store = new Stores().start('a')
  const names = Array.from({ length: 200 }, (_, at) => `name ${(at * 73) % 200}`)
  const namesOf = (entries: Iterable<[string, unknown]>) => Array.from(entries, ([name]) => name)
  const add = async (added: string[]) =>
    (await store.update('k', lastWriterMap, (map) => added.reduce((next, name) => next.set(name, 1), map))).value
  const earlier = (await add(names.slice(0, 100))).entries()
  earlier.next()
  expect(namesOf(await add(names.slice(100)))).toEqual(names.toSorted())
  expect(namesOf(earlier)).toEqual(names.slice(0, 100).sort().slice(1))
})
