// A broadcast reaches every member of a small cluster by gossip, even though recipients do not forward application
// payloads.
import { expect, it } from 'vitest'
import { World } from './virtual-world.ts'

it.each([2, 5, 8, 9])('in a cluster of %i, every broadcast reaches every member', async (count) => {
  const world = new World()
  const all = Array.from({ length: count }, (_, index) => `m${index}`)
  const members = await world.cluster(all, world.network())
  await world.until(() => members.every((member) => member.members().length === count))
  const heard = members.slice(1).map((member) => {
    const payloads = new Set<string>()
    member.on('message', ({ payload }) => payloads.add(Buffer.from(payload).toString()))
    return payloads
  })
  for (let number = 0; number < 20; number++) {
    members[0]!.broadcast(`key-${number}`, Buffer.from(`${number}`))
    await world.pass(730)
  }
  await world.pass(3000)
  expect(heard.map(({ size }) => size)).toEqual(heard.map(() => 20))
})
