// Goal: calls and moves stay right in the orders of events that the random simulation `replicas` has found, or seldom
// reaches. Method: whole nodes on virtual time. A cut link or a gate in a hook holds one step back. A replica that has
// missed the writes is one whose data is cleared.
import { defineRequest } from '@hearsay/node'
import { upTo } from '@hearsay/test-kit/simulation/cluster.ts'
import {
  get,
  type Item,
  ReplicatedStore,
  type Store,
  type StoreOptions,
} from '@hearsay/test-kit/simulation/replicated-store.ts'
import { describe, expect, it, vi } from 'vitest'

const THREE = ['a', 'b', 'c']
const FOUR = [...THREE, 'd']
const FIVE = [...FOUR, 'e']
const NEW_KEYS = upTo(100).map((index) => `${index}/new`)
const listKeys = defineRequest<void, string[]>('list-keys')

async function filled(names: readonly string[], options?: (name: string) => StoreOptions) {
  const cluster = await ReplicatedStore.create()
  const stores = (await cluster.add(names, options)) as [Store, Store, Store, Store, Store]
  await cluster.wait(2000)
  await cluster.fill()
  return { cluster, stores }
}

/** Returns the data of an instance, and hooks that store nothing between `close` and `open`. */
function gated() {
  const data = new Map<string, Item>()
  let opened: Promise<void> | undefined
  const gate = {
    open() {},
    close() {
      opened = new Promise((resolve) => (gate.open = resolve))
    },
  }
  const write = async (items: Item[]): Promise<void> => {
    await opened
    for (const item of items) if (item.version > (data.get(item.key)?.version ?? 0)) data.set(item.key, item)
  }
  return { gate, options: { data, hooks: { write } } }
}

const replicasOf = (cluster: ReplicatedStore, key: string): string =>
  String(
    cluster.ring
      .view()
      .preferred(key)
      .map(({ id }) => id)
      .sort(),
  )

describe('a call that outlasts a move', () => {
  it('writes again to a replica that has lost the key and regained it', async () => {
    const { cluster, stores } = await filled(THREE)
    const [, b, c] = stores
    const d = await cluster.finish(cluster.open('d'))
    cluster.isolate(cluster.gateway, [b, c])
    const writes = Promise.all(NEW_KEYS.map((key) => cluster.write(key)))
    await cluster.wait(20)
    await cluster.finish(d.join())
    await cluster.finish(b.ring.leave())
    cluster.network.heal()
    await cluster.finish(writes)
    await cluster.wait(2000)
    expect(cluster.misplacedKeys([...stores, d])).toEqual([])
  })

  it('reads again from an instance that has gained keys', async () => {
    const { cluster, stores } = await filled(FOUR)
    const [, b, c, d] = stores
    for (const { node, data } of stores) node.rpc(listKeys).handle(() => [...data.keys()])
    const held = new Map(stores.map(({ name, data }) => [name, [...data.keys()]]))
    for (const key of held.get('c')!) if (!held.get('a')!.includes(key)) c.data.delete(key)
    cluster.isolate(cluster.gateway, [b, c, d])
    const read = cluster.ring.rpc(listKeys).all()
    await cluster.wait(20)
    await cluster.finish(d.ring.leave())
    cluster.network.heal()
    cluster.isolate(b, [cluster.gateway])
    expect(new Set((await cluster.finish(read)).flat()).size).toBe(cluster.ledger.size)
  })

  it('does not count what a replica had before its refill', async () => {
    const { cluster, stores } = await filled(THREE)
    const [a, b, c] = stores
    const { gate, options } = gated()
    await cluster.kill(a)
    c.data.clear()
    gate.close()
    const joining = cluster.join('a', options)
    await cluster.wait(2000)
    expect((await cluster.finish(cluster.ring.moveStatus()))?.move).toMatchObject({ kind: 'refill' })
    cluster.isolate(cluster.gateway, [b])
    const isFresh = cluster.isFresh('key-0')
    await cluster.wait(20)
    gate.open()
    await cluster.finish(joining)
    cluster.network.heal()
    expect(await cluster.finish(isFresh)).toBe(true)
  })

  it('writes again to a replica that has restarted empty', async () => {
    const { cluster, stores } = await filled(THREE)
    const [a, b, c] = stores
    cluster.isolate(cluster.gateway, [b, c])
    const write = cluster.write('new')
    await cluster.wait(20)
    a.process.crash()
    stores[0] = await cluster.finish(cluster.join('a', { node: { join: [b.node.address] } }))
    cluster.network.heal()
    await cluster.finish(write)
    await cluster.wait(2000)
    expect(cluster.misplacedKeys(stores)).toEqual([])
  })
})

