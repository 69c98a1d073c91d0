// Goal: with default options, two groups merge quickly when a new member joins both.
// Method: whole nodes on virtual time. `join-cost.sim.test.ts` has the exact test.
import { register } from '@hearsay/node'
import { Cluster, type Member, upTo } from '@hearsay/test-kit/simulation/cluster.ts'
import { expect, it } from 'vitest'
import { overSeeds, percentile } from './measure.ts'

/** Returns the time until every member lists all others, and has the keys of both groups. */
async function mergeMs(seed: number): Promise<number> {
  const cluster = new Cluster(seed)
  const members: Member[] = []
  for (const name of ['a', 'b']) {
    const group: Member[] = []
    for (const index of upTo(10)) group.push(await cluster.start(`${name}${index}`, group[0]))
    await cluster.finish(group[0]!.node.kv.update(name, register, (state) => state.set('value')))
    members.push(...group)
  }
  await cluster.wait(10_000)
  const startMs = cluster.world.now
  await cluster.start('new', undefined, { join: members.map(({ node }) => node.address) })
  const isMerged = ({ node }: Member) => node.members().length === members.length + 1 && node.kv.keys().length === 2
  await cluster.until(() => members.every(isMerged), 120_000)
  return cluster.world.now - startMs
}

it('two groups of 10 usually merge within a second of the start that connects them', async () => {
  const timesMs = await overSeeds(40, mergeMs)
  expect(percentile(timesMs, 50)).toBeLessThan(1000)
  expect(percentile(timesMs, 90)).toBeLessThan(2000)
})
