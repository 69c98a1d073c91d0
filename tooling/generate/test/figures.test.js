import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { missedAims } from '@hearsay/bench/src/guards.mjs'
import { expect, it } from 'vitest'
import { root } from '../../bootstrap/checkout.mjs'
import { measure } from '../figures/measure.mjs'
import { parts } from '../figures/parts.mjs'
import { readCell } from '../figures/tables.mjs'

const table = (figure) => `| what | Go | ours |\n| - | - | - |\n| p99 | 9 ms | ${figure} |\n`
const page = `# Page\n\n## Writes\n\n${table('1 ms')}\n## Reads\n\n${table('3 ms (0.33×)')}`

it('a figure is read by section, row and column, without its ratio', () => {
  expect(readCell(page, { section: 'Reads', row: ['p99'], column: 'ours' })).toBe('3 ms')
})

it('a missing or ambiguous figure is an error', () => {
  expect(() => readCell(page, { row: ['p99'], column: 'theirs' })).toThrow('0 cells match')
  expect(() => readCell(page, { row: ['p99'], column: 'ours' })).toThrow('2 cells match')
})

it.each([0, 1])('the missed aims of a part that exits with %i are collected from both streams', async (status) => {
  const [bench] = missedAims([{ what: 'writes', ratio: 1.1, aim: { most: 1 } }])
  const experiment = 'E1: ours, joins: 3, target 2: missed'
  const script = `console.error('${bench}'); console.log('done\\n${experiment}'); process.exitCode = ${status}`
  const result = await measure(process.execPath, ['-e', script])
  expect([result.status, result.missed.sort()]).toEqual([status, [experiment, bench]])
})

it('every part names an existing page', () => {
  expect(
    parts.filter(({ folder, name }) => !existsSync(join(root, 'tests/measurements', folder, `${name}.md`))),
  ).toEqual([])
})

it('the default parts are the pages that the tables of figures cite', () => {
  const text = ['README.md', 'docs/performance.md'].map((file) => readFileSync(join(root, file), 'utf8')).join('')
  const cited = Array.from(text.matchAll(/measurements\/(?:\w+\/)?([\w-]+)\.md\) +\|$/gm), ([, name]) => name)
  expect(new Set(parts.filter(({ isQuoted }) => isQuoted).map(({ name }) => name))).toEqual(new Set(cited))
})