it('a call that waits for one replica asks another that has restarted meanwhile', async () => {
  const { cluster, stores } = await filled(THREE, () => ({ keepOnLeave: true }))
  const [a, b, c] = stores
  b.node.rpc(listKeys).handle(() => new Promise(() => {}))
  c.node.rpc(listKeys).handle(() => ['c'])
  await cluster.finish(a.node.leave())
  a.process.crash()
  const call = cluster.ring.rpc(listKeys).quorum('key').catch(String)
  const restarted = await cluster.finish(cluster.open('a', { keepOnLeave: true, data: a.data }))
  restarted.node.rpc(listKeys).handle(() => ['a'])
  await cluster.finish(restarted.join())
  expect(await cluster.finish(call)).toEqual([['c'], ['a']])
})

it('a kept instance that moves out gets the writes of callers that do not know of the move', async () => {
  const { gate, options } = gated()
  const { cluster, stores } = await filled(FIVE, (name) => ({ keepOnLeave: true, ...(name === 'b' && options) }))
  const [a, , c, d] = stores
  const keys = NEW_KEYS.filter((key) => replicasOf(cluster, key) === 'a,c,d')
  expect(keys).not.toEqual([])
  gate.close()
  for (const store of [c, d])
    cluster.isolate(
      store,
      stores.filter((other) => other !== store),
    )
  const leaving = a.ring.leave({ keepEntry: false })
  await cluster.wait(100)
  await cluster.finish(Promise.all(keys.map((key) => cluster.write(key))))
  cluster.network.heal()
  gate.open()
  await cluster.finish(leaving)
  await cluster.wait(2000)
  expect(cluster.misplacedKeys(stores)).toEqual([])
})

it('a leave does not end without two replicas of one key, which could then never refill', async () => {
  const { cluster, stores } = await filled(FIVE)
  const [a, b, c, d, e] = stores
  for (const store of [b, c]) cluster.isolate(store, [cluster.gateway, a, d, e])
  await cluster.wait(20_000)
  const copies = [d, e].map(({ data }) => vi.spyOn(data, 'set'))
  expect(await cluster.finish(a.ring.leave().catch((error: unknown) => error))).toMatchObject({ code: 'MOVE_BLOCKED' })
  expect(copies.flatMap(({ mock }) => mock.calls).length, 'items copied in vain').toBe(0)
  cluster.network.heal()
  await cluster.wait(40_000)
  await cluster.finish(a.ring.leave())
  await cluster.wait(1000)
  expect([await cluster.staleKeys(), cluster.misplacedKeys(stores)]).toEqual([[], []])
})

it('a source waits for its running handlers before it is copied', async () => {
  const { cluster, stores } = await filled(THREE)
  const slowPut = defineRequest<string>('slow-put')
  for (const { name, node, data } of stores)
    node.rpc(slowPut).handle(async (key) => {
      if (name === 'a') await new Promise<void>((resolve) => cluster.world.schedule(1000, resolve))
      data.set(key, { key, version: 1 })
    })
  await cluster.finish(Promise.all(NEW_KEYS.map((key) => cluster.ring.rpc(slowPut).quorum(key, key))))
  for (const key of NEW_KEYS) cluster.ledger.set(key, 1)
  const added = await cluster.add(['d'])
  await cluster.wait(2000)
  expect(cluster.misplacedKeys([...stores, ...added])).toEqual([])
})

