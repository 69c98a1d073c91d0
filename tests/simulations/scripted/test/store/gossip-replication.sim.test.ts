// Goal: with `replication: 'gossip'`, only gossip rounds and push/pulls carry the store, and the rest of a node keeps
// working. Method: whole nodes on virtual time, with probes on.
import { type NodeOptions, register } from '@hearsay/node'
import { Cluster, type Member, upTo } from '@hearsay/test-kit/simulation/cluster.ts'
import { scene } from '@hearsay/test-kit/simulation/sharding-scene.ts'
import { describe, expect, it } from 'vitest'

const classic = (intervalMs = 200, nodes = 3, pushPullMs = 30_000): NodeOptions => ({
  replication: 'gossip',
  tuning: { gossip: { intervalMs, nodes }, pushPull: { intervalMs: pushPullMs } },
})
const write = ({ node }: Member, key: string) => node.kv.update(key, register, (value) => value.set('x'.repeat(100)))

async function start(count: number, options: NodeOptions | ((index: number) => NodeOptions)) {
  const cluster = new Cluster()
  const members: Member[] = []
  for (const index of upTo(count))
    members.push(await cluster.start(`m${index}`, members[0], typeof options === 'function' ? options(index) : options))
  await cluster.wait(10_000)
  const holders = (key: string) => members.filter(({ node }) => node.kv.keys().includes(key)).length
  return { cluster, members, first: members[0]!, holders, warnings: () => members.flatMap((each) => each.warnings) }
}

