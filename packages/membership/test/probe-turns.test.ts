// The shared probe schedule holds across processes that have only the wall clock in common. Runs complete members on
// virtual time with different monotonic clock origins, and records who is probed when.
import { expect, it } from 'vitest'
import { brisk, World } from './virtual-world.ts'

it('members whose processes started at different times probe each member once in every interval', async () => {
  const world = new World()
  const network = world.network()
  const { intervalMs } = brisk.probe
  const names = ['a', 'b', 'c', 'd', 'e', 'f', 'g', 'h']
  const probed = new Map<string, number[]>(names.map((name) => [name, []]))
  const members = names.map((name, index) => {
    const startedAt = index * 37.5 * intervalMs + index * 11
    const system = { ...world.system(index), now: () => world.now + startedAt }
    const member = world.member(name, network, { system })
    return member.use({ onPing: (target) => void probed.get(target.name)!.push(world.now) })
  })
  for (const member of members) await world.finish(member.start())
  for (const member of members.slice(1)) await world.finish(member.join([members[0]!.address]))
  await world.pass(5 * intervalMs)
  for (const times of probed.values()) times.length = 0
  const intervals = 20
  await world.pass(intervals * intervalMs)
  for (const times of probed.values()) {
    expect(times).toHaveLength(intervals)
    for (const [index, time] of times.slice(1).entries())
      expect(Math.abs(time - times[index]! - intervalMs)).toBeLessThan(1)
  }
})
