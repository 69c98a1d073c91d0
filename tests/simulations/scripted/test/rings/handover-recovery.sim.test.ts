// Goal: a ring with `handover` keeps its data when its seeds restart, and its moves get past slow and broken instances.
// Method: whole nodes on virtual time, with a ledger outside them.

import { get, type Item, put, ReplicatedStore, type Store } from '@hearsay/test-kit/simulation/replicated-store.ts'
import { describe, expect, it } from 'vitest'

const FOUR = ['a', 'b', 'c', 'd']

async function filled(names: readonly string[], options?: Parameters<ReplicatedStore['add']>[1], count?: number) {
  const cluster = await ReplicatedStore.create()
  const stores = (await cluster.add(names, options)) as [Store, Store, Store, Store]
  await cluster.fill(count)
  const sleep = (ms: number) => new Promise<void>((resolve) => cluster.world.schedule(ms, resolve))
  /** Returns the outcomes of reading every key through an instance's own member. */
  async function readThrough({ ring }: Store): Promise<Set<string>> {
    const reads = [...cluster.ledger].map(([key, version]) =>
      ring
        .rpc(get)
        .quorum(key, key, { op: 'read' })
        .then(
          (versions) => (versions.includes(version) ? 'fresh' : 'stale'),
          () => 'rejected',
        ),
    )
    return new Set(await cluster.finish(Promise.all(reads)))
  }
  const seededBy = (...seeds: string[]) => ({ join: seeds.map((seed) => cluster.hosts.named(seed).address) })
  return { cluster, stores, sleep, readThrough, seededBy }
}

describe('new instances that know only each other', () => {
  it.each(['restarted', 'rebooted', 'a wrong clock'])('found no second ring if they are seeds: %s', async (how) => {
    const { cluster, stores, readThrough, seededBy } = await filled(FOUR)
    const node = seededBy('a', 'b')
    for (const store of stores.slice(2)) await cluster.finish(store.node.join(node.join))
    await cluster.finish(Promise.all(stores.slice(0, 2).map((store) => store.node.leave())))
    if (how === 'rebooted') for (const seed of stores.slice(0, 2)) cluster.isolate(seed, stores.slice(2))
    if (how === 'a wrong clock') cluster.hostOf(stores[1]).jumpClock(-60_000)
    await cluster.wait(14_000)
    cluster.network.heal()
    const [a] = await cluster.add(['a', 'b'], () => ({ node }))
    expect(await readThrough(a!)).toEqual(new Set(['fresh']))
  })

  it('stop serving their ring when an instance of an older, kept one returns', async () => {
    const { cluster, stores, readThrough, seededBy } = await filled(['a', 'b', 'c'], () => ({ keepOnLeave: true }))
    await cluster.finish(Promise.all([...stores, cluster.gateway].map(({ node }) => node.leave())))
    await cluster.wait(400_000)
    const options = (name: string) => ({
      keepOnLeave: true,
      node: seededBy(...FOUR, 'e'),
      data: stores.find((store) => store.name === name)?.data ?? new Map<string, Item>(),
    })
    const [d] = await cluster.add(['d', 'e'], options)
    const [a] = await cluster.add(['a'], options)
    for (const store of [a!, d!]) expect(await readThrough(store)).toEqual(new Set(['rejected']))
    await cluster.add(['b', 'c'], options)
    await cluster.wait(10_000)
    expect(await readThrough(d!)).toEqual(new Set(['fresh']))
  })
})

it('a replacement that joins before the verdict restores the replicas of a crashed instance', async () => {
  const { cluster, stores } = await filled(['a', 'b', 'c'])
  stores[0].process.crash()
  const running = [stores[1], stores[2], ...(await cluster.add(['d']))]
  await cluster.wait(20_000)
  expect(running.map(({ data }) => data.size)).toEqual([200, 200, 200])
})

