// Goal: a restart at a new address after a crash loses no message and causes no gap. Method: whole nodes on virtual
// time. The peers list the old address as alive, suspect or dead, depending on the delay.
import { defineKey } from '@hearsay/node'
import { Cluster, type Member, trio, upTo } from '@hearsay/test-kit/simulation/cluster.ts'
import { recorded } from '@hearsay/test-kit/simulation/seeds.ts'
import { Sidecar } from '@hearsay/test-kit/simulation/sidecar.ts'
import { expect, it } from 'vitest'

it.each([300, 800, 3000, 8000])(
  'a member that moves %i ms after its crash can send and receive at once',
  async (ms) => {
    const { cluster, a, c } = await trio()
    const heardByPeer = await cluster.listen(a, 'from c')
    await cluster.publish(c, 'from c', 'before')
    cluster.crash('c')
    cluster.hosts.move('c')
    await cluster.wait(ms)
    const moved = await cluster.start('c', a)
    const heard = await cluster.listen(moved, 'to c')
    expect(await cluster.finish(moved.node.announce())).toMatchObject({ missed: [] })
    await cluster.publish(moved, 'from c', 'after')
    await cluster.publish(a, 'to c', 'welcome')
    await cluster.wait(5000)
    expect(heardByPeer).toEqual(['before', 'after'])
    expect(heard).toEqual(['welcome'])
  },
)

// With a delay of 40 ms, the leave is repeated before the new address has reached every peer.
it.each([0, 800, 1500, 3000, 8000])(
  'no peer sees a crashed member recover, lose its tags or leave twice when it moves after %i ms',
  async (ms) => {
    const cluster = new Cluster(1, 40)
    const options = { profile: 'local', tags: { role: 'api' } } as const
    const peers = [await cluster.start('peer-0', undefined, options)]
    for (const index of upTo(7)) peers.push(await cluster.start(`peer-${index + 1}`, peers[0], options))
    const { address } = (await cluster.start('c', peers[0], options)).node
    await cluster.wait(5000)
    const histories = peers.map(({ node }) => {
      const history: string[] = []
      node.on('member', ({ type, member }) => {
        if (member.name !== 'c') return
        history.push(`${type}${member.address === address ? '' : '-moved'}${member.tags.role ? '' : '-without-tags'}`)
      })
      return history
    })
    cluster.crash('c')
    cluster.hosts.move('c')
    await cluster.wait(ms)
    await cluster.start('c', peers[0], options)
    await cluster.wait(5000)
    for (const history of histories)
      expect(history.join(' ')).toMatch(/^(leave|suspect leave|suspect fail|suspect fail join leave) join-moved$/)
  },
)

it('a peer whose link to a moved member is broken learns of the move from the others', async () => {
  const cluster = new Cluster(recorded(1))
  const peers = [await cluster.start('peer-0')]
  for (const index of upTo(4)) peers.push(await cluster.start(`peer-${index + 1}`, peers[0]))
  await cluster.start('c', peers[0])
  await cluster.wait(5000)
  cluster.crash('c')
  cluster.hosts.move('c')
  const { address } = cluster.hosts.named('c')
  const { node } = peers[3]!
  cluster.network.cut(node.address, address, 'both')
  const starting = cluster.spawn('c', peers[0])
  await cluster.wait(3000)
  expect(node.member('c')).toMatchObject({ address, status: 'alive' })
  await cluster.finish(starting)
})

it.each([0, 50, 150])('two members that move %i ms apart list each other after announce()', async (ms) => {
  const { cluster, a } = await trio()
  for (const name of ['b', 'c']) {
    cluster.crash(name)
    cluster.hosts.move(name)
  }
  await cluster.wait(500)
  const starting = cluster.spawn('b', a)
  await cluster.wait(ms)
  const moved = await cluster.finish(Promise.all([starting, cluster.spawn('c', a)]))
  await cluster.finish(Promise.all(moved.map(({ node }) => node.announce())))
  const statuses = moved.flatMap(({ node }) => node.members().map(({ status }) => status))
  expect(statuses).toEqual(Array(6).fill('alive'))
})

