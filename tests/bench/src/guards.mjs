// Judges the rows of every benchmark. A missed aim is printed. Only a figure beyond the aim's guard fails the run.
// tests/bench/README.md lists the recorded figures that the guards allow for.

/**
 * @typedef {object} Aim
 * @property {number} [most]
 * @property {number} [least]
 * @property {number | null} [guard] The bound beyond which a miss is a regression, if the default does not suit the row.
 *   With `null`, a miss is only printed, because the figure depends more on the machine than on the code.
 * @property {boolean} [isAbsolute] Whether the bounds apply to our own figure even though the row has a ratio.
 */

/** The default factor between an aim for a time or a rate, and its guard. */
const NOISE_FACTOR = 1.5
/** Sizes do not depend on the machine's speed, so their aims are also their guards. */
const SIZE_UNITS = ['B', 'B/s', 'MB']

/** Whether an aim applies to our own figure. Otherwise it applies to the ratio. */
const isAbsolute = ({ ratio, aim }) => ratio === undefined || aim?.isAbsolute

const figureOf = (row) => (isAbsolute(row) ? (row.ours ?? row.value) : row.ratio)
const boundOf = ({ aim }) => aim.least ?? aim.most

function guardOf({ aim, unit }) {
  const factor = SIZE_UNITS.includes(unit) ? 1 : NOISE_FACTOR
  return aim.guard ?? (aim.least === undefined ? aim.most * factor : aim.least / factor)
}

function isWithin(row, bound) {
  const figure = figureOf(row)
  return Number.isFinite(figure) && (row.aim.least === undefined ? figure <= bound : figure >= bound)
}

const missesAim = (row) => row.aim !== undefined && !isWithin(row, boundOf(row))
const missesGuard = (row) => (row.aim.guard === null ? !Number.isFinite(figureOf(row)) : !isWithin(row, guardOf(row)))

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
  return missesAim(row) ? `no, ${formatGuard(row)}` : 'yes'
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
  const names = rows.filter(missesAim).filter(missesGuard).map(nameOf)
  if (names.length > 0) throw new Error(['beyond their guards:', ...names].join('\n  '))
}
