// Goal: HEARSAY_TEST_SEED varies the simulated clusters of tests, except those that replay a failure.

import { recorded, setRunSeed } from '@hearsay/test-kit/simulation/seeds.ts'
import { Simulation } from '@hearsay/test-kit/simulation/simulation.ts'
import { afterEach, expect, it } from 'vitest'

const runSeed = Number(process.env.HEARSAY_TEST_SEED)
const worldSeed = (seed: number) => new Simulation(seed).world.seed

afterEach(() => setRunSeed(runSeed))

it('a cluster keeps the seed of its test only in the default run', () => {
  expect(worldSeed(5) === 5).toBe(runSeed === 1)
})

it('a loop over seeds gets other clusters in each run', () => {
  const seeds = [1, 2, 3].flatMap((run) => {
    setRunSeed(run)
    return [0, 1, 2].map(worldSeed)
  })
  expect(new Set(seeds).size).toBe(9)
})

it.each([1, 7, -3, 2 ** 31])('a recorded seed replays its failure with HEARSAY_TEST_SEED=%i', (run) => {
  setRunSeed(7)
  const failed = worldSeed(5)
  setRunSeed(run)
  expect([worldSeed(recorded(5)), worldSeed(recorded(5, 7))]).toEqual([5, failed])
})
