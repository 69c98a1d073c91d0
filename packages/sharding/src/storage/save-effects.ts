/** Recognizes the bookkeeping that a hand-written `save` does in the state: buffers, deltas and dirty flags. */
import type { Copy } from '../copies/copy.ts'
import { applyDifferences, at, type Difference, differences, lengthOf } from '../copies/differences.ts'
import { isTime, type Stamps } from './stamps.ts'

export type Path = Difference['path']

const changesSince = (copy: Copy, snapshot: Uint8Array): Difference[] =>
  differences(copy.fields(snapshot), copy.fields())

/** Whether a running save has changed more than flags, versions and times, as by taking a buffer or a delta. */
export const hasTakenData = (copy: Copy, snapshot: Uint8Array, stamps: Stamps): boolean =>
  changesSince(copy, snapshot).some(
    (each) => each.before !== true && each.after !== true && !stamps.isVersion(each) && !isTime(each),
  )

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
