// Turns missed targets into a failed run, so that a script or a workflow notices a regression.

/** Whether an aim applies to our own figure. Otherwise it applies to the ratio. */
export const isAbsolute = ({ ratio, aim }) => ratio === undefined || aim?.isAbsolute

/** Returns whether a row meets its target, or `undefined` if it has none. A row has either a verdict or an `aim`. */
export function isMet(row) {
  const { met, aim, ours, ratio } = row
  if (aim === undefined) return met
  const value = isAbsolute(row) ? ours : ratio
  return aim.least === undefined ? value <= aim.most : value >= aim.least
}

/** Throws an error that names every row that misses its target. */
export function assertTargetsMet(rows) {
  const missed = rows
    .filter((row) => isMet(row) === false)
    .map(({ measurement, system, name, item, operation, what, other }) =>
      [measurement, system, name, item, operation, what, other].filter(Boolean).join(', '),
    )
  if (missed.length > 0) throw new Error(['missed targets:', ...missed].join('\n  '))
}
