import { expect, it } from 'vitest'
import { check } from '../src/dissemination/laws.ts'

// Batches that waited for a relayed connection are acknowledged seconds late. Counted as round trips, they would raise
// every link's timeout.
it('stays faster than gossip while one link after another stalls and is relayed', async () => {
  const { violations } = await check({
    seed: 1,
    scenario: 'links',
    programs: Array.from({ length: 12 }, () => 'today'),
    changeCount: 100,
    intervalMs: 150,
    links: { faults: ['stalled'], share: 0.6, isolatedCount: 0, isSudden: true, cutsPackets: false, isRelayed: true },
    crashCount: 0,
    joinCount: 0,
  })
  expect(violations).toEqual([])
})
