// Goal: instances that wait move together, and no hook holds up a move that can do without it. Method: whole nodes on
// virtual time, with a ledger outside them. A replica that has missed the writes is one whose data is cleared.
import type { Handover } from '@hearsay/node'
import { upTo } from '@hearsay/test-kit/simulation/cluster.ts'
import {
  get,
  type Item,
  put,
  ReplicatedStore,
  type Store,
  type StoreOptions,
} from '@hearsay/test-kit/simulation/replicated-store.ts'
import { describe, expect, it } from 'vitest'

const namesOf = (count: number) => upTo(count).map((at) => String.fromCharCode(97 + at))
const hang = () => new Promise<never>(() => {})

/** Starts instances whose hooks run `before` first, which a test may set for each instance and hook. */
async function filled(count: number, replicationFactor = 3) {
  const cluster = await ReplicatedStore.create({ replicationFactor })
  const before = new Map<string, () => unknown>()
  const overlaps: string[] = []
  const options = (name: string): StoreOptions => {
    const data = new Map<string, Item>()
    let isReading = false
    const hooks: Handover<Item> = {
      async *read(ranges) {
        if (isReading) overlaps.push(name)
        isReading = true
        try {
          await before.get(`${name} read`)?.()
          for (const item of [...data.values()].filter(({ key }) => ranges.includes(key))) {
            await before.get(`${name} item`)?.()
            yield item
          }
        } finally {
          isReading = false
        }
      },
      async write(items) {
        await before.get(`${name} write`)?.()
        for (const item of items) if (item.version > (data.get(item.key)?.version ?? 0)) data.set(item.key, item)
      },
      async drop(ranges) {
        await before.get(`${name} drop`)?.()
        for (const key of data.keys()) if (ranges.includes(key)) data.delete(key)
      },
    }
    return { data, hooks }
  }
  const stores = (await cluster.add(namesOf(count), options)) as [Store, Store, Store, Store, ...Store[]]
  await cluster.wait(2000)
  await cluster.fill()
  const sleep = (ms: number) => new Promise<void>((resolve) => cluster.world.schedule(ms, resolve))
  /** Returns what a call has come to within a time. */
  const within = (ms: number, call: Promise<unknown>) =>
    cluster.finish(
      Promise.race([
        call.then(
          () => 'done',
          ({ code }) => code,
        ),
        sleep(ms).then(() => 'waiting'),
      ]),
      2 * ms,
    )
  const moveCount = (all: readonly Store[]) =>
    all.reduce((sum, { ring }) => sum + (ring.moveMetrics()?.movesCompleted ?? 0), 0)
  return { cluster, stores, before, overlaps, options, sleep, within, moveCount }
}

