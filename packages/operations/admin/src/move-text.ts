/** Describes the moves of a ring with `handover` in words, for the ring page, `doctor` and the CLI. */
import type { MoveStatus } from '@hearsay/ring'
import { names } from './text.ts'

type Move = NonNullable<MoveStatus['move']>

/** Maximum number of instances that a sentence about moves names. */
const MAX_NAMED_INSTANCES = 10

/** What one instance does, and what several do. */
const activities: ReadonlyMap<string, readonly [string, string]> = new Map([
  ['join', ['is joining', 'are joining']],
  ['leave', ['is leaving', 'are leaving']],
  ['refill', ['is restoring its data', 'are restoring their data']],
  ['spread', ['is copying its data to its replicas', 'are copying their data to their replicas']],
])

/** Says whose turn it is, such as `d is joining`. */
export function describeTurn({ kind, instances }: Move): string {
  const [one, several] = activities.get(kind) ?? ['is moving data', 'are moving data']
  return `${names(instances, MAX_NAMED_INSTANCES)} ${instances.length === 1 ? one : several}`
}

/** Says how far a move has come, and which member runs it. */
export function describeProgress({ member, progress }: Move): string {
  if (!progress) return `${member} runs the move, and has not reported its progress`
  const { items, bytes, share } = progress
  const done = share === undefined ? '' : `, about ${Math.floor(share * 100)}% done`
  return `${items} ${items === 1 ? 'item' : 'items'} (${size(bytes)}) copied so far${done}; ${member} runs the move`
}

/** Names the instances that wait for their turn. */
export const describeWaiting = (waiting: readonly string[]): string =>
  `Waiting for a turn: ${names(waiting, MAX_NAMED_INSTANCES)}`

/** Whether keys have fewer copies than they have had. Both numbers are 0 if the member does not know them. */
export const hasFewCopies = ({ count, most }: MoveStatus['copies']): boolean => count < most

export const describeCopies = ({ count, most }: MoveStatus['copies']): string =>
  `${count} of the ${most} copies that it has had`

/** Returns a sentence about the move, and one about each other part of the status that is not as usual. */
export const describeMoves = ({ move, waiting, unavailable, behind, copies }: MoveStatus): readonly string[] => [
  move ? `${describeTurn(move)}: ${describeProgress(move)}.` : 'No move is in progress.',
  ...(waiting.length > 0 ? [`${describeWaiting(waiting)}.`] : []),
  ...(unavailable.length > 0 ? [`Stopped or without their data: ${names(unavailable, MAX_NAMED_INSTANCES)}.`] : []),
  ...(behind.length > 0 ? [`Catching up on missed writes: ${names(behind, MAX_NAMED_INSTANCES)}.`] : []),
  ...(hasFewCopies(copies) ? [`Each key has ${describeCopies(copies)}.`] : []),
]

function size(bytes: number): string {
  if (bytes < 1024) return `${bytes} B`
  return bytes < 1024 ** 2 ? `${(bytes / 1024).toFixed(1)} KiB` : `${(bytes / 1024 ** 2).toFixed(1)} MiB`
}
