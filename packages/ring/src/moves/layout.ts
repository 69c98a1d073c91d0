/**
 * The layout of a ring with `handover`: which instances hold its data, and which move is in progress. Entries are
 * last-writer-wins, so they cannot say whether a move has happened. A layout changes only by a step that a majority of
 * its instances has accepted, and each step raises its epoch.
 */
import { RingError } from '../errors.ts'

/** Maximum number of instances in the layout of a ring with `handover`. @limit */
export const MAX_SEATS = 1024
/** Maximum number of tokens in a layout, which has to fit into one request. @limit */
export const MAX_LAYOUT_TOKENS = 1024 * 1024
/** Maximum number of earlier layouts that a layout records. A call that outlasts them sends its requests again. */
export const MAX_PAST_LAYOUTS = 32

/** An instance's place in a layout. */
export interface Seat {
  readonly id: string
  readonly zone: string
  readonly tokens: readonly number[]
  /** The member that ran the instance at its latest move, for callers that do not have its entry yet. */
  readonly member: string
  /** The epoch at which the instance last began to copy all of its keys. What it had before may be gone. */
  readonly since: number
  /** Set while it lacks data, because it has restarted empty or was absent during a move. It counts in no quorum. */
  readonly isLacking: boolean
}

/**
 * - `join`, `leave`: the instance gains or loses its keys.
 * - `refill`: it keeps its keys, and copies them from their other replicas.
 * - `spread`: it has data from a ring that was founded separately, which the replicas copy.
 */
export type MoveKind = 'join' | 'leave' | 'refill' | 'spread'

export interface Move {
  readonly kind: MoveKind
  readonly id: string
  /** The member that runs the move, and a random number that identifies this run of it. */
  readonly driver: string
  readonly run: number
  /** Whether the move goes on although too few replicas of a key are left. */
  readonly acceptsLoss: boolean
  /** The further instances that join or leave, each with the run in which it waits for that. */
  readonly companions?: readonly { readonly id: string; readonly run: number }[]
}

/**
 * Added to the stamp of the step that begins a move with companions. Release 0.3 would take it for a move of one
 * instance, but refuses a layout whose stamp is no integer.
 */
export const WITH_COMPANIONS = 0.5

/** Returns the instances that a move is about. */
export const moversOf = ({ id, companions = [] }: Move): string[] => [id, ...companions.map((each) => each.id)]

export interface Version {
  /** Identifies the founding of the ring. An earlier founding has a smaller number. */
  readonly lineage: number
  readonly epoch: number
  /** Tells apart two layouts of one epoch, which only a step that accepts loss can cause. */
  readonly stamp: number
}

export interface Layout extends Version {
  readonly replicationFactor: number
  readonly zoneAwareness: boolean
  /** Includes an instance that is joining or leaving. */
  readonly seats: readonly Seat[]
  readonly move: Move | null
  /** What the latest steps have replaced, newest first. A caller needs it for the layouts that it has skipped. */
  readonly past?: readonly Replaced[]
  readonly copies?: CopyHistory
  /** The epoch of the latest commit that may have given up acknowledged writes. */
  readonly lossEpoch?: number
}

/** How many copies of each key a ring has had. */
export interface CopyHistory {
  /** The most that have lasted. The spare instance of a deploy does not count. */
  readonly most: number
  /** The Unix time at which their number last changed. */
  readonly sinceMs: number
}

/** The move before a step, and the seats that the step has removed. */
interface Replaced {
  readonly move: Move | null
  readonly seat: Seat | null
  readonly companions?: readonly Seat[]
}

export type Step = { readonly stamp: number } & (
  | { readonly kind: 'begin'; readonly move: Move; readonly seat: Seat | null; readonly companions?: readonly Seat[] }
  /** `absent` names the instances that should have copied keys, and could not be reached. */
  | {
      readonly kind: 'commit'
      readonly absent: readonly string[]
      readonly copies?: CopyHistory
      readonly isLossy?: true
    }
  | { readonly kind: 'abort' }
)

export const versionOf = ({ lineage, epoch, stamp }: Version): Version => ({ lineage, epoch, stamp })

/** The form of a version that a request to a replica carries. */
export const versionText = ({ lineage, epoch, stamp }: Version): string =>
  `${lineage.toString(36)}.${epoch}.${stamp.toString(36)}`

