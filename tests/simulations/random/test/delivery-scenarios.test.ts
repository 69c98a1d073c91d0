// Goal: the invariants of the delivery simulation hold in situations that random cases seldom reach.

import { nightlyOnly } from '@hearsay/vitest-config/runs'
import { describe, expect, it } from 'vitest'
import type { DeliveryCase } from '../src/delivery/case.ts'
import { deliveryTrial } from '../src/delivery/trial.ts'

/**
 * A sender gives up on a member that is never declared dead, so only the sender can report the loss. In generated
 * cases `leave()` waits until the member has returned, or has been declared dead and gets a gap for that reason. The
 * link drops silently, because a receiver whose connection was reset raises the gap on its own.
 */
const timedOutLeave: Omit<DeliveryCase, 'seed'> = {
  size: 4,
  maxDelayMs: 2,
  publishes: false,
  episodes: [
    {
      fault: { kind: 'link', from: 1, to: 0, isOneWay: true, isRejected: false },
      durationMs: 4000,
      change: { kind: 'leave', replica: 1, successor: 'later', timeoutMs: 500 },
      changeAfterMs: 1500,
    },
  ],
}

/**
 * A successor's join overtakes the close of its predecessor's connection, which random latencies rarely cause. The
 * paused member later reports the predecessor as stopped.
 */
const overtakenClose: Omit<DeliveryCase, 'seed'> = {
  size: 3,
  maxDelayMs: 2,
  publishes: true,
  episodes: [
    {
      fault: { kind: 'pause', replica: 0 },
      durationMs: 80_000,
      change: { kind: 'leave', replica: 1, successor: 'restart', lagMs: 30 },
      changeAfterMs: 5666,
    },
  ],
}

describe.each([1, ...nightlyOnly(2, 3)])('messaging between simulated nodes, seed %i', (seed) => {
  it.each([
    ['raises a gap when a leave times out on a broken link', timedOutLeave],
    ["raises no needless gap when a successor's join overtakes its predecessor's close", overtakenClose],
  ])('%s', async (_, each) => {
    expect((await deliveryTrial({ ...each, seed })).violations).toEqual([])
  })
})
