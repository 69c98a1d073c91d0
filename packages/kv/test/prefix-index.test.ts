import * as fc from 'fast-check'
import { expect, it, vi } from 'vitest'
import { asUnixMs, KvStore, register } from '../src/index.ts'
import { EntryTable } from '../src/replica/entries.ts'
import { Entry } from '../src/replica/entry.ts'
import { KeyIndex } from '../src/replica/key-index.ts'
import { PrefixIndex } from '../src/replica/prefix-index.ts'
import { StoreClock } from '../src/replica/store-clock.ts'

it('the prefix index finds the same keys, sorted, as a scan of a Set', async () => {
  const prefixes = ['', 'a', 'a/', 'a/1', 'a/12', 'b', 'b/999', 'c', '\uffff']
  const range = fc.record({ folder: fc.constantFrom('a/', 'b/', 'a', '\uffff'), from: fc.nat(900), count: fc.nat(700) })
  await fc.assert(
    fc.property(fc.array(fc.tuple(fc.boolean(), range), { maxLength: 8 }), (steps) => {
      const index = new PrefixIndex()
      const model = new Set<string>()
      for (const [isRemoval, { folder, from, count }] of steps) {
        for (let at = from; at < from + count; at++) {
          const key = folder + at
          if (isRemoval && model.delete(key)) index.delete(key)
          if (!isRemoval && !model.has(key)) index.add(key)
          if (!isRemoval) model.add(key)
        }
      }
      for (const prefix of prefixes)
        expect(index.find(prefix).join()).toBe(
          [...model]
            .filter((key) => key.startsWith(prefix))
            .sort()
            .join(),
        )
    }),
  )
})

it('ringKeys() keeps hash rings, partition rings and other values apart', async () => {
  const types = ['ringDesc', 'partitionRingDesc', 'other'].map((codecId) => ({ ...register, codecId }))
  const store = new KvStore({ types })
  for (const type of types) await store.update(`key of ${type.codecId}`, type, (state) => state.set(1))
  expect([store.ringKeys(), store.ringKeys('partitionRingDesc')]).toEqual([
    ['key of ringDesc'],
    ['key of partitionRingDesc'],
  ])
  store.close()
})

it('keys(prefix) lists the keys from before and after its first call, sorted', async () => {
  const store = new KvStore()
  const write = (key: string) => store.update(key, register, (state) => state.set(1))
  for (const key of ['a/3', 'b/1', 'a/2']) await write(key)
  expect(store.keys('a/')).toEqual(['a/2', 'a/3'])
  await write('a/1')
  expect(store.keys('a/')).toEqual(['a/1', 'a/2', 'a/3'])
  store.close()
})

it('the prefix index returns the keys after a given one, up to a limit', async () => {
  const keys = Array.from({ length: 900 }, (_, at) => `${'abc'[at % 3]}/${at}`)
  const index = new PrefixIndex()
  for (const key of keys) index.add(key)
  const after = fc.constantFrom('', 'a', 'b/', 'd', ...keys)
  await fc.assert(
    fc.property(fc.constantFrom('', 'b/', 'b/1'), after, fc.nat(400), (prefix, last, limit) => {
      const expected = keys.filter((key) => key.startsWith(prefix) && key > last).sort()
      expect(index.find(prefix, last, limit)).toEqual(expected.slice(0, limit))
    }),
  )
})

it('an index that is built in steps follows the keys that are created, deleted and removed meanwhile', async () => {
  const store = new KvStore()
  await store.update('key', register, (state) => state.set(1))
  const value = store.get('key')
  store.close()
  const step = fc.tuple(fc.constantFrom('set', 'delete', 'remove', 'index'), fc.constantFrom(...'abcdefgh'))
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 60, size: 'max' }), (steps) => {
      const table = new EntryTable(0, () => 0, new StoreClock())
      const time = asUnixMs(0)
      for (const [action, key] of steps) {
        const fields = { key, type: register, state: value, version: 1, deleted: action === 'delete' }
        if (action === 'set' || action === 'delete')
          table.set(new Entry({ ...fields, deletedAt: time, updatedAt: time }), undefined, 0, 0, time)
        else if (action === 'index') for (const index of [table.storedKeys, table.listedKeys]) index.build(1)
        else if (table.byKey.has(key)) table.remove(key)
      }
      const stored = [...table.byKey.keys()].sort()
      expect(table.storedKeys.find('')).toEqual(stored)
      expect(table.listedKeys.find('')).toEqual(stored.filter((key) => !table.byKey.get(key)!.deleted))
    }),
  )
})

it('the first search with few matches indexes a part of a large store, and later ones complete the index', () => {
  const keys = Array.from({ length: 50_000 }, (_, at) => `key-${at}`)
  let visitedCount = 0
  const index = new KeyIndex(new Map(keys.map((key) => [key, { key } as Entry])), ({ key }) => {
    visitedCount++
    return !key.endsWith('7')
  })
  const expected = (prefix: string) => keys.filter((key) => key.startsWith(prefix) && !key.endsWith('7')).sort()
  expect(index.find('key-199')).toEqual(expected('key-199'))
  expect(visitedCount).toBeLessThan(keys.length / 2)
  for (let search = 0; search < 3; search++) expect(index.find('key-199')).toEqual(expected('key-199'))
  expect(index.build(0)).toBe(true)
  expect(index.find('')).toEqual(expected(''))
})

it('keys() reads no entries, and entries() no deleted ones', async () => {
  const store = new KvStore()
  for (let at = 0; at < 100; at++) await store.update(`key-${at}`, register, (state) => state.set(1))
  for (let at = 1; at < 100; at++) await store.delete(`key-${at}`)
  const reads = vi.spyOn(Entry.prototype, 'at')
  expect(store.keys()).toEqual(['key-0'])
  expect(reads).not.toHaveBeenCalled()
  expect(store.entries()).toHaveLength(1)
  expect(reads).toHaveBeenCalledTimes(1)
  reads.mockRestore()
  store.close()
})