it.each([
  ['wan', 'crash'],
  ['wan', 'leave'],
  ['mimir', 'crash'],
] as const)(
  'under %s, only a member that moves after a %s gets a gap, for the broadcasts that skip it',
  async (profile, end) => {
    const cluster = new Cluster()
    const a = await cluster.start('a', undefined, { profile })
    const [b, c] = [await cluster.start('b', a, { profile }), await cluster.start('c', a, { profile })]
    const broadcast = ({ node }: Member, index: number) => cluster.finish(node.broadcast(index, { to: 'all' }))
    const gaps: string[] = []
    const watch = ({ node }: Member) => node.on('gap', ({ member }) => gaps.push(`${node.name} from ${member}`))
    for (const member of [a, b]) watch(member)
    await cluster.wait(5000)
    for (const member of [a, c]) await broadcast(member, -1)
    if (end === 'leave') await cluster.finish(c.node.leave())
    cluster.crash('c')
    cluster.hosts.move('c')
    await cluster.wait(1000)
    const moved = await cluster.start('c', a, { profile })
    const received: unknown[] = []
    watch(moved).on('message', ({ data }) => received.push(data))
    await cluster.finish(moved.node.announce())
    for (const index of upTo(20)) {
      await broadcast(a, index)
      await cluster.wait(100)
    }
    await cluster.wait(20_000)
    expect(received.at(-1)).toBe(19)
    expect(gaps.filter((gap) => gap !== 'c from a')).toEqual([])
    if (!received.includes(0)) expect(gaps).toContain('c from a')
  },
)

it('a moved member gets a gap for the broadcasts that skip it while a peer applies its takeover late', async () => {
  const { cluster, a, b } = await trio()
  const sidecar = new Sidecar()
  const late = await cluster.start('late', a, { sidecar })
  await cluster.wait(5000)
  cluster.crash('c')
  cluster.hosts.move('c')
  await cluster.wait(1000)
  // Dropping the packets would leave it to chance whether gossip repeats the takeover.
  sidecar.holdPackets()
  const moved = await cluster.start('c', b)
  const gaps: string[] = []
  moved.node.on('gap', ({ member }) => gaps.push(member))
  await cluster.finish(moved.node.announce())
  await cluster.finish(late.node.request('c', 'none').catch(() => {}))
  sidecar.start()
  await cluster.until(() => late.node.member('c')?.status === 'left', 100)
  expect(await cluster.finish(late.node.broadcast(1, { to: 'all' }))).toEqual({
    reached: expect.not.arrayContaining(['c']),
    missed: [],
  })
  await cluster.wait(5000)
  expect(gaps).toContain('late')
})

it.each([300, 1000])('a join %i ms after a crash causes no gap when the crashed member then moves', async (ms) => {
  const { cluster, a, b, c } = await trio()
  const heard = [await cluster.listen(a, 'news'), await cluster.listen(b, 'news')]
  await cluster.publish(c, 'news', 'before')
  await cluster.wait(12_000)
  cluster.crash('c')
  cluster.hosts.move('c')
  await cluster.wait(ms)
  const joiner = await cluster.start('joiner', a)
  const gaps: string[] = []
  joiner.node.on('gap', ({ member }) => gaps.push(member))
  await cluster.wait(2000)
  await cluster.start('c', a)
  await cluster.wait(25_000)
  expect([gaps, ...heard]).toEqual([[], ['before'], ['before']])
})

it.each([
  ['lan', 'leave'],
  ['lan', 'crash'],
  ['wan', 'leave'],
] as const)(
  'under %s, a leave hands the store to the only peer, which has just moved after a %s',
  async (profile, end) => {
    const cluster = new Cluster()
    const a = await cluster.start('a', undefined, { profile })
    const b = await cluster.start('b', a, { profile })
    await cluster.wait(5000)
    if (end === 'leave') await cluster.finish(b.node.leave())
    cluster.crash('b')
    cluster.hosts.move('b')
    await cluster.wait(3000)
    const moved = await cluster.start('b', a, { profile })
    const key = defineKey<number>('last')
    await cluster.finish(a.node.kv.key(key).set(1))
    await cluster.finish(a.node.leave())
    expect(moved.node.kv.key(key).get()).toBe(1)
  },
)