it('a write during a move is acknowledged only when a majority of its future replicas has it', async () => {
  const { cluster, stores } = await filled(THREE)
  const { gate, options } = gated()
  gate.close()
  const d = await cluster.finish(cluster.open('d', options))
  const joining = d.join()
  await cluster.wait(1000)
  await cluster.finish(cluster.ring.moveStatus())
  cluster.isolate(cluster.gateway, [stores[2], d])
  const acknowledged: string[] = []
  for (const key of NEW_KEYS) void cluster.write(key).then(() => acknowledged.push(key))
  await cluster.wait(20)
  const early = acknowledged.toSorted()
  cluster.network.heal()
  gate.open()
  await cluster.finish(joining)
  await cluster.wait(1000)
  expect(early).toEqual(NEW_KEYS.filter((key) => replicasOf(cluster, key).startsWith('a,b')).sort())
})

it('a move does not end while a quorum of the old replicas could still answer reads', async () => {
  const { cluster, stores } = await filled(FIVE)
  const [a, b, ...others] = stores
  const reader = await cluster.start('reader', cluster.gateway)
  const { gate, options } = gated()
  gate.close()
  const f = await cluster.finish(cluster.open('f', options))
  const keys = NEW_KEYS.filter((key) => replicasOf(cluster, key).startsWith('a,b'))
  void f.join().catch(() => {})
  await cluster.wait(1000)
  for (const member of [reader, a, b]) cluster.isolate(member, [cluster.gateway, f, ...others])
  gate.open()
  await cluster.wait(10_000)
  await cluster.finish(Promise.allSettled(keys.map((key) => cluster.write(key))), 60_000)
  const rpc = reader.node.ring(cluster.definition).rpc(get)
  const read = async (key: string) => Math.max(...(await rpc.quorum(key, key, { op: 'read' })))
  expect(keys).not.toEqual([])
  expect(await cluster.finish(Promise.all(keys.map(read)))).toEqual(keys.map((key) => cluster.ledger.get(key) ?? 0))
})

it('a minority cannot begin a move', async () => {
  const { cluster, stores } = await filled(FIVE)
  const [a, b, ...others] = stores
  for (const store of [a, b]) cluster.isolate(store, [cluster.gateway, ...others])
  void a.ring.leave().catch(() => {})
  await cluster.wait(100)
  expect(await cluster.finish(b.ring.moveStatus())).not.toHaveProperty('move')
})

describe('an instance that lacks data', () => {
  it('answers no read while it cannot refill', async () => {
    const { cluster, stores } = await filled(THREE, () => ({ keepOnLeave: true }))
    const [a, b, c] = stores
    await cluster.kill(a, b)
    c.data.clear()
    void cluster.join('a', { keepOnLeave: true, node: { dataDir: '/new' } }).catch(() => {})
    await cluster.wait(2000)
    expect(await cluster.finish(cluster.isFresh('key-0').catch(({ code }) => code))).toBe('NO_QUORUM')
  })

  it('does not refill from one of two other replicas', async () => {
    const { cluster, stores } = await filled(FIVE, () => ({ keepOnLeave: true }))
    await cluster.kill(stores[0], stores[1])
    const joining = cluster.join('a', { keepOnLeave: true, node: { dataDir: '/new' } })
    expect(
      await cluster.finish(
        joining.then(() => 'joined').catch(({ code }) => code),
        120_000,
      ),
    ).toBe('MOVE_BLOCKED')
  })

  it('refills although it finds its record, if it is not kept', async () => {
    const withRecord = () => ({ node: { dataDir: '/data' } })
    const { cluster, stores } = await filled(THREE, withRecord)
    await cluster.wait(20_000)
    await cluster.kill(stores[0])
    stores[0] = await cluster.finish(cluster.join('a', withRecord()))
    await cluster.wait(1000)
    expect(cluster.misplacedKeys(stores)).toEqual([])
  })

  it('refills if its volume is an old copy', async () => {
    const { cluster, stores } = await filled(THREE, () => ({ keepOnLeave: true }))
    const { disk } = cluster.hostOf(stores[0]).spawn().options.system
    const path = '/data/replicas/store/a.json'
    const [record, data] = [await cluster.finish(disk.readFile(path)), new Map(stores[0].data)]
    await cluster.finish(Promise.all(NEW_KEYS.map((key) => cluster.write(key))))
    await cluster.finish(stores[0].node.leave())
    stores[0].process.crash()
    const file = await cluster.finish(disk.open(path, 'w'))
    await cluster.finish(file.writeFile(record).then(() => file.close()))
    stores[0] = await cluster.finish(cluster.join('a', { keepOnLeave: true, data }))
    await cluster.wait(1000)
    expect(cluster.misplacedKeys(stores)).toEqual([])
  })

  it('refills if keys have moved to it in its absence', async () => {
    const { cluster, stores } = await filled(FIVE, () => ({ keepOnLeave: true }))
    const [a, b] = stores
    await cluster.kill(b)
    await cluster.finish(a.ring.leave({ keepEntry: false }))
    stores[1] = await cluster.finish(cluster.join('b', { keepOnLeave: true, data: b.data }))
    // A repair would come later.
    await cluster.wait(500)
    expect(cluster.misplacedKeys(stores)).toEqual([])
  })
})

