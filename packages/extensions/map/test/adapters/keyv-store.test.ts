import { createCache } from 'cache-manager'
import Keyv, { type KeyvBridgeStore } from 'keyv'
import Keyv5 from 'keyv-5'
import { afterEach, expect, expectTypeOf, it, vi } from 'vitest'
import { keyvStore } from '../../src/index.ts'
import { loneMap, ODD_KEYS } from './lone-map.ts'

const map = await loneMap()
afterEach(() => void vi.restoreAllMocks())

it('has the type of a store that Keyv wraps', () => {
  expectTypeOf(keyvStore(map)).toExtend<KeyvBridgeStore>()
})

it.for([
  ['Keyv 6', Keyv],
  ['Keyv 5', Keyv5 as unknown as typeof Keyv],
] as const)('gives the map the TTL of %s, so that a key that nobody reads is removed', async ([, Version]) => {
  const set = vi.spyOn(map, 'set')
  const keyv = new Version({ store: keyvStore(map) })
  await keyv.set('lasting', 1)
  await keyv.set('single', 1, 3_600_000)
  await keyv.setMany([{ key: 'among many', value: 1, ttl: 7_200_000 }])
  const hours = set.mock.calls.map(([, , options]) => options?.ttlMs && Math.round(options.ttlMs / 3_600_000))
  expect(hours).toEqual([undefined, 1, 2])
})

it('keeps apart the namespaces of instances that share one store', async () => {
  const store = keyvStore(map)
  const [users, pages] = [new Keyv({ store, namespace: 'users' }), new Keyv({ store, namespace: 'pages' })]
  await users.set('key', 'user')
  await pages.set('key', 'page')
  expect(await Array.fromAsync(users.iterator())).toEqual([['key', 'user']])
  await users.clear()
  expect([await users.get('key'), await pages.get('key')]).toEqual([undefined, 'page'])
})

it('clears a namespace of Keyv 5 that has more keys than one batch', async () => {
  const [users, pages] = ['users', 'pages'].map((namespace) => new Keyv5({ store: keyvStore(map), namespace }))
  await pages!.set('key', 'page')
  await Promise.all(Array.from({ length: 150 }, (_, at) => users!.set(`${at}`, at)))
  await users!.clear()
  expect(await Array.fromAsync(map.entries(), ([key]) => key)).toEqual(['pages:key'])
})

it.for([undefined, 'pages'])('stores, lists and clears keys that a map refuses, in namespace %s', async (namespace) => {
  const keyv = new Keyv({ store: keyvStore(map), ...(namespace && { namespace }) })
  for (const [at, key] of ODD_KEYS.entries()) await keyv.set(key, at)
  expect(await keyv.getMany(ODD_KEYS)).toEqual([...ODD_KEYS.keys()])
  expect(new Map(await Array.fromAsync(keyv.iterator()))).toEqual(new Map(ODD_KEYS.map((key, at) => [key, at])))
  await keyv.clear()
  expect(await Array.fromAsync(map.entries())).toEqual([])
})

it('stores plain data without serialization', async () => {
  const keyv = new Keyv({ store: keyvStore(map), serialization: false })
  await keyv.set('key', { since: new Date(0) })
  expect(await keyv.get('key')).toEqual({ since: new Date(0) })
})

it('serves cache-manager', async () => {
  const cache = createCache({ stores: [new Keyv({ store: keyvStore(map) })], ttl: 3_600_000 })
  const load = vi.fn(() => ({ name: 'page' }))
  expect([await cache.wrap('/', load), await cache.wrap('/', load)]).toEqual([{ name: 'page' }, { name: 'page' }])
  expect(load).toHaveBeenCalledOnce()
  expect(await Array.fromAsync(map.entries(), ([key]) => key)).toEqual(['/'])
  await cache.del('/')
  expect(await cache.get('/')).toBeUndefined()
})

it('rejects a map that was not awaited', () => {
  expect(() => keyvStore(Promise.resolve(map) as never)).toThrow(/keyvStore: .* await replicatedMap/)
})

it('refuses to clear a namespace of Keyv 5 whose keys it cannot tell', async () => {
  const shared = keyvStore(map)
  const [users, posts] = ['users', 'posts'].map((namespace) => new Keyv5({ store: shared, namespace }))
  await users!.set('key', 1)
  await posts!.set('key', 1)
  await expect(shared.clear()).rejects.toMatchObject({ code: 'CONFIG_INVALID' })
  expect(await posts!.get('key')).toBe(1)
  const unprefixed = keyvStore(map)
  await new Keyv5({ store: unprefixed, useKeyPrefix: false }).set('key', 1)
  await expect(unprefixed.clear()).rejects.toMatchObject({ code: 'CONFIG_INVALID' })
})

it('clears the namespace that Keyv 5 was given after its creation', async () => {
  const keyv = new Keyv5({ store: keyvStore(map) })
  keyv.namespace = 'renamed'
  await keyv.set('key', 1)
  await keyv.clear()
  expect(await keyv.get('key')).toBeUndefined()
})
