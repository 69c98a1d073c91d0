// Goal: outages cause gaps, and ordinary stops and pauses cause no warning. Method: whole
// nodes on virtual time.
import { register } from '@hearsay/node'
import { Cluster, type Member, trio, upTo } from '@hearsay/test-kit/simulation/cluster.ts'
import { Sidecar } from '@hearsay/test-kit/simulation/sidecar.ts'
import { describe, expect, it } from 'vitest'

async function setUp(size: number) {
  const cluster = new Cluster()
  const sidecar = new Sidecar()
  const first = await cluster.start('first', undefined, { sidecar })
  const others: Member[] = []
  for (const at of upTo(size - 1)) others.push(await cluster.start(`other-${at}`, first))
  await cluster.wait(2000)
  const stop = ({ node, process }: Member, timeoutMs?: number) => node.leave({ timeoutMs }).then(() => process.crash())
  const leave = (member: Member, timeoutMs?: number) => cluster.finish(stop(member, timeoutMs))
  return { cluster, sidecar, first, second: others[0]!, others, stop, leave }
}

it('a joiner gets a gap for a broadcast that skipped it, although packets recover long before connections', async () => {
  const { cluster, sidecar, first, second } = await setUp(3)
  sidecar.stop('refused', false)
  const joiner = await cluster.start('joiner', second)
  const gaps: string[] = []
  joiner.node.on('gap', ({ member }) => gaps.push(member))
  await cluster.wait(2500)
  const sent = first.node.broadcast(1, { to: 'all' })
  await cluster.wait(10)
  sidecar.stop('refused', true)
  await cluster.finish(sent)
  await cluster.wait(40_000)
  expect(first.node.member('joiner')?.status).toBe('alive')
  sidecar.start()
  await cluster.wait(15_000)
  expect(gaps).toEqual(['first'])
})

it.each([0, 300])('a pair that keeps publishing is silent if each member restarts after %i ms', async (pauseMs) => {
  const cluster = new Cluster(1, 40)
  const members = [await cluster.start('a')]
  members.push(await cluster.start('b', members[0]))
  for (const at of upTo(4)) {
    const [old, peer] = members.slice(at) as [Member, Member]
    peer.node.on('member', ({ type }) => type === 'join' && void peer.node.topic('news').publish('welcome'))
    await cluster.publish(peer, 'news', at)
    await cluster.publish(old, 'news', at)
    await cluster.finish(old.node.leave().then(() => old.process.crash()))
    await cluster.wait(pauseMs)
    members.push(await cluster.start(old.node.name, peer))
  }
  expect(members.flatMap(({ warnings }) => warnings)).toEqual([])
})

describe('a publisher that leaves', () => {
  it('is silent if its only peer is paused for 3 s', async () => {
    const { cluster, first, second, leave } = await setUp(2)
    for (const body of upTo(2)) await cluster.publish(first, 'news', body)
    second.process.pause(3000)
    await leave(first)
    expect(first.warnings).not.toContain('HEARSAY_MESSAGES_UNDELIVERED')
  })
})

describe('a member that hands over its store', () => {
  async function withStore(size: number) {
    const scene = await setUp(size)
    await scene.cluster.finish(scene.first.node.kv.update('key', register, (held) => held.set(1)))
    await scene.cluster.wait(2000)
    return scene
  }

  it.each([100, 1000])('is silent if its only successor pauses for 3 s, %i ms into the leave', async (ms) => {
    const { cluster, first, second, leave } = await withStore(2)
    first.node.handle('slow', () => new Promise<void>((resolve) => cluster.world.schedule(1500, resolve)))
    void first.node.request('first', 'slow')
    await cluster.wait(5)
    cluster.world.schedule(ms, () => second.process.pause(3000))
    await leave(first)
    expect(first.warnings).toEqual([])
  })

  it.each([2, 4].flatMap((size) => [0, 100, 300].map((ms) => ({ size, ms }))))(
    'is silent if all $size members publish and leave, $ms ms apart',
    async ({ size, ms }) => {
      const { cluster, first, others, stop } = await withStore(size)
      const members = [first, ...others]
      for (const member of [...members, ...members]) await cluster.publish(member, 'news', 1)
      const stopped: Promise<void>[] = []
      for (const member of members) {
        stopped.push(stop(member))
        await cluster.wait(ms)
      }
      await cluster.finish(Promise.all(stopped), 2000)
      expect(members.flatMap(({ warnings }) => warnings)).toEqual([])
    },
  )
})

it.each(upTo(4))('a gap from early in an outage does not replace the gap for a later loss (seed %i)', async (seed) => {
  const { cluster, a, b, c } = await trio(seed)
  const heard = await cluster.listen(c, 'news')
  await cluster.publish(a, 'news', 'before')
  for (const { node } of [a, b]) cluster.network.cut(c.node.address, node.address)
  await cluster.wait(28_000)
  heard.length = 0
  await cluster.publish(a, 'news', 'lost')
  a.process.crash()
  await cluster.wait(2000)
  cluster.network.heal()
  await cluster.wait(30_000)
  expect(heard).toContain('gap of a')
})

describe('a job that joins one of a pair after the other was declared dead', () => {
  async function runJob(meanwhile: 'return' | 'replacement', waitMs: number) {
    const { cluster, sidecar, second, leave } = await setUp(2)
    sidecar.stop('refused', false)
    await cluster.wait(10_000)
    if (meanwhile === 'return') sidecar.start()
    if (meanwhile === 'replacement') await cluster.start('replacement', second)
    await cluster.wait(waitMs)
    const job = await cluster.start('job', second)
    await cluster.publish(job, 'news', 1)
    await leave(job)
    return job.warnings
  }

  it.each(['return', 'replacement'] as const)("is silent after that member's %s", async (meanwhile) => {
    expect(await runJob(meanwhile, 30_000)).toEqual([])
  })
})

it('deploys are silent once one of a pair has crashed and has been replaced', async () => {
  const { cluster, first, second, leave } = await setUp(2)
  first.process.crash()
  await cluster.wait(10_000)
  for (const stayMs of [70_000, 1000]) {
    const replica = await cluster.start(`for-${stayMs}`, second)
    await cluster.publish(replica, 'news', 1)
    await cluster.wait(stayMs)
    await leave(replica)
    expect(replica.warnings).toEqual([])
  }
})
