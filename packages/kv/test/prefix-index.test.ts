import fc from 'fast-check'
import { expect, it } from 'vitest'
import { KvStore, register } from '../src/index.ts'
import { PrefixIndex } from '../src/replica/prefix-index.ts'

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
