// Goal: every replica of a ring with `handover` catches up by itself, and receives only what it lacks. Method: whole
// nodes on virtual time. No test reads a key before it looks into the replica's own data.
import { upTo } from '@hearsay/test-kit/simulation/cluster.ts'
import {
  type Item,
  put,
  ReplicatedStore,
  type Store,
  type StoreOptions,
} from '@hearsay/test-kit/simulation/replicated-store.ts'
import { expect, it } from 'vitest'

const THREE = ['a', 'b', 'c']

async function filled(options?: (name: string) => StoreOptions, names = THREE, count = 200) {
  const cluster = await ReplicatedStore.create()
  const stores = (await cluster.add(names, options)) as [Store, Store, Store]
  await cluster.fill(count)
  const isReplica = (key: string, name: string) =>
    cluster.ring
      .view()
      .preferred(key)
      .some(({ id }) => id === name)
  const lackedBy = ({ name, data }: Store) =>
    [...cluster.ledger].filter(([key, version]) => isReplica(key, name) && data.get(key)?.version !== version).length
  const write = (total: number) =>
    cluster.finish(Promise.all(upTo(total).map((at) => cluster.write(`key-${at * 7919}`))))
  return { cluster, stores, lackedBy, write }
}

function failWrites({ node, stopPuts }: Store): void {
  stopPuts()
  node.rpc(put).handle(() => Promise.reject(new Error('the database is locked')))
}

it('a kept instance repairs itself after a restart, and receives only the items that differ', async () => {
  const { cluster, stores, lackedBy } = await filled(() => ({ keepOnLeave: true }), THREE, 5000)
  const { data } = stores[0]
  // After a full stop, no caller and no other instance knows of its absence.
  await cluster.finish(Promise.all(stores.map(({ node }) => node.leave())))
  for (const key of [...data.keys()].slice(0, 20)) data.delete(key)
  const restarted = await cluster.add(THREE, (name) => ({ keepOnLeave: true, data: stores[THREE.indexOf(name)]!.data }))
  expect((await cluster.finish(cluster.ring.moveStatus()))?.behind).toContain('a')
  await cluster.wait(10_000)
  expect(lackedBy(restarted[0]!)).toBe(0)
  expect(restarted.map(({ ring }) => ring.moveMetrics()!.itemsReceived)).toEqual([20, 0, 0])
  expect((await cluster.finish(cluster.ring.moveStatus()))?.behind).toEqual([])
})

it('a caller tells a replica of the writes that it has failed', async () => {
  const { cluster, stores, lackedBy, write } = await filled()
  failWrites(stores[0])
  await write(10)
  await cluster.wait(100)
  expect([lackedBy(stores[0]), (await cluster.finish(cluster.ring.moveStatus()))?.behind]).toEqual([10, ['a']])
  await cluster.wait(10_000)
  expect(lackedBy(stores[0])).toBe(0)
})

it('a caller that leaves at once still tells the replica', async () => {
  const { cluster, stores, lackedBy, write } = await filled()
  failWrites(stores[0])
  await write(10)
  await cluster.wait(20)
  await cluster.finish(cluster.gateway.node.leave())
  cluster.gateway = stores[1]
  await cluster.wait(10_000)
  expect(lackedBy(stores[0])).toBe(0)
})

it('a repair whose `write` hangs is reported, and repeated', async () => {
  const data = new Map<string, Item>()
  let mustHang = false
  const write = (items: Item[]) =>
    mustHang ? new Promise(() => (mustHang = false)) : items.map((item) => data.set(item.key, item))
  const scene = await filled((name) => (name === 'a' ? { data, hooks: { write } } : {}))
  const [a] = scene.stores
  failWrites(a)
  mustHang = true
  await scene.write(10)
  await scene.cluster.wait(160_000)
  expect([scene.lackedBy(a), a.warnings]).toEqual([0, expect.arrayContaining(['HEARSAY_RING_MOVE_FAILED'])])
})

it('an instance repairs itself after an absence, although the callers have ended', async () => {
  const { cluster, stores, lackedBy, write } = await filled()
  stores[0].process.pause(30_000)
  await cluster.wait(15_000)
  await write(10)
  cluster.gateway.process.crash()
  cluster.gateway = stores[1]
  await cluster.wait(40_000)
  expect(lackedBy(stores[0])).toBe(0)
})

it('a write that nobody has reported is repaired within a day', async () => {
  const { cluster, stores, lackedBy } = await filled()
  stores[0].data.delete('key-0')
  // The timers of a paused process are due when it resumes, which saves simulating the day.
  for (const { process } of [...stores, cluster.gateway]) process.pause(86_400_000)
  await cluster.wait(86_400_000 + 30_000)
  expect(lackedBy(stores[0])).toBe(0)
})

it.each([
  ['the successor of a replica that has been told of its misses gets those writes', 2500],
  ['the successor of a replica that has not been told of its misses gets those writes', 0],
])('%s', async (_, delayMs) => {
  const { cluster, stores, lackedBy, write } = await filled(undefined, [...THREE, 'd'])
  failWrites(stores[0])
  await write(200)
  await cluster.wait(delayMs)
  await cluster.finish(stores[0].node.leave())
  await cluster.wait(20_000)
  expect(stores.slice(1).map(lackedBy)).toEqual([0, 0, 0])
})

it('a join that is repeated receives only what the first attempt has not written', async () => {
  const { cluster, lackedBy } = await filled(undefined, THREE, 3000)
  const data = new Map<string, Item>()
  let isFailing = true
  const write = (items: Item[]) => {
    if (isFailing && data.size > 1000) throw new Error('disk full')
    for (const item of items) data.set(item.key, item)
  }
  const d = await cluster.finish(
    cluster.open('d', { data, keepOnLeave: false, hooks: { write }, node: { dataDir: '/data' } }),
  )
  await expect(cluster.finish(d.join())).rejects.toMatchObject({ code: 'MOVE_FAILED' })
  isFailing = false
  await cluster.finish(d.join())
  expect(lackedBy(d)).toBe(0)
  expect(d.ring.moveMetrics()!.itemsReceived).toBeLessThan(1.1 * data.size)
})
