/** Loads the row of a live copy, and separates what `load` itself changes from what a writer has changed. */
import type { Copy } from './copy.ts'
import { applyDifferences, at, type Difference, differences, isEqual, numberOf } from './differences.ts'
import { type Comparison, isSameIn, isStep, isTime, type RowComparison } from './row-comparison.ts'
import { fieldsOf, isSameBytes } from './snapshots.ts'

export interface Reading extends Comparison {
  readonly row: Copy
  /** Whether the row proves another writer. */
  readonly isNewer: boolean
  /** Counters that every load increments: fencing tokens. */
  readonly tokens: readonly Difference[]
  /** Other fields that every load changes. Each is either an opaque token or a random default. */
  readonly volatile: readonly Difference[]
}

const UNCHANGED: Omit<Reading, 'row'> = {
  attempt: -1,
  showsWrite: true,
  isNewer: false,
  updates: [],
  ambiguous: [],
  unexplained: [],
  tokens: [],
  volatile: [],
}

export async function readRow(
  copy: Copy,
  load: () => Promise<Copy>,
  rows: RowComparison,
  hadRival: boolean,
): Promise<Reading> {
  const mayHaveFencedItself = copy.hasUnfinishedCheck && !hadRival
  copy.hasUnfinishedCheck = true
  let row = await load()
  if (isSameBytes(row.base!, copy.base)) return { ...UNCHANGED, row }
  const known = copy.known()
  const first = fieldsOf(row.base!)
  let comparison = rows.compare(first, known, hadRival)
  if (comparison.updates.length + comparison.unexplained.length === 0) return { ...UNCHANGED, ...comparison, row }

  row = await load()
  const second = fieldsOf(row.base!)
  const between = differences(first, second)
  const fromBase = (each: Difference): Difference => ({ ...each, before: at(known.base, each.path) })
  const isUntouched = (each: Difference): boolean => each.path.length > 0 && isSameIn(known.current, fromBase(each))
  // Otherwise a write has committed between the two loads.
  const isOfLoad = (each: Difference): boolean =>
    (isUntouched(each) || isTime(each)) && !isEqual(each.before, at(known.loaded, each.path))
  const renewed = between.every((each) => isOfLoad(each) || isTime(each)) ? between : []
  applyDifferences(
    second,
    renewed.map((each) => ({ ...each, after: at(known.base, each.path) })),
  )
  comparison = rows.compare(second, known, hadRival)
  const tokens = renewed.filter(isStep)
  // Another holder would have taken a token too.
  const isSoleHolder = tokens.some(({ path, before }) => numberOf(before) === numberOf(at(known.base, path)) + 1)
  const { ambiguous, unexplained } = comparison
  const isFenced = tokens.length > 0 ? !isSoleHolder && !mayHaveFencedItself : hadRival && !renewed.every(isTime)
  const isNewer = rows.isNewer(comparison, known) || (isFenced && (unexplained.length > 0 || known.isPartial))
  return {
    ...comparison,
    ...(isSoleHolder && !isNewer && { ambiguous: [...ambiguous, ...unexplained], unexplained: [] }),
    row,
    isNewer,
    tokens: tokens.map(fromBase),
    volatile: renewed.filter((each) => !isStep(each) && isUntouched(each)).map(fromBase),
  }
}
