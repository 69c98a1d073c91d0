// Goal: the guarantees hold in a running cluster during an outage of DNS, also with a deploy, and the cluster heals
// afterwards. Method: whole nodes in the simulator, whose only seed is a name.
import { register } from '@hearsay/node'
import { Cluster, type Member } from '@hearsay/test-kit/simulation/cluster.ts'
import { expect, it } from 'vitest'

const NAME = 'members.test'
const aliveOn = ({ node }: Member) =>
  node
    .members()
    .flatMap(({ name, status }) => (status === 'alive' ? name : []))
    .sort()

it('members stay connected during a DNS outage, and one that starts meanwhile catches up after it', async () => {
  const cluster = new Cluster()
  const publish = (...names: string[]) =>
    cluster.world.names.set(
      NAME,
      names.map((name) => cluster.hosts.named(name).address.split(':')[0]!),
    )
  const start = (name: string) => cluster.start(name, undefined, { join: [`dns+${NAME}:7946`] })
  publish('a', 'b', 'c')
  const [a, b, c] = [await start('a'), await start('b'), await start('c')]
  const heard = await cluster.listen(b, 'news')
  const accused: string[] = []
  for (const { node } of [a, b])
    node.on('member', ({ type, member }) => void (['suspect', 'fail'].includes(type) && accused.push(member.name)))

  cluster.world.names.delete(NAME)
  await cluster.wait(70_000)
  await cluster.finish(c.node.kv.update('by-c', register, (value) => value.set('c')))
  await cluster.finish(c.node.leave())
  const late = await start('d')
  await cluster.finish(late.node.kv.update('by-d', register, (value) => value.set('d')))
  await cluster.publish(a, 'news', 'in the outage')
  await cluster.wait(70_000)
  const valuesOn = ({ node }: Member) => ['by-c', 'by-d'].map((key) => node.kv.get(key, register)?.value)
  expect([a, b, late].map(aliveOn)).toEqual([['a', 'b'], ['a', 'b'], ['d']])
  expect([a, b].map(valuesOn)).toEqual(Array(2).fill(['c', undefined]))
  expect(heard).toEqual(['in the outage'])
  expect(late.warnings).toContain('HEARSAY_SEED_UNREACHABLE')

  publish('a', 'b', 'd')
  await cluster.wait(70_000)
  expect([a, b, late].map(aliveOn)).toEqual(Array(3).fill(['a', 'b', 'd']))
  expect([a, b, late].map(valuesOn)).toEqual(Array(3).fill(['c', 'd']))
  expect(accused).toEqual([])
})
