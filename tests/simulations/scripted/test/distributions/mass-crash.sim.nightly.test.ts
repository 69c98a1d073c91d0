// Goal: after a mass crash, survivors do not wait for confirmations that were gossiped to the dead.
// Method: half of 16 whole nodes vanish. `verdict-guards.test.ts` has the exact test.

import { Cluster, type Member, upTo } from '@hearsay/test-kit/simulation/cluster.ts'
import { expect, it } from 'vitest'
import { overSeeds, percentile } from './measure.ts'

/** Returns the longest time between the first and the last verdict about one victim. */
async function verdictLagMs(seed: number): Promise<number> {
  const cluster = new Cluster(seed)
  const members: Member[] = []
  for (const index of upTo(16)) members.push(await cluster.start(`m${index}`, members[0]))
  await cluster.wait(5000)
  const [survivors, victims] = [members.slice(0, 8), members.slice(8)]
  const verdicts = new Map(victims.map(({ node }) => [node.name, [] as number[]]))
  for (const { node } of survivors)
    node.on('member', ({ type, member }) => type === 'fail' && verdicts.get(member.name)?.push(cluster.world.now))
  for (const victim of victims) {
    cluster.isolate(victim, survivors)
    victim.process.crash()
  }
  const timesMs = [...verdicts.values()]
  await cluster.until(() => timesMs.every(({ length }) => length >= survivors.length), 120_000)
  return Math.max(...timesMs.map((each) => each.at(-1)! - each[0]!))
}

it('when half of 16 hosts vanish, the last verdict usually follows the first within one suspicion', async () => {
  // With all confirmations, a suspicion among 16 members lasts 4 × log10(16) = 4.8 s.
  expect(percentile(await overSeeds(40, verdictLagMs), 50)).toBeLessThan(4800)
})