it('an instance that is cut off does not take itself for the last one', async () => {
  const { cluster, stores } = await filled(THREE)
  const [a, b, c] = stores
  cluster.isolate(a, [cluster.gateway, b, c])
  await cluster.wait(40_000)
  expect(await cluster.finish(a.ring.leave().catch((error: unknown) => error))).toMatchObject({ code: 'MOVE_BLOCKED' })
})

it('instances that remember only a layout found a new ring, although one member is slow', async () => {
  const withRecord = () => ({ node: { dataDir: '/data' } })
  const { cluster, stores } = await filled(THREE, withRecord)
  await cluster.kill(...stores)
  const opened = await cluster.finish(Promise.all(THREE.map((name) => cluster.open(name, withRecord()))))
  const slow = await cluster.start('slow', cluster.gateway)
  await cluster.wait(1000)
  for (const count of upTo(5)) cluster.world.schedule(count * 1001, () => slow.process.pause(1000))
  // Each request of the gateway brings the old layout back.
  for (const count of upTo(100)) cluster.world.schedule(count * 50, () => void cluster.ring.moveStatus())
  const joined: string[] = []
  for (const { name, join } of opened) void join().then(() => joined.push(name))
  await cluster.wait(5000)
  expect(joined.sort()).toEqual(THREE)
})

it('a member that only gossips leaves without a warning after an instance was removed', async () => {
  const { cluster, stores } = await filled(FOUR)
  const leaver = await cluster.start('leaver', cluster.gateway, { replication: 'gossip' })
  await cluster.finish(stores[0].node.leave())
  await cluster.wait(3000)
  await cluster.finish(leaver.node.leave())
  expect(leaver.warnings).toEqual([])
})

it('without handover, a read needs no instance of a zone that restarts', async () => {
  const cluster = await ReplicatedStore.create({ replicationFactor: 3, zoneAwareness: true })
  const stores = await cluster.add(['a1', 'b1', 'b2', 'c1'], (name) => ({ zone: name[0]!, hooks: null }))
  await cluster.wait(1000)
  await cluster.fill()
  await cluster.finish(Promise.all(stores.slice(1, 3).map(({ ring }) => ring.setState('JOINING'))))
  await cluster.wait(1000)
  expect(await cluster.finish(cluster.isFresh('key-0').catch(String))).toBe(true)
})

it('a replica refuses the writes of a caller that has missed a move', async () => {
  const cluster = await ReplicatedStore.create({ replicationFactor: 1 })
  const [a] = await cluster.add(['a'])
  const b = await cluster.finish(cluster.open('b'))
  await cluster.fill()
  // The caller's requests leave with its old layout, and arrive after the move.
  for (const { node } of [a!, b]) cluster.network.cut(cluster.gateway.node.address, node.address, 'both')
  const writes = Promise.all(NEW_KEYS.map((key) => cluster.write(key)))
  await cluster.finish(b.join())
  cluster.network.heal()
  await cluster.finish(writes)
  await cluster.wait(1000)
  expect(await cluster.staleKeys()).toEqual([])
})
