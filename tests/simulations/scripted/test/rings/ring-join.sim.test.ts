// Goal: once `ring.join()` has resolved, every live member knows the instance, and nobody waits in vain for that.
// Method: nodes on virtual time, whose owners are compared in the turn in which a join resolves.
import { Memberlist } from '@hearsay/membership'
import { Messaging } from '@hearsay/messaging'
import { Cluster, type Member, trio, upTo } from '@hearsay/test-kit/simulation/cluster.ts'
import { expect, it } from 'vitest'

const KEYS = upTo(100).map((index) => `key-${index}`)
const ringOf = ({ node }: Member) => node.ring('jobs')

/** The keys for which these members name different owners. */
const disputed = (members: readonly Member[]): string[] =>
  KEYS.filter((key) => new Set(members.map((member) => ringOf(member).owner(key)?.instance.id)).size > 1)

function durationMs(cluster: Cluster, call: () => Promise<unknown>): Promise<number> {
  const beforeMs = cluster.world.now
  return cluster.finish(call().then(() => cluster.world.now - beforeMs))
}

// Above 33 members, a change travels through relays.
it.each([
  [3, 0.2],
  [5, 60],
  [45, 0.2],
])('%i members that start and join in turn, %d ms apart, agree on every owner at once', async (count, delayMs) => {
  const cluster = new Cluster(1, delayMs)
  const members: Member[] = []
  const startAll = async (): Promise<void> => {
    for (const index of upTo(count)) {
      members.push(await cluster.spawn(`member-${(index * 7) % count}`, members[0]))
      await ringOf(members.at(-1)!).join()
      expect(disputed(members)).toEqual([])
      expect(ringOf(members[0]!).working()).toHaveLength(members.length)
    }
  }
  await cluster.finish(startAll())
})

it.each([3, 12])('%i members that start and join together agree once all joins have resolved', async (count) => {
  const cluster = new Cluster()
  const seed = await cluster.start('seed')
  const start = async (index: number): Promise<Member> => {
    const member = await cluster.spawn(`member-${index}`, seed)
    await ringOf(member).join()
    return member
  }
  expect(await cluster.finish(Promise.all(upTo(count).map(start)).then((all) => disputed([seed, ...all])))).toEqual([])
})

it.each([
  ['the classic lifecycler', { lifecycler: 'classic' }],
  ['an observation period', { observePeriodMs: 1000 }],
] as const)('all members know an instance with %s when its join resolves', async (_, options) => {
  const { cluster, a, b, c } = await trio()
  const joined = ringOf(b).join(options)
  expect(await cluster.finish(joined.then(() => [a, c].map((each) => ringOf(each).working().length)))).toEqual([1, 1])
})

it('all members know that a JOINING instance is active when setState resolves', async () => {
  const { cluster, a, b, c } = await trio()
  await cluster.finish(ringOf(a).join())
  await cluster.finish(ringOf(b).join({ state: 'JOINING' }))
  const activated = ringOf(b).setState('ACTIVE')
  expect(await cluster.finish(activated.then(() => [disputed([a, b, c]), ringOf(c).working().length]))).toEqual([[], 2])
})

it('a join waits for a member that is paused for a second', async () => {
  const { cluster, a, b, c } = await trio()
  c.process.pause(1000)
  const joined = ringOf(a).join()
  expect(await cluster.finish(joined.then(() => disputed([a, b, c])))).toEqual([])
})

it('a join waits at most 3 s for a silent member, and not at all once it is suspect', async () => {
  const { cluster, a, b, c } = await trio()
  c.process.pause(60_000)
  expect(await durationMs(cluster, () => ringOf(a).join())).toBeLessThanOrEqual(3000)
  expect(disputed([a, b])).toEqual([])
  await cluster.until(() => b.node.member('c')?.status !== 'alive', 10_000)
  expect(await durationMs(cluster, () => ringOf(b).join())).toBeLessThan(20)
})

it('a lone member joins while its clock stands still', async () => {
  const member = await new Cluster().start('lone')
  await ringOf(member).join()
  expect(ringOf(member).owns('key')).toBe(true)
})

it('a join waits for no member that has left or crashed', async () => {
  const { cluster, a, b, c } = await trio()
  await cluster.finish(b.node.leave())
  c.process.crash()
  expect(await durationMs(cluster, () => ringOf(a).join())).toBeLessThan(100)
})

it('a join waits for no member that only gossips, has no store, or is a Go program', async () => {
  const { cluster, a, b, c } = await trio()
  const gossiping = await cluster.start('gossiping', a, { replication: 'gossip' })
  const bare = new Memberlist({ name: 'bare', logger: false, ...cluster.hosts.named('bare').spawn().options })
  new Messaging(bare)
  await cluster.finish(bare.start({ join: [a.node.address] }))
  // Go members begin with incarnation 1.
  const process = cluster.hosts.named('go').spawn()
  const go = new Memberlist({ name: 'go', initialIncarnation: 1, logger: false, ...process.options })
  await cluster.finish(go.start({ join: [a.node.address] }))
  process.pause(60_000)
  const late = await cluster.start('late', a)
  // A relay whose range has the silent Go member reports after its acknowledgement timeout of 75 ms.
  for (const member of [late, a]) expect(await durationMs(cluster, () => ringOf(member).join())).toBeLessThan(200)
  expect(disputed([a, b, c, late])).toEqual([])
  expect(await durationMs(cluster, () => ringOf(gossiping).join())).toBe(0)
})

it.each(['abort', 'leave', 'close'] as const)('a join that waits for a member resolves on %s', async (call) => {
  const { cluster, a, c } = await trio()
  c.process.pause(60_000)
  const stop = new AbortController()
  const hooks: string[] = []
  const joined = ringOf(a).join({ signal: stop.signal, onDrain: () => void hooks.push('onDrain') })
  await cluster.wait(100)
  if (call === 'abort') stop.abort()
  else void ringOf(a)[call]()
  expect(await durationMs(cluster, () => joined)).toBe(0)
  // The instance has owned keys, so a leave drains it, and a late abort does not remove it.
  expect([hooks, ringOf(a).isJoined]).toEqual([call === 'leave' ? ['onDrain'] : [], call === 'abort'])
})
