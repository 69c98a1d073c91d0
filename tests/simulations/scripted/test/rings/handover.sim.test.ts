// Goal: the stories of docs/replicated-store.md, and how each kind of move fails. The random simulation `replicas`
// checks the guarantees in between. Method: whole nodes on virtual time, with a ledger outside them.

import { get, type Item, put, ReplicatedStore, type Store } from '@hearsay/test-kit/simulation/replicated-store.ts'
import { describe, expect, it } from 'vitest'

async function filled(names: readonly string[], keepOnLeave = false) {
  const cluster = await ReplicatedStore.create()
  const stores = (await cluster.add(names, () => ({ keepOnLeave }))) as [Store, Store, Store, Store, Store]
  await cluster.fill()
  const expectIntact = async (running: readonly Store[]): Promise<void> => {
    await cluster.wait(1000)
    expect([await cluster.staleKeys(), cluster.misplacedKeys(running)]).toEqual([[], []])
  }
  return { cluster, stores, expectIntact }
}

const THREE = ['a', 'b', 'c']
const FIVE = [...THREE, 'd', 'e']
const fail = (): never => {
  throw new Error('disk on fire')
}

it('grows from three instances to five and shrinks to two, while no call fails', async () => {
  const { cluster, stores, expectIntact } = await filled(THREE)
  const grow = async () => stores.push(...(await Promise.all(['d', 'e'].map((name) => cluster.join(name)))))
  expect(await cluster.duringCalls(grow)).toEqual([])
  await expectIntact(stores)
  expect(await cluster.duringCalls(() => Promise.all(stores.slice(0, 3).map(({ node }) => node.leave())))).toEqual([])
  await expectIntact(stores)
  expect([...stores, cluster.gateway].flatMap(({ warnings }) => warnings)).toEqual([])
})

it('keeps one replica in each zone', async () => {
  const cluster = await ReplicatedStore.create({ replicationFactor: 3, zoneAwareness: true })
  const inZone = (name: string) => ({ zone: name[0]! })
  const stores = await cluster.add(['a1', 'b1', 'c1'], inZone)
  await cluster.fill()
  stores.push(...(await cluster.add(['a2', 'b2'], inZone)))
  await cluster.finish(stores[0]!.node.leave())
  await cluster.wait(1000)
  expect([await cluster.staleKeys(), cluster.misplacedKeys(stores), stores[3]!.data.size]).toEqual([[], [], 200])
})

it('a full stop ends with all data on the last instance, and the ring can start again', async () => {
  const { cluster, stores } = await filled(FIVE)
  await cluster.finish(Promise.all(stores.map(({ node }) => node.leave())), 10_000)
  expect(stores.map(({ data }) => data.size).sort()).toEqual([0, 0, 0, 0, 200])
  await cluster.add(['f', 'g'])
  await cluster.finish(cluster.write('key'))
})

describe('a restart', () => {
  it('of a kept instance moves nothing', async () => {
    const { cluster, stores, expectIntact } = await filled(THREE, true)
    const deploy = async () => {
      for (const [at, { name, data, node, process }] of stores.entries()) {
        await node.leave()
        process.crash()
        stores[at] = await cluster.join(name, { data, keepOnLeave: true, hooks: { write: fail, drop: fail } })
      }
    }
    expect(await cluster.duringCalls(deploy)).toEqual([])
    await expectIntact(stores)
  })

  it.each([true, false])('without the data copies before it serves, with keepOnLeave %s', async (keepOnLeave) => {
    const { cluster, stores, expectIntact } = await filled(FIVE, keepOnLeave)
    stores[0].process.crash()
    const restart = async () => (stores[0] = await cluster.join('a', { keepOnLeave, node: { dataDir: '/new' } }))
    expect(await cluster.duringCalls(restart)).toEqual([])
    await expectIntact(stores)
  })

  it('of all instances without their data starts an empty ring', async () => {
    const { cluster, stores } = await filled(THREE)
    await cluster.kill(...stores)
    await cluster.add(THREE)
    await cluster.finish(cluster.write('key'))
  })
})

