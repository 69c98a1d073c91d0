// Formats result rows for a terminal and for tests/measurements/propagation.md.

import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { formatAim, verdictOf } from '../guards.mjs'
import { aligned, amount, markdown } from '../table.mjs'

const page = join(import.meta.dirname, '..', '..', '..', 'measurements', 'propagation.md')

const systemTitles = {
  dskit: 'dskit',
  mimir: 'hearsay, profile `mimir`',
  default: 'hearsay, default profile',
  composed: 'hearsay, composed',
  encrypted: 'hearsay, encrypted',
  release: 'latest release, encrypted',
  bare: 'bare sockets, encrypted',
}

const threeDigits = (value) => Number(value.toPrecision(3)).toLocaleString('en')

function format(value, unit) {
  if (unit === 'ms') return value < 1000 ? amount(value * 1e6, 'ns') : `${threeDigits(value / 1000)} s`
  if (unit === '×') return formatRatio(value)
  if (unit === 'B') return value < 1e6 ? `${threeDigits(value / 1e3)} kB` : `${threeDigits(value / 1e6)} MB`
  return `${threeDigits(value)} ${unit}`
}

const formatRatio = (ratio) => `${ratio.toFixed(ratio < 0.2 ? 3 : 2)}×`

const about = ({ node, go, dskit, cpu, memoryGiB, load, commit }) =>
  `${commit === undefined ? '' : `hearsay at ${commit}, `}Node ${node}, ${go}, dskit ${dskit}; ${cpu}, ${memoryGiB} GiB of memory; ` +
  `load average ${load.toFixed(1)} before the run.`

/** Prints the table, with aims. */
export function print(rows, environment) {
  const headings = ['measurement', 'system', 'what', 'members', 'value', '÷ dskit', 'aim', 'met?']
  const lines = rows.map((row) => [
    row.measurement,
    row.system,
    row.what,
    `${row.members ?? '–'}`,
    format(row.value, row.unit),
    row.ratio === undefined ? '–' : formatRatio(row.ratio),
    formatAim(row),
    verdictOf(row),
  ])
  console.log(`${about(environment)}\n`)
  for (const line of aligned([headings, ...lines], (column) => column > 2)) console.log(line)
}

/** A Markdown table with one line for each `what`, and one column for each title that `columnOf` returns. */
function pivot(rows, measurement, columnOf, showsAims = false) {
  const own = rows.filter((row) => row.measurement === measurement)
  const columns = [...new Set(own.map(columnOf))]
  const cell = ({ value, unit, ratio } = {}) =>
    value === undefined ? '–' : format(value, unit) + (ratio === undefined ? '' : ` (${formatRatio(ratio)})`)
  const aimOf = (what) => formatAim(own.find((row) => row.what === what && row.aim !== undefined) ?? {})
  const lines = [...new Set(own.map(({ what }) => what))].map((what) => [
    what,
    ...columns.map((column) => cell(own.find((row) => row.what === what && columnOf(row) === column))),
    ...(showsAims ? [aimOf(what)] : []),
  ])
  return markdown([['measure', ...columns, ...(showsAims ? ['aim'] : [])], ...lines], (column) => column > 0)
}

const bySystem = ({ system }) => systemTitles[system]

/** The heading of each measurement's section, and the arguments of its table. */
const sections = {
  registrations: ['Registrations', bySystem, true],
  warm: ['Warm processes', bySystem, true],
  heartbeats: ['Heartbeats', bySystem],
  'rotating-writers': ['Rotating writers', ({ members }) => `${members} members`],
  changes: ['Throughput', bySystem],
}

/** Replaces the results at the end of the section of each measurement that has rows. */
export function writePage(rows, environment) {
  const texts = readFileSync(page, 'utf8').split(/\n(?=## )/)
  for (const measurement of new Set(rows.map((row) => row.measurement))) {
    const [heading, ...layout] = sections[measurement]
    const index = texts.findIndex((text) => text.startsWith(`## ${heading}\n`))
    if (index < 0) throw new Error(`${page} has no section "${heading}"`)
    const [method] = texts[index].split('\n|')
    texts[index] = [method, ...pivot(rows, measurement, ...layout), '', about(environment), ''].join('\n')
  }
  writeFileSync(page, texts.join('\n'))
}
