/** Describes the moves of a ring with `handover` in words, for the ring page, `doctor` and the CLI. */
import type { MoveStatus } from '@hearsay/ring'
import { names } from './text.ts'

type Move = NonNullable<MoveStatus['move']>

/** Maximum number of instances that a sentence about moves names. */
const MAX_NAMED_INSTANCES = 10

const activities: ReadonlyMap<string, string> = new Map([
  ['join', 'is joining'],
  ['leave', 'is leaving'],
  ['refill', 'is restoring its data'],
  ['spread', 'is copying its data to its replicas'],
])

/** Says whose turn it is, such as `d is joining`. */
export const describeTurn = ({ kind, instance }: Move): string =>
  `${instance} ${activities.get(kind) ?? 'is moving data'}`

/** Says how far a move has come, and which member runs it. */
export function describeProgress({ member, progress }: Move): string {
  if (!progress) return `${member} runs the move, and has not reported its progress`
  const { items, bytes } = progress
  return `${items} ${items === 1 ? 'item' : 'items'} (${size(bytes)}) copied so far; ${member} runs the move`
}

/** Names the instances that wait for their turn. */
export const describeWaiting = (waiting: readonly string[]): string =>
  `Waiting for a turn: ${names(waiting, MAX_NAMED_INSTANCES)}`

/** Returns a sentence about the move, and one each about waiting and unavailable instances if there are any. */
export const describeMoves = ({ move, waiting, unavailable }: MoveStatus): readonly string[] => [
  move ? `${describeTurn(move)}: ${describeProgress(move)}.` : 'No move is in progress.',
  ...(waiting.length > 0 ? [`${describeWaiting(waiting)}.`] : []),
  ...(unavailable.length > 0 ? [`Stopped or without their data: ${names(unavailable, MAX_NAMED_INSTANCES)}.`] : []),
]

function size(bytes: number): string {
  if (bytes < 1024) return `${bytes} B`
  return bytes < 1024 ** 2 ? `${(bytes / 1024).toFixed(1)} KiB` : `${(bytes / 1024 ** 2).toFixed(1)} MiB`
}
