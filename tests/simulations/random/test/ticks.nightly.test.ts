// Goal: a thousand ticks with crashes and skewed clocks never complete one tick twice, and the job keeps running.
// Method: the production `runOnce` on virtual time, under laws that see only what a job and its caller see.
import { expect, it } from 'vitest'
import type { Counts } from '../src/leases/laws.ts'
import { tickLaws, tickTrial } from '../src/ticks/trial.ts'

it('a scheduled job satisfies every invariant with each choice of onCrash and onOverlap', {
  timeout: 300_000,
}, async () => {
  const counts: Counts = {}
  for (const seed of [1, 2, 3, 4]) expect(await tickTrial(seed, 5, counts), `seed ${seed}`).toEqual([])
  const expected = [...Object.keys(tickLaws), 'crash', 'stall', 'retried', 'overlap', 'superseded', 'LOST']
  expect(expected.filter((what) => !counts[what])).toEqual([])
  expect(counts.HEARSAY_LEASE_CLOCK_SKEW).toBeGreaterThan(0)
  expect(counts.DEADLOCK).toBeUndefined()
})
