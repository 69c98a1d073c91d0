/** Shared setup of the comparisons with dskit's rings: the number of cases, the seed and the oracle process. */

import { announcedSeed } from '@hearsay/test-kit/chance.ts'
import { runs } from '@hearsay/vitest-config/runs'
import { afterAll, beforeAll } from 'vitest'
import { RingOracle } from '../ring-oracle.ts'

const cases = Number(process.env.RING_ORACLE_CASES ?? runs(40_000, 10_000))

/** Returns a fraction of `RING_ORACLE_CASES`, which defaults to 40,000. */
export const casesTimes = (part: number): number => Math.ceil(cases * part)

/** First seed of the run, derived from `HEARSAY_TEST_SEED`. */
export const firstSeed = 1 + 1_000_000 * (announcedSeed() - 1)

/** Test timeout, long enough for a very large `RING_ORACLE_CASES`. */
export const PATIENCE_MS = 12 * 3_600_000

/** A process with the pinned library for all tests of a file. */
export function startedOracle(): () => RingOracle {
  let oracle: RingOracle | undefined
  beforeAll(async () => {
    oracle = await RingOracle.start()
  })
  afterAll(() => oracle?.kill())
  return () => oracle!
}