describe('instances that wait', () => {
  it('leave in at most two moves, five of eight', async () => {
    const { cluster, stores, before, sleep, moveCount } = await filled(8)
    for (const { name } of stores) before.set(`${name} item`, () => sleep(20))
    const earlier = moveCount(stores)
    const leaves = () => Promise.all(stores.slice(3).map(({ ring }) => ring.leave()))
    expect(await cluster.duringCalls(leaves, 100)).toEqual([])
    expect(moveCount(stores) - earlier).toBeLessThanOrEqual(2)
    expect([await cluster.staleKeys(), cluster.misplacedKeys(stores)]).toEqual([[], []])
  })

  it('join in at most two moves, nine beside one', async () => {
    const { cluster, stores, options, moveCount } = await filled(1)
    const joiners = await cluster.finish(
      Promise.all(
        namesOf(10)
          .slice(1)
          .map((name) => cluster.open(name, options(name))),
      ),
    )
    expect(await cluster.duringCalls(() => Promise.all(joiners.map(({ join }) => join())))).toEqual([])
    expect(moveCount(joiners)).toBeLessThanOrEqual(2)
    expect([await cluster.staleKeys(), cluster.misplacedKeys([...stores, ...joiners])]).toEqual([[], []])
  })

  it('keep a write that only the two had that leave, as three become one', async () => {
    const { cluster, stores, sleep, before } = await filled(4)
    const [a, b, c, d] = stores
    // Each key keeps a quorum, and `d` has none.
    for (const key of d.data.keys()) if ([a, b, c].filter(({ data }) => data.has(key)).length === 2) d.data.delete(key)
    for (const key of a.data.keys()) if (b.data.has(key) && c.data.has(key)) a.data.delete(key)
    before.set('d write', () => sleep(100))
    await cluster.finish(Promise.all([a, b, c].map(({ ring }) => ring.leave())))
    expect(d.data.size).toBe(200)
  })

  it('join without one whose hook throws, which gets the error', async () => {
    const { cluster, options, before, within } = await filled(3)
    before.set('e write', () => Promise.reject(new Error('disk full')))
    const joiners = await cluster.finish(Promise.all(['d', 'e', 'f'].map((name) => cluster.open(name, options(name)))))
    const outcomes = joiners.map(({ join }) =>
      join().then(
        () => 'done',
        ({ code }) => code,
      ),
    )
    expect(await within(20_000, Promise.all(outcomes))).toBe('done')
    expect([await Promise.all(outcomes), await cluster.staleKeys()]).toEqual([['done', 'MOVE_FAILED', 'done'], []])
  })

  it('leave ahead of a join that is running, which then goes on', async () => {
    const { cluster, stores, options, before, sleep, within } = await filled(4)
    before.set('e write', () => sleep(8000))
    const joining = cluster.join('e', options('e'))
    await cluster.wait(1000)
    expect(await within(3000, stores[0].ring.leave())).toBe('done')
    await cluster.finish(joining, 120_000)
    expect(await cluster.staleKeys()).toEqual([])
  })

  it.each([2, 4])('all leave, %i of them, and the last hands over to those that are joining', async (count) => {
    const { cluster, stores, options, before, sleep } = await filled(count)
    const names = namesOf(2 * count).slice(count)
    for (const name of names) before.set(`${name} write`, () => sleep(300))
    const joins = Promise.all(names.map((name) => cluster.join(name, options(name))))
    await cluster.wait(500)
    await cluster.finish(Promise.all([joins, ...stores.map(({ node }) => node.leave())]))
    expect(await cluster.staleKeys()).toEqual([])
  })

  it('all leave, and lose nothing although the `write` of the joiners throws for 2 s', async () => {
    const { cluster, stores, options, before } = await filled(1)
    const untilMs = cluster.world.now + 2000
    before.set('b write', () => cluster.world.now < untilMs && Promise.reject(new Error('the database is locked')))
    const joining = cluster.join('b', options('b')).then(() => 'done', String)
    await cluster.wait(500)
    expect(await cluster.finish(Promise.all([joining, stores[0].node.leave()]))).toEqual(['done', undefined])
    expect(await cluster.staleKeys()).toEqual([])
  })

  it('leave in time beside a join whose `write` hangs, although there is no spare instance', async () => {
    const { cluster, stores, options, before, within } = await filled(3)
    before.set('d write', hang)
    void cluster.join('d', options('d')).catch(() => {})
    await cluster.wait(1000)
    expect(await within(15_000, stores[0].node.leave())).toBe('done')
  })

  it('leave ahead of a join that waits', async () => {
    const { cluster, stores, options, before, sleep, within } = await filled(3)
    before.set('d write', () => sleep(300))
    before.set('0 write', hang)
    const joining = cluster.join('d', options('d'))
    await cluster.wait(200)
    // With the smallest id, it would be first.
    void cluster.join('0', options('0')).catch(() => {})
    await cluster.wait(200)
    const leaving = stores[0].ring.leave()
    await cluster.finish(joining)
    expect(await within(5000, leaving)).toBe('done')
    expect(cluster.ring.moveMetrics()!.movesAborted + stores[0].ring.moveMetrics()!.movesAborted).toBe(0)
  })

  it('leave no stale reader behind as one becomes three', async () => {
    const { cluster, stores, options, before, sleep } = await filled(1)
    const [a] = stores
    const joiners = await cluster.finish(Promise.all(['b', 'c'].map((name) => cluster.open(name, options(name)))))
    for (const { name } of joiners) before.set(`${name} write`, () => sleep(100))
    const reader = await cluster.start('reader', cluster.gateway)
    const read = () =>
      reader.node.ring(cluster.definition).rpc(get).quorum('key-0', 'key-0', { op: 'read', timeoutMs: 1000 })
    const joins = Promise.allSettled(joiners.map(({ join }) => join()))
    await cluster.until(() => a.ring.moveMetrics()?.status?.move?.instances.length === 2, 5000)
    await cluster.finish(read())
    // The only voter is cut off once its acceptance of the commit is under way.
    await cluster.until(() => joiners.some(({ ring }) => ring.moveMetrics()?.status?.copies.count === 3), 20_000)
    for (const member of [a, reader]) cluster.isolate(member, [cluster.gateway, ...joiners])
    await cluster.finish(joins)
    const item = { key: 'key-0', version: 1000 }
    await cluster.finish(joiners[0]!.ring.rpc(put).quorum(item.key, item))
    expect(await cluster.finish(read().catch(() => [item.version]))).toContain(item.version)
  })
})

