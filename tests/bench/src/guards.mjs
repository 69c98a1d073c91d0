// Turns missed targets into a failed run, so that a script or a workflow notices a regression. A row whose
// target is not reached reliably also has a `guard`, which is a looser bound that decides instead.

/** Whether an aim applies to our own figure. Otherwise it applies to the ratio. */
export const isAbsolute = ({ ratio, aim }) => ratio === undefined || aim?.isAbsolute

/** Returns whether a row meets its target, or `undefined` if it has none. A row has either a verdict or an `aim`. */
function isMet(row) {
  const { met, aim, ours, ratio } = row
  if (aim === undefined) return met
  const value = isAbsolute(row) ? ours : ratio
  return aim.least === undefined ? value <= aim.most : value >= aim.least
}

/** Whether a row misses its guard or, if it has none, its target. */
const fails = (row) => isMet(row.guard ? { ...row, ours: row.ours ?? row.value, aim: row.guard } : row) === false

/** Formats whether a row meets its target and, if not, its guard. Capitals mean that the run fails. */
export function verdictOf(row) {
  const met = isMet(row)
  if (met === undefined) return '–'
  if (met) return 'yes'
  if (row.guard === undefined) return 'MISSED'
  const bound = `${row.guard.least ?? row.guard.most}${isAbsolute(row) ? ` ${row.unit}` : '×'}`
  return `${fails(row) ? 'MISSED, beyond' : 'no, within'} the guard of ${bound}`
}

/** Throws an error that names every row that fails the run. */
export function assertTargetsMet(rows) {
  const missed = rows
    .filter(fails)
    .map(({ measurement, system, name, item, operation, what, other }) =>
      [measurement, system, name, item, operation, what, other].filter(Boolean).join(', '),
    )
  if (missed.length > 0) throw new Error(['missed targets:', ...missed].join('\n  '))
}
