// Goal: a member measures the delay of each beacon once, and never of its own. Method: one tracker on virtual time.
import { asUnixMs } from '@hearsay/kv'
import { Histogram } from '@hearsay/kv/internal'
import { DEFAULT_BUCKETS_S } from '@hearsay/kv/src/telemetry/metrics.ts'
import { warningLogger } from '@hearsay/test-kit/simulation/loggers.ts'
import { describe, expect, it } from 'vitest'
import { DelayTracker, type DelayTrackerOptions } from '../src/api/delay-tracker.ts'
import { beacon, DELAY_TRACKER_KEY, propagationDelayTracker } from '../src/mimir/beacons.ts'
import { Members } from './members.ts'

function start(options: DelayTrackerOptions) {
  const members = new Members()
  const { store, system } = members.parts('me')
  store.declare(propagationDelayTracker)
  const lines: unknown[] = []
  const logger = warningLogger((_, fields) => lines.push(fields))
  const tracker = new DelayTracker({ kv: store, name: 'me', delays: new Histogram() }, options, logger, system)
  tracker.start()
  const receive = async (id: string, ageMs: number) => {
    const state = new Map([[id, beacon(asUnixMs(system.wallNow() - ageMs), 'other')]])
    await members.finish(store.mergeIn(DELAY_TRACKER_KEY, propagationDelayTracker, state))
    await members.wait(0)
  }
  return { members, store, tracker, lines, receive }
}

describe('the propagation delay tracker', () => {
  it("measures from the beacon's timestamp, unless that precedes the tracker's start or is in the future", async () => {
    const { members, tracker, lines, receive } = start({ beaconIntervalMs: 1e9, logLongerThanMs: 2000 })
    await receive('1', 5000)
    expect(tracker.metrics.beaconsReceived).toBe(0)
    await members.wait(10_000)
    await receive('2', 30)
    await receive('3', 3000)
    await receive('4', -1000)
    await receive('2', 30)
    expect(tracker.metrics).toMatchObject({ beaconsReceived: 3, count: 2, sumSeconds: 3.03 })
    expect(tracker.metrics.buckets).toEqual(
      DEFAULT_BUCKETS_S.map((bound) => Number(bound >= 0.03) + Number(bound >= 3)),
    )
    expect(lines).toEqual([{ publishedBy: 'other', delayMs: 3000, code: 'HEARSAY_BEACON_LATE' }])
  })

  it('publishes in each interval without a recent beacon, and deletes expired ones, until it is closed', async () => {
    const { members, store, tracker, lines, receive } = start({ beaconIntervalMs: 1000, beaconLifetimeMs: 2500 })
    await members.until(() => tracker.metrics.beaconsPublished === 1, 1100)
    await members.wait(4500)
    expect(tracker.metrics).toMatchObject({ beaconsPublished: 5, beaconsReceived: 0 })
    expect(store.get(DELAY_TRACKER_KEY, propagationDelayTracker)!.size).toBe(3)
    await receive('1', 0)
    await members.wait(1000)
    tracker.close()
    await members.wait(3000)
    expect([tracker.metrics.beaconsPublished, lines]).toEqual([5, []])
  })
})
