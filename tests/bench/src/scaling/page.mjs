// Formats result rows for a terminal and for docs/measurements/scaling.md.

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { formatAim, verdictOf } from '../guards.mjs'
import { aligned, amount, markdown, withoutTargets } from '../table.mjs'

const page = join(import.meta.dirname, '..', '..', '..', '..', 'docs', 'measurements', 'scaling.md')

const format = (value, unit) => (unit === 'ns/s' ? `${amount(value, 'ns')}/s` : amount(value, unit))
const isNumber = (column) => column > 2
const about = ({ node, cpu, load }) => `Node ${node}; ${cpu}, with a load of ${load.toFixed(1)} before.`

const linesOf = (rows) => [
  ['name', 'collection', 'operation', 'sizes', 'small', 'large', 'ratio', 'aim', 'met?'],
  ...rows.map(({ name, items, operation, sizes, unit, small, large, ratio, ours, aim }) => [
    name,
    items,
    operation,
    sizes.map((size) => size.toLocaleString('en')).join(' and '),
    format(small, unit),
    format(large, unit),
    Number.isFinite(ratio) ? ratio.toFixed(2) : '–',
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
    'An operation should cost at most three times as much when a collection is 100 times larger. This page measures that for the collections that an application can grow.',
    'Times are CPU time, and the ratio is large divided by small. The command is `npm run bench -- --scaling --write`, and',
    '[bench](../../tests/bench/README.md#scaling) has the method.',
    '',
    about(environment),
    '',
    ...markdown(withoutTargets(linesOf(rows)), isNumber),
  ]
  writeFileSync(page, `${parts.join('\n')}\n`)
}
