import { summary } from '@hearsay/bench/src/contest.mjs'
import { assertGuardsHold, missedAims, verdictOf } from '@hearsay/bench/src/guards.mjs'
import { comparisonRows, rotatingWritersRows, throughputRows } from '@hearsay/bench/src/propagation/rows.mjs'
import { expect, it } from 'vitest'

const passing = [{ what: 'no aim' }, { what: 'equal', ratio: 3, aim: { least: 3 } }]
const besideGo = (item, hearsay) => summary({ item, rounds: Array(15).fill({ hearsay, go: 1 }) })
const worstRun = (worstP99Ms) =>
  comparisonRows({}, { worstP99Ms }, { bestP99Ms: 1000 }).find(({ metric }) => metric === 'worstP99Ms')
const writers = (members, p99Ms) => rotatingWritersRows({ members }, { p99Ms }).find(({ metric }) => metric === 'p99Ms')

it.each([
  ['2.85×', (ratio) => ({ ratio, aim: { most: 1.9 } }), 1.95, 2.9],
  ['0.6×', worstRun, 490, 610],
  ['600 ms', (ms) => writers(60, ms), 398, 610],
  ['150 ms', (ms) => writers(30, ms), 110, 160],
  ['75 ms', (ours) => ({ ours, unit: 'ns', ratio: 1, aim: { most: 50e6, isAbsolute: true } }), 60e6, 80e6],
  ['533 /s', (ours) => throughputRows([{ ours, unit: '/s', aim: { least: 800 } }])[0], 734, 500],
  ['2×', (ratio) => besideGo({ target: 1 }, ratio), 1.43, 2.1],
  ['5×', (ratio) => besideGo({ target: 2, guard: 5 }, ratio), 4.5, 5.1],
])('a benchmark prints a missed aim, and fails only beyond its guard of %s', (guard, rowOf, within, beyond) => {
  expect(verdictOf(rowOf(within))).toBe(`no, within the guard of ${guard}`)
  expect(verdictOf(rowOf(beyond))).toBe(`no, BEYOND the guard of ${guard}`)
  expect(missedAims([...passing, rowOf(within), rowOf(beyond)])).toHaveLength(2)
  expect(() => assertGuardsHold([...passing, rowOf(within)])).not.toThrow()
  expect(() => assertGuardsHold([rowOf(beyond)])).toThrow('beyond their guards')
})

it('a missed aim is printed with its row, figure and guard', () => {
  expect(missedAims([writers(60, 243)])).toEqual([
    'missed aim: 60 members, p99 to the last member: 243 ms, not ≤ 100 ms; within the guard of 600 ms',
  ])
})

it.each([
  ['a size just above its aim', besideGo({ target: 0.8, unit: 'B' }, 0.81)],
  ['a count that must be zero', { ours: 1, aim: { most: 0 } }],
  ['a figure that is not a number', { ours: Number.NaN, aim: { least: 1 } }],
  ['a ratio to a peer that did nothing', { ratio: Number.POSITIVE_INFINITY, aim: { least: 1 } }],
])('a benchmark fails on %s, and names only that row', (_, row) => {
  expect(() => assertGuardsHold([...passing, { ...row, what: 'writes' }])).toThrow(/^beyond their guards:\n {2}writes$/)
})
