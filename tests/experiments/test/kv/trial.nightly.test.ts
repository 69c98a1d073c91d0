// Goal: a run of stores depends only on its seed. Method: small runs, each made twice.

import { describe, expect, it } from 'vitest'
import { drawKvCase, timesOf } from '../../src/kv/case.ts'
import { nothing, plusRun, vacantRows } from '../../src/kv/report.ts'
import { guardedTrial } from '../../src/kv/run.ts'

/** Generates a small case. The seeds used below give short runs. */
const caseOf = (seed: number) => drawKvCase(seed, { maxNodes: 5 })

describe('a run of the store simulation', () => {
  it('depends only on the seed', async () => {
    const [first, second, other] = [
      await guardedTrial(caseOf(8)),
      await guardedTrial(caseOf(8)),
      await guardedTrial(caseOf(11)),
    ]
    expect(first.violations).toEqual([])
    expect(second).toEqual(first)
    expect(other.hash).not.toBe(first.hash)
  })

  it('is the same when messages are encoded', async () => {
    const each = { ...caseOf(9), bytes: false }
    const [without, real] = [await guardedTrial(each), await guardedTrial({ ...each, bytes: true })]
    expect(real.hash).toBe(without.hash)
  })

  it('counts events, and lists those that never occurred', async () => {
    const run = await guardedTrial(caseOf(7))
    const total = plusRun(plusRun(nothing, 7, run), 7, run)
    expect(total).toMatchObject({ seeds: 2, events: 2 * run.events, most: run.most })
    expect(total.counts['entry written']).toBe(2 * run.counts['entry written']!)
    expect(vacantRows(nothing)).toContain('law "kv-convergence" was never put to the test')
    expect(vacantRows(total)).not.toContain('law "kv-convergence" was never put to the test')
  })

  it('reports exceptions', async () => {
    const broken = guardedTrial(caseOf(11), {
      observer: {
        changed: () => {
          throw new Error('an observer of this test')
        },
      },
    })
    expect((await broken).violations).toMatchObject([{ checker: 'no-exception' }])
  })
})

describe('a case of the store simulation', () => {
  it('round-trips through JSON', () => {
    expect(JSON.parse(JSON.stringify(caseOf(8)))).toEqual(caseOf(8))
  })
  it('ends with enough idle time to check all invariants', () => {
    for (let seed = 1; seed <= 50; seed++) {
      const { healedAtMs, calmAtMs, editedAtMs, endsAtMs } = timesOf(caseOf(seed))
      expect(healedAtMs).toBeLessThan(calmAtMs)
      expect(calmAtMs).toBeLessThan(editedAtMs)
      expect(endsAtMs - editedAtMs).toBeGreaterThan(20_000)
    }
  })
})
