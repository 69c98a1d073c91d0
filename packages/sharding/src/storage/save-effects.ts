/** Recognizes the bookkeeping that a hand-written `save` does in the state: buffers, deltas and dirty flags. */
import type { Copy } from '../copies/copy.ts'
import { applyDifferences, at, type Difference, differences, isEqual, lengthOf } from '../copies/differences.ts'
import { hasVersionName, isTime, type Stamps, stepsOf } from './stamps.ts'

export type Path = Difference['path']

const changesSince = (copy: Copy, snapshot: Uint8Array): Difference[] =>
  differences(copy.fields(snapshot), copy.fields())

/** Whether a running save has changed more than flags, stamps and counters, as by taking a buffer or a delta. */
export function hasTakenData(copy: Copy, snapshot: Uint8Array, stamps: Stamps): boolean {
  const unsaved = differences(copy.fields(copy.base), copy.fields(snapshot))
  // A cursor rises like a counter, but to the length of a list or to a total that methods have changed.
  const mayBeCursor = (each: Difference): boolean =>
    stepsOf(each) > 1 || unsaved.some(({ after }) => isEqual(each.after, lengthOf(after) || after))
  return changesSince(copy, snapshot).some((each) => {
    if (each.before === true || each.after === true || hasVersionName(each)) return false
    if (isTime({ ...each, before: each.before || undefined })) return false
    const isDelta = unsaved.some(({ path }) => isEqual(path, each.path))
    return isDelta || mayBeCursor(each) || !(stepsOf(each) === 1 || stamps.isVersion(each))
  })
}

/** Finds a list that was empty after the last load or save, and of which a failed save has removed only a part. */
export const partlyTakenBuffer = (copy: Copy, snapshot: Uint8Array): Path | undefined =>
  changesSince(copy, snapshot).find(
    ({ path, before, after }) =>
      lengthOf(after) > 0 && lengthOf(after) < lengthOf(before) && lengthOf(at(copy.fields(copy.base), path)) === 0,
  )?.path

/** Finds the flags that were set during a save, and that its row does not store. */
export const unstoredFlags = (row: Copy, written: Uint8Array): Path[] =>
  differences(row.fields(written), row.fields()).flatMap(({ path, before, after }) =>
    before === true && !after ? [path] : [],
  )

/** Sets flags in the state. Returns a function that resets those which `save` has not cleared. */
export function setFlags(copy: Copy, paths: readonly Path[]): () => void {
  const state = copy.restore()
  const cleared = paths.map((path) => ({ path, before: true, after: at(state, path) })).filter(({ after }) => !after)
  applyDifferences(
    state,
    cleared.map((each) => ({ ...each, after: true })),
  )
  return () => {
    for (const each of cleared) if (at(copy.restore(), each.path) === true) applyDifferences(copy.state, [each])
  }
}
