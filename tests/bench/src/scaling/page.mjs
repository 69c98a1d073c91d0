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
    verdictOf({ unit, ours, ratio, aim }),
  ]),
]

/** Prints the table, with aims. */
export function print(rows, environment) {
  console.log([about(environment), '', ...aligned(linesOf(rows), isNumber)].join('\n'))
}

/** Writes the page, without aims. */
export function writePage(rows, environment) {
  const parts = [
    '# Cost as collections grow',
    '',
    'This page times the public calls, HTTP routes, pages and commands at a usual size, and at a large size that is ten times that.',
    'Times are CPU time. Growth is large divided by usual. The expected growth is 10 if the input or the result is the whole collection, and otherwise 1.',
    'The rows that exceed it most come first. The longest turn is the longest time for which the event loop was blocked at the large size.',
    'The command is `npm run bench -- --scaling --write`, and',
    '[bench](../bench/README.md#scaling) has the method.',
    '',
    about(environment),
    '',
    ...markdown(withoutTargets(linesOf(rows)), isNumber),
  ]
  writeFileSync(page, `${parts.join('\n')}\n`)
}
