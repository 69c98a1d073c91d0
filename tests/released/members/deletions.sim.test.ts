// Goal: released members converge with today's on deletions, and on a key that was created with two types.

import { RELEASE } from '@hearsay/test-kit/releases.ts'
import { expect, it } from 'vitest'
import { MixedCluster } from '../mixed-cluster.ts'

async function started() {
  const cluster = new MixedCluster()
  const stores = [
    (await cluster.start('current', 'today')).kv,
    (await cluster.start('old', RELEASE)).kv,
    (await cluster.start('other', RELEASE)).kv,
  ] as const
  await cluster.wait(5000)
  /** Stores the JSON form of an edit, with the member's own copy of the type. */
  const write = (at: 0 | 1 | 2, key: string, codec: string, json: unknown) => {
    const type = stores[at].type(`hearsay.${codec}`)!
    return stores[at].mergeIn(key, type, type.fromJson(json))
  }
  const read = (key: string) => stores.map((store) => JSON.stringify(store.get(key)))
  return { cluster, stores, write, read }
}

it.each([0, 1] as const)('a map of member %i wins over a concurrent register, and then nothing changes', async (at) => {
  const { cluster, stores, write, read } = await started()
  const writes = [
    write(at, 'k', 'lastWriterMap', { entries: { a: { value: 1 } } }),
    write(at ? 0 : 1, 'k', 'register', { value: 2 }),
  ]
  await cluster.finish(Promise.all(writes))
  await cluster.wait(60_000)
  expect(read('k')).toEqual(Array(3).fill('{"a":1}'))
  const activity = () => stores.map((store) => [store.entry('k')!.version, store.metrics().repairedPairs])
  const before = activity()
  await cluster.wait(3 * 60_000)
  expect(activity()).toEqual(before)
})

it('a deleted counter keeps the concurrent increment of a released member', async () => {
  const { cluster, stores, write, read } = await started()
  await cluster.finish(write(1, 'k', 'counter', { add: 5 }))
  await cluster.wait(1000)
  await cluster.finish(Promise.all([stores[0].delete('k'), write(1, 'k', 'counter', { add: 2 })]))
  await cluster.wait(1000)
  expect(read('k')).toEqual(['2', '2', '2'])
  await cluster.finish(stores[0].delete('k'))
  await cluster.wait(1000)
  expect(read('k')).toEqual([undefined, undefined, undefined])
})

it('released members apply the deletion of a key that had not arrived', async () => {
  const { cluster, stores, write, read } = await started()
  await cluster.finish(Promise.all([write(1, 'k', 'orSet', { elements: { a: {} } }), stores[0].delete('k')]))
  expect(await cluster.finish(stores[0].whenPropagated('k'))).toMatchObject({ unproven: [] })
  await cluster.wait(1000)
  expect(read('k')).toEqual([undefined, undefined, undefined])
})

it('released members confirm a removal from a large map', async () => {
  const { cluster, stores, write, read } = await started()
  const entries = Object.fromEntries(Array.from({ length: 600 }, (_, at) => [at, { value: at }]))
  await cluster.finish(write(1, 'k', 'lastWriterMap', { entries }))
  await cluster.wait(1000)
  await cluster.finish(write(0, 'k', 'lastWriterMap', { entries: { 7: { deleted: true } } }))
  expect(await cluster.finish(stores[0].whenPropagated('k'))).toEqual({ proven: ['old', 'other'], unproven: [] })
  expect(read('k').map((json) => Object.keys(JSON.parse(json)).length)).toEqual([599, 599, 599])
})
