// Goal: when two zones lose their link, the members of a third share the relayed connections.
// Method: whole nodes on virtual time. `zone-scenarios.ts` has the exact test.
import { expect, it } from 'vitest'
import { RelayCluster } from '../links/relay-cluster.ts'
import { splitZones } from '../links/zone-scenarios.ts'
import { overSeeds, percentile } from './measure.ts'

// A member prefers a relay that has worked for it, so the loads are uneven. In name order, one takes nearly all.
it.each([
  ['reject', '000011112222', 0.5],
  ['drop', '000000000011111111112222222222', 0.4],
] as const)('the busiest relay usually has a limited share (%s, zones %s, %d)', async (fault, layout, maxShare) => {
  const shares = await overSeeds(20, async (seed) => {
    const loads = await splitZones(new RelayCluster(seed), fault, layout, 4)
    return Math.max(...loads) / loads.reduce((sum, load) => sum + load)
  })
  expect(percentile(shares, 50)).toBeLessThan(maxShare)
})
