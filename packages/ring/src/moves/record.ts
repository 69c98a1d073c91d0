/** What an instance with `handover` remembers across restarts, in a file beside its tokens. */
import { RingError } from '../errors.ts'
import { KeyRanges } from '../lookup/range-set.ts'
import { checkedLayout, type Layout } from './layout.ts'
import type { Vote } from './protocol.ts'
import { NO_VOTE } from './votes.ts'

const FORMAT = 1

export interface InstanceRecord {
  layout: Layout | null
  /** The vote on the step after `layout`, and which requests the instance refuses until then. */
  vote: Vote
  seal: 'none' | 'outgoing' | 'whole'
  /** The lineage and the `since` of the seat whose keys the instance has copied. */
  filled: { readonly lineage: number; readonly since: number } | null
  /** Whether the data outlasts the process. */
  isKept: boolean
  /** Set until the replicas of another lineage have copied the instance's data. */
  mustSpread: boolean
  /** The bounds of the ranges that the instance has stored and not dropped. */
  held: readonly number[]
  /** With `removesMarkers`: the bounds of the ranges that it has to drop before it takes part in the layout's move. */
  stale?: readonly number[]
  /** With `removesMarkers`: the epoch of the latest layout in which it has served. */
  servedEpoch?: number
  /** Grows while the instance runs. If a peer knows a higher one, the volume is an old copy. */
  generation: number
  /** The latest generations that other instances have reported, as pairs of an id and a number. */
  generations: readonly (readonly [string, number])[]
}

export const newRecord = (): InstanceRecord => ({
  layout: null,
  vote: NO_VOTE,
  seal: 'none',
  filled: null,
  isKept: false,
  mustSpread: false,
  held: [],
  generation: 0,
  generations: [],
})

export const formatRecord = (record: InstanceRecord): string => `${JSON.stringify({ format: FORMAT, ...record })}\n`

/** Throws if the text is not a record of this format. */
export function parseRecord(text: string): InstanceRecord {
  const { format, isUnplaced, ...record } = JSON.parse(text) as InstanceRecord &
    Record<'format' | 'isUnplaced', unknown>
  const isValid =
    format === FORMAT &&
    Number.isSafeInteger(record.generation) &&
    Number.isSafeInteger(record.vote?.promised) &&
    [record.held, record.generations].every(Array.isArray)
  if (!isValid) throw new RingError('MOVE_FAILED', `it is not a record of format ${FORMAT}`)
  if (record.layout !== null) checkedLayout(record.layout)
  // Release 0.3 saved this flag for data from before the ring had a layout, which may be that of any key.
  return isUnplaced ? { ...record, mustSpread: true, held: [...KeyRanges.all.bounds] } : record
}
