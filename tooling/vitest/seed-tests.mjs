// Gives every property test and simulated cluster the seed of this run, and prints it when a test fails.

import { setRunSeed } from '@hearsay/test-kit/simulation/seeds.ts'
import * as fc from 'fast-check'
import { beforeEach } from 'vitest'
import { isFull } from './runs.mjs'

const seed = Number(process.env.HEARSAY_TEST_SEED)
fc.configureGlobal({ seed })
setRunSeed(seed)

const settings = `${isFull ? 'HEARSAY_TEST_RUNS=full ' : ''}HEARSAY_TEST_SEED=${seed}`
beforeEach(({ task, onTestFailed }) => {
  onTestFailed(() => console.error(`Replay with: ${settings} npx vitest run ${task.file.name}`))
})
