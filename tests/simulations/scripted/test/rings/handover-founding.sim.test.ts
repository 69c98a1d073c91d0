// Goal: a ring with `handover` is founded only on evidence, and gives up an instance only once it has provably ended.
// Method: whole nodes on virtual time, whose seed is a DNS name that each test fills, with a ledger outside them.
import { put, ReplicatedStore, type Store, type StoreOptions } from '@hearsay/test-kit/simulation/replicated-store.ts'
import { describe, expect, it } from 'vitest'

const THREE = ['a', 'b', 'c']
const MINUTE = 60_000

/** Returns what a call has come to so far. */
function outcomeOf(call: Promise<unknown>) {
  const outcome: { state: string; message?: string } = { state: 'waiting' }
  call.then(
    () => Object.assign(outcome, { state: 'done' }),
    ({ code, message }) => Object.assign(outcome, { state: code, message }),
  )
  return outcome
}

async function listed(names: readonly string[], replicationFactor = 3, options: StoreOptions = {}) {
  const cluster = await ReplicatedStore.create({ replicationFactor })
  const list = (...pods: string[]) =>
    cluster.world.names.set(
      'store',
      pods.map((name) => cluster.hosts.named(name).address.split(':')[0]!),
    )
  const pod = (): StoreOptions => ({ ...options, node: { join: ['dns+store:7946'] } })
  list('gateway', ...names)
  const stores = (await cluster.add(names, pod)) as [Store, Store, Store]
  if (names.length > 0) await cluster.fill()
  await cluster.wait(10_000)
  const idsIn = ({ ring }: Pick<Store, 'ring'>) => ring.instances().map(({ id }) => id)
  return { cluster, stores, list, pod, idsIn }
}

describe('an instance whose seed is a list', () => {
  it('founds no ring while a listed address has not joined, and says which', async () => {
    const { cluster, stores, list, pod } = await listed(THREE)
    list('gateway', ...THREE, 'd', 'e')
    for (const { node } of [...stores, cluster.gateway])
      for (const name of ['d', 'e']) cluster.network.cut(node.address, cluster.hosts.named(name).address, 'both')
    const [d, e] = await cluster.finish(Promise.all(['d', 'e'].map((name) => cluster.open(name, pod()))))
    const joins = [d!, e!].map(({ join }) => outcomeOf(join()))
    await cluster.wait(50_000)
    expect(joins.map(({ state }) => state)).toEqual(['waiting', 'waiting'])
    const waiting = { code: 'HEARSAY_RING_WAITING', message: expect.stringContaining(stores[0].node.address) }
    expect(d!.node.problems()).toContainEqual(waiting)
    expect(d!.warnings).toContain(waiting.code)
    await cluster.wait(20_000)
    expect(joins[0]).toEqual({ state: 'MOVE_BLOCKED', message: expect.stringContaining('mayFound: true') })
    expect(d!.node.problems()).not.toContainEqual(waiting)
  })

  it('names the remedies if the list is empty, of which `mayFound` is one', async () => {
    const { cluster, list, pod } = await listed([])
    list()
    const message = expect.stringMatching(/publishNotReadyAddresses.*mayFound/)
    await expect(cluster.add(['a'], pod)).rejects.toMatchObject({ code: 'MOVE_BLOCKED', message })
    await cluster.add(['b'], () => ({ ...pod(), mayFound: true }))
  })

  it('founds no ring while one of two lists does not resolve', async () => {
    const { cluster, list } = await listed([])
    list('a')
    const join = outcomeOf(cluster.join('a', { node: { join: ['dns+store:7946', 'dns+other:7946'] } }))
    await cluster.wait(70_000)
    expect(join).toEqual({ state: 'MOVE_BLOCKED', message: expect.stringContaining('dns+other:7946') })
  })

  it('founds a ring when the list has only members, and serves it alone', async () => {
    const { cluster } = await listed(['a'])
    expect(await cluster.staleKeys()).toEqual([])
  })

  it('hands over what it has stored in a second ring, although it leaves as it meets the first', async () => {
    const { cluster, stores, list, pod } = await listed(THREE)
    list('d')
    // The others would otherwise find it in the list before it has founded its ring.
    for (const { node } of [...stores, cluster.gateway])
      cluster.network.cut(node.address, cluster.hosts.named('d').address, 'both')
    const [d] = await cluster.add(['d'], pod)
    await cluster.finish(d!.ring.rpc(put).quorum('apart', { key: 'apart', version: 1 }))
    cluster.ledger.set('apart', 1)
    expect(d!.ring.instances()).toHaveLength(1)
    cluster.network.heal()
    void d!.node.join([stores[0].node.address])
    await cluster.until(() => d!.ring.moveMetrics()?.status?.copies.count === 3, MINUTE)
    await cluster.finish(d!.node.leave())
    expect(await cluster.staleKeys()).toEqual([])
  })
})

