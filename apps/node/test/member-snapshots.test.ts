// Listing the members rebuilds only those that have changed, and no reader can change what another one sees.
import { Memberlist } from '@hearsay/membership'
import { memoryNetwork } from '@hearsay/transport'
import { expect, it, vi } from 'vitest'
import { cluster, soon, start } from './nodes.ts'

it('members() returns the same objects for unchanged members, in a new list', async () => {
  const [a] = await cluster('a', 'b', 'c')
  await soon(() => expect(a!.members()).toHaveLength(3))
  const [first, second] = [a!.members(), a!.members()]
  expect(second).not.toBe(first)
  expect(second.filter((member, at) => member !== first[at])).toEqual([])
  expect(a!.member(first[1]!.name)).toBe(first[1])
})

it('a change shows in the next snapshot, and not in an earlier one', async () => {
  const [a, b] = await cluster('a', 'b')
  await soon(() => expect(a!.members()).toHaveLength(2))
  const before = a!.member('b')!
  await b!.updateMeta(Uint8Array.of(7))
  await soon(() => expect(a!.member('b')?.meta).toEqual(Uint8Array.of(7)))
  await b!.leave()
  await soon(() => expect(a!.member('b')?.status).toBe('left'))
  expect([before.status, before.meta.length]).toEqual(['alive', 0])
})

it.each([
  ['lists', { ports: [80] }],
  ['bytes', { id: Uint8Array.of(80) }],
])('changing a snapshot whose tags have %s does not affect the next one', async (_, tags) => {
  const node = await start({ name: 'a', transport: memoryNetwork(), tags })
  const [member] = node.members()
  const meta = member!.meta.slice()
  Reflect.set(member!, 'status', 'dead')
  for (const list of Object.values(member!.tags)) Reflect.set(Object(list), 0, 1)
  expect(node.members()).toMatchObject([{ status: 'alive', tags }])
  member!.meta.fill(0)
  expect(node.members()).toMatchObject([{ meta, tags }])
})

it('published() looks up only the members that have published', async () => {
  const [a] = await cluster('a', 'b', 'c')
  await a!.publish('load', 1)
  const spies = [vi.spyOn(Memberlist.prototype, 'members'), vi.spyOn(Memberlist.prototype, 'member')]
  const values = a!.published('load')
  const calls = spies.map(({ mock }) => mock.calls.length)
  for (const spy of spies) spy.mockRestore()
  expect([[...values], calls]).toEqual([[['a', 1]], [0, 1]])
})
