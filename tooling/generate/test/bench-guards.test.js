import { summary } from '@hearsay/bench/src/contest.mjs'
import { assertGuardsHold, missedAims, resultsOf, verdictOf } from '@hearsay/bench/src/guards.mjs'
import { comparisonRows, rotatingWritersRows, throughputRows } from '@hearsay/bench/src/propagation/rows.mjs'
import { recordedResults } from '@hearsay/bench/src/recorded.mjs'
import { expect, it, onTestFinished } from 'vitest'

const passing = [{ what: 'no aim' }, { what: 'equal', ratio: 3, aim: { least: 3 } }]
const besideGo = (item, hearsay) => summary({ item, rounds: Array(15).fill({ hearsay, go: 1 }) })
const worstRun = (worstP99Ms) =>
  comparisonRows({}, { worstP99Ms }, { bestP99Ms: 1000 }).find(({ metric }) => metric === 'worstP99Ms')
const writers = (cpuPerReceiverMs) =>
  rotatingWritersRows({ members: 60 }, { cpuPerReceiverMs }).find(({ metric }) => metric === 'cpuPerReceiverMs')

it.each([
  ['2.85×', (ratio) => ({ ratio, aim: { most: 1.9 } }), 1.95, 2.9],
  ['0.6×', worstRun, 490, 610],
  ['0.75 ms', writers, 0.6, 0.8],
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
  expect(missedAims([writers(0.6)])).toEqual([
    'missed aim: 60 members, CPU per change and receiver: 0.6 ms, not ≤ 0.5 ms; within the guard of 0.75 ms',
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

function recorded(result, aim) {
  recordedResults.set('sample', result)
  onTestFinished(() => void recordedResults.delete('sample'))
  return (ratio) => ({ what: 'sample', ratio, aim })
}

it.each([
  ['a time whose stated guard is looser', 10, { most: 2, guard: 35 }, 20, 20.1],
  ['a time that is far better than its aim', 0.1, { most: 1 }, 0.2, 0.21],
  ['a rate that is far better than its aim', 18, { least: 5 }, 9, 8.9],
  ['a time whose stated guard is tighter', 1, { most: 1.1, guard: 1.5 }, 1.5, 1.51],
  ['a time whose record is below its noise', 0.1, { most: 2, noise: 2, guard: 6 }, 4, 4.1],
])('the guard is within a factor of two of the recorded result, for %s', (_, result, aim, within, beyond) => {
  const rowOf = recorded(result, aim)
  expect(() => assertGuardsHold([rowOf(within)])).not.toThrow()
  expect(() => assertGuardsHold([rowOf(beyond)])).toThrow('sample')
  expect(verdictOf(rowOf(beyond))).toContain('BEYOND')
})

it('a figure beyond its guard does not replace the recorded result', () => {
  const rowOf = recorded(0.1, { most: 1 })
  expect(resultsOf([{ what: 'no aim' }, rowOf(0.15)])).toEqual({ sample: 0.15 })
  expect(resultsOf([rowOf(0.3)])).toEqual({ sample: 0.1 })
})
