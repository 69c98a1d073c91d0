// Goal: the state machine requests join rounds on their schedule, one at a time for each plan.
// Method: random plans and results, on one state machine.
import fc from 'fast-check'
import { expect, it } from 'vitest'
import { runs } from '../../../vitest.runs.ts'
import { Bench } from './harness.ts'

const INTERVAL_MS = 10_000

/** Runs to the next requested round, or for two intervals. */
function nextRound(bench: Bench) {
  const untilMs = bench.now + 2 * INTERVAL_MS
  while ((bench.machine.nextDeadline()?.at ?? Infinity) <= untilMs) {
    bench.now = bench.machine.nextDeadline()!.at
    const effect = bench.give({ kind: 'deadline' }).find((each) => each.kind === 'join-round')
    if (effect) return effect.round
  }
  return undefined
}

it('backs off until a join or maxRetries, reports the failure once, and never overlaps rounds', () => {
  const results = fc.array(fc.constantFrom('failed', 'failed', 'failed', 'postponed', 'joined'), { maxLength: 8 })
  fc.assert(
    fc.property(fc.nat(4), results, fc.nat(1000), (maxRetries, results, seed) => {
      const bench = new Bench({ seed })
      const plan = { isPeriodic: false, intervalMs: INTERVAL_MS, maxRetries }
      bench.give({ kind: 'plan-rounds', id: 0, plan, isJoined: false })
      let [retries, isJoined] = [0, false]
      for (const result of results) {
        const sinceMs = bench.now
        const isBackingOff = !isJoined && (maxRetries === 0 || retries < maxRetries)
        expect(nextRound(bench)).toBe(isBackingOff ? 'backoff' : 'check')
        expect(bench.now).toBeGreaterThanOrEqual(sinceMs + (isBackingOff ? 1000 : INTERVAL_MS))
        expect(bench.now).toBeLessThanOrEqual(sinceMs + INTERVAL_MS)
        expect(nextRound(bench)).toBeUndefined()
        const isPostponed = isBackingOff && result === 'postponed'
        isJoined ||= result === 'joined'
        retries += Number(!isPostponed)
        const effects = bench.give({ kind: 'round-ended', id: 0, isJoined, isPostponed })
        const hasFailed = !isJoined && maxRetries > 0 && retries === maxRetries
        expect(effects.some(({ kind }) => kind === 'join-failed')).toBe(hasFailed)
      }
    }),
    { numRuns: runs(15) },
  )
})

it('tries only new seeds within minBackoffMs of the latest round', () => {
  const bench = new Bench()
  const plan = { isPeriodic: false, intervalMs: INTERVAL_MS, minBackoffMs: 1.5 * INTERVAL_MS }
  bench.give({ kind: 'round-began' })
  bench.give({ kind: 'plan-rounds', id: 0, plan, isJoined: true })
  expect(nextRound(bench)).toBe('new-seeds')
  bench.give({ kind: 'round-ended', id: 0, isJoined: true, isPostponed: false })
  expect(nextRound(bench)).toBe('check')
})
