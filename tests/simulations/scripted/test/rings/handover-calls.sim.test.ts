// Goal: the rules for calls in docs/reference/rings.md also hold in a ring with `handover`. Method: whole nodes on
// virtual time, one of which has a handler that fails or hangs on demand.
import { defineRequest, defineRing } from '@hearsay/node'
import { get, put, ReplicatedStore } from '@hearsay/test-kit/simulation/replicated-store.ts'
import { expect, it } from 'vitest'

const append = defineRequest<string>('append')
const FAILING = 'HEARSAY_RING_REPLICA_FAILING'

async function start(ofFirst: () => void | Promise<void> = () => {}) {
  const cluster = await ReplicatedStore.create()
  const stores = await cluster.add(['a', 'b', 'c'])
  for (const { name, node } of stores) node.rpc(append).handle(name === 'a' ? ofFirst : () => {})
  await cluster.fill(20)
  await cluster.wait(2000)
  const failure = (call: Promise<unknown>) => cluster.finish(call.then(undefined, (error: unknown) => error))
  return { cluster, stores, failure }
}

it('refuses the calls of a program with other settings', async () => {
  const { cluster, stores, failure } = await start()
  for (const settings of [{ replicationFactor: 2 }, { replicationFactor: 3, zoneAwareness: true }]) {
    const rpc = cluster.gateway.node.ring(defineRing('store', settings)).rpc(put)
    const item = { key: 'refused', version: 1 }
    for (const call of [() => rpc.quorum('k', item), () => rpc.all(item), () => rpc.instance('a', item)])
      expect(await failure(call())).toMatchObject({ code: 'SETTINGS_DIFFER' })
  }
  expect(stores.filter(({ data }) => data.has('refused'))).toEqual([])
})

it('goes on serving while it refuses the join of an instance with other settings', async () => {
  const { cluster } = await start()
  const { node } = await cluster.start('stray')
  const handover = { read: () => [], write() {}, drop() {} }
  const ring = node.ring(defineRing('store', { replicationFactor: 2 }))
  await cluster.finish(node.join([cluster.gateway.node.address]))
  await cluster.wait(2000)
  const join = () => expect(ring.join({ keepOnLeave: false, handover })).rejects.toThrow(/replicationFactor 3/)
  expect(await cluster.duringCalls(join, 1)).toEqual([])
  await cluster.finish(cluster.write('key'))
})

it('bounds what waits for a slow replica', async () => {
  let waiting = 0
  const { cluster, failure } = await start(() => new Promise(() => waiting++))
  const rpc = cluster.ring.rpc(append)
  for (let count = 0; count < 40; count++) await cluster.finish(rpc.quorum('key', 'x'.repeat(2 ** 20)))
  expect(waiting).toBe(32)
  expect(await failure(rpc.instance('a', ''))).toMatchObject({ code: 'REPLICA_SLOW' })
})

it('reports a replica that keeps failing once', async () => {
  const { cluster } = await start(() => Promise.reject(Object.assign(new Error('disk full'), { code: 'ENOSPC' })))
  for (let count = 0; count < 70; count++) {
    await cluster.finish(cluster.ring.rpc(append).quorum('key', ''))
    await cluster.wait(1000)
  }
  expect(cluster.gateway.warnings).toEqual([FAILING])
})

it('neither reports nor reads an instance that copies its data for a minute', async () => {
  const { cluster, failure } = await start()
  const copied = new Promise<void>((resolve) => cluster.world.schedule(60_000, resolve))
  let read: unknown
  const step = async (): Promise<void> => {
    const joined = cluster.join('d', { hooks: { write: () => copied } })
    await new Promise<void>((resolve) => cluster.world.schedule(10_000, resolve))
    read = await cluster.ring
      .rpc(get)
      .instance('d', 'key-0', { op: 'read' })
      .catch((error: unknown) => error)
    await joined
  }
  expect(await cluster.duringCalls(step, 500)).toEqual([])
  expect(read).toMatchObject({ code: 'INSTANCE_UNREACHABLE' })
  expect(cluster.gateway.warnings).toEqual([])
  expect(await failure(cluster.ring.rpc(get).instance('e', 'key-0'))).toMatchObject({ code: 'INSTANCE_UNKNOWN' })
})

it('lets a program repair a stale replica', async () => {
  const { cluster, stores } = await start()
  for (const { name, data } of stores) data.set('key', { key: 'key', version: name.charCodeAt(0) })
  const rpc = cluster.ring.rpc(get)
  for (const read of [rpc.quorum('key', 'key', { withInstance: true }), rpc.all('key', { withInstance: true })]) {
    const responses = await cluster.finish(read)
    expect(responses.length).toBeGreaterThan(1)
    for (const { instance, answer } of responses) expect(answer).toBe(instance.charCodeAt(0))
  }
  await cluster.finish(cluster.ring.rpc(put).instance('a', { key: 'key', version: 200 }))
  expect(await cluster.finish(rpc.instance('a', 'key', { op: 'read' }))).toBe(200)
})

it('cancels the surplus request of a read, which is no failure and leaves nothing waiting', async () => {
  const { cluster, stores } = await start()
  const find = defineRequest<string, string>('find')
  const signals: AbortSignal[] = []
  for (const { name, node } of stores)
    node.rpc(find).handle((_, { signal }) => (name === 'a' ? new Promise<never>(() => signals.push(signal)) : name))
  for (let count = 0; count < 40; count++) {
    const answers = await cluster.finish(cluster.ring.rpc(find).quorum('key', 'x'.repeat(2 ** 20), { op: 'read' }))
    expect(answers.toSorted()).toEqual(['b', 'c'])
  }
  await cluster.wait(100)
  expect(signals.map(({ aborted }) => aborted)).toEqual(Array(40).fill(true))
  expect(cluster.gateway.node.metrics().messaging.sentByName.get('find')).toMatchObject({ count: 120, errors: 0 })
})
