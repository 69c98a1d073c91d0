// Goal: members measure the delay of each beacon once, and never of their own.
// Method: three nodes with a short interval.
import { memoryNetwork } from '@hearsay/transport'
import { describe, expect, it } from 'vitest'
import type { NodeOptions } from '../src/options.ts'
import { failure, soon, start } from './nodes.ts'

describe('the propagation delay tracker', () => {
  it('publishes about one beacon per interval across three nodes, and each peer measures it once', async () => {
    const network = memoryNetwork()
    const options = { transport: network, propagationDelayTracker: { beaconIntervalMs: 300 } }
    const a = await start({ name: 'a', ...options })
    const others = [
      await start({ name: 'b', ...options, join: [a.address] }),
      await start({ name: 'c', ...options, join: [a.address] }),
    ]
    const all = [a, ...others]
    const sum = (of: 'beaconsPublished' | 'beaconsReceived' | 'count') =>
      all.reduce((total, node) => total + node.metrics().propagationDelay![of], 0)
    // Beacons published while the other nodes were starting are not measured by them.
    const early = sum('beaconsPublished')
    await new Promise((resolve) => setTimeout(resolve, 3000))
    // The node whose timer fires first in every interval may publish all beacons, and measure none.
    const measured = () => all.filter((node) => node.metrics().propagationDelay!.count > 0).length
    await soon(() => expect(measured()).toBeGreaterThanOrEqual(2))
    // Ten intervals have passed. Two nodes whose timers fire within one gossip round may both publish.
    expect(sum('beaconsPublished') - early).toBeGreaterThanOrEqual(4)
    expect(sum('beaconsPublished') - early).toBeLessThanOrEqual(22)
    await soon(() => {
      const [published, received] = [sum('beaconsPublished'), sum('beaconsReceived')]
      expect(received).toBeLessThanOrEqual(2 * published)
      expect(received).toBeGreaterThanOrEqual(2 * (published - early - 2))
    })
    expect(sum('count')).toBeLessThanOrEqual(sum('beaconsReceived'))
  })

  it('rejects options that are not durations', async () => {
    const options = { beaconIntervalMs: 0, logLongerThanMs: -1, beacon: 1 }
    const error = await failure({ transport: memoryNetwork(), propagationDelayTracker: options } as NodeOptions)
    expect(error.problems.map(({ path }) => path).sort()).toEqual([
      'propagationDelayTracker.beacon',
      'propagationDelayTracker.beaconIntervalMs',
      'propagationDelayTracker.logLongerThanMs',
    ])
  })
})
