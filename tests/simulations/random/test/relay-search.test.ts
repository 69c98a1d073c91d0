// Goal: searching for a relay costs nothing when no link is broken.
// Method: the same simulated cluster with and without the policy switch.
import { Cluster } from '@hearsay/simulator'
import { nightlyOnly, runs } from '@hearsay/vitest-config/runs'
import { describe, expect, it } from 'vitest'

const seeds = Array.from({ length: runs(10, 1) }, (_, index) => Number(process.env.HEARSAY_TEST_SEED) + index)
const IDLE_MS = 3000
/** Allows for the network delay, and for the time that a refutation takes to spread. */
const MARGIN_MS = 50

function run(seed: number, size: number, relaySearch: boolean, pauseMs?: number) {
  const cluster = new Cluster({ seed, policy: { relaySearch } })
  cluster.form(size)
  cluster.run(IDLE_MS)
  const idleBytes = cluster.network.counts.bytes
  let deadAfterMs: number | undefined
  cluster.observe({
    afterInput(_node, _input, effects) {
      if (effects.some((effect) => effect.kind === 'event' && effect.event.type === 'fail'))
        deadAfterMs ??= cluster.world.now - IDLE_MS
    },
  })
  if (pauseMs === undefined) cluster.nodes[1]!.crash()
  else cluster.nodes[1]!.stall(pauseMs)
  cluster.run(IDLE_MS + 15_000)
  return { idleBytes, deadAfterMs }
}

describe.each([3, 16, ...nightlyOnly(128)])('with %i members, the search', (size) => {
  it.each(seeds)('adds no idle traffic, and does not delay the detection of a crash (seed %i)', (seed) => {
    const [before, after] = [run(seed, size, false), run(seed, size, true)]
    expect(after.idleBytes).toBe(before.idleBytes)
    expect(after.deadAfterMs).toBeLessThanOrEqual(before.deadAfterMs! + MARGIN_MS)
  })

  it.each(seeds)('does not shorten the longest pause that a member survives (seed %i)', (seed) => {
    const longestMs = run(seed, size, false).deadAfterMs! - MARGIN_MS
    for (const pauseMs of [longestMs / 2, longestMs])
      expect([false, true].map((on) => run(seed, size, on, pauseMs).deadAfterMs)).toEqual([undefined, undefined])
  })
})
