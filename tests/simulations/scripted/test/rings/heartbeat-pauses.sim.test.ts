// Goal: a large ring pauses its heartbeats, and every reader still sees what they would have shown.
import { createAdmin } from '@hearsay/admin'
import { Ring, RingView, ringDesc } from '@hearsay/ring'
import { expect, it } from 'vitest'
import { healthyIn, LargeRing } from './large-ring.ts'

const SIZE = 33
const TIMEOUT_MS = 60_000

it('keeps running instances healthy for every kind of reader, and times out the stopped ones', async () => {
  const cluster = await LargeRing.of(SIZE)
  const [reader, crashed, frozen, closed] = cluster.workers
  const { node, ring, process } = reader!
  const { system } = process.options
  const withoutDeaths = new Ring({ key: 'workers', store: node.kv, instance: { id: 'reader', address: 'a:1' }, system })
  const changes: unknown[] = []
  void (async () => {
    for await (const { changed } of ring.changes({ initial: false })) changes.push(changed)
  })()
  let oldestWrittenMs = 0
  for (let step = 0; step < 24; step++) {
    await cluster.wait(5000)
    oldestWrittenMs = Math.max(oldestWrittenMs, cluster.oldestWrittenMs(reader!))
    const bare = new RingView(node.kv.get('workers', ringDesc)!, system.wallNow())
    for (const view of [ring.view(), ring.view({ replicationFactor: 1 }), withoutDeaths.view(), bare]) {
      expect(view.instances.filter((each) => each.isHeartbeatHealthy)).toHaveLength(SIZE)
      for (const { heartbeatAtMs } of view.instances) expect(view.wallNow - heartbeatAtMs).toBeLessThan(32_000)
    }
  }
  expect(oldestWrittenMs).toBeGreaterThan(TIMEOUT_MS)
  expect(changes).toEqual([])
  const admin = createAdmin(node, { apiToken: 'token' })
  const request = new Request('http://localhost/api/v1/overview', { headers: { authorization: 'Bearer token' } })
  const overview = await (await cluster.finish(Promise.resolve(admin.fetch(request)))).json()
  admin.close()
  expect((overview as { node: { findings?: unknown[] } }).node.findings ?? []).toEqual([])

  crashed!.process.crash()
  frozen!.process.pause(70_000)
  await cluster.finish(closed!.ring.close())
  await cluster.wait(25_000)
  expect(ring.working().map(({ id }) => id)).toEqual(expect.not.arrayContaining(['w1', 'w2']))
  expect(healthyIn(ring)).toHaveLength(SIZE)
  await cluster.wait(TIMEOUT_MS - 25_000 + 1000)
  for (const each of [ring, withoutDeaths]) expect(healthyIn(each)).toHaveLength(SIZE - 3)
  await cluster.wait(20_000)
  expect(healthyIn(ring)).toContain('w2')
  expect(healthyIn(ring)).toHaveLength(SIZE - 2)
})
