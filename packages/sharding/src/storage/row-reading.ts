/** Finds the write of a copy that its row contains. A row is what `load` returns, so it may lack or add details. */
import type { Copy } from '../copies/copy.ts'
import {
  at,
  type Difference,
  differences,
  includesAll,
  isEmpty,
  isEqual,
  isPartOf,
  isSameIn,
  lengthOf,
} from '../copies/differences.ts'
import { isOpaque } from '../copies/fields.ts'
import { isSameBytes } from '../copies/snapshots.ts'
import type { Attempt } from '../protocol.ts'
import { hasAdvanced, isTime, type Stamps, stepsOf } from './stamps.ts'

export interface Reading {
  readonly row: Copy
  /** The failed save that the row contains. Otherwise the row is compared with the copy's base. */
  readonly attempt?: Attempt | undefined
  /** The versions that differ from the copy's, in either direction. */
  readonly versions: readonly Difference[]
  /** The stamps that have advanced in the row. */
  readonly stamps: readonly Difference[]
  /** The fields that the write explains only if they are not stored intact. */
  readonly inexact: readonly Difference[]
  /** The fields that the write does not explain. The row is the copy's own if there are none. */
  readonly foreign: readonly Difference[]
}

interface Circumstances {
  /** The fields that every load returns differently. */
  readonly rebuilt?: readonly Difference[]
  /** Whether the row was loaded just after a successful save. */
  readonly isReadBack?: boolean
}

export function readRow(
  copy: Copy,
  row: Copy,
  known: Stamps,
  { rebuilt = [], isReadBack }: Circumstances = {},
): Reading {
  // An object from a cache in this process says nothing about the row.
  if (row.isUnconfirmed || row.state === copy.state || isSameBytes(row.base!, copy.base))
    return { row, versions: [], stamps: [], inexact: [], foreign: [] }
  const [found, base, loaded, current] = [row.base, copy.base, copy.loaded, undefined].map((each) => copy.fields(each))
  known.learnData(differences(base, current))
  const isIn = (fields: unknown, { path, after }: Difference): boolean => isEqual(after, at(fields, path))
  const isRebuilt = ({ path }: Difference): boolean => rebuilt.some((each) => isEqual(each.path, path))
  const changes = differences(base, found)
  const versions = changes.filter((each) => known.isVersion(each) && !isIn(current, each))
  const isNext = versions.every((each) => hasAdvanced(each) && !(stepsOf(each) > 1))

  function compare(written: unknown, attempt?: Attempt): Reading {
    const isUntouched = (each: Difference): boolean => isSameIn(base, each) && isSameIn(current, each)
    const isStamp = (each: Difference): boolean =>
      known.isStamp(each) &&
      isUntouched(each) &&
      !isIn(loaded, each) &&
      (copy.base !== undefined || known.isVersion(each))
    const all = differences(written, found).filter((each) => !known.isVersion(each) || isStamp(each))
    const stamps: Difference[] = all.filter(isStamp)
    const isUnread = attempt !== undefined || copy.hasUnreadSave
    const rest = all.filter((each) => !isStamp(each) && (isUnread || !isIn(loaded, each)))
    // A new version needs a write of this copy that can have raised it.
    const mayHaveRaised = attempt
      ? !attempt[1] && (known.isVersioned ? isNext : versions.every(hasAdvanced))
      : isNext && isUnread && !known.isVersioned && (isReadBack || isOpaque(row.base!))
    if (versions.length > 0 && !mayHaveRaised) {
      // A failed save may have committed nothing but its version, if its changes are in fields that are not stored.
      const stored = rest.filter((each) => !(isNext && copy.isUnconfirmed && isIn(loaded, each)))
      const data = [...stored, ...stamps.filter((each) => !known.isVersion(each) && !isTime(each))]
      const lowered = attempt?.[1] === false ? [] : versions.filter((each) => !hasAdvanced(each))
      return { row, attempt, versions, stamps, inexact: [], foreign: [...data, ...lowered] }
    }
    const isExplained = (each: Difference): boolean => {
      const { path, before, after } = each
      if (isIn(loaded, each) || isRebuilt(each) || (isUnread && isTime(each))) return true
      // A failed save may have run only some of its statements, and `load` may derive other fields from them.
      if (attempt) return isPartOf(after, before) || (!attempt[1] && (isIn(base, each) || isUntouched(each)))
      // A limit on a list cannot be lower than a length that `load` has returned before.
      const mayBeCut = isUnread && lengthOf(after) >= lengthOf(at(loaded, path)) && isPartOf(after, before)
      // The methods may write the row themselves.
      return mayBeCut || isIn(current, each)
    }
    const foreign = rest.filter((each) => !isExplained(each))
    const inexact = rest.filter(isExplained)
    // Adopting the derived fields also keeps them if another writer has set them.
    const isDerived = (each: Difference): boolean =>
      isUntouched(each) && !isIn(loaded, each) && !isRebuilt(each) && !isPartOf(each.after, each.before)
    if (attempt && versions.length > 0) stamps.push(...inexact.filter(isDerived))
    return { row, attempt, versions, stamps, inexact, foreign }
  }

  let best = compare(base)
  // The ready-made storage recognizes its own commits, so a save that it has refused is not in the row.
  const isRefusalFinal = ['_version', '_etag'].every((name) => at(base, [name]) !== undefined)
  for (const attempt of copy.possibleWrites) {
    if (attempt[1] && isRefusalFinal) continue
    const written = copy.fields(attempt[0])
    const isFromIt = (each: Difference): boolean => {
      if (isSameIn(written, each)) return false
      if (isIn(written, each) || isRebuilt(each)) return true
      // Another writer's removal also leaves a part of what this save was writing.
      const mayBeRemoval = versions.length > 0 && isPartOf(each.after, each.before)
      return !isIn(loaded, each) && !mayBeRemoval && isPartOf(each.after, at(written, each.path))
    }
    const next = changes.some(isFromIt) ? compare(written, attempt) : undefined
    if (next?.foreign.length === 0 && (best.foreign.length > 0 || distanceOf(next) <= distanceOf(best))) best = next
  }
  return best
}

