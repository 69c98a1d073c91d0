// Goal: members of a small cluster find each other soon after a partition, however it cut them, without seeds or
// options. Method: simulated clusters of each size, a hundred in a full run, are cut in two for 90 s, which is longer
// than failed members are remembered.
import { Cluster, isUp } from '@hearsay/simulator'
import { expect, it } from 'vitest'
import { runs } from '../../../../vitest.runs.ts'
import { varied } from '../../../kit/simulation/seeds.ts'

const CUT_MS = 90_000

/** Returns the time from the end of a partition until all members see each other as alive. */
function healedAfterMs(size: number, seed: number): number {
  const cluster = new Cluster({ seed: varied(seed) })
  cluster.form(size)
  const { world, nodes, network } = cluster
  cluster.run(2000)
  const split = 1 + (seed % (size - 1))
  network.partition([nodes.slice(0, split), nodes.slice(split)])
  cluster.run(2000 + CUT_MS)
  network.heal()
  const knowsAll = (): boolean =>
    nodes.every(({ machine }) => nodes.every(({ name }) => machine.member(name)?.status === 'alive'))
  world.runUntil(() => nodes.filter(isUp).length === size && knowsAll(), 120_000)
  return world.now - CUT_MS - 2000
}

it.each([2, 4, 7])('all but at most one cluster of %i members converge within 5 s after a partition heals', (size) => {
  const took = Array.from({ length: runs(100) }, (_, seed) => healedAfterMs(size, seed)).sort((a, b) => a - b)
  expect(took.at(-2)).toBeLessThan(5000)
})
