// Goal: the internal options and hooks between packages take effect, and users do not see them.
import { KvStore, register } from '@hearsay/kv'
import { Memberlist } from '@hearsay/membership'
import { Ring, watchDeaths } from '@hearsay/ring'
import { expect, it, onTestFinished } from 'vitest'
import { createNode, memoryNetwork } from '../src/index.ts'

it('the error for an unknown option lists no internal option', () => {
  const unknown: object = { xyz: 1 }
  const store = new KvStore()
  onTestFinished(() => store.close())
  const member = { name: 'a', transport: memoryNetwork() }
  for (const create of [
    () => new KvStore(unknown),
    () => new Memberlist({ ...member, ...unknown }),
    () => new Ring({ key: 'ring', store, instance: { id: 'a', address: '' }, ...unknown }),
    () => watchDeaths({ store, memberlist: new Memberlist(member), ...unknown }),
  ])
    expect(create).toThrow(/no such option; there are (?!.*(isPartOfNode|sharesRing))/)
})

it('node.ring returns the same ring for a default id as for the same chosen id', async () => {
  const node = await createNode({ transport: memoryNetwork() })
  onTestFinished(() => node.close())
  expect(node.ring('ring', { instanceId: 'a', hasDefaultId: true, hasHostId: true })).toBe(
    node.ring('ring', { instanceId: 'a' }),
  )
})

it('a store calls a filtered listener only for the changes that its filter accepts', async () => {
  const store = new KvStore()
  onTestFinished(() => store.close())
  const keys: string[] = []
  store.on(
    'change',
    ({ key }) => keys.push(key),
    ({ key }) => key === 'wanted',
  )
  for (const key of ['other', 'wanted']) await store.update(key, register, (state) => state.set(1))
  await expect.poll(() => keys).toEqual(['wanted'])
})
