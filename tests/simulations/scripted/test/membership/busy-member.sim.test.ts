// Goal: a member that works synchronously, but yields to its event loop, stays alive. Method: whole nodes on virtual
// time, whose hosts read 32 datagrams per turn, like Node.js.

import { Cluster, type Member, upTo } from '@hearsay/test-kit/simulation/cluster.ts'
import { nightlyOnly } from '@hearsay/vitest-config/runs'
import { expect, it } from 'vitest'

it.each([20, ...nightlyOnly(12, 30, 40)])('one of %i members survives 2 s of work in every turn', async (count) => {
  const cluster = new Cluster()
  const members: Member[] = []
  for (const index of upTo(count)) members.push(await cluster.start(`m${index}`, members[0]))
  await cluster.wait(10_000)
  const deaths: string[] = []
  for (const { node } of members) node.on('member', ({ type, member }) => type === 'fail' && deaths.push(member.name))
  const { process } = members.at(-1)!
  const work = (): void => {
    process.pause(2000)
    process.options.system.afterIo(work)
  }
  work()
  await cluster.wait(120_000)
  expect(deaths).toEqual([])
})
