// Formats result rows for a terminal and for tests/measurements/messaging-speed.md.

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { formatAim, verdictOf } from '../guards.mjs'
import { aligned, amount, markdown, withoutTargets } from '../table.mjs'

const page = join(import.meta.dirname, '..', '..', '..', 'measurements', 'messaging-speed.md')

const headings = ['what', 'beside', 'theirs', 'hearsay', 'ratio', '95 % interval', 'aim', 'met?']
export const isNumber = (column) => column > 1

function cellsOf(row) {
  const { what, other, unit, theirs, ours, ratio, interval } = row
  const digits = (value) => value.toFixed(2)
  return [
    what,
    other ?? '–',
    theirs === undefined ? '–' : size(theirs, unit),
    size(ours, unit),
    ratio === undefined ? '–' : digits(ratio),
    interval === undefined ? '–' : interval.map(digits).join(' – '),
    formatAim(row),
    verdictOf(row),
  ]
}

/** Formats a value with three significant digits. Further digits would be noise. */
const size = (value, unit) =>
  unit === 'ns' ? amount(value, unit) : `${Number(value.toPrecision(3)).toLocaleString('en')} ${unit}`

/** The headings and the cells of each row. */
export const linesOf = (rows) => [headings, ...rows.map(cellsOf)]

const about = ({ node, nats, redis, cpu, load, rounds }) =>
  `Node ${node}, nats-server ${nats}, redis-server ${redis}; ${cpu}, with a load of ${load.toFixed(1)} before; ${rounds} rounds.`

/** Prints the table. */
export function print(rows, environment) {
  console.log(`${about(environment)} Ratio: hearsay ÷ theirs.\n`)
  for (const line of aligned(linesOf(rows), isNumber)) console.log(line)
}

/** Writes the page. */
export function writePage(rows, environment) {
  const parts = [
    '# Speed of messages and of the store',
    '',
    'hearsay members connect to each other directly. This page compares them with brokers, RPC libraries and plain TCP, as real processes on',
    'loopback in one run. The ratio is hearsay divided by the peer, as the median of the rounds. Compare ratios only within one run; absolute figures',
    'depend on the machine. The command is `npm run bench -- --messaging --write`. The [method](../bench/README.md#messaging) also lists the',
    'differences between the two sides.',
    '',
    about(environment),
    '',
    ...markdown(withoutTargets(linesOf(rows)), isNumber),
  ]
  writeFileSync(page, `${parts.join('\n')}\n`)
}