const distanceOf = ({ stamps, inexact, versions }: Reading): number =>
  inexact.length + stamps.filter(({ path }) => !versions.some((each) => isEqual(each.path, path))).length

/** Whether a row differs without having lost a whole field, as a missing row would have. */
export const hasOtherData = ({ foreign }: Reading): boolean =>
  foreign.length > 0 && !foreign.some(({ after }) => isEmpty(after))

/** Whether a row has the copy's unsaved changes, in a number and no new list item, as another holder's may. */
export function hasSameIncrement(copy: Copy, { row, attempt }: Reading, known: Stamps): boolean {
  const [unsaved, loaded] = [copy.fields(attempt?.[0]), copy.fields(copy.loaded)]
  const shared = differences(copy.fields(copy.base), row.fields()).filter(
    ({ path, after }) => isEqual(after, at(unsaved, path)) && !isEqual(after, at(loaded, path)),
  )
  const isAmount = (each: Difference): boolean =>
    typeof each.after === 'number' && !isTime(each) && !known.isVersion(each)
  return shared.some(isAmount) && !shared.some(({ before, after }) => includesAll(after, before))
}

/**
 * Whether a save has replaced another writer's data, given the rows before and after it. A field that the database
 * stores as it was saved can only have differed for that reason.
 */
export function wasOverwritten({ foreign, inexact }: Reading, saved: unknown, row: unknown): boolean {
  return [...foreign, ...inexact].some(({ path, after: replaced }, index) => {
    const [now, own] = [at(row, path), at(saved, path)]
    const hadOtherItems = index < foreign.length && isPartOf(now, own) && !isPartOf(replaced, own)
    return !isEqual(now, replaced) && (isEqual(now, own) || hadOtherItems)
  })
}
