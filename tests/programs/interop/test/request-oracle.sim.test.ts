// Goal: hearsay calls, cancels and cleans up replicas at the same times as dskit, with the same result. Method: the
// pinned library and hearsay run the same random scenarios on virtual time. RING_ORACLE_CASES=1000000 runs more of
// them.

import { Chance } from '@hearsay/test-kit/chance.ts'
import { expect, it } from 'vitest'
import { casesTimes, firstSeed, PATIENCE_MS, startedOracle } from '../src/rings/oracle-run.ts'
import { playAlike } from '../src/rings/request-scenes.ts'

const scenes = casesTimes(1 / 10)
const oracle = startedOracle()

it(
  'batches and quorums call, cancel and clean up replicas at the same times as dskit',
  async () => {
    const different = await playAlike(oracle(), scenes, new Chance(firstSeed))
    expect(different.slice(0, 2)).toEqual([])
    console.log(`${scenes} random scenes of requests go as in dskit`)
  },
  PATIENCE_MS,
)
