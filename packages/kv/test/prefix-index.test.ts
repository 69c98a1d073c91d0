import fc from 'fast-check'
import { expect, it } from 'vitest'
import { asUnixMs, KvStore, register } from '../src/index.ts'
import { EntryTable } from '../src/replica/entries.ts'
import { Entry } from '../src/replica/entry.ts'
import { PrefixIndex } from '../src/replica/prefix-index.ts'
import { StoreClock } from '../src/replica/store-clock.ts'

it('the prefix index finds the same keys, sorted, as a scan of a Set', () => {
  const prefixes = ['', 'a', 'a/', 'a/1', 'a/12', 'b', 'b/999', 'c', '\uffff']
  const range = fc.record({ folder: fc.constantFrom('a/', 'b/', 'a', '\uffff'), from: fc.nat(900), count: fc.nat(700) })
  fc.assert(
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

it('the prefix index returns the keys after a given one, up to a limit', () => {
  const keys = Array.from({ length: 900 }, (_, at) => `${'abc'[at % 3]}/${at}`)
  const index = new PrefixIndex()
  for (const key of keys) index.add(key)
  const after = fc.constantFrom('', 'a', 'b/', 'd', ...keys)
  fc.assert(
    fc.property(fc.constantFrom('', 'b/', 'b/1'), after, fc.nat(400), (prefix, last, limit) => {
      const expected = keys.filter((key) => key.startsWith(prefix) && key > last).sort()
      expect(index.find(prefix, last, limit)).toEqual(expected.slice(0, limit))
    }),
  )
})

it('an index that is built in steps follows the keys that are created and removed meanwhile', () => {
  const step = fc.tuple(fc.constantFrom('set', 'remove', 'index'), fc.constantFrom(...'abcdefgh'))
  fc.assert(
    fc.property(fc.array(step, { maxLength: 60, size: 'max' }), (steps) => {
      const table = new EntryTable(0, () => 0, new StoreClock())
      const time = asUnixMs(0)
      for (const [action, key] of steps) {
        const fields = { key, type: register, state: register.empty(), version: 1, deleted: false }
        if (action === 'set')
          table.set(new Entry({ ...fields, deletedAt: time, updatedAt: time }), undefined, 0, 0, time)
        else if (action === 'index') table.indexKeys(1)
        else if (table.byKey.has(key)) table.remove(key)
      }
      expect(table.keysWith('')).toEqual([...table.byKey.keys()].sort())
    }),
  )
})