export const isSameVersion = (a: Version | null | undefined, b: Version | null | undefined): boolean =>
  a?.lineage === b?.lineage && a?.epoch === b?.epoch && a?.stamp === b?.stamp

/** Whether `a` follows `b` in their common lineage. */
export const isLater = (a: Version, b: Version): boolean => (a.epoch - b.epoch || a.stamp - b.stamp) > 0

export const seatOf = ({ seats }: Layout, id: string): Seat | undefined => seats.find((seat) => seat.id === id)

/** Returns the seats whose keys are theirs before the move, or after it. */
export function seatsOf({ seats, move }: Layout, time: 'current' | 'future'): readonly Seat[] {
  if (move?.kind !== (time === 'current' ? 'join' : 'leave')) return seats
  const movers = new Set(moversOf(move))
  return seats.filter(({ id }) => !movers.has(id))
}

export function afterStep(layout: Layout, step: Step): Layout {
  const next = applied(layout, step)
  const { move, past = [] } = layout
  const isRemoved = move !== null && seatOf(next, move.id) === undefined
  const [seat = null, ...companions] = isRemoved ? moversOf(move).map((id) => seatOf(layout, id)!) : []
  const replaced: Replaced = { move, seat, ...(companions.length > 0 && { companions }) }
  return { ...next, past: [replaced, ...past].slice(0, MAX_PAST_LAYOUTS) }
}

/** Returns a layout that places the keys as the previous one did, or `undefined` if that is no longer recorded. */
export function beforeStep(layout: Layout): Layout | undefined {
  const [replaced, ...past] = layout.past ?? []
  if (replaced === undefined) return undefined
  const seats = seatsOf(layout, 'current').concat(replaced.seat ?? [], replaced.companions ?? [])
  return { ...layout, epoch: layout.epoch - 1, seats, move: replaced.move, past }
}

function applied(layout: Layout, step: Step): Layout {
  const epoch = layout.epoch + 1
  const next = { ...layout, epoch, stamp: step.stamp, move: null }
  if (step.kind === 'abort') return { ...next, seats: seatsOf(layout, 'current') }
  if (step.kind === 'begin') {
    const { move, seat, companions = [] } = step
    if (seat === null) return { ...next, move }
    const added = [seat, ...companions].map((each) => ({ ...each, since: epoch, isLacking: true }))
    return { ...next, move, seats: [...layout.seats.filter(({ id }) => id !== seat.id), ...added] }
  }
  const filled = layout.move!.kind === 'spread' ? [] : moversOf(layout.move!)
  const lacks = ({ id, isLacking }: Seat): boolean =>
    filled.includes(id) ? false : isLacking || step.absent.includes(id) // mutant: absent-lacks
  const seats = seatsOf(layout, 'future').map((seat) => ({ ...seat, isLacking: lacks(seat) }))
  return { ...next, seats, ...(step.copies && { copies: step.copies }), ...(step.isLossy && { lossEpoch: epoch }) }
}

/** Returns a layout from a peer or a file. Throws {@link RingError} MOVE_FAILED if it is malformed or too large. */
export function checkedLayout(layout: Layout): Layout {
  const { seats, lineage, epoch, stamp, replicationFactor, past = [] } = layout
  const isSeat = (seat: Seat): boolean => typeof seat?.id === 'string' && Array.isArray(seat.tokens)
  const numbers = [lineage, epoch, stamp / WITH_COMPANIONS, replicationFactor]
  const isValid = numbers.every(Number.isSafeInteger) && Array.isArray(seats)
  const isPast = (each: Replaced): boolean =>
    (each?.seat === null || isSeat(each?.seat)) && (each.companions ?? []).every(isSeat)
  const hasPast = Array.isArray(past) && past.length <= MAX_PAST_LAYOUTS && past.every(isPast)
  if (!isValid || !hasPast || !seats.every(isSeat))
    throw new RingError('MOVE_FAILED', 'the layout of the ring is malformed')
  if (seats.length > MAX_SEATS || seats.reduce((sum, { tokens }) => sum + tokens.length, 0) > MAX_LAYOUT_TOKENS)
    throw new RingError(
      'MOVE_FAILED',
      `a ring with handover can have ${MAX_SEATS} instances and ${MAX_LAYOUT_TOKENS} tokens. Use fewer tokens, or several rings`,
    )
  return layout
}
