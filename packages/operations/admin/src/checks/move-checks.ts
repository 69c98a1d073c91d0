/** Checks of a ring with `handover`, from the status that its members report. */
import { describeProgress, describeTurn, describeWaiting } from '../move-text.ts'
import { names } from '../text.ts'
import type { RingFacts } from './facts.ts'
import type { Finding } from './findings.ts'

/** The remedy for a stopped instance of a ring with `handover`. */
export const STOPPED_HOLDER_REMEDY =
  'Rule out a network partition. Then restart the stopped instances, or forget those that are permanently gone, which first copies their keys to other instances. If that is blocked and the instances that it names will not return, pass --accept-loss.'

/** Reports the move in progress and the instances that wait for their turn. */
export function checkMove({ key, moves }: RingFacts): Finding[] {
  if (!moves || (!moves.move && moves.waiting.length === 0)) return []
  const { move, waiting } = moves
  return [
    {
      code: 'MOVE_IN_PROGRESS',
      severity: 'note',
      summary: move ? `In ${key}, ${describeTurn(move)}` : `In ${key}, instances are waiting to copy their data`,
      details: [...(move ? [describeProgress(move)] : []), ...(waiting.length > 0 ? [describeWaiting(waiting)] : [])],
      remedy:
        'No action is needed while the copy advances: instances move their data one at a time. Otherwise, start any stopped instances, and check the logs of those named here.',
    },
  ]
}

/** Reports unavailable instances, except those that are being repaired and the `reported` ones of other findings. */
export function checkUnavailable({ key, moves }: RingFacts, reported: readonly string[]): Finding[] {
  if (!moves) return []
  const explained = new Set([...reported, ...moves.waiting, moves.move?.instance])
  const ids = moves.unavailable.filter((id) => !explained.has(id))
  if (ids.length === 0) return []
  return [
    {
      code: 'INSTANCES_UNAVAILABLE',
      severity: 'warning',
      summary: `Some keys of ${key} lack a replica, because ${names(ids)} ${ids.length === 1 ? 'is' : 'are'} stopped or without data`,
      details: [],
      remedy: `${STOPPED_HOLDER_REMEDY} A running instance copies its data by itself.`,
    },
  ]
}