describe("replication: 'gossip'", () => {
  it.each([
    [10_000, 1],
    [3000, 2],
  ])('sends a change once every %i ms to %i members, and by no other route', async (intervalMs, nodes) => {
    const { cluster, members, first, holders } = await start(6, classic(intervalMs, nodes, 0))
    const received = () => members.reduce((sum, { node }) => sum + node.kv.metrics().receivedBroadcasts, 0)
    await cluster.wait(20 * intervalMs)
    await write(first, 'key')
    await cluster.wait(20)
    expect(holders('key')).toBe(1)
    while (received() === 0) await cluster.wait(10)
    await cluster.wait(5)
    expect(holders('key')).toBe(1 + nodes)
    await cluster.wait(intervalMs - 50)
    // Every other holder has had at most one round since.
    expect(received()).toBeLessThanOrEqual(nodes * holders('key'))
    await cluster.wait(5 * intervalMs)
    expect(holders('key')).toBe(6)
    expect(members.map(({ node }) => node.kv.metrics().peerMessagesSent)).toEqual([0, 0, 0, 0, 0, 0])
  })

  it('delivers a ring change by the next push/pulls when gossip is off', async () => {
    const { cluster, members, first } = await start(2, classic(0, 3, 60_000))
    const { node } = members[1]!
    const pushes = node.kv.metrics().statePushes
    await cluster.finish(first.node.ring('ring').join())
    await cluster.wait(60_100)
    expect(node.ring('ring').instances()).toHaveLength(1)
    expect(node.kv.metrics()).toMatchObject({ receivedBroadcasts: 0, statePushes: pushes + 2 })
  })

  it.each([
    ['an interval', 0, 3],
    ['a fan-out', 200, 0],
  ])(
    'delivers not even a burst with %s of 0 and push/pull off, until the writer asks',
    async (_, intervalMs, nodes) => {
      const { cluster, first, holders } = await start(3, classic(intervalMs, nodes, 0))
      for (const index of upTo(500)) await cluster.finish(write(first, `key-${index}`))
      await cluster.wait(120_000)
      expect(upTo(500).filter((index) => holders(`key-${index}`) > 1)).toEqual([])
      await cluster.finish(first.node.kv.whenPropagated('key-0'))
      expect(holders('key-0')).toBe(3)
    },
  )

  it('shares the store, requests and topics with default members, without push/pull or a warning', async () => {
    const mixed = (index: number): NodeOptions => ({
      ...classic(200, 3, 0),
      replication: index % 2 ? 'gossip' : 'direct',
    })
    const { cluster, members, first, holders, warnings } = await start(6, mixed)
    const second = members[1]!
    const directMessages = second.node.kv.metrics().peerMessagesReceived
    const received = await cluster.listen(second, 'topic')
    first.node.handle('echo', (body) => body)
    for (const member of members) await write(member, member.node.name)
    await cluster.publish(first, 'topic', 'hello')
    expect(await cluster.finish(second.node.request('m0', 'echo', 7))).toBe(7)
    await cluster.wait(1000)
    expect(members.map(({ node }) => holders(node.name))).toEqual([6, 6, 6, 6, 6, 6])
    await cluster.wait(60_000)
    expect(second.node.kv.metrics().peerMessagesReceived).toBe(directMessages)
    for (const { node } of members) await cluster.finish(node.leave(), 3000)
    expect([received, warnings()]).toEqual([['hello'], []])
  })

  it.each([200, 10_000, 0])('hands over its last write when it leaves, with gossip every %i ms', async (intervalMs) => {
    const { cluster, members, first, warnings } = await start(2, classic(intervalMs, 3, 0))
    await write(first, 'key')
    // Without frequent rounds, the leave message is retransmitted on probes, which takes two seconds.
    await cluster.finish(first.node.leave(), 5000)
    expect([members[1]!.node.kv.keys(), warnings()]).toEqual([['key'], []])
  })

  it.each([0, 50, 300])('logs no warning when all members leave %i ms apart', async (delayMs) => {
    const { cluster, members, warnings } = await start(4, classic())
    for (const { node } of members) await cluster.finish(node.ring('ring').join())
    const leaves = []
    for (const member of members) {
      await write(member, member.node.name)
      leaves.push(member.node.leave())
      await cluster.wait(delayMs)
    }
    await cluster.finish(Promise.all(leaves), 3000)
    expect(warnings()).toEqual([])
  })

  it.each([
    ['gossip', 0],
    ['gossip', 30],
    ['direct', 0],
  ] as const)(
    'keeps the writes of members that leave together (one uses %s, %i ms apart)',
    async (replication, delayMs) => {
      const { cluster, members, warnings } = await start(5, (index) => ({
        replication: index ? 'gossip' : replication,
      }))
      const [old, next] = [members.slice(0, 3), members.slice(3)]
      await cluster.finish(
        Promise.all(old.flatMap((each) => upTo(300).map((at) => write(each, `${each.node.name}/${at}`)))),
      )
      const leaves = []
      for (const { node } of old) {
        leaves.push(node.leave())
        await cluster.wait(delayMs)
      }
      await cluster.finish(Promise.all(leaves), 3000)
      await cluster.wait(31_000)
      expect([next.map(({ node }) => node.kv.keys().length), warnings()]).toEqual([[900, 900], []])
    },
  )

  it('neither waits nor warns in a full stop if it is not notified that a member has stopped', async () => {
    const { cluster, members, first } = await start(2, classic())
    await write(first, 'key')
    const { node, process } = members[1]!
    const left = first.node.leave()
    while (node.members().some(({ name, status }) => name === 'm0' && status === 'alive')) await cluster.wait(1)
    process.crash()
    await cluster.finish(left, 2000)
    expect(first.warnings).toEqual([])
  })

  it('does not resurrect a key after a partition that outlasts its tombstone', async () => {
    const { cluster, members, first, holders } = await start(3, { ...classic(), obsoleteEntriesTimeoutMs: 60_000 })
    await write(first, 'key')
    await cluster.wait(2000)
    expect(holders('key')).toBe(3)
    cluster.isolate(members[2]!, members.slice(0, 2))
    await first.node.kv.delete('key')
    await cluster.wait(180_000)
    cluster.network.heal()
    await cluster.wait(90_000)
    expect(holders('key')).toBe(0)
  })

  it('is rejected by shardedState, with the remedy', async () => {
    await expect(scene().start('a', {}, classic())).rejects.toMatchObject({
      code: 'CONFIG_INVALID',
      message: expect.stringMatching(/needs direct replication.*Remove replication/),
    })
  })
})
