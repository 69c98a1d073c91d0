// Goal: the metrics, the API and the live page's checks describe a ring with handover correctly. Method: whole nodes on
// virtual time, each with an admin handler.
import { createAdmin } from '@hearsay/admin'
import type { Member } from '@hearsay/test-kit/simulation/cluster.ts'
import { ReplicatedStore } from '@hearsay/test-kit/simulation/replicated-store.ts'
import { expect, it } from 'vitest'

async function filled(names: readonly string[], replicationFactor = 3) {
  const cluster = await ReplicatedStore.create({ replicationFactor })
  const stores = await cluster.add(names)
  await cluster.fill(5000)
  const get = async ({ node }: Member, path: string): Promise<string> => {
    const admin = createAdmin(node, { apiToken: 'token' })
    const headers = { authorization: 'Bearer token', accept: 'application/json' }
    const response = await cluster.finish(
      Promise.resolve(admin.fetch(new Request(`http://localhost${path}`, { headers }))),
    )
    return response.text().finally(() => admin.close())
  }
  const metrics = async (member: Member) => (await get(member, '/metrics')).match(/^hearsay_ring_.*/gm) ?? []
  const json = async (path: string) => JSON.parse(await get(cluster.gateway, path))
  const findings = async () => (await json('/api/v1/overview')).node.findings ?? []
  const write = () => new Promise<void>((resolve) => cluster.world.schedule(1000, resolve))
  return { cluster, stores, metrics, json, findings, slow: { hooks: { write } } }
}

it('the metrics and the JSON of a ring show the move, its progress and who waits', async () => {
  const { cluster, stores, metrics, json, slow } = await filled(['a', 'b', 'c'])
  const joiner = await cluster.finish(cluster.open('d', slow))
  const joins: Promise<unknown>[] = [joiner.join()]
  await cluster.wait(1500)
  joins.push(cluster.join('e'))
  await cluster.wait(200)
  const turn = 'hearsay_ring_move_in_progress{name="store",kind="join",instance_id="d"} 1'
  const progress = expect.stringMatching(/^hearsay_ring_move_copied_items\{name="store"\} [1-9]/)
  const requestsOf = ({ node }: Member) => node.metrics().messaging.requestsSent
  const requestCount = requestsOf(cluster.gateway)
  await metrics(cluster.gateway)
  expect(requestsOf(cluster.gateway)).toBe(requestCount)
  expect(await metrics(joiner)).toEqual(expect.arrayContaining([turn, progress]))
  expect(await metrics(stores[0]!)).toEqual(
    expect.arrayContaining([turn, 'hearsay_ring_instances_waiting{name="store"} 1']),
  )
  const handover = { move: { kind: 'join', instance: 'd', progress: { items: expect.any(Number) } }, waiting: ['e'] }
  for (const path of ['/rings/store', '/api/v1/rings/store']) expect(await json(path)).toMatchObject({ handover })
  const shares: number[] = []
  for (let line: string | undefined = ''; line !== undefined; await cluster.wait(500)) {
    line = (await metrics(joiner)).find((each) => each.startsWith('hearsay_ring_move_done_ratio'))
    if (line) shares.push(Number(line.split(' ')[1]))
  }
  expect(shares.filter((share) => share > 0 && share < 1)).not.toEqual([])

  await cluster.finish(Promise.all(joins))
  expect(await metrics(joiner)).toContain('hearsay_ring_moves_total{name="store",outcome="completed"} 1')
  // The gateway has seen the move begin, and is not notified of its end.
  for (const member of [joiner, cluster.gateway]) expect(await metrics(member)).not.toContain(turn)
  await cluster.kill(joiner)
  expect(await metrics(stores[0]!)).toContain('hearsay_ring_instances_unavailable{name="store"} 1')
})

