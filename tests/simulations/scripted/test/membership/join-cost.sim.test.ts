// Goal: a start is cheap in a large cluster, and the shortcuts lose nothing. Method: whole nodes on virtual time.
import { Memberlist } from '@hearsay/membership'
import { type NodeOptions, register } from '@hearsay/node'
import { Cluster, type Member, upTo } from '@hearsay/test-kit/simulation/cluster.ts'
import { recorded } from '@hearsay/test-kit/simulation/seeds.ts'
import { isFull, nightlyOnly } from '@hearsay/vitest-config/runs'
import { expect, it, onTestFinished, vi } from 'vitest'

const addressesOf = (members: readonly Member[]) => members.map(({ node }) => node.address)
const pushPullsOf = ({ node }: Member) => node.metrics().membership.pushPullsInitiated
const write = ({ node }: Member, key: string) => node.kv.update(key, register, (state) => state.set('value'))
const gossipReceivedBy = (members: readonly Member[]) =>
  members.reduce((sum, { node }) => sum + node.kv.metrics().receivedBroadcasts, 0)
const lacking = (members: readonly Member[], key: string) =>
  members.flatMap(({ node }) => (node.kv.keys().includes(key) ? [] : node.name))

/** Turns off periodic push/pulls and catch-up, whose times are random. */
const pushPull = { intervalMs: 0 }
/**
 * Removes chance from gossip: each round reaches every known member, and a change is repeated for several rounds.
 * Push/pulls are off, so that they cannot deliver what gossip has missed.
 */
const fullGossip: NodeOptions = { tuning: { gossip: { nodes: 20, retransmitMultiplier: 40 }, pushPull } }
/** Three rounds of gossip: one at once, the next within 1.5 intervals, and one more. Anti-entropy waits for 750 ms. */
const THREE_ROUNDS_MS = 510

/** Starts members that have the key `prefix`. */
async function group(cluster: Cluster, prefix: string, count: number, options?: NodeOptions): Promise<Member[]> {
  const members: Member[] = []
  for (const index of upTo(count)) members.push(await cluster.start(`${prefix}${index}`, members[0], options))
  await cluster.wait(3000)
  await cluster.finish(write(members[0]!, prefix))
  await cluster.wait(6000)
  return members
}

function dnsSeed(cluster: Cluster, members: readonly Member[]): NodeOptions {
  cluster.world.names.set(
    'members.internal',
    addressesOf(members).map((address) => address.split(':')[0]!),
  )
  return { join: ['dns+members.internal:7946'] }
}

// "Long seed lists" in docs/contributing/mechanisms.md: the first eight addresses and the oldest member, with at most
// two exchanges each.
it.each([20, ...nightlyOnly(40)])(
  'a start beside %i members makes at most 18 push/pulls, and all of them list it',
  async (count) => {
    const cluster = new Cluster()
    const members = await group(cluster, 'a', count)
    const joiner = await cluster.start('new', undefined, {
      ...dnsSeed(cluster, members.toReversed()),
      tuning: { pushPull },
    })
    expect(members.filter(({ node }) => node.member('new'))).toHaveLength(count)
    expect(lacking([joiner], 'a')).toEqual([])
    await cluster.finish(joiner.node.announce())
    await cluster.wait(3000)
    expect(pushPullsOf(joiner)).toBeLessThanOrEqual(2 * (8 + 1))
  },
)

it('a store does not list all members for each one that a push/pull adds', async () => {
  const cluster = new Cluster()
  const [, { node }] = (await group(cluster, 'a', 2)) as [Member, Member]
  const others = await group(cluster, 'b', 10)
  const peerNames = vi.spyOn(Memberlist.prototype, 'peerNames')
  onTestFinished(() => peerNames.mockRestore())
  await cluster.finish(node.join([others[0]!.node.address]))
  await cluster.wait(20)
  expect(node.members()).toHaveLength(12)
  const listings = peerNames.mock.contexts.filter((memberlist) => (memberlist as Memberlist).name === node.name)
  expect(listings.length).toBeGreaterThan(0)
  expect(listings.length).toBeLessThan(others.length / 2)
})

