// Members that crash together and restart at new addresses, as containers do, are recognized there within a few probes.
// Runs complete members on virtual time, with a tenth of memberlist's intervals.
import { expect, it } from 'vitest'
import type { Memberlist } from '../src/api/memberlist.ts'
import { brisk, World } from './virtual-world.ts'

it.each([
  [3, 2],
  [6, 3],
  [20, 10],
])(
  'in a cluster of %i, %i members that crash together are recognized at their new addresses',
  async (size, crashed) => {
    const world = new World()
    const network = world.network({ delayMs: 1 })
    const names = Array.from({ length: size }, (_, index) => `m${index}`)
    const members = (await world.cluster(names, network)) as [Memberlist, ...Memberlist[]]
    await world.until(() => members.every((member) => member.members().length === size))
    await world.pass(1000)
    const [seed] = members
    for (let index = 1; index <= crashed; index++) {
      await world.finish(members[index]!.close())
      const back = world.member(names[index]!, network, {
        initialIncarnation: members[index]!.member(names[index]!)!.incarnation + 1,
      })
      members[index] = back
      await world.finish(back.start())
      await world.finish(back.join([seed.address]))
    }
    const from = world.now
    const knows = (member: Memberlist, other: Memberlist): boolean => {
      const known = member.member(other.name)
      return known?.status === 'alive' && known.address === other.address
    }
    await world.until(() => members.every((member) => members.every((other) => knows(member, other))))
    // Failure detection would take at least 0.4 s, and reaping 3 s.
    expect(world.now - from).toBeLessThan(4 * brisk.probe.intervalMs)
    await world.finish(Promise.all(members.map((member) => member.close())))
  },
)
