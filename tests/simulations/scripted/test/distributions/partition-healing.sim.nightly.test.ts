// Goal: members of a small cluster find each other soon after a partition, however it cut them, without seeds or
// options. Method: simulated clusters are cut in two for 90 s, which is longer than failed members are remembered.
// `rejoin.test.ts` has the exact tests.
import { Cluster } from '@hearsay/simulator'
import { isUp } from '@hearsay/simulator/src/node.ts'
import { varied } from '@hearsay/test-kit/simulation/seeds.ts'
import { expect, it } from 'vitest'
import { overSeeds, percentile } from './measure.ts'

const CUT_MS = 90_000

/** Returns the time from the end of a partition until all members see each other as alive. */
function healedAfterMs(size: number, split: number, seed: number): number {
  const cluster = new Cluster({ seed: varied(seed) })
  cluster.form(size)
  const { world, nodes, network } = cluster
  cluster.run(2000)
  network.partition([nodes.slice(0, split), nodes.slice(split)])
  cluster.run(2000 + CUT_MS)
  network.heal()
  const knowsAll = (): boolean =>
    nodes.every(({ machine }) => nodes.every(({ name }) => machine.member(name)?.status === 'alive'))
  world.runUntil(() => nodes.filter(isUp).length === size && knowsAll(), 120_000)
  return world.now - CUT_MS - 2000
}

// The limits are those of "Network partitions" in docs/members.md.
it.each([2, 4, 7])(
  '%i members usually merge within seconds after a partition, and always within 30 s',
  async (size) => {
    const timesMs = await overSeeds(100, (seed, index) => healedAfterMs(size, 1 + (index % (size - 1)), seed))
    // One round of retries.
    expect(percentile(timesMs, 90)).toBeLessThan(2000)
    expect(Math.max(...timesMs)).toBeLessThan(30_000)
  },
)
