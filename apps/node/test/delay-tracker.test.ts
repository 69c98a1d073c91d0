// Goal: members measure the delay of each beacon once, and never of their own.
// Method: three nodes with a short interval, and a tracker with a store of its own.
import { asUnixMs, DEFAULT_BUCKETS_S, KvStore } from '@hearsay/kv'
import { Histogram } from '@hearsay/kv/internal'
import { nodeSystem } from '@hearsay/membership'
import { beacon, DELAY_TRACKER_KEY, propagationDelayTracker } from '@hearsay/ring'
import { DelayTracker } from '@hearsay/ring/internal'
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

  it("measures from the beacon's timestamp, unless that precedes the tracker's start or is in the future", async () => {
    const store = new KvStore({ types: [propagationDelayTracker] })
    const lines: unknown[] = []
    const logger = {
      debug: () => {},
      info: () => {},
      warn: (_: string, fields: unknown) => lines.push(fields),
      error: () => {},
    }
    let now = 1_700_000_000_000
    const options = { beaconIntervalMs: 1e9, logLongerThanMs: 2000 }
    const tracker = new DelayTracker({ kv: store, name: 'me', delays: new Histogram() }, options, logger as never, {
      ...nodeSystem(),
      wallNow: () => now,
    })
    tracker.start()
    const hear = async (id: string, ageMs: number) => {
      const state = new Map([[id, beacon(asUnixMs(now - ageMs), 'other')]])
      await store.mergeIn(DELAY_TRACKER_KEY, propagationDelayTracker, state)
      await new Promise((resolve) => setImmediate(resolve))
    }
    await hear('1', 5000)
    expect(tracker.metrics.beaconsReceived).toBe(0)
    now += 10_000
    await hear('2', 30)
    await hear('3', 3000)
    await hear('4', -1000)
    await hear('2', 30)
    expect(tracker.metrics).toMatchObject({ beaconsReceived: 3, count: 2, sumSeconds: 3.03 })
    expect(tracker.metrics.buckets).toEqual(
      DEFAULT_BUCKETS_S.map((bound) => Number(bound >= 0.03) + Number(bound >= 3)),
    )
    expect(lines).toEqual([{ publishedBy: 'other', delayMs: 3000, code: 'HEARSAY_BEACON_LATE' }])
    tracker.close()
    store.close()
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
