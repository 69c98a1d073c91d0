// Goal: once `createNode` has resolved, a member misses nothing and can call everyone. Method: nodes on virtual time.
import { Memberlist } from '@hearsay/membership'
import { Cluster, type Member, trio, upTo } from '@hearsay/test-kit/simulation/cluster.ts'
import { nightlyOnly } from '@hearsay/vitest-config/runs'
import { expect, it } from 'vitest'

/** Starts a member that answers `name`, and records its messages and gaps. */
async function spawn(cluster: Cluster, name: string, seed?: Member) {
  const member = await cluster.spawn(name, seed)
  const heard: unknown[] = []
  member.node.handle('name', () => name)
  member.node.on('message', ({ data }) => heard.push(data))
  member.node.on('gap', (gap) => heard.push(`gap of ${gap.member}`))
  return { ...member, heard }
}

async function group(cluster: Cluster, count: number) {
  const members = [await cluster.finish(spawn(cluster, 'old-0'))]
  for (const index of upTo(count - 1))
    members.push(await cluster.finish(spawn(cluster, `old-${index + 1}`, members[0])))
  return members
}

const namesOf = (members: readonly Member[]) => members.map(({ node }) => node.name)

async function startMs(cluster: Cluster, name: string, seed?: Member): Promise<number> {
  const beforeMs = cluster.world.now
  return cluster.finish(cluster.spawn(name, seed).then(() => cluster.world.now - beforeMs))
}

it.each<[number, number]>([[12, 0], ...nightlyOnly<[number, number]>([40, 0]), [40, 0.3]])(
  'a member that joins %i others, with packet loss of %d, exchanges calls with all at once',
  async (count, loss) => {
    const cluster = new Cluster()
    const old = await group(cluster, count)
    const { address } = cluster.hosts.named('new')
    for (const { node } of old) cluster.network.link(address, node.address, { loss })
    const { joiner, results } = await cluster.finish(
      spawn(cluster, 'new', old.at(-1)).then(async (joiner) => ({
        joiner,
        results: await Promise.all([
          Promise.all(old.map(({ node }) => node.request('new', 'name'))),
          Promise.all(old.map(({ node }) => joiner.node.request(node.name, 'name'))),
          Promise.all(old.map(({ node }) => node.broadcast(node.name))),
        ]),
      })),
    )
    await cluster.wait(3000)
    expect(results.slice(0, 2)).toEqual([old.map(() => 'new'), namesOf(old)])
    expect(joiner.heard.toSorted()).toEqual(namesOf(old).sort())
  },
)

it.each([4, 40])('members that join %i others together know each other, without waiting for gossip', async (count) => {
  const cluster = new Cluster()
  const old = await group(cluster, count)
  const started: Member[] = []
  const strangers: string[] = []
  const join = async (index: number): Promise<void> => {
    const { node } = started[started.push(await cluster.spawn(`new-${index}`, old.at(-1 - index))) - 1]!
    for (const other of [...old, ...started])
      if (!node.member(other.node.name) || !other.node.member(node.name))
        strangers.push(`${node.name} and ${other.node.name}`)
  }
  await cluster.finish(Promise.all(upTo(4).map(join)), 200)
  expect(strangers).toEqual([])
})

it('join() of a member that started alone resolves once every member knows it', async () => {
  const cluster = new Cluster()
  const old = await group(cluster, 12)
  const { node } = await cluster.start('new')
  const knowing = node.join([old[0]!.node.address]).then(() => old.filter((other) => other.node.member('new')))
  expect(namesOf(await cluster.finish(knowing))).toEqual(namesOf(old))
})

it('a start in a large cluster connects to few members, and has all presence entries', async () => {
  const cluster = new Cluster()
  const old = await group(cluster, 60)
  // Measured first, because members that hold presence entries connect to every member that joins.
  // The store opens connections of its own, unless it only gossips.
  const first = await cluster.start('first', old[9], { replication: 'gossip' })
  expect(first.node.metrics().messaging.openConnections).toBeLessThan(30)

  old[31]!.node.presence('room').track('ada', {})
  await cluster.wait(100)
  expect(await cluster.finish(cluster.spawn('new', old[9]).then(({ node }) => node.presence('room').size))).toBe(1)
})

it('a start waits for no member that has left or crashed, and not at all alone', async () => {
  expect(await startMs(new Cluster(), 'lone')).toBe(0)
  const { cluster, a, b, c } = await trio()
  await cluster.finish(b.node.leave())
  c.process.crash()
  expect(await startMs(cluster, 'new', a)).toBeLessThan(100)
})

it('a start waits at most 3 s for an unreachable member, and none for a Go member', async () => {
  const { cluster, a, b } = await trio()
  cluster.network.cut(cluster.hosts.named('first').address, b.node.address, 'both')
  b.process.pause(60_000)
  expect(await startMs(cluster, 'first', a)).toBeLessThan(3100)
  await cluster.wait(30_000)

  // Go members begin with incarnation 1.
  const process = cluster.hosts.named('go').spawn()
  const go = new Memberlist({ name: 'go', initialIncarnation: 1, logger: false, ...process.options })
  await cluster.finish(go.start().then(() => go.join([a.node.address])))
  process.pause(60_000)
  expect(await startMs(cluster, 'second', a)).toBeLessThan(100)
})

it('a broadcast of bytes reaches each of 20 members once, also one that has only the memberlist protocol', async () => {
  const cluster = new Cluster()
  const members = await group(cluster, 19)
  const bare = new Memberlist({ name: 'bare', logger: false, ...cluster.hosts.named('bare').spawn().options })
  const heardByBare: unknown[] = []
  bare.on('message', ({ payload }) => heardByBare.push(payload))
  await cluster.finish(bare.start().then(() => bare.join([members[0]!.node.address])))
  const [sender, ...receivers] = members
  const payloads = upTo(10).map((index) => Uint8Array.of(index))
  for (const payload of payloads) await cluster.finish(sender!.node.broadcast(payload))
  await cluster.wait(3000)
  for (const heard of [...receivers.map(({ heard }) => heard), heardByBare]) expect(heard).toEqual(payloads)
})
