// Goal: the end of a block with `await using ring` leaves no key without a running owner. Method: nodes on virtual time.
import { defineRing } from '@hearsay/node'
import { Ring } from '@hearsay/ring'
import { Cluster, type Member, trio, upTo } from '@hearsay/test-kit/simulation/cluster.ts'
import { expect, it } from 'vitest'

const hang = () => new Promise<never>(() => {})
const states = ({ node }: Member, key = 'jobs') =>
  node
    .ring(key)
    .instances()
    .map(({ id, state }) => `${id} ${state}`)

async function joinInBlock(handle: Ring, options?: Parameters<Ring['join']>[0]): Promise<void> {
  await using ring = handle
  await ring.join(options)
}

it.each([
  ['the defaults', {}, ['a ACTIVE']],
  ['the classic lifecycler', { lifecycler: 'classic' }, ['a ACTIVE']],
  ['keepOnLeave', { keepOnLeave: true }, ['a ACTIVE', 'b LEAVING']],
] as const)(
  'disposing of a ring that has joined with %s gives its keys to the others',
  async (_, options, expected) => {
    const { cluster, a, b } = await trio()
    await cluster.finish(a.node.ring('jobs').join())
    const hooks: string[] = []
    const ring = b.node.ring('jobs')
    const [onDrain, onLeaving] = ['onDrain', 'onLeaving'].map((name) => () => void hooks.push(name))
    await cluster.finish(joinInBlock(ring, { ...options, onDrain, onLeaving }))
    await cluster.wait(50)
    expect(upTo(100).filter((key) => !a.node.ring('jobs').owns(`${key}`))).toEqual([])
    expect([states(a), hooks, b.warnings]).toEqual([expected, ['onDrain', 'onLeaving'], []])
    await expect(ring.join()).rejects.toMatchObject({ code: 'CLOSED' })
    await cluster.finish(b.node.ring('jobs').join(options))
    expect(states(a)).toEqual(['a ACTIVE', 'b ACTIVE'])
  },
)

it('a ring from the constructor leaves when it is disposed of', async () => {
  const { cluster, a, b } = await trio()
  const instance = { id: 'own', address: b.node.address }
  await cluster.finish(
    joinInBlock(new Ring({ key: 'jobs', store: b.node.kv, instance, system: b.process.options.system })),
  )
  await cluster.wait(50)
  expect(states(a)).toEqual([])
})

it('disposing of an object that only reads the ring leaves the instance of another object in it', async () => {
  const { cluster, a, b } = await trio()
  const joiner = b.node.ring('jobs')
  await cluster.finish(joiner.join())
  await cluster.finish(b.node.ring('jobs', { heartbeatTimeoutMs: 120_000 })[Symbol.asyncDispose]())
  await cluster.wait(50)
  expect([states(a), joiner.isJoined]).toEqual([['b ACTIVE'], true])
})

it('disposing of a ring with handover moves its data to the others', async () => {
  const { cluster, a, b } = await trio()
  const definition = defineRing('data', { replicationFactor: 1 })
  const join = (ring: Ring, keys: Set<string>) =>
    ring.join({
      keepOnLeave: false,
      handover: {
        read: (ranges) => [...keys].filter((key) => ranges.includes(key)),
        write(items) {
          for (const key of items) keys.add(key as string)
        },
        drop(ranges) {
          for (const key of keys) if (ranges.includes(key)) keys.delete(key)
        },
      },
    })
  const [kept, moved] = [new Set(upTo(100).map(String)), new Set<string>()]
  await cluster.finish(join(a.node.ring(definition), kept))
  const ring = b.node.ring(definition)
  await cluster.finish(join(ring, moved))
  await cluster.until(() => moved.size > 0 && kept.size + moved.size === 100, 60_000)
  await cluster.finish(ring[Symbol.asyncDispose]())
  await cluster.wait(50)
  expect([kept.size, states(a, 'data'), b.warnings]).toEqual([100, ['a ACTIVE'], []])
})

it.each([
  ['hangs', hang, []],
  ['throws', () => Promise.reject(new Error('out of order')), ['HEARSAY_RING_DISPOSE_FAILED']],
])('a ring whose hook %s is left within 5 s of its disposal', async (_, onDrain, warnings) => {
  const { cluster, a, b } = await trio()
  await cluster.finish(joinInBlock(b.node.ring('jobs'), { onDrain }), 5000)
  await cluster.wait(50)
  expect([states(a), b.warnings]).toEqual([[], warnings])
})

it('disposing of a ring during the leave of its node does not fail that leave', async () => {
  const { cluster, a, b } = await trio()
  const ring = b.node.ring('jobs')
  const drained = Promise.withResolvers<void>()
  await cluster.finish(ring.join({ onDrain: () => drained.promise }))
  cluster.world.schedule(1000, drained.resolve)
  await cluster.finish(Promise.all([b.node.leave(), ring[Symbol.asyncDispose]()]))
  expect([states(a), b.warnings]).toEqual([[], []])
})

it('disposing of a ring does nothing after its node has closed', async () => {
  const { cluster, b } = await trio()
  const ring = b.node.ring('jobs')
  await cluster.finish(ring.join())
  await cluster.finish(b.node.close())
  await ring[Symbol.asyncDispose]()
  expect(b.warnings).toEqual([])
})

it('a ring is left although its simulated clock stands still', async () => {
  const member = await new Cluster().start('lone')
  await joinInBlock(member.node.ring('jobs'))
  expect(states(member)).toEqual([])
})
