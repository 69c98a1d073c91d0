// Goal: members that start in any order log no warning, and a seed that is really wrong is still reported.
import { Memberlist } from '@hearsay/membership'
import type { NodeOptions } from '@hearsay/node'
import { Cluster, type Member, upTo } from '@hearsay/test-kit/simulation/cluster.ts'
import { codeLogger } from '@hearsay/test-kit/simulation/loggers.ts'
import { describe, expect, it } from 'vitest'

const UNREACHABLE = 'HEARSAY_SEED_UNREACHABLE'
const NOBODY = '10.0.9.9:7946'
const keyOf = (fill: number): Uint8Array[] => [new Uint8Array(16).fill(fill)]

describe('nodes that start 15 s apart, the first seed last, log no warning', () => {
  it.each(['one seed', 'all as seeds', 'a name that does not exist yet', 'silent hosts'])('with %s', async (kind) => {
    const cluster = new Cluster()
    const addresses = upTo(4).map((index) => cluster.hosts.named(`m${index}`).address)
    const join = kind === 'all as seeds' ? addresses : [kind.startsWith('a name') ? 'seed.test:7946' : addresses[0]!]
    if (kind === 'silent hosts') for (const other of addresses.slice(1)) cluster.network.cut(other, join[0]!, 'both')
    const starts: Promise<Member>[] = []
    for (const index of [3, 2, 1]) {
      starts.push(cluster.spawn(`m${index}`, undefined, { join }))
      await cluster.wait(15_000)
    }
    cluster.network.heal()
    cluster.world.names.set('seed.test', [addresses[0]!.split(':')[0]!])
    starts.push(cluster.spawn('m0', undefined, { join }))
    await cluster.wait(70_000)
    const members = await Promise.all(starts)
    expect(members.map(({ node }) => node.members().length)).toEqual([4, 4, 4, 4])
    expect(members.flatMap(({ warnings }) => warnings)).toEqual([])
  })
})

describe('a node reports', () => {
  it.each([NOBODY, 'typo.test:7946'])(
    'the seed %s after a minute, once, although it has joined another',
    async (seed) => {
      const cluster = new Cluster()
      const first = await cluster.start('first')
      const { warnings } = await cluster.start('second', undefined, { join: [first.node.address, seed] })
      await cluster.wait(58_000)
      expect(warnings).toEqual([])
      await cluster.wait(4000)
      expect(warnings).toEqual([UNREACHABLE])
      await cluster.wait(62_000)
      expect(warnings).toEqual([UNREACHABLE])
    },
  )

  it.each<[string, NodeOptions]>([
    ['an invalid seed', { join: [() => ['dns+no-port.test']] }],
    ['one of two seeds with another key', { encryptionKeys: keyOf(2), join: ['10.0.0.1:7946', NOBODY] }],
  ])('%s at once', async (_, options) => {
    const cluster = new Cluster()
    const seed = await cluster.start('seed', undefined, { encryptionKeys: keyOf(1) })
    expect((await cluster.start('new', seed, options)).warnings).toContain(UNREACHABLE)
  })

  it('its seed when it leaves without ever having joined', async () => {
    const cluster = new Cluster()
    const { node, warnings } = await cluster.start('job', undefined, { join: [NOBODY] })
    expect(warnings).toEqual([])
    await cluster.finish(node.leave())
    expect(warnings).toEqual([UNREACHABLE])
  })

  it('no spare seed when it leaves within a minute of joining', async () => {
    const cluster = new Cluster()
    const first = await cluster.start('first')
    const { node, warnings } = await cluster.start('second', undefined, { join: [first.node.address, NOBODY] })
    await cluster.finish(node.leave())
    expect(warnings).toEqual([])
  })

  it('no seed that its provider has stopped listing', async () => {
    const cluster = new Cluster()
    const seeds = [(await cluster.start('first')).node.address, NOBODY]
    const { warnings } = await cluster.start('second', undefined, { join: [() => seeds] })
    seeds.pop()
    await cluster.wait(70_000)
    expect(warnings).toEqual([])
  })
})

it.each([
  ['starts 45 s later', true, []],
  ['never starts', false, [UNREACHABLE]],
])('a Memberlist whose seed %s warns only if it stays alone', async (_, doesStart, expected) => {
  const cluster = new Cluster()
  const warnings: string[] = []
  const { options } = cluster.hosts.named('early').spawn()
  const member = new Memberlist({ name: 'early', ...options, logger: codeLogger(warnings) })
  await cluster.finish(member.start().then(() => member.join([cluster.hosts.named('seed').address])))
  await cluster.wait(45_000)
  if (doesStart) await cluster.start('seed')
  await cluster.wait(20_000)
  expect(warnings).toEqual(expected)
})
