// Goal: routine operation is quiet and quick. Method: whole nodes on virtual time. `npm run simulate -- routine`
// combines such steps at random.
import { randomBytes } from 'node:crypto'
import { Memberlist } from '@hearsay/membership'
import { type NodeOptions, register } from '@hearsay/node'
import { Cluster, type Member, upTo } from '@hearsay/test-kit/simulation/cluster.ts'
import { Sidecar } from '@hearsay/test-kit/simulation/sidecar.ts'
import { describe, expect, it } from 'vitest'

async function service(size: number, options: NodeOptions = {}) {
  const cluster = new Cluster()
  const members: Member[] = []
  const heard: unknown[][] = []
  const add = async (): Promise<void> => {
    members.push(await cluster.start(`m${members.length}`, members.at(-1), options))
    heard.push(await cluster.listen(members.at(-1)!, 'news'))
  }
  const work = async (member: Member): Promise<void> => {
    await cluster.publish(member, 'news', 1)
    await cluster.finish(member.node.broadcast(1, { to: 'all' }))
    await cluster.finish(member.node.kv.update('key', register, (held) => held.set(cluster.world.now)))
  }
  const timeOf = async (call: Promise<unknown>): Promise<number> => {
    const startedAtMs = cluster.world.now
    await cluster.finish(call)
    return cluster.world.now - startedAtMs
  }
  const stop = async (member: Member): Promise<void> => {
    await work(member)
    await cluster.finish(member.node.leave())
    member.process.crash()
  }
  while (members.length < size) await add()
  await cluster.wait(3000)
  for (const member of members) await work(member)
  const alarms = () => [...members.flatMap(({ warnings }) => warnings), ...heard.flat().filter((each) => each !== 1)]
  return { cluster, members, add, work, timeOf, stop, alarms }
}

it.each([undefined, '/data'])('a lone replica with the dataDir %s stops quietly', async (dataDir) => {
  const { members, stop, alarms } = await service(1, { join: ['10.0.0.1:7946', '10.0.0.9:7946'], dataDir })
  await stop(members[0]!)
  expect(alarms()).toEqual([])
})

it.each([0, 20_000, 180_000])('a deploy and a full stop %i ms after a replaced crash are quiet', async (ms) => {
  const { cluster, members, add, stop, alarms } = await service(3)
  members[0]!.process.crash()
  await add()
  await cluster.wait(ms)
  for (const old of members.slice(1)) await add().then(() => stop(old))
  for (const member of members.slice(4)) await stop(member)
  expect(alarms()).toEqual([])
})

it('the survivor of a pair leaves quietly ten minutes after the crash', async () => {
  const { cluster, members, stop, alarms } = await service(2)
  members[1]!.process.crash()
  await cluster.wait(610_000)
  await stop(members[0]!)
  expect(alarms()).toEqual([])
})

it.each([2, 10])('the crash of one of %i senders causes only member events', async (size) => {
  const { cluster, members, work, alarms } = await service(size)
  members.pop()!.process.crash()
  for (const member of members) await work(member)
  await cluster.wait(20_000)
  expect(alarms()).toEqual([])
})

it.each([
  [2, 'lan'],
  [3, 'lan'],
  [2, 'wan'],
  [3, 'wan'],
] as const)('one of %i members under %s subscribes and leaves promptly after a crash', async (size, profile) => {
  const { members, timeOf } = await service(size, { profile })
  // The leave would reject for a write that is still in flight at the crash of the only peer.
  await timeOf(members[1]!.node.kv.whenPropagated('key'))
  members[0]!.process.crash()
  expect(await timeOf(members[1]!.node.topic('other').subscribe(() => {}))).toBeLessThan(100)
  // The leave message takes three gossip rounds: one at once, the next within 1.5 intervals, depending on a random
  // phase, and one more. The 500 ms wait for the crashed member runs meanwhile, and the other steps are round trips.
  const gossipMs = 2.5 * { lan: 200, wan: 500 }[profile]
  expect(await timeOf(members[1]!.node.leave())).toBeLessThan(gossipMs + 100)
})

it('a Go member that crashes and restarts causes no gap', async () => {
  const { cluster, members, alarms } = await service(2)
  const host = cluster.hosts.add('10.0.1.1:7946')
  for (const _ of upTo(2)) {
    const process = host.spawn()
    const go = new Memberlist({ name: 'go', logger: false, ...process.options })
    await cluster.finish(go.start().then(() => go.join([members[0]!.node.address])))
    await cluster.wait(15_000)
    process.crash()
    await cluster.wait(15_000)
  }
  expect(alarms()).toEqual([])
})

