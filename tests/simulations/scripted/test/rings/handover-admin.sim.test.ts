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

  await cluster.finish(Promise.all(joins))
  expect(await metrics(joiner)).toContain('hearsay_ring_moves_total{name="store",outcome="completed"} 1')
  // The gateway has seen the move begin, and is not notified of its end.
  for (const member of [joiner, cluster.gateway]) expect(await metrics(member)).not.toContain(turn)
  await cluster.kill(joiner)
  expect(await metrics(stores[0]!)).toContain('hearsay_ring_instances_unavailable{name="store"} 1')
})

it('the checks find no fault while several instances wait for their turn', async () => {
  const { cluster, json, findings, slow } = await filled(['a', 'b', 'c'])
  const joins = Promise.all(['d', 'e', 'f'].map((name) => cluster.join(name, slow)))
  await cluster.wait(1500)
  expect((await json('/api/v1/rings/store')).states).toEqual({ ACTIVE: 3, JOINING: 1, PENDING: 2 })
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