describe('a move does without', () => {
  it.each([
    ['a source whose `read` throws', () => Promise.reject(new Error('corrupt page'))],
    ['a source whose `read` hangs', hang],
  ])('%s', async (_, fault) => {
    const { cluster, stores, before, options, within } = await filled(4)
    before.set('a read', fault)
    expect(await within(15_000, cluster.join('e', options('e')))).toBe('done')
    expect(await within(15_000, stores[0].ring.leave())).toBe('done')
    expect(await cluster.staleKeys()).toEqual([])
  })

  it('a successor whose `write` hangs', async () => {
    const { cluster, stores, before, within } = await filled(5)
    before.set('b write', hang)
    expect(await within(20_000, stores[0].node.leave())).toBe('done')
    expect(await cluster.staleKeys()).toEqual([])
  })

  it.each([2000, Number.POSITIVE_INFINITY])('a successor whose `write` throws for %d ms', async (ms) => {
    const { cluster, stores, before, within } = await filled(6)
    const untilMs = cluster.world.now + ms
    before.set('a write', () => cluster.world.now < untilMs && Promise.reject(new Error('the database is locked')))
    expect(await within(20_000, Promise.all(stores.slice(3).map(({ node }) => node.leave())))).toBe('done')
    expect(await cluster.staleKeys()).toEqual([])
  })

  it('its own `drop`, and says so', async () => {
    const { cluster, stores, before, within } = await filled(4)
    before.set('a drop', hang)
    expect(await within(20_000, stores[0].node.leave())).toBe('done')
    expect([await cluster.staleKeys(), stores[0].warnings]).toEqual([[], ['HEARSAY_RING_WAITING']])
  })
})

it('a `drop` that ends late deletes nothing that its instance has regained', async () => {
  const { cluster, stores, before, options, sleep } = await filled(2, 1)
  for (const { name } of stores) before.set(`${name} drop`, () => sleep(15_000))
  const c = await cluster.finish(cluster.join('c', options('c')))
  await cluster.finish(c.ring.leave())
  await cluster.wait(20_000)
  expect(await cluster.staleKeys()).toEqual([])
})

it('a join gets items that take 70 ms each, and shows the share that is done', async () => {
  const { cluster, stores, before, options, sleep } = await filled(3)
  await cluster.fill(4000)
  for (const { name } of stores) before.set(`${name} item`, () => sleep(70))
  let isDone = false
  void cluster.join('d', options('d')).then(() => (isDone = true))
  const shares: number[] = []
  for (await cluster.wait(10_000); !isDone && shares.length < 20; await cluster.wait(10_000))
    shares.push((await cluster.finish(cluster.ring.moveStatus()))?.move?.progress?.share ?? 1)
  expect([isDone, await cluster.staleKeys()]).toEqual([true, []])
  expect(shares).toEqual(shares.toSorted())
  expect(shares[shares.length >> 1]).toSatisfy((share) => share > 0.3 && share < 0.9)
})

it('a leave ends although each of its attempts copies something before `write` throws', async () => {
  const { cluster, stores, before, within } = await filled(2, 1)
  let callCount = 0
  before.set('b write', () => ++callCount % 2 === 0 && Promise.reject(new Error('a constraint has failed')))
  before.set('b read', () => Promise.reject(new Error('nothing to compare')))
  await cluster.fill(5000)
  expect(await within(30_000, stores[0].ring.leave())).toBe('MOVE_FAILED')
})

it('an instance runs one `read` at a time', async () => {
  const { cluster, stores, before, overlaps, sleep } = await filled(5)
  before.set('a item', () => sleep(1))
  await cluster.finish(stores[0].ring.leave())
  expect([overlaps, await cluster.staleKeys()]).toEqual([[], []])
})

it('a companion that restarts takes no part in the join of its earlier process', async () => {
  const { cluster, options, before, sleep } = await filled(3)
  before.set('d write', () => sleep(3000))
  const joiners = await cluster.finish(Promise.all(['d', 'e'].map((name) => cluster.open(name, options(name)))))
  before.set('e write', hang)
  for (const { join } of joiners) void join().catch(() => {})
  await cluster.until(() => joiners[0]!.ring.moveMetrics()?.status?.move?.instances.length === 2, 5000)
  await cluster.wait(500)
  joiners[1]!.process.crash()
  before.delete('e write')
  const restarted = await cluster.finish(cluster.join('e', options('e')), 120_000)
  expect([restarted.ring.moveMetrics()!.movesCompleted, await cluster.staleKeys()]).toEqual([1, []])
})
