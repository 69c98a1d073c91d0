// Goal: a deletion removes what was written before it, also if that has not arrived, and loses nothing else.

import { describe, expect, it } from 'vitest'
import { counter, defineKey, lastWriterMap, orSet, register } from '../src/index.ts'
import type { AnyValueType } from '../src/types/value-type.ts'
import { growOnlySet } from './grow-only-set.ts'
import { StorePeer } from './store-peer.ts'
import { Stores } from './stores.ts'

function twoStores() {
  const stores = new Stores()
  return { stores, a: stores.start('a', { types: [growOnlySet] }), b: stores.start('b', { types: [growOnlySet] }) }
}

describe('deleting a counter', () => {
  it('keeps every increment that the deleting member had not seen', async () => {
    const { stores, a, b } = twoStores()
    let removed = 0
    for (let count = 1; count <= 60; count++) {
      await a.update('k', counter, (state) => state.add(1))
      if (count % 3 === 1) await stores.send(a, b)
      if (count % 7 === 0) await stores.send(b, a)
      if (count % 5 === 0) {
        removed += b.get('k', counter)?.value ?? 0
        await b.delete('k')
      }
      await stores.system.advance(5)
    }
    await stores.exchange(a, b)
    expect([a, b].map((store) => store.get('k', counter)?.value)).toEqual([60 - removed, 60 - removed])
  })

  it('deletes the key, which is purged and stays deleted for a member that returns', async () => {
    const { stores, a, b } = twoStores()
    const away = stores.start('away')
    await a.update('k', counter, (state) => state.add(1))
    await stores.exchange(a, b, away)
    await b.delete('k')
    await stores.exchange(a, b)
    expect([a.get('k'), b.get('k'), a.keys(), a.entries()]).toEqual([undefined, undefined, [], []])
    expect(a.tombstones()).toMatchObject([{ key: 'k', deletedAt: stores.system.wallNow() }])
    await stores.system.advance(16 * 60_000)
    expect(a.tombstones()).toEqual([])
    await stores.exchange(away, a)
    expect([a.keys(), away.keys()]).toEqual([[], []])
  })
})

describe.each<[string, AnyValueType, () => unknown]>([
  ['register', register, () => register.empty().set(1)],
  ['map', lastWriterMap, () => lastWriterMap.empty().set('a', 1)],
  ['set', orSet, () => orSet.empty().add('a')],
  ['counter', counter, () => counter.empty().add(1)],
  ['custom type without writtenAfter', growOnlySet, () => ['a']],
])('a %s that is deleted before it arrives', (_name, type, value) => {
  it('is deleted when it arrives', async () => {
    const { stores, a, b } = twoStores()
    await a.mergeIn('k', type, value())
    await stores.system.advance(1)
    expect(await b.key(defineKey('k', { type })).delete()).toMatchObject({ changed: false })
    await stores.exchange(a, b)
    expect([a.keys(), b.keys()]).toEqual([[], []])
  })

  it('is deleted on its writer by the broadcast', async () => {
    const [writer, deleter] = [new StorePeer({ types: [growOnlySet] }), new StorePeer()]
    await writer.store.mergeIn('k', type, value())
    await deleter.system.advance(1)
    await deleter.store.delete('k')
    for (const { payload } of deleter.queued) await writer.receive(payload)
    expect(writer.store.keys()).toEqual([])
  })
})

it('a write that follows the deletion of an unknown key survives, even in the same millisecond', async () => {
  const { stores, a, b } = twoStores()
  await a.delete('k')
  await a.update('k', register, (state) => state.set(1))
  await stores.exchange(a, b)
  expect([a, b].map((store) => store.get('k', register)?.value)).toEqual([1, 1])
})

it('deleting a deleted key again removes a write that has not arrived', async () => {
  const { stores, a, b } = twoStores()
  await b.update('k', register, (state) => state.set(1))
  await b.delete('k')
  await stores.system.advance(5)
  await a.update('k', register, (state) => state.set(2))
  await stores.system.advance(5)
  expect(await b.delete('k')).toMatchObject({ changed: false })
  await stores.exchange(a, b)
  expect([a.get('k'), b.get('k')]).toEqual([undefined, undefined])
})

it('map.delete and register.clear remove a write that has not arrived, and report no change', async () => {
  const { stores, a, b } = twoStores()
  await a.update('map', lastWriterMap, (map) => map.set('gone', 1).set('kept', 2))
  await a.update('register', register, (state) => state.set(1))
  await stores.system.advance(1)
  const changes: unknown[] = []
  b.on('change', (change) => changes.push(change))
  const results = [
    await b.update('map', lastWriterMap, (map) => map.delete('gone')),
    await b.update('register', register, (state) => state.clear()),
  ]
  expect([results.map(({ changed }) => changed), changes, b.keys()]).toEqual([[false, false], [], []])
  await stores.exchange(a, b)
  for (const store of [a, b])
    expect([[...store.get('map', lastWriterMap)!], store.get('register', register)?.value]).toEqual([
      [['kept', 2]],
      undefined,
    ])
})
