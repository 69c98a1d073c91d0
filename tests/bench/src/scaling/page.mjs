// Formats result rows for a terminal and for tests/measurements/scaling.md.

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { formatAim, verdictOf } from '../guards.mjs'
import { aligned, amount, markdown, withoutTargets } from '../table.mjs'

const page = join(import.meta.dirname, '..', '..', '..', 'measurements', 'scaling.md')

const format = (value, unit) => (unit === 'ns/s' ? `${amount(value, 'ns')}/s` : amount(value, unit))
const isNumber = (column) => column > 2
const about = ({ node, cpu, load }) => `Node ${node}; ${cpu}, with a load of ${load.toFixed(1)} before.`

const linesOf = (rows) => [
  [
    'name',
    'collection',
    'operation',
    'large size',
    'usual',
    'large',
    'growth',
    'expected',
    'longest turn',
    'aim',
    'met?',
  ],
  ...rows.map(({ name, items, operation, sizes, unit, small, large, ratio, expected, turn, ours, aim }) => [
    name,
    items,
    operation,
    sizes[1].toLocaleString('en'),
    format(small, unit),
    format(large, unit),
    Number.isFinite(ratio) ? ratio.toFixed(2) : '–',
    String(expected),
    turn === undefined ? '–' : amount(turn, 'ns'),
    formatAim({ unit, ratio, aim }),
    verdictOf({ name, operation, unit, ours, ratio, aim }),
  ]),
]

/** Prints the table, with aims. */
export function print(rows, environment) {
  console.log([about(environment), '', ...aligned(linesOf(rows), isNumber)].join('\n'))
}

/** The page lists the rows that grow by over twice the expected factor, or that block the event loop for longer. */
const LONG_TURN_NS = 50e6
const isNotable = ({ ratio, expected, turn }) => ratio > 2 * expected || turn > LONG_TURN_NS

/** Writes the page, without aims. */
export function writePage(rows, environment) {
  const notable = rows.filter(isNotable)
  const parts = [
    '# Cost as collections grow',
    '',
    'This page times the public calls, HTTP routes, pages and commands at a usual size, and at a large size that is ten times that.',
    'Times are CPU time. Growth is large divided by usual. The expected growth is 10 if the input or the result is the whole collection, and otherwise 1.',
    'The longest turn is the longest time for which the event loop was blocked at the large size.',
    '',
    `Of ${rows.length} cases, these ${notable.length} grow by over twice the expected factor, or have a turn of over 50 ms.`,
    '`npm run bench -- --scaling --write` prints all cases, and [bench](../bench/README.md#scaling) has the method.',
    '',
    about(environment),
    '',
    ...markdown(withoutTargets(linesOf(notable)), isNumber),
  ]
  writeFileSync(page, `${parts.join('\n')}\n`)
}