it('an old volume is refilled when the only instance that can tell returns later', async () => {
  const { cluster, stores } = await filled(['a', 'b', 'c'], () => ({ keepOnLeave: true }))
  const [a, b, c] = stores
  const restart = async ({ name, data }: Pick<Store, 'name' | 'data'>) =>
    (await cluster.add([name], () => ({ keepOnLeave: true, data })))[0]!
  for (const { node } of [c, a]) await cluster.finish(node.leave())
  const { disk } = cluster.hosts.named('a').spawn().options.system
  const path = '/data/replicas/store/a.json'
  const [record, data] = [await cluster.finish(disk.readFile(path)), new Map(a.data)]
  const second = await restart(a)
  await cluster.fill()
  for (const { node } of [second, b]) await cluster.finish(node.leave())
  const file = await cluster.finish(disk.open(path, 'w'))
  await cluster.finish(file.writeFile(record).then(() => file.close()))
  await restart(c)
  await restart({ name: 'a', data })
  await restart(b)
  await cluster.wait(2000)
  expect([...cluster.ledger].filter(([key, version]) => data.get(key)?.version !== version)).toEqual([])
})

describe('a move succeeds', () => {
  it('although `write` takes 50 ms for each item', async () => {
    const { cluster, stores, sleep } = await filled(FOUR, undefined, 1500)
    const data = new Map<string, Item>()
    async function write(items: Item[]) {
      await sleep(50 * items.length)
      for (const item of items) data.set(item.key, item)
    }
    await cluster.add(['e'], () => ({ data, hooks: { write } }))
    await cluster.finish(Promise.all(stores.slice(0, 2).map(({ node }) => node.leave())), 300_000)
    expect(data.size).toBe(1500)
  })

  it('although the `drop` of the previous one takes 30 s', async () => {
    const drops: (() => void)[] = []
    const { cluster, sleep } = await filled(FOUR, () => ({ hooks: { drop: () => drops[0]?.() } }))
    drops.push(() => sleep(30_000))
    const [e] = await cluster.add(['e'])
    await cluster.finish(e!.ring.leave(), 120_000)
    expect(await cluster.staleKeys()).toEqual([])
  })

  it("although a source's disk is full", async () => {
    const { cluster, stores } = await filled(FOUR, () => ({ keepOnLeave: true }))
    cluster.hostOf(stores[0]).failDisk('full')
    await cluster.add(['e'], () => ({ keepOnLeave: true }))
    await cluster.finish(cluster.ring.forget('a', { evenIfHealthy: true }))
    expect(await cluster.staleKeys()).toEqual([])
  })

  it('although a request hangs on all replicas, which is then never acknowledged', async () => {
    const { cluster, stores } = await filled(FOUR)
    const hang = { ...put, name: 'hang' }
    const resumes: (() => void)[] = []
    for (const { node } of stores) node.rpc(hang).handle(() => new Promise<void>((resolve) => resumes.push(resolve)))
    const outcome = cluster.ring
      .rpc(hang)
      .quorum('key', { key: 'key', version: 1 }, { timeoutMs: 600_000 })
      .catch(({ code }) => code)
    await cluster.wait(1000)
    await cluster.finish(stores[0].ring.leave())
    await cluster.add(['e', 'f'])
    for (const resume of resumes) resume()
    expect([await cluster.finish(outcome), await cluster.staleKeys()]).toEqual(['NO_QUORUM', []])
  })

  it('although `read` takes 50 ms for each item', async () => {
    const data = new Map<string, Item>()
    const hooks = {
      async *read(ranges: { includes(key: string): boolean }) {
        for (const item of data.values()) if (ranges.includes(item.key)) yield sleep(50).then(() => item)
      },
    }
    const { cluster, stores, sleep } = await filled(FOUR, (name) => (name === 'a' ? { data, hooks } : {}), 2000)
    // It reads for one successor at a time.
    await cluster.finish(stores[0].ring.leave(), 1.1 * 50 * data.size)
    expect(await cluster.staleKeys()).toEqual([])
  })

  it("although a successor's disk is full", async () => {
    const { cluster, stores } = await filled([...FOUR, 'e'], () => ({ keepOnLeave: true }))
    cluster.hostOf(stores[0]).failDisk('full')
    await cluster.finish(stores[1].ring.leave({ keepEntry: false }))
    expect(await cluster.staleKeys()).toEqual([])
  })

  it('with an item that is nearly as large as a request', async () => {
    const { cluster, stores } = await filled(['a', 'b'], undefined, 3)
    const large = { key: 'large', version: 1, bytes: new Uint8Array(20 * 1024 * 1024 - 200) }
    for (const { data } of stores) data.set(large.key, large)
    const [c] = await cluster.add(['c'])
    expect(c!.data.size).toBe(4)
  })
})