describe('forget', () => {
  it('restores the replicas of a dead instance', async () => {
    const { cluster, stores, expectIntact } = await filled(FIVE, true)
    await cluster.kill(stores[0])
    expect(await cluster.duringCalls(() => cluster.ring.forget('a'))).toEqual([])
    expect(cluster.ring.instances().map(({ id }) => id)).toEqual(FIVE.slice(1))
    await expectIntact(stores.slice(1))
  })

  it('rejects if a key has lost two replicas, unless it may accept the loss', async () => {
    const { cluster, stores, expectIntact } = await filled(FIVE, true)
    await cluster.kill(stores[0], stores[1])
    const blocked = { code: 'MOVE_BLOCKED', message: expect.stringContaining('(a, b)') }
    await expect(cluster.finish(cluster.ring.forget('a'))).rejects.toMatchObject(blocked)
    for (const id of ['a', 'b']) await cluster.finish(cluster.ring.forget(id, { acceptLoss: true }))
    await expectIntact(stores.slice(2))
  })

  it('is not needed for an instance that is not kept, once it is replaced', async () => {
    const { cluster, stores, expectIntact } = await filled(THREE)
    await cluster.kill(stores[0])
    const [successor] = await cluster.add(['d'])
    await expectIntact([stores[1], stores[2], successor!])
    expect(cluster.ring.instances().map(({ id }) => id)).toEqual(['b', 'c', 'd'])
  })

  it('makes an instance that was only cut off join again', async () => {
    const { cluster, stores, expectIntact } = await filled(FIVE, true)
    cluster.isolate(stores[0], [cluster.gateway, ...stores.slice(1)])
    await cluster.wait(20_000)
    await cluster.finish(cluster.ring.forget('a'))
    await cluster.fill()
    cluster.network.heal()
    expect(
      await cluster.duringCalls(() => new Promise<void>((resolve) => cluster.world.schedule(40_000, resolve)), 100),
    ).toEqual([])
    await expectIntact(stores)
  })
})

describe('a hook that throws', () => {
  it('fails the join, and leaves the ring as it was', async () => {
    const { cluster, stores, expectIntact } = await filled(THREE)
    const failure = {
      code: 'MOVE_FAILED',
      message: expect.stringContaining('handover.write of d failed: disk on fire'),
    }
    await expect(cluster.add(['d'], () => ({ hooks: { write: fail } }))).rejects.toMatchObject(failure)
    await expectIntact(stores)
    expect(cluster.ring.instances()).toHaveLength(3)
  })

  it('fails the leave, and the instance goes on serving its data', async () => {
    const cluster = await ReplicatedStore.create({ replicationFactor: 1 })
    const [broken] = await cluster.add(['a', 'b'], (name) =>
      name === 'a' ? { hooks: { read: () => (cluster.ledger.size > 0 ? fail() : []) } } : {},
    )
    await cluster.fill()
    const failure = { code: 'MOVE_FAILED', message: expect.stringContaining('handover.read of a failed') }
    await expect(cluster.finish(broken!.ring.leave())).rejects.toMatchObject(failure)
    expect([await cluster.staleKeys(), broken!.ring.isJoined]).toEqual([[], true])
  })
})

