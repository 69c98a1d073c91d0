// Goal: the comparison with the release reports each recurring excess, and nothing else. Method: scripted costs.
import { describe, expect, it } from 'vitest'
import { type AcceptedCost, comparedRun, type Version } from '../src/routine/comparison.ts'
import type { Cost } from '../src/routine/costs.ts'

const SEED = 7
const usual: Cost = { bytes: 100_000, waitMs: 1000 }

function version(name: string, costAt: (timingSeed: number) => Partial<Cost>, exception?: string): Version {
  const violations = exception ? [{ checker: 'no-exception', atMs: 0, node: undefined, what: exception }] : []
  const run = async (_: number, timingSeed: number) => ({
    ...{ violations, lines: [], counts: {}, digest: '' },
    costs: { deploy: { ...usual, ...costAt(timingSeed) } },
  })
  return { name, measuredRuns: [run] }
}

async function reports(subject: Version, baseline = version('old', () => ({})), accepted: AcceptedCost[] = []) {
  const { violations } = await comparedRun(SEED, {}, subject, baseline, accepted)
  return violations.map(({ what }) => what)
}

describe('a comparison of costs', () => {
  it.each([
    [{ bytes: 150_000, waitMs: 1500 }, []],
    [{ bytes: 150_001 }, ['deploy: 150,001 bytes on new, 100,000 bytes on old']],
    [{ waitMs: 1501 }, ['deploy: 1,501 ms on new, 1,000 ms on old']],
  ])('allows 1.5 times the baseline, given %j', async (cost, expected) => {
    expect(await reports(version('new', () => cost))).toEqual(expected)
  })

  it('ignores one packet and one interval of polling, but no more', async () => {
    const free = version('old', () => ({ bytes: 0, waitMs: 0 }))
    const [within, beyond] = [0, 1].map((more) => version('new', () => ({ bytes: 1400 + more, waitMs: 50 + more })))
    expect(await reports(within!, free)).toEqual([])
    expect(await reports(beyond!, free)).toHaveLength(2)
  })

  it('ignores an excess that other timings do not repeat', async () => {
    const unlucky = version('new', (timingSeed) => (timingSeed === SEED ? { bytes: 1e6 } : {}))
    expect(await reports(unlucky)).toEqual([])
  })

  it('accepts a listed cost only for its kind, its measure and its baseline', async () => {
    const costly = version('new', () => ({ bytes: 1e6 }))
    const listed: AcceptedCost = { kind: 'deploy', measure: 'bytes', baseline: 'old', reason: 'it also sends the log' }
    expect(await reports(costly, undefined, [listed])).toEqual([])
    for (const other of [{ kind: 'job' }, { measure: 'waitMs' }, { baseline: 'older' }] as const)
      expect(await reports(costly, undefined, [{ ...listed, ...other }])).toHaveLength(1)
  })

  it('fails, and compares nothing, if the baseline does not finish', async () => {
    const broken = version('old', () => ({ bytes: 0 }), 'no such option\n  at start')
    const subject = version('new', () => ({}))
    expect(await reports(subject, broken)).toEqual(['on old: no such option'])
  })
})