it('the checks find no fault while several instances join together, and the metrics name them all', async () => {
  const { cluster, stores, metrics, json, findings, slow } = await filled(['a', 'b', 'c'])
  const joins = Promise.all(['d', 'e', 'f'].map((name) => cluster.join(name, slow)))
  await cluster.wait(1500)
  expect((await json('/api/v1/rings/store')).states).toEqual({ ACTIVE: 3, JOINING: 3 })
  const { instances } = (await json('/api/v1/rings/store')).handover.move
  expect(instances.toSorted()).toEqual(['d', 'e', 'f'])
  expect((await metrics(stores[0]!)).filter((line) => line.includes('move_in_progress'))).toHaveLength(3)
  expect(await findings()).toEqual([])
  await cluster.finish(joins, 120_000)
})

it('the checks find no fault while the only replica of some keys leaves', async () => {
  const { cluster, stores, json, findings, slow } = await filled(['a'], 1)
  await cluster.add(['b'], () => slow)
  const leaving = stores[0]!.ring.leave()
  await cluster.wait(500)
  expect((await json('/api/v1/rings/store')).states).toEqual({ ACTIVE: 1, LEAVING: 1 })
  expect(await findings()).toEqual([])
  await cluster.finish(leaving)
})

it.each([1, 3])(
  'the checks report a lost quorum with %i replicas, and say that forget copies the keys',
  async (count) => {
    const { cluster, stores, findings } = await filled(['a', 'b', 'c'], count)
    await cluster.kill(...stores.slice(1))
    const remedy = expect.stringContaining('first copies their keys')
    expect(await findings()).toMatchObject([
      { code: 'QUORUM_LOST', severity: 'error', remedy },
      { code: 'INSTANCES_UNHEALTHY', severity: 'error', remedy },
    ])
  },
)

it('the checks report a lost quorum while two replicas of a key restore their data', async () => {
  const { cluster, stores, findings } = await filled(['a', 'b', 'c', 'd', 'e'])
  await cluster.kill(...stores.slice(3))
  for (const name of ['d', 'e'])
    void cluster.join(name, { hooks: { write: () => new Promise(() => {}) } }).catch(() => {})
  await cluster.wait(5000)
  const remedy = expect.stringContaining('Wait until these instances have copied their data')
  expect(await findings()).toMatchObject([{ code: 'QUORUM_LOST', remedy }])
})

it('the metrics and the JSON show a replica that is behind until it has repaired, which is no fault', async () => {
  const { cluster, stores, metrics, json, findings, slow } = await filled(['a', 'b'])
  const kept = { keepOnLeave: true, data: new Map() }
  await cluster.kill(await cluster.finish(cluster.join('c', kept)))
  await cluster.finish(cluster.write('missed'))
  const restarted = await cluster.finish(cluster.join('c', { ...kept, ...slow }))
  expect(await metrics(restarted)).toContain('hearsay_ring_instances_behind{name="store"} 1')
  expect((await json('/api/v1/rings/store')).handover.behind).toEqual(['c'])
  expect(await findings()).toEqual([])
  await cluster.wait(60_000)
  expect(await metrics(restarted)).toContainEqual(expect.stringMatching(/^hearsay_ring_repairs_total\S+ [1-9]/))
  for (const member of [restarted, stores[0]!])
    expect(await metrics(member)).toContain('hearsay_ring_instances_behind{name="store"} 0')
})

it('a ring that has shrunk to one instance has its quorum, and too few copies', async () => {
  const { cluster, stores, metrics, json, findings } = await filled(['a', 'b', 'c'])
  // Only copies that have lasted for a minute are missed.
  await cluster.wait(61_000)
  for (const { ring } of stores.slice(1)) await cluster.finish(ring.leave())
  expect((await json('/api/v1/rings/store')).handover.copies).toEqual({ count: 1, most: 3 })
  expect(await metrics(stores[0]!)).toEqual(
    expect.arrayContaining(['hearsay_ring_copies{name="store"} 1', 'hearsay_ring_copies_missing{name="store"} 2']),
  )
  expect(await findings()).toEqual([])
})