it('a start gossips neither the fetched state nor the latest changes', async () => {
  const cluster = new Cluster()
  const members = await group(cluster, 'a', 12)
  const before = gossipReceivedBy(members)
  await cluster.start('new', members[0])
  await cluster.finish(write(members[0]!, 'latest'))
  await cluster.wait(5000)
  expect(gossipReceivedBy(members)).toBe(before)
})

it('skipped seeds count as joined, but not towards joinMinNodes, and join() skips none', async () => {
  const cluster = new Cluster()
  const join = addressesOf(await group(cluster, 'a', 20))
  const outcomes = ({ node }: Member) => node.seeds().map(({ outcome }) => outcome)
  const joiner = await cluster.start('new', undefined, { join: [...join, '10.0.9.9:7946'] })
  expect(outcomes(joiner)).toEqual([...join.map(() => 'joined'), 'failed'])
  const before = pushPullsOf(joiner)
  await cluster.finish(joiner.node.join(join))
  expect(pushPullsOf(joiner) - before).toBeGreaterThanOrEqual(20)

  const options = { join, requireJoin: true, joinMinNodes: 20 }
  await cluster.start('all', undefined, options)
  cluster.hosts.named('one-short').reject(join.at(-1)!)
  await expect(cluster.start('one-short', undefined, options)).rejects.toMatchObject({ code: 'JOIN_FAILED' })
})

it('a start fetches the state of an older member if the first eight addresses have none', async () => {
  const cluster = new Cluster()
  const old = await group(cluster, 'a', 3)
  // Members without a store stand in for replicas whose own transfer is still in flight.
  const empty: Member[] = []
  for (const index of upTo(10)) empty.push(await cluster.start(`b${index}`, old[0], { kvTraffic: false }))
  cluster.hosts.named('new').reject(old[0]!.node.address)
  const joiner = await cluster.start('new', undefined, dnsSeed(cluster, [...empty, ...old]))
  expect(lacking([joiner], 'a')).toEqual([])
})

it.each([4, 10])('a start that connects two halves of %i spreads the data of both, and its own', async (count) => {
  const cluster = new Cluster()
  const [previous] = await group(cluster, 'saved', 1, { dataDir: '/data' })
  await cluster.finish(previous!.node.leave())
  const members = [...(await group(cluster, 'a', count, fullGossip)), ...(await group(cluster, 'b', count, fullGossip))]
  await cluster.wait(30_000)
  await cluster.start('saved0', undefined, { ...fullGossip, ...dnsSeed(cluster, members), dataDir: '/data' })
  await cluster.wait(THREE_ROUNDS_MS)
  expect(['a', 'b', 'saved'].flatMap((key) => lacking(members, key))).toEqual([])
  expect(members.map(({ node }) => node.members().length)).toEqual(members.map(() => 2 * count + 1))
})

it.each([
  ['one seed in each', (a: Member[], b: Member[]) => [a[0]!, b[0]!]],
  ['all as seeds', (a: Member[], b: Member[]) => [...a, ...b]],
])('a start that connects two new groups gossips their rings, with %s', async (_, seedsOf) => {
  const cluster = new Cluster()
  const [a, b] = [await group(cluster, 'a', 8, fullGossip), await group(cluster, 'b', 8, fullGossip)]
  const rings = [...a, ...b].map(({ node }) => node.ring('work'))
  await cluster.finish(Promise.all(rings.map((ring) => ring.join())))
  await cluster.wait(5000)
  await cluster.start('new', undefined, { ...fullGossip, join: addressesOf(seedsOf(a, b)) })
  await cluster.wait(THREE_ROUNDS_MS)
  expect(rings.map((ring) => ring.instances().length)).toEqual(rings.map(() => 16))
})

