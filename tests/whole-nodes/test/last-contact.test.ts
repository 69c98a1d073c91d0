// Goal: a member is silent only with recent proof of contact, and ordinary stops provide that proof. Method: whole
// nodes on virtual time.
import { register } from '@hearsay/node'
import { describe, expect, it } from 'vitest'
import { Sidecar } from './sidecar.ts'
import { Cluster, type Member, trio, upTo } from './topic-cluster.ts'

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

describe('a member of a pair whose peer restarts', () => {
  it.each([
    { isRefused: true, deploys: 0, expected: ['gap of job'] },
    // A process that came and went meanwhile may have published to a topic without a known subscriber.
    { isRefused: true, deploys: 2, expected: ['gap of new-0', 'gap of job'] },
    { isRefused: false, deploys: 2, expected: [1] },
  ])('gets $expected from a job, $deploys deploys later (refused: $isRefused)', async (row) => {
    const { cluster, sidecar, first, second, leave } = await setUp(2)
    const heard = await cluster.listen(first, 'news')
    if (row.isRefused) sidecar.stop('refused', false)
    second.process.crash()
    await cluster.wait(10_000)
    let peer = await cluster.start(second.node.name, first)
    const job = await cluster.start('job', peer)
    await cluster.publish(job, 'news', 1)
    await leave(job)
    for (const at of upTo(row.deploys)) {
      const old = peer
      peer = await cluster.start(`new-${at}`, old)
      await cluster.wait(500)
      await leave(old)
    }
    sidecar.start()
    await cluster.finish(first.node.join([peer.node.address]))
    await cluster.wait(3000)
    expect(heard).toEqual(row.expected)
  })
})

it('a job that has joined one member of a separated pair is warned before its broadcast resolves', async () => {
  const { cluster, first, second } = await setUp(2)
  cluster.isolate(second, [first])
  cluster.network.cut(second.node.address, '10.0.0.3:7946', 'both')
  while (first.node.member(second.node.name)?.status === 'alive') await cluster.wait(100)
  const job = await cluster.start('job', first)
  await cluster.finish(job.node.announce())
  expect(job.warnings).toEqual([])
  await cluster.finish(job.node.broadcast(1, { to: 'all' }))
  expect(job.warnings).toEqual(['HEARSAY_MESSAGES_UNACKNOWLEDGED'])
})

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

describe('a subscriber that joins during an outage', () => {
  it('gets a gap from a publisher that recovers and leaves at once', async () => {
    const { cluster, first, second, others, leave } = await setUp(3)
    await cluster.listen(second, 'news')
    await cluster.publish(first, 'news', 'before')
    await cluster.wait(22_000)
    cluster.isolate(first, others)
    cluster.network.cut(first.node.address, '10.0.0.4:7946', 'both')
    const healAtMs = cluster.world.now + 4000
    await cluster.wait(2500)
    const heard = await cluster.listen(await cluster.start('joiner', second), 'news')
    await cluster.wait(healAtMs - cluster.world.now)
    cluster.network.heal()
    await cluster.publish(first, 'news', 'lost')
    await leave(first)
    await cluster.wait(5000)
    expect(heard).toContain('gap of first')
  })

  it.each(['crashes', 'restarts'])('gets a gap if its own proxy was down, and the publisher %s', async (how) => {
    const { cluster, first, second } = await setUp(3)
    const sidecar = new Sidecar()
    const heard: string[] = []
    const publishAndCrash = async () => {
      const { node } = await cluster.spawn('joiner', second, { sidecar })
      sidecar.stop('refused', false)
      await node.topic('news').subscribe(() => {}, { onGap: ({ member }) => heard.push(member) })
      await first.node.topic('news').publish('lost')
      first.process.crash()
    }
    await cluster.finish(publishAndCrash())
    await cluster.wait(1000)
    sidecar.start()
    if (how === 'restarts') await cluster.start('first', second)
    await cluster.wait(12_000)
    expect(new Set(heard)).toEqual(new Set(['first']))
  })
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
  it.each([
    { who: 'a member', size: 2, neighbors: 0 },
    { who: 'a joiner', size: 2, neighbors: 0 },
    { who: 'a joiner', size: 5, neighbors: 1 },
  ])('warns if $who subscribed during an unnoticed outage ($size members)', async ({ who, size, neighbors }) => {
    const { cluster, first, others, leave } = await setUp(size)
    const near = others.splice(0, neighbors)
    for (const member of near) await cluster.listen(member, 'news')
    await cluster.publish(first, 'news', 'before')
    await cluster.wait(12_000)
    for (const member of [first, ...near]) {
      cluster.isolate(member, others)
      cluster.network.cut(member.node.address, `10.0.0.${size + 1}:7946`, 'both')
    }
    const subscriber = who === 'a member' ? others[0]! : await cluster.start('joiner', others[0])
    void subscriber.node.topic('news').subscribe(() => {})
    await cluster.publish(first, 'news', 'lost')
    await leave(first, 900)
    expect(first.warnings).toContain('HEARSAY_MESSAGES_UNDELIVERED')
  })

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

  it.each([100, 300])('warns if its only successor crashes %i ms into the leave', async (ms) => {
    const { cluster, first, second, leave } = await withStore(2)
    cluster.world.schedule(ms, () => second.process.crash())
    await leave(first)
    expect(first.warnings).toContain('HEARSAY_STORE_NOT_TRANSFERRED')
  })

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

it('a publisher that closes while it tests its reachability causes no unhandled rejection', async (context) => {
  const rejections: unknown[] = []
  const record = (error: unknown) => void rejections.push(error)
  process.on('unhandledRejection', record)
  context.onTestFinished(() => void process.off('unhandledRejection', record))
  const { cluster, first, others } = await setUp(4)
  await cluster.publish(first, 'news', 'without subscribers')
  await cluster.wait(1000)
  await cluster.publish(first, 'news', 'without subscribers')
  cluster.isolate(first, others)
  await cluster.finish(
    new Promise((resolve) => first.node.on('member', ({ type }) => type === 'suspect' && resolve(0))),
  )
  await cluster.finish(first.node.close())
  await cluster.wait(2000)
  expect(rejections).toEqual([])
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

it('a witness that is replaced right after a sender has crashed passes that on', async () => {
  const { cluster, sidecar, first, second, leave } = await setUp(2)
  const heard = await cluster.listen(first, 'news')
  sidecar.stop('refused', false)
  await cluster.wait(9000)
  const job = await cluster.start('job', second)
  await cluster.publish(job, 'news', 'lost')
  job.process.crash()
  const successor = await cluster.start('successor', second)
  await cluster.wait(500)
  await leave(second)
  await cluster.wait(10_000)
  sidecar.start()
  await cluster.finish(first.node.join([successor.node.address]))
  await cluster.wait(5000)
  expect(heard).toContainEqual(expect.stringMatching(/^gap of /))
})

describe('a job that joins one of a pair after the other was declared dead', () => {
  async function runJob(meanwhile: 'nothing' | 'return' | 'replacement', waitMs: number) {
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

  it.each([0, 90_000])('is warned, because its only witness may crash (%i ms later)', async (waitMs) => {
    expect(await runJob('nothing', waitMs)).toEqual(['HEARSAY_MESSAGES_UNDELIVERED'])
  })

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
