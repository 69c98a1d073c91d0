// Goal: a ring's requests work in both directions between today's members and released ones. Method: their real code,
// on a network in memory.

import { createNode, defineRequest, defineRing, memoryNetwork, type RingOptions } from '@hearsay/node'
import { importReleased, RELEASE } from '@hearsay/test-kit/releases.ts'
import { describe, expect, it, onTestFinished } from 'vitest'
import { MixedCluster, type Version } from '../mixed-cluster.ts'

it.each([RELEASE])(
  'a member of %s sends and handles the requests of a ring',
  async (release) => {
    const { createNode: createOld } = await importReleased<{ createNode: typeof createNode }>(release, 'node')
    const network = memoryNetwork()
    const old = await createOld({ name: 'old', transport: network.transport('10.0.0.1:7946') })
    onTestFinished(() => old.close())
    const node = await createNode({ name: 'new', join: [old.address], transport: network.transport('10.0.0.2:7946') })
    onTestFinished(() => node.close())
    for (const [caller, owner] of [
      [node, old],
      [old, node],
    ] as const) {
      owner.handle<Uint8Array>('size', ({ length }, { headers }) => [owner.name, length, { ...headers }])
      await owner.ring(owner.name).join({ tokens: 1 })
      const ring = caller.ring(owner.name)
      await expect.poll(() => ring.owner('key'), { timeout: 60_000 }).toBeDefined()
      // The large request is chunked.
      for (const size of [1, 200_000, 2])
        expect(await ring.request('key', 'size', new Uint8Array(size))).toEqual([owner.name, size, {}])
      const headers = { tenant: 'acme' }
      for (const size of [1, 200_000])
        expect(await ring.request('key', 'size', new Uint8Array(size), { headers })).toEqual([
          owner.name,
          size,
          headers,
        ])
    }
    expect([...old.metrics().messaging.drops.keys()].filter((reason) => reason.includes('frame'))).toEqual([])
  },
  200_000,
)

/** A gateway, and a worker in each of the zones `a` and `b`, on virtual time. */
async function zonedCluster(caller: Version, receiver: Version, options: RingOptions, ofWorkers: RingOptions = {}) {
  const cluster = new MixedCluster()
  const gateway = await cluster.start('gateway', caller)
  const workers = [await cluster.start('a', receiver), await cluster.start('b', receiver)]
  for (const worker of workers) {
    worker.handle('who', () => worker.name)
    await cluster.finish(worker.ring('workers', { ...ofWorkers, zone: worker.name }).join())
  }
  await cluster.wait(1000)
  return { cluster, workers, ring: gateway.ring('workers', options) }
}

const KEYS = Array.from({ length: 40 }, (_, at) => `${at}-key`)

it.each([
  ['today', 'today'],
  ['today', RELEASE],
  [RELEASE, 'today'],
] as const)('a caller of %s that excludes a zone is served by the other zone of %s', async (caller, receiver) => {
  const { cluster, workers, ring } = await zonedCluster(caller, receiver, { excludedZones: ['a'] })
  // The large requests are chunked.
  for (const size of [1, 100_000]) {
    const answers = KEYS.map((key) => ring.request(key, 'who', new Uint8Array(size), { headers: { a: 'b' } }))
    expect(await cluster.finish(Promise.all(answers))).toEqual(KEYS.map(() => 'b'))
  }
  expect(workers.flatMap((node) => [...node.metrics().messaging.drops])).toEqual([])
})

it('members of the release answer as replicas, and can forward the headers that they receive', async () => {
  const cluster = new MixedCluster()
  const push = defineRequest<string[], string>('push')
  const gateway = await cluster.start('gateway', 'today')
  gateway.handle('audit', (_, { instance }) => instance ?? 'none')
  const pushed: string[] = []
  for (const [name, version] of Object.entries({ a: RELEASE, b: RELEASE, c: 'today' } as const)) {
    const node = await cluster.start(name, version)
    node.handle<string[]>('push', async (items, { headers }) => {
      pushed.push(...items.map((item) => `${item} on ${name}`))
      return node.request('gateway', 'audit', undefined, { headers })
    })
    const options = { replicationFactor: 3, instanceId: `ingester-${name}`, address: 'ingester:9095' }
    await cluster.finish(node.ring('ingesters', options).join({ keepOnLeave: true }))
  }
  await cluster.wait(1000)
  const rpc = gateway.ring(defineRing('ingesters', { replicationFactor: 3 })).rpc(push)
  expect(await cluster.finish(rpc.quorum('key', ['one']))).toEqual(['none', 'none'])
  await cluster.finish(rpc.batch(['two'], { key: String }))
  expect(await cluster.finish(rpc.all([]))).toEqual(['none', 'none'])
  await cluster.wait(1000)
  expect(pushed.sort()).toEqual(['one on a', 'one on b', 'one on c', 'two on a', 'two on b', 'two on c'])
  expect(['gateway', 'a', 'b', 'c'].flatMap((name) => cluster.warningsOf(name))).toEqual([])
})

describe.each([
  ['today', RELEASE],
  [RELEASE, 'today'],
] as const)('a stale caller of %s and a receiver of %s', (caller, receiver) => {
  it.each([{}, { heartbeatTimeoutMs: 20_000, excludedZones: ['c'] }])('check ownership with %j', async (options) => {
    const { cluster, workers, ring } = await zonedCluster(caller, receiver, options)
    const key = KEYS.find((each) => ring.owner(each)!.instance.id === 'a')!
    // The key moves while the request is in flight.
    const answer = ring.request(key, 'who')
    await cluster.finish(workers[0]!.ring('workers').setState('JOINING'))
    expect(await cluster.finish(answer)).toBe('b')
    expect(workers[0]!.metrics().messaging.drops.get('not-owner')).toBe(1)
  })
})