describe('an instance with a disk', () => {
  it('founds no ring while the volumes with data are late', async () => {
    const cluster = await ReplicatedStore.create()
    const node = { join: [...THREE, 'd', 'e'].map((name) => cluster.hosts.named(name).address) }
    const volumes = new Map<string, Store['data']>()
    const pod = (name: string) => ({
      keepOnLeave: true,
      mayFound: name === 'a',
      node,
      data: volumes.getOrInsert(name, new Map()),
    })
    const stores = await cluster.add(THREE, pod)
    await cluster.finish(cluster.gateway.node.join(node.join.slice(0, 1)))
    await cluster.fill()
    await cluster.finish(Promise.all([...stores, cluster.gateway].map((each) => each.node.leave())))
    const joins = Promise.all(['d', 'e'].map((name) => cluster.join(name, pod(name))))
    const early = outcomeOf(joins)
    await cluster.wait(30_000)
    expect(early.state).toBe('waiting')
    await cluster.add(THREE, pod)
    cluster.gateway = (await cluster.finish(joins))[0]!
    expect(await cluster.staleKeys()).toEqual([])
  })

  it('is asked for `mayFound` only if it has seeds and finds no ring', async () => {
    const cluster = await ReplicatedStore.create()
    const unstated = { keepOnLeave: true, mayFound: null }
    const refusal = { code: 'OPTION_INVALID', message: expect.stringContaining("mayFound: name === 'store-0'") }
    await expect(cluster.add(['a'], () => unstated)).rejects.toMatchObject(refusal)
    const [b] = await cluster.add(['b'], () => ({ ...unstated, node: { join: [] } }))
    const [c] = await cluster.add(['c'], () => ({ ...unstated, node: { join: [b!.node.address] } }))
    expect(c!.ring.instances()).toHaveLength(2)
  })

  it('never ends by itself', async () => {
    const { cluster, stores, idsIn } = await listed(THREE, 1, { keepOnLeave: true })
    stores[0].process.crash()
    await cluster.start('other', cluster.gateway, { ...cluster.hosts.named('a').spawn().options })
    await cluster.wait(20_000)
    const forget = outcomeOf(stores[1].ring.forget('a'))
    await cluster.wait(20_000)
    expect([forget.state, idsIn(stores[1])]).toEqual(['MOVE_BLOCKED', THREE])
  })
})