describe('a slow move', () => {
  /** Starts a join whose writes take a second for each batch. */
  async function slowJoin() {
    const stage = await filled(THREE)
    const { cluster } = stage
    const data = new Map<string, Item>()
    const write = async (items: Item[]) => {
      await new Promise<void>((resolve) => cluster.world.schedule(1000, resolve))
      for (const item of items) data.set(item.key, item)
    }
    await cluster.fill(5000)
    const joiner = await cluster.finish(cluster.open('d', { data, hooks: { write } }))
    const joining = joiner.join()
    await cluster.wait(1500)
    return { ...stage, joiner, joining }
  }

  it('shows its progress, and who waits', async () => {
    const { cluster, joining } = await slowJoin()
    const next = cluster.join('e')
    await cluster.wait(200)
    const progress = { items: expect.toSatisfy((count) => count > 0 && count < 5000) }
    const status = { move: { kind: 'join', instance: 'd', member: 'd', progress }, waiting: ['e'], unavailable: [] }
    expect(await cluster.finish(cluster.ring.moveStatus())).toMatchObject(status)
    await cluster.finish(Promise.all([joining, next]))
  })

  it('is undone if its instance crashes, and keeps no other from its turn', async () => {
    const { cluster, stores, joiner } = await slowJoin()
    joiner.process.crash()
    stores.push(...(await cluster.add(['e'])))
    await cluster.wait(1000)
    expect(cluster.misplacedKeys(stores)).toEqual([])
  })

  it('goes on from the other replicas if its source crashes', async () => {
    const { cluster, stores, joiner, joining } = await slowJoin()
    stores[0].process.crash()
    await cluster.finish(joining)
    const isReplica = (key: string) =>
      joiner.ring.replicas(key, { op: 'reporting' }).instances.some(({ id }) => id === 'd')
    expect([...cluster.ledger.keys()].filter((key) => isReplica(key) && !joiner.data.has(key))).toEqual([])
  })
})

describe('a ring whose instances had no hooks', () => {
  it.each([
    ['refuses them in place, and keeps every entry', THREE],
    ['refuses them on its only instance', ['a']],
  ])('%s', async (_, names) => {
    const cluster = await ReplicatedStore.create()
    const stores = await cluster.add(names, () => ({ keepOnLeave: true, hooks: null }))
    await cluster.wait(1000)
    if (names.length > 1) await cluster.fill()
    const { data, node } = stores[0]!
    await cluster.finish(node.leave())
    const restarted = await cluster.finish(cluster.open('a', { data, keepOnLeave: true }))
    const refusal = { code: 'MOVE_UNSUPPORTED', message: expect.stringContaining('a ring with another key') }
    await expect(cluster.finish(restarted.join())).rejects.toMatchObject(refusal)
    await cluster.finish(restarted.node.leave())
    expect(cluster.ring.instances().map(({ id }) => id)).toEqual(names)
    await cluster.add(['a'], () => ({ data, keepOnLeave: true, hooks: null }))
    await cluster.wait(1000)
    if (names.length > 1) expect(await cluster.staleKeys()).toEqual([])
  })
})

it('refuses an instance without hooks, a state, and a call to a shard', async () => {
  const { cluster, stores } = await filled(THREE)
  await expect(cluster.add(['d'], () => ({ hooks: null }))).rejects.toMatchObject({ code: 'MOVE_UNSUPPORTED' })
  const invalid = { code: 'OPTION_INVALID', message: expect.stringMatching(/handover|ring\.rpc/) }
  await expect(stores[0].ring.setState('JOINING')).rejects.toMatchObject(invalid)
  await expect(cluster.ring.shard('tenant', 3).rpc(get).quorum('key', 'key')).rejects.toMatchObject(invalid)
})

it('sends nothing while too few replicas are running', async () => {
  const { cluster, stores } = await filled(THREE, true)
  await cluster.kill(stores[0], stores[1])
  const call = cluster.ring.rpc(put).quorum('new', { key: 'new', version: 1 })
  await expect(cluster.finish(call)).rejects.toMatchObject({ code: 'NOT_ENOUGH_REPLICAS' })
  expect(stores[2].data.has('new')).toBe(false)
})

it('an instance that has not reached its seeds founds no ring', async () => {
  const cluster = await ReplicatedStore.create()
  cluster.gateway.process.crash()
  const blocked = { code: 'MOVE_BLOCKED', message: expect.stringContaining('has not reached a seed') }
  expect(await cluster.add(['a']).then(undefined, (error: unknown) => error)).toMatchObject(blocked)
})
