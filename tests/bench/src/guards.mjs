// Judges the rows of every benchmark. A missed aim is printed. Only a figure beyond its guard fails the run.

import { recordedResults } from './recorded.mjs'

/**
 * @typedef {object} Aim
 * @property {number} [most]
 * @property {number} [least]
 * @property {number | null} [guard] The bound beyond which a miss is a regression, if the default does not suit the row.
 *   With `null`, a miss is only printed, because the figure depends more on the machine than on the code.
 * @property {number} [noise] The figure below which results differ only by chance. A lower record counts as this one.
 * @property {boolean} [isAbsolute] Whether the bounds apply to our own figure even though the row has a ratio.
 */

/** The default factor between an aim for a time or a rate, and its guard. */
const NOISE_FACTOR = 1.5
/** Maximum factor between a row's recorded result and its guard. */
const MAX_GUARD_FACTOR = 2
/** Sizes do not depend on the machine's speed, so their aims are also their guards. */
const SIZE_UNITS = ['B', 'B/s', 'MB']

/** Whether an aim applies to our own figure. Otherwise it applies to the ratio. */
const isAbsolute = ({ ratio, aim }) => ratio === undefined || aim?.isAbsolute

const figureOf = (row) => (isAbsolute(row) ? (row.ours ?? row.value) : row.ratio)
const boundOf = ({ aim }) => aim.least ?? aim.most

function statedGuardOf({ aim, unit }) {
  const factor = SIZE_UNITS.includes(unit) ? 1 : NOISE_FACTOR
  return aim.guard ?? (aim.least === undefined ? aim.most * factor : aim.least / factor)
}

/** The stated guard, or a tighter one if that is too far from the recorded result. */
function guardOf(row) {
  const stated = statedGuardOf(row)
  const result = recordedResults.get(nameOf(row))
  if (result === undefined) return stated
  return row.aim.least === undefined
    ? Math.min(stated, Math.max(result, row.aim.noise ?? 0) * MAX_GUARD_FACTOR)
    : Math.max(stated, result / MAX_GUARD_FACTOR)
}

function isWithin(row, bound) {
  const figure = figureOf(row)
  return Number.isFinite(figure) && (row.aim.least === undefined ? figure <= bound : figure >= bound)
}

const missesAim = (row) => row.aim !== undefined && !isWithin(row, boundOf(row))
const hasGuard = ({ aim }) => aim !== undefined && aim.guard !== null
const missesGuard = (row) =>
  hasGuard(row) ? !isWithin(row, guardOf(row)) : row.aim !== undefined && !Number.isFinite(figureOf(row))

function format(row, value) {
  const unit = isAbsolute(row) ? row.unit : '×'
  const digits = (number) => Number(number).toLocaleString('en', { maximumSignificantDigits: 3 })
  if (unit === 'ns') return `${digits(value / 1e6)} ms`
  return unit === '×' ? `${digits(value)}×` : `${digits(value)} ${unit}`
}

/** Formats a row's aim for a table. */
export const formatAim = (row) =>
  row.aim === undefined ? '–' : `${row.aim.least === undefined ? '≤' : '≥'} ${format(row, boundOf(row))}`

/** Formats whether a row meets its aim and, if not, its guard. */
export function verdictOf(row) {
  if (row.aim === undefined) return '–'
  if (missesAim(row)) return `no, ${formatGuard(row)}`
  return missesGuard(row) ? `yes, but ${formatGuard(row)}` : 'yes'
}

const formatGuard = (row) =>
  row.aim.guard === null
    ? 'no guard'
    : `${missesGuard(row) ? 'BEYOND' : 'within'} the guard of ${format(row, guardOf(row))}`

const nameOf = ({ group, measurement, system, members, name, item, operation, what, other }) =>
  [group, measurement, system, members && `${members} members`, name, item, operation, what, other]
    .filter(Boolean)
    .join(', ')

/** Returns one line for each row that misses its aim. */
export const missedAims = (rows) =>
  rows
    .filter(missesAim)
    .map(
      (row) => `missed aim: ${nameOf(row)}: ${format(row, figureOf(row))}, not ${formatAim(row)}; ${formatGuard(row)}`,
    )

/** Throws an error that names every row that is beyond its guard, or whose figure is not a number. */
export function assertGuardsHold(rows) {
  const names = rows.filter(missesGuard).map(nameOf)
  if (names.length > 0) throw new Error(['beyond their guards:', ...names].join('\n  '))
}

/** Returns the figures to record, by name. A row beyond its guard keeps its record, so a regression sets no new one. */
export const resultsOf = (rows) =>
  Object.fromEntries(
    rows
      .filter(hasGuard)
      .map((row) => [nameOf(row), missesGuard(row) ? recordedResults.get(nameOf(row)) : figureOf(row)])
      .filter(([, figure]) => figure !== undefined)
      .map(([name, figure]) => [name, Number(figure.toPrecision(3))]),
  )

/** Counts the rows whose guard no recorded result limits. */
export const countUnrecorded = (rows) => rows.filter((row) => hasGuard(row) && !recordedResults.has(nameOf(row))).length