it.each([1, 8, 24])('%i addresses of deleted hosts delay a required join by one grace period', async (count) => {
  const { cluster, timeOf } = await service(3)
  const stale = upTo(count).map((index) => `10.0.9.${index + 1}`)
  for (const ip of stale) cluster.network.cut('10.0.0.4:7946', `${ip}:7946`, 'both')
  cluster.world.names.set('seeds.internal', [...stale, '10.0.0.1', '10.0.0.2', '10.0.0.3'])
  const joining = cluster.spawn('new', undefined, { join: ['dns+seeds.internal:7946'], requireJoin: true })
  // The grace period of "How long a join takes" in docs/reference/membership.md. Each further batch of eight dials
  // starts 250 ms later, and a required join then waits 250 ms for a name conflict.
  expect(await timeOf(joining)).toBeLessThan(1500 + 250 * Math.ceil(count / 8) + 10)
  const { node, warnings } = await joining
  expect([node.kv.keys(), warnings]).toEqual([['key'], []])
})

describe.each([1, 3])('a join through %i seeds whose store takes 8 s to arrive', (count) => {
  const KEYS = 50
  async function slowSeeds() {
    const cluster = new Cluster()
    const sidecars = upTo(count).map(() => new Sidecar())
    const seeds: Member[] = []
    for (const sidecar of sidecars) seeds.push(await cluster.start(`seed-${seeds.length}`, seeds[0], { sidecar }))
    const write = (key: number) =>
      seeds[0]!.node.kv.update(`${key}`, register, (held) => held.set(new Uint8Array(randomBytes(20_000))))
    await cluster.finish(Promise.all(upTo(KEYS).map(write)))
    await cluster.wait(10_000)
    for (const sidecar of sidecars) sidecar.bytesPerMs = 125
    return { cluster, sidecars, join: seeds.map(({ node }) => node.address) }
  }

  it.each([true, false])('is awaited beyond joinTimeoutMs, with requireJoin: %s', async (requireJoin) => {
    const { cluster, join } = await slowSeeds()
    const { node, warnings } = await cluster.start('new', undefined, { join, requireJoin, joinTimeoutMs: 4000 })
    expect([node.kv.keys().length, node.joined, warnings]).toEqual([KEYS, true, []])
  })

  it('is awaited although an empty seed has answered first', async () => {
    const { cluster, join } = await slowSeeds()
    const empty = await cluster.start('empty')
    const { node } = await cluster.start('new', undefined, {
      join: [empty.node.address, ...join],
      joinTimeoutMs: 30_000,
    })
    expect(node.kv.keys()).toHaveLength(KEYS)
  })

  it.each([0, 1000])('is awaited by two replicas that list each other, and start %i ms apart', async (ms) => {
    const { cluster, join } = await slowSeeds()
    const replicas = [1, 2].map((index) => `10.0.0.${count + index}:7946`)
    const options = { join: [...replicas, ...join], requireJoin: true, joinTimeoutMs: 4000 }
    const keysAtStart = async (name: string) => (await cluster.spawn(name, undefined, options)).node.kv.keys().length
    const first = keysAtStart('first')
    await cluster.wait(ms)
    expect(await cluster.finish(Promise.all([first, keysAtStart('second')]))).toEqual([KEYS, KEYS])
  })

  it('is repeated after a reset if it is required', async () => {
    const { cluster, sidecars, join } = await slowSeeds()
    const joining = cluster.spawn('new', undefined, { join, requireJoin: true })
    await cluster.wait(2000)
    for (const sidecar of sidecars) sidecar.stop('refused', true)
    await cluster.wait(700)
    for (const sidecar of sidecars) sidecar.start()
    expect((await cluster.finish(joining)).node.kv.keys()).toHaveLength(KEYS)
  })
})

it('a member that its peers fetch back after a crash logs no error about its missing seed', async () => {
  const { cluster, members, stop } = await service(3, { dataDir: '/data' })
  await stop(members[0]!)
  members[1]!.process.crash()
  const { node, warnings } = await cluster.start('m1', members[0], { dataDir: '/data' })
  await cluster.wait(150_000)
  expect([node.joined, warnings]).toEqual([true, ['HEARSAY_SEED_UNREACHABLE']])
})

it('a required join outlasts a seed that refuses connections for a moment', async () => {
  const cluster = new Cluster()
  const joining = cluster.spawn('new', undefined, { join: ['10.0.0.2:7946'], requireJoin: true })
  await cluster.wait(700)
  await cluster.start('seed')
  expect((await cluster.finish(joining)).node.members()).toHaveLength(2)
})

it.each([
  [false, []],
  [true, ['gap of m1']],
])('the only seed restarts, and gets a gap only if a message skipped it: %s', async (publishes, expected) => {
  const { cluster, members, stop } = await service(2)
  await stop(members[0]!)
  await cluster.wait(1000)
  const seed = await cluster.start('m0')
  const heard = await cluster.listen(seed, 'news')
  if (publishes) await cluster.publish(members[1]!, 'news', 1)
  await cluster.wait(40_000)
  expect([seed.node.members().length, heard]).toEqual([2, expected])
})
