// Tests defined keys on one store. The tests with schema libraries are in `apps/node`.
import { deepStrictEqual } from 'node:assert'
import { expect, it } from 'vitest'
import { counter, defineKey, KvStore, lastWriterMap } from '../src/index.ts'
import { StorePeer } from './store-peer.ts'
import { Stores } from './stores.ts'

const quietStore = (): KvStore => new KvStore({ logger: false })

it('a pending watch of a defined key ends on return, abort and close', async () => {
  const store = quietStore()
  const key = store.key(defineKey<number>('n'))
  const abort = new AbortController()
  const watches = [key.watch(), key.watch({ signal: abort.signal }), key.watch()]
  for (const watch of watches) await watch.next()
  const pending = watches.map((watch) => watch.next())
  await watches[0]!.return!()
  abort.abort()
  expect(await Promise.all(pending.slice(0, 2))).toMatchObject([{ done: true }, { done: true }])
  expect(store.metrics().watchers).toBe(1)
  store.close()
  expect(await pending[2]).toMatchObject({ done: true })
})

it('concurrent updates of a defined key each resolve with the value that they wrote', async () => {
  await using store = quietStore()
  const key = store.key(defineKey<number>('n'))
  const results = await Promise.all(Array.from({ length: 200 }, () => key.update((n = 0) => n + 1)))
  expect(results.map(({ value }) => value)).toEqual(Array.from({ length: 200 }, (_, index) => index + 1))
  expect((await key.update(async (n = 0) => -n)).value).toBe(-200)
})

it('a defined key expires when set or update wrote it with ttlMs', async () => {
  const { store, system } = new StorePeer()
  const session = defineKey<string>('session')
  await store.key(session.for('a')).set('x', { ttlMs: 1 })
  await store.key(session.for('b')).update(() => 'x', { ttlMs: 1 })
  await store.key(session.for('c')).set('x')
  await system.advance(1000)
  expect(store.keys()).toEqual(['session/c'])
})

it('a key defined with a custom value type registers that type with the store', async () => {
  await using store = quietStore()
  const own = store.key(defineKey('own', { type: { ...counter, codecId: 'test.counter' } }))
  expect((await own.update((count) => count.add(1))).value.value).toBe(1)
})

it('the result of kv.update exposes the merged value without affecting deep equality', async () => {
  await using store = quietStore()
  const numbers = lastWriterMap<number>()
  await store.update('m', numbers, (map) => map.set('a', 1).set('b', 2))
  const result = await store.update('m', numbers, (map) => map.delete('a').set('c', 3))
  await store.update('m', numbers, (map) => map.set('later', 4))
  expect(Object.fromEntries(result.value)).toEqual({ b: 2, c: 3 })
  const unchanged = await store.update('absent', numbers, (map) => map)
  expect([...unchanged.value]).toEqual([])
  deepStrictEqual(unchanged, { changed: false, version: 0, attempts: 1, change: undefined })
})

it('a default is read and updated, but never stored', async () => {
  const store = new Stores().start('a')
  const key = store.key(defineKey('limit', { default: 10 }).for('ann'))
  const { value } = await key.update((limit) => limit)
  expect([value, key.get() + 1, (await key.watch().next()).value, store.keys()]).toEqual([10, 11, 10, []])
  await key.update((limit) => limit + 5)
  expect(key.get()).toBe(15)
  await key.delete()
  expect(key.get()).toBe(10)
})

it('a default that fails the schema is rejected when its key is defined', () => {
  const value = {
    '~standard': { version: 1, vendor: 'test', validate: () => ({ issues: [{ message: 'no' }] }) },
  } as const
  expect(() => defineKey('k', { value, default: 1 } as never)).toThrow('the default does not match the schema')
})
