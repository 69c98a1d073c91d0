/** Recognizes a `save` that returns its database client's result, where it should have returned `false`. */

/** The properties in which database clients report how many rows a statement has matched. */
const ROW_COUNTS = ['rowCount', 'affectedRows', 'rowsAffected', 'affected', 'numUpdatedRows', 'matchedCount']

const isZero = (value: unknown): boolean =>
  value === 0 || value === 0n || (Array.isArray(value) && value.length === 1 && value[0] === 0)

/** Throws if the result of a durable `save` says that no row was written. */
export function assertWritten(result: unknown): void {
  // mysql2 returns its result as the first item of an array.
  const name = zeroCountOf(result) ?? (Array.isArray(result) ? zeroCountOf(result[0]) : undefined)
  if (name === undefined && !isZero(result)) return
  throw new TypeError(
    `save() returned ${name ? `a query result whose ${name} is 0` : '0'}. Return false if no row was written, and otherwise increment the state's version and return true`,
  )
}

function zeroCountOf(result: unknown): string | undefined {
  if (typeof result !== 'object' || result === null || Reflect.get(result, 'upsertedCount')) return undefined
  const names = [...ROW_COUNTS]
  // A `save` may also return its row, which can have columns with these two names.
  if ('lastInsertRowid' in result || 'lastID' in result) names.push('changes')
  if (Array.isArray(result) || Object.keys(result).length === 1) names.push('count')
  return names.find((name) => isZero(Reflect.get(result, name)))
}
