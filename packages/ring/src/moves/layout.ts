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
 * - `spread`: it has data from before it had a seat, which the replicas copy.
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
}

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
}

/** The move before a step, and the seat that the step has removed. */
interface Replaced {
  readonly move: Move | null
  readonly seat: Seat | null
}

export type Step = { readonly stamp: number } & (
  | { readonly kind: 'begin'; readonly move: Move; readonly seat: Seat | null }
  /** `absent` names the instances that should have copied keys, and could not be reached. */
  | { readonly kind: 'commit'; readonly absent: readonly string[] }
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
  const isLeftOut = move?.kind === (time === 'current' ? 'join' : 'leave')
  return isLeftOut ? seats.filter(({ id }) => id !== move.id) : seats
}

export function afterStep(layout: Layout, step: Step): Layout {
  const next = applied(layout, step)
  const { move, past = [] } = layout
  const seat = move && seatOf(next, move.id) === undefined ? seatOf(layout, move.id)! : null
  return { ...next, past: [{ move, seat }, ...past].slice(0, MAX_PAST_LAYOUTS) }
}

/** Returns a layout that places the keys as the previous one did, or `undefined` if that is no longer recorded. */
export function beforeStep(layout: Layout): Layout | undefined {
  const [replaced, ...past] = layout.past ?? []
  if (replaced === undefined) return undefined
  const seats = seatsOf(layout, 'current').concat(replaced.seat ?? [])
  return { ...layout, epoch: layout.epoch - 1, seats, move: replaced.move, past }
}

function applied(layout: Layout, step: Step): Layout {
  const epoch = layout.epoch + 1
  const next = { ...layout, epoch, stamp: step.stamp, move: null }
  if (step.kind === 'abort') return { ...next, seats: seatsOf(layout, 'current') }
  if (step.kind === 'begin') {
    const { move, seat } = step
    if (seat === null) return { ...next, move }
    const others = layout.seats.filter(({ id }) => id !== seat.id)
    return { ...next, move, seats: [...others, { ...seat, since: epoch, isLacking: true }] }
  }
  const { kind, id: movedId } = layout.move!
  const lacks = ({ id, isLacking }: Seat): boolean =>
    id === movedId && kind !== 'spread' ? false : isLacking || step.absent.includes(id) // mutant: absent-lacks
  return { ...next, seats: seatsOf(layout, 'future').map((seat) => ({ ...seat, isLacking: lacks(seat) })) }
}

/** Returns a layout from a peer or a file. Throws {@link RingError} MOVE_FAILED if it is malformed or too large. */
export function checkedLayout(layout: Layout): Layout {
  const { seats, lineage, epoch, stamp, replicationFactor, past = [] } = layout
  const isSeat = (seat: Seat): boolean => typeof seat?.id === 'string' && Array.isArray(seat.tokens)
  const isValid = [lineage, epoch, stamp, replicationFactor].every(Number.isSafeInteger) && Array.isArray(seats)
  const isPast = (each: Replaced): boolean => each?.seat === null || isSeat(each?.seat)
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
