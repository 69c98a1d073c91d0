/** Loads the row of a live copy, and separates what `load` itself changes from what a writer has changed. */
import type { Copy } from '../copies/copy.ts'
import {
  applyDifferences,
  at,
  type Difference,
  differences,
  isEqual,
  lengthOf,
  numberOf,
} from '../copies/differences.ts'
import { type Comparison, isSameIn, isStep, isTime, type RowComparison } from '../copies/row-comparison.ts'
import { isSameBytes } from '../copies/snapshots.ts'

export interface Reading extends Comparison {
  readonly row: Copy
  /** Whether the row proves another writer. */
  readonly isNewer: boolean
  /** Whether the only sign of another holder is a random value, which may be a token or just an id. */
  readonly isUndecided?: boolean
  /** Whether another holder has taken a fencing token. */
  readonly hasSkippedToken?: boolean
  /** Whether every load encodes some data differently, so that it proves neither a change nor its absence. */
  readonly isRebuilt: boolean
  /** Counters that every load increments: fencing tokens. */
  readonly tokens: readonly Difference[]
  /** Other fields that every load changes. Each is either an opaque token or a random default. */
  readonly volatile: readonly Difference[]
}

const UNCHANGED: Omit<Reading, 'row'> = {
  attempt: -1,
  showsWrite: true,
  isNewer: false,
  isRebuilt: false,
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
  isContended = true,
): Promise<Reading> {
  const mayHaveFencedItself = copy.hasUnfinishedCheck && !hadRival
  copy.hasUnfinishedCheck = true
  let row = await load()
  // An object from a cache in this process says nothing about the row.
  copy.isUnconfirmed ||= row.isUnconfirmed && !hadRival
  if (row.isUnconfirmed || row.state === copy.state || isSameBytes(row.base!, copy.base)) return { ...UNCHANGED, row }
  let known = copy.known()
  const first = copy.fields(row.base!)
  let comparison = rows.compare(first, known, hadRival, isContended)
  if (comparison.updates.length + comparison.unexplained.length === 0) return { ...UNCHANGED, ...comparison, row }

  row = await load()
  let last = copy.fields(row.base!)
  const between = differences(first, last)
  const fromBase = (each: Difference): Difference => ({ ...each, before: at(known.base, each.path) })
  const isUntouched = (each: Difference): boolean => each.path.length > 0 && isSameIn(known.current, fromBase(each))
  // Otherwise a write has committed between the two loads.
  const isOfLoad = (each: Difference): boolean =>
    (isUntouched(each) || isTime(each)) && !isEqual(each.before, at(known.loaded, each.path))
  const isRegenerated = (each: Difference): boolean =>
    typeof each.after === 'string' ||
    (typeof each.after === 'number' && !isStep(each)) ||
    (Array.isArray(each.after) && each.after.length === lengthOf(each.before))
  const encodings = between.filter(
    (each) => each.after instanceof Uint8Array || (isRegenerated(each) && !isUntouched(each) && !isTime(each)),
  )
  const others = between.filter((each) => !encodings.includes(each))
  const mayBeOfLoad = others.every((each) => isOfLoad(each) || isTime(each))
  // A single write would not change the same data again, but `load` does.
  if (mayBeOfLoad && !between.every(isTime)) {
    row = await load()
    last = copy.fields(row.base!)
  }
  const isRepeated = between.every((each) => isTime(each) || !isEqual(each.after, at(last, each.path)))
  const isRebuilt = isRepeated && encodings.length > 0 && !between.some(rows.isVersion)
  if (isRebuilt) known = { ...known, isPartial: true }
  const renewed = isRebuilt || (isRepeated && encodings.every(isOfLoad)) ? between : []
  const adopted = (each: Difference): Difference => ({
    ...fromBase(each),
    after: at(copy.fields(row.base!), each.path),
  })
  applyDifferences(
    last,
    renewed.map((each) => ({ ...each, after: at(known.base, each.path) })),
  )
  comparison = rows.compare(last, known, hadRival, isContended)
  const tokens = renewed.filter(isStep)
  rows.tokenPath ??= tokens[0]?.path.join('.')
  // Another holder would have taken a token too.
  const isSoleHolder = tokens.some(({ path, before }) => numberOf(before) === numberOf(at(known.base, path)) + 1)
  const { ambiguous, unexplained } = comparison
  const isFenced =
    tokens.length > 0
      ? !isSoleHolder && !mayHaveFencedItself
      : hadRival && !(isRebuilt ? others : renewed).every(isTime)
  const isNewer = rows.isNewer(comparison, known) || (isFenced && (unexplained.length > 0 || known.isPartial))
  const isUndecided = isFenced && isNewer && tokens.length + unexplained.length === 0
  return {
    ...comparison,
    ...(isSoleHolder && !isNewer && { ambiguous: [...ambiguous, ...unexplained], unexplained: [] }),
    row,
    isNewer,
    isUndecided,
    hasSkippedToken: tokens.length > 0 && isFenced,
    isRebuilt,
    tokens: tokens.map(adopted),
    volatile: renewed.filter((each) => !isStep(each) && isUntouched(each)).map(adopted),
  }
}
