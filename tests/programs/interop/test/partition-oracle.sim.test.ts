// Goal: hearsay's partition rings and tokens match dskit's. Method: the pinned library and hearsay run the same queries
// on the same random rings. RING_ORACLE_CASES=1000000 runs more cases, and HEARSAY_TEST_SEED=7 selects different ones.
import { formatTokensFile, parseTokensFile } from '@hearsay/ring/internal'
import { Chance } from '@hearsay/test-kit/chance.ts'
import { describe, expect, it } from 'vitest'
import { casesTimes, firstSeed, PATIENCE_MS, startedOracle } from '../src/rings/oracle-run.ts'
import { askAboutPartitions, mergePartitionsAlike } from '../src/rings/partition-campaign.ts'
import { generateAlike } from '../src/rings/token-lists.ts'

const oracle = startedOracle()

describe('a ring of partitions', () => {
  it(
    'matches dskit in key owners, shards, token ranges and replicas',
    async () => {
      const { equal, differences } = await askAboutPartitions(oracle(), casesTimes(1 / 4), firstSeed)
      console.log(`${equal} answers about random partition rings are those of dskit`)
      expect(differences.slice(0, 3)).toEqual([])
    },
    PATIENCE_MS,
  )

  it(
    'merges to the same state and change set as in dskit',
    async () => {
      const { equal, differences } = await mergePartitionsAlike(oracle(), casesTimes(1 / 40), firstSeed)
      console.log(`${equal} random merges of partition rings end as in dskit`)
      expect(differences.slice(0, 3)).toEqual([])
    },
    PATIENCE_MS,
  )
})

describe('tokens', () => {
  it(
    "match dskit's, whether seeded random or spread by instance and zone",
    async () => {
      const lists = casesTimes(1 / 100)
      expect(await generateAlike(oracle(), lists, new Chance(firstSeed))).toEqual([])
      console.log(`${lists} lists of tokens are those of dskit`)
    },
    PATIENCE_MS,
  )

  it('round-trip between the token files of hearsay and dskit', async () => {
    const tokens = Uint32Array.of(0, 7, 4294967295)
    const text = await oracle().ask<string>('tokens-file', { text: formatTokensFile('ingester-1', tokens) })
    expect(parseTokensFile('ingester-1', text)).toEqual(tokens)
  })
})
