import { expect, it } from 'vitest'
import { assertTargetsMet } from '../../tests/bench/src/guards.mjs'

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