describe('a ring in memory', () => {
  it('goes on without one of two that its list has dropped, and loses nothing', async () => {
    const { cluster, stores, list, pod, idsIn } = await listed(['a', 'b'])
    stores[0].process.crash()
    list('gateway', 'b', 'c')
    const [c] = await cluster.add(['c'], pod)
    expect([idsIn(c!), await cluster.staleKeys()]).toEqual([['b', 'c'], []])
    expect([...stores[1].warnings, ...c!.warnings]).not.toContain('HEARSAY_RING_DATA_LOST')
  })

  it('waits ten minutes for a majority that its list has dropped, and then reports the loss', async () => {
    const { cluster, stores, list, pod, idsIn } = await listed(THREE)
    for (const { process } of stores.slice(0, 2)) process.crash()
    list('gateway', 'c', 'd')
    const d = await cluster.finish(cluster.open('d', pod()))
    const join = outcomeOf(d.join())
    await cluster.wait(9 * MINUTE)
    expect([join.state, idsIn(d)]).toEqual(['waiting', [...THREE, 'd']])
    expect(stores[2].node.problems().map(({ code }) => code)).toContain('HEARSAY_RING_WAITING')
    await cluster.wait(2 * MINUTE)
    expect([join.state, idsIn(d), await cluster.staleKeys()]).toEqual(['done', ['c', 'd'], []])
    expect([...stores[2].warnings, ...d.warnings]).toContain('HEARSAY_RING_DATA_LOST')
    expect(stores[2].node.problems().map(({ code }) => code)).not.toContain('HEARSAY_RING_WAITING')
  })

  it('gives up nobody on a side that its list has dropped too', async () => {
    const { cluster, stores, list, idsIn } = await listed(['a', 'b'])
    cluster.isolate(stores[0], [cluster.gateway, stores[1]])
    list('gateway')
    await cluster.wait(2 * MINUTE)
    expect(stores.map(idsIn)).toEqual([
      ['a', 'b'],
      ['a', 'b'],
    ])
  })

  it('gives up no instance that is merely silent, also beside one that has ended', async () => {
    const { cluster, stores, list, idsIn } = await listed(THREE)
    stores[0].process.crash()
    cluster.isolate(stores[1], [cluster.gateway, stores[2]])
    list('gateway', 'b', 'c')
    await cluster.wait(2 * MINUTE)
    expect([stores[1], stores[2]].map(idsIn)).toEqual([THREE, THREE])
  })

  it('recovers when a majority restarts empty, and reports the loss', async () => {
    const { cluster, stores, pod } = await listed(THREE)
    for (const { process } of stores.slice(0, 2)) process.crash()
    const restarted = await cluster.add(['a', 'b'], pod)
    expect(await cluster.staleKeys()).toEqual([])
    expect(restarted.flatMap(({ warnings }) => warnings)).toContain('HEARSAY_RING_DATA_LOST')
  })

  it('is founded again after all have left, without the last one', async () => {
    const cluster = await ReplicatedStore.create()
    const options = () => ({ node: { dataDir: '/data' } })
    for (const { node } of await cluster.add(THREE, options)) await cluster.finish(node.leave())
    await cluster.wait(MINUTE)
    const stores = await cluster.add(['a', 'b'], options)
    await cluster.fill()
    expect([await cluster.staleKeys(), stores.flatMap(({ warnings }) => warnings)]).toEqual([[], []])
  })

  it('with fixed seeds names the instance that it waits for, and `acceptLoss` then works', async () => {
    const cluster = await ReplicatedStore.create()
    const [a] = await cluster.add(['a', 'b'])
    await cluster.fill()
    a!.process.crash()
    const c = await cluster.finish(cluster.open('c'))
    const join = outcomeOf(c.join())
    await cluster.wait(45_000)
    expect(c.node.problems()).toContainEqual({
      code: 'HEARSAY_RING_WAITING',
      message: expect.stringMatching(/\(a\).*acceptLoss/),
    })
    await cluster.finish(c.ring.forget('a', { acceptLoss: true }))
    await cluster.wait(5000)
    expect([join.state, await cluster.staleKeys()]).toEqual(['done', []])
  })
})

it('the spare instance of a deploy is no copy that the ring misses afterwards', async () => {
  const cluster = await ReplicatedStore.create()
  const [a] = await cluster.add(['a'])
  await cluster.wait(MINUTE)
  const [b] = await cluster.add(['b'])
  await cluster.wait(20_000)
  await cluster.finish(a!.node.leave())
  await cluster.wait(1.5 * MINUTE)
  expect([b!.node.problems(), b!.warnings]).toEqual([[], []])
})

describe('a ring with zones', () => {
  async function zoned(names: readonly string[]) {
    const cluster = await ReplicatedStore.create({ replicationFactor: 3, zoneAwareness: true })
    const stores = (await cluster.add(names, (name) => ({ zone: name[0]! }))) as [Store, ...Store[]]
    await cluster.fill()
    return { cluster, stores }
  }

  it('gives an instance that returns empty in another zone the keys of that zone', async () => {
    const { cluster, stores } = await zoned(['a1', 'a2', 'b1', 'c1'])
    stores[0].process.crash()
    const [moved] = await cluster.add(['a1'], () => ({ zone: 'b' }))
    await cluster.wait(1000)
    const sizes = [stores[1]!.data.size, moved!.data.size + stores[2]!.data.size, stores[3]!.data.size]
    expect([sizes, await cluster.staleKeys()]).toEqual([[200, 200, 200], []])
  })

  it('reports that its keys have lost a copy with a zone, until the zone is back', async () => {
    const { cluster, stores } = await zoned(['a1', 'b1', 'c1'])
    const codes = () => stores[1]!.node.problems().map(({ code }) => code)
    await cluster.wait(MINUTE)
    await cluster.finish(stores[0].node.leave())
    expect([(await cluster.finish(cluster.ring.moveStatus()))?.copies, codes()]).toEqual([{ count: 2, most: 3 }, []])
    await cluster.wait(1.5 * MINUTE)
    expect(codes()).toEqual(['HEARSAY_RING_FEW_COPIES'])
    await cluster.add(['a2'], () => ({ zone: 'a' }))
    await cluster.wait(1000)
    expect(codes()).toEqual([])
  })
})
