import { expect, it } from 'vitest'
import { assertTargetsMet, verdictOf } from '../../tests/bench/src/guards.mjs'
import { comparisonRows, rotatingWritersRows } from '../../tests/bench/src/propagation/rows.mjs'

it.each([
  ['a ratio above its maximum', { ours: 1, ratio: 1.4, aim: { most: 1.3 } }],
  ['a ratio below its minimum', { ours: 9, ratio: 2, aim: { least: 3 } }],
  ['an absolute figure above its maximum', { ours: 101, ratio: 1, aim: { most: 100, isAbsolute: true } }],
  ['a figure that is not a number', { ours: Number.NaN, aim: { least: 1 } }],
  ['a negative verdict', { met: false }],
])('a benchmark fails on %s, and names only that row', (_, row) => {
  const passing = [{ what: 'no target' }, { what: 'met', met: true }, { what: 'equal', ratio: 3, aim: { least: 3 } }]
  expect(() => assertTargetsMet(passing)).not.toThrow()
  expect(() => assertTargetsMet([...passing, { what: 'writes', ...row }])).toThrow(/^missed targets:\n {2}writes$/)
})

const worstRun = (measurement, worstP99Ms) =>
  comparisonRows({ measurement }, { worstP99Ms }, { bestP99Ms: 1000 }).find(({ metric }) => metric === 'worstP99Ms')
const writers = (members, p99Ms) =>
  rotatingWritersRows({ measurement: 'rotating-writers', members }, { p99Ms }).find(({ metric }) => metric === 'p99Ms')

it.each([
  ['0.6×', (ms) => worstRun('registrations', ms), 490, 610],
  ['500 ms', (ms) => writers(60, ms), 230, 510],
  ['0.8×', (ratio) => ({ ratio, aim: { least: 1 }, guard: { least: 0.8 } }), 0.97, 0.79],
])('a benchmark prints a missed aim, and fails only beyond its guard of %s', (bound, rowOf, within, beyond) => {
  expect(verdictOf(rowOf(within))).toBe(`no, within the guard of ${bound}`)
  expect(() => assertTargetsMet([rowOf(within)])).not.toThrow()
  expect(verdictOf(rowOf(beyond))).toBe(`MISSED, beyond the guard of ${bound}`)
  expect(() => assertTargetsMet([rowOf(beyond)])).toThrow('missed targets')
})

it('a guard does not loosen the same target in other workloads', () => {
  for (const row of [worstRun('heartbeats', 490), writers(30, 230)])
    expect(() => assertTargetsMet([row])).toThrow('missed targets')
})
