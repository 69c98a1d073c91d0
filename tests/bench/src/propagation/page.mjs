// Formats result rows for a terminal and for tests/measurements/propagation.md.

import { writeFileSync } from 'node:fs'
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

/** Writes the page. */
export function writePage(rows, environment) {
  const bySystem = ({ system }) => systemTitles[system]
  const parts = [
    '# Propagation',
    '',
    'This page measures how long a ring change takes to reach the **last** member of a cluster, and its cost, compared with dskit. All figures are from real',
    'sockets on loopback, without faults, in one run of `npm run bench -- --propagation --write`. Ratios to dskit are in parentheses.',
    'The [method](../bench/README.md#propagation) also lists the differences between the two sides.',
    '',
    about(environment),
    '',
    '## Registrations',
    '',
    '24 processes start at once, join through one seed, then take turns registering a ring instance with 16 tokens: 96 registrations, one every 300 ms.',
    "The clock starts just before the write and stops when the last member's watcher sees it. CPU and bytes are totals of all processes.",
    'Each hearsay process iterates over `ring.changes()`. Figures are medians of five runs, in which the systems take turns.',
    "The worst run is compared with dskit's best.",
    'dskit has its default flags. The encrypted clusters have the default profile and `encryptionKeys`; dskit does not encrypt here.',
    '',
    ...pivot(rows, 'registrations', bySystem, true),
    '',
    '## Heartbeats',
    '',
    'Each of 24 processes has an instance with 512 tokens and writes a heartbeat every 5 s, staggered, for 30 s. Each system runs once.',
    '',
    ...pivot(rows, 'heartbeats', bySystem),
    '',
    '## Rotating writers',
    '',
    'All members are in one hearsay process, with the default profile. Every 30 ms a different member registers an instance with 16 tokens,',
    '300 times. The clock starts when the write is due.',
    '',
    ...pivot(rows, 'rotating-writers', ({ members }) => `${members} members`),
    '',
    '## Throughput',
    '',
    'The highest rate at which one member can write small values while 99% of them reach every member in time. The members share three processes.',
    '',
    ...pivot(rows, 'changes', bySystem),
  ]
  writeFileSync(page, `${parts.join('\n')}\n`)
}
