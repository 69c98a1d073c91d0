// Goal: under the mimir profile, hearsay members share every value type, and dskit is sent none that it does not know.
// Method: a real dskit store as the only seed, which logs an error for each unknown codec.
import { lastWriterMap, register } from '@hearsay/kv'
import type { HearsayNode } from '@hearsay/node'
import { ringDesc } from '@hearsay/ring'
import { DskitPeer } from '@hearsay/test-kit/go/dskit-peer.ts'
import { waitFor } from '@hearsay/test-kit/processes/wait-for.ts'
import { RELEASE } from '@hearsay/test-kit/releases.ts'
import { expect, it } from 'vitest'
import { NodeProcess } from '../src/nodes/node-process.ts'
import { ourNode } from '../src/our-node.ts'

const write = (node: HearsayNode, key: string, value: string | number = 1) =>
  node.kv.update(key, register, (held) => held.set(value))
const countOf = (node: HearsayNode): number => node.kv.keys('app/').length

it.each(['direct', 'gossip'] as const)(
  'with %s replication, only hearsay members get its types',
  async (replication) => {
    await using go = await DskitPeer.start('go-1', { 'pullpush-interval': '300ms' })
    const options = { profile: 'mimir', join: [go.address], replication } as const
    await using one = await ourNode('ts-1', options)
    await write(one, 'app/early')
    expect(await one.kv.whenPropagated('app/early')).toEqual({ proven: [], unproven: [] })

    await using two = await ourNode('ts-2', options)
    expect(countOf(two)).toBe(1)
    await waitFor('they know each other', () => one.member('ts-2'))
    await one.publish('load', 7)
    await write(one, 'app/large', 'x'.repeat(100_000))
    await waitFor('single changes arrive', () => two.published('load').get('ts-1') === 7 && countOf(two) === 2)
    await Promise.all(Array.from({ length: 100 }, (_, index) => write(two, `app/${index}`)))
    await waitFor('a burst arrives', () => countOf(one) === 102)
    await one.kv.delete('app/early')
    expect(await one.kv.whenPropagated('app/early')).toEqual({ proven: ['ts-2'], unproven: [] })

    await one.ring('ring').join({ tokens: 1 })
    await waitFor('dskit has the ring', async () => Object.keys((await go.ring('ring')) ?? {}).length === 1)
    await write(one, 'app/last')
    await one.leave()
    await waitFor('the store was handed over', () => two.kv.get('app/last', register))
    await waitFor('the ring is empty', () => !two.kv.get('ring', ringDesc)?.size)
    await two.leave()
    expect(go.complaints()).toEqual([])
    expect((await go.pairs()).map(({ key }) => key)).toEqual(['ring'])
  },
)

it.each(['direct', 'gossip'] as const)('with %s replication, a released member gets them too', async (replication) => {
  await using go = await DskitPeer.start('go-1', { 'pullpush-interval': '300ms' })
  const options = { profile: 'mimir', join: [go.address], replication } as const
  await using old = await NodeProcess.start('old', RELEASE, options)
  await using node = await ourNode('new', options)
  await waitFor('they know each other', () => node.member('old'))
  await node.kv.update('app-0', lastWriterMap<string>(), (map) => map.set('by', 'new'))
  await waitFor('the released member has it', async () => (await old.written('app', 'by', 'new')) === 1)
  expect(go.complaints()).toEqual([])
})
