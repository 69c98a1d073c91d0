// Goal: hearsay's rings match dskit's. Method: the pinned library and hearsay run the same queries on the same random
// rings. RING_ORACLE_CASES=1000000 runs more cases, and HEARSAY_TEST_SEED=7 selects different ones.
import { describe, expect, it } from 'vitest'
import { askAboutRings } from '../src/rings/campaign.ts'
import { mergeAlike } from '../src/rings/merges.ts'
import { casesTimes, firstSeed, PATIENCE_MS, startedOracle } from '../src/rings/oracle-run.ts'

const oracle = startedOracle()

describe('a ring of instances', () => {
  it(
    'matches dskit in replicas, replication sets, subrings, shards, token ranges and counts',
    async () => {
      const { equal, declined, rings, differences } = await askAboutRings(oracle(), casesTimes(1), firstSeed)
      console.log(`${equal} answers about ${rings} random rings are those of dskit; ${declined} more it does not give`)
      expect(differences.slice(0, 3)).toEqual([])
    },
    PATIENCE_MS,
  )

  it(
    'merges to the same state and change set as in dskit',
    async () => {
      const merges = casesTimes(1 / 10)
      expect((await mergeAlike(oracle(), merges, firstSeed)).slice(0, 3)).toEqual([])
      console.log(`${merges} random merges end as in dskit`)
    },
    PATIENCE_MS,
  )
})
