/**
 * Finds the data that an instance must not merge with its copies, in a ring whose program removes deletion markers. It
 * may have missed a deletion of a key that it was no replica of, and no marker may be left to say so.
 */
import { KeyRanges } from '../lookup/range-set.ts'
import { moversOf } from './layout.ts'
import { type Placement, rangesOfGroups } from './placement.ts'
import type { InstanceRecord } from './record.ts'

/** Returns the keys that an instance copies in the layout's move, unless its own data of them may be the last copy. */
export function keysToCopyAnew(placement: Placement, id: string, hasData: boolean, record: InstanceRecord): KeyRanges {
  const { move, lossEpoch = -1 } = placement.layout
  if (move === null || move.kind === 'spread') return KeyRanges.none
  const hasLastCopy = move.acceptsLoss || record.mustSpread || lossEpoch > (record.servedEpoch ?? lossEpoch)
  if (hasLastCopy) return KeyRanges.none // mutant: keeps-last-copy
  if (!hasData) return move.kind !== 'leave' && moversOf(move).includes(id) ? placement.rangesOf(id) : KeyRanges.none
  return rangesOfGroups(
    placement.movedGroups.filter(({ current, future }) => future.includes(id) && !current.includes(id)),
  )
}