it.each(['either side', 'the joiner'])(
  'all 16 seeds list a member once it has started, if no packets pass from %s',
  async (blocked) => {
    const cluster = new Cluster()
    const members = await group(cluster, 'a', 16)
    const { address } = cluster.hosts.named('new')
    for (const other of addressesOf(members)) {
      cluster.network.link(address, other, { loss: 1 })
      if (blocked === 'either side') cluster.network.link(other, address, { loss: 1 })
    }
    await cluster.start('new', undefined, dnsSeed(cluster, members))
    expect(members.filter(({ node }) => node.member('new'))).toHaveLength(16)
  },
)

it.each([9, 12])('a start does not wait for pings of crashed seeds, if 8 of %i seeds run', async (count) => {
  const cluster = new Cluster()
  const members = await group(cluster, 'a', count)
  for (const { node } of members.slice(8)) cluster.crash(node.name)
  const startMs = cluster.world.now
  await cluster.start('new', undefined, { join: addressesOf(members) })
  // The timeout of a ping.
  expect(cluster.world.now - startMs).toBeLessThan(500)
})

// Without forwarding of the catch-up, seed 10 waits for anti-entropy.
it.each([10, 1, ...nightlyOnly(2, 3)])(
  'neighbours that start together get a concurrent write, seed %i',
  async (seed) => {
    const cluster = new Cluster(seed === 10 ? recorded(seed) : seed)
    const members: Member[] = []
    for (const index of upTo(7)) members.push(await cluster.start(`a${index}`, members[0]))
    await cluster.wait(2500)
    const joiners = await cluster.finish(
      Promise.all(upTo(5).map((index) => cluster.spawn(`b${index}`, members[index]))),
    )
    await cluster.finish(write(members[5]!, 'k'))
    await cluster.wait(600)
    expect(lacking(joiners, 'k')).toEqual([])
  },
)

it('a deploy of 20 delivers the first messages in both directions, without a gap or a warning', async () => {
  const cluster = new Cluster()
  const members = await group(cluster, 'a', 20)
  const all = [...members]
  const heard: unknown[][] = []
  const gaps: unknown[] = []
  const listen = async (member: Member): Promise<void> => {
    member.node.on('gap', (gap) => gaps.push(gap))
    heard.push(await cluster.listen(member, 'events'))
  }
  for (const member of members) await listen(member)
  for (const index of upTo(isFull ? 20 : 4)) {
    const joiner = await cluster.start(`b${index}`, undefined, dnsSeed(cluster, members))
    await listen(joiner)
    await cluster.publish(members.at(-1)!, 'events', 'welcome')
    await cluster.publish(joiner, 'events', 'hello')
    expect((await cluster.finish(joiner.node.announce())).reached).toHaveLength(20)
    await cluster.wait(100)
    for (const each of heard) expect(each.splice(0).sort()).toEqual(['hello', 'welcome'])
    members.push(joiner)
    all.push(joiner)
    heard.shift()
    await cluster.finish(members.shift()!.node.leave())
  }
  await cluster.wait(15_000)
  expect([...gaps, ...heard.flat(), ...all.flatMap(({ warnings }) => warnings)]).toEqual([])
})

it('a start waits only once for a zone of unreachable older members', async () => {
  const cluster = new Cluster()
  const old = await group(cluster, 'a', 12)
  const young: Member[] = []
  for (const index of upTo(9)) young.push(await cluster.start(`b${index}`, old[0]))
  for (const address of addressesOf(old)) cluster.network.cut(cluster.hosts.named('new').address, address, 'both')
  // One grace period of 1.5 s, and 250 ms for each further batch.
  const joiner = await cluster.finish(cluster.spawn('new', undefined, dnsSeed(cluster, [...young, ...old])), 2500)
  expect(lacking([joiner], 'a')).toEqual([])
})
