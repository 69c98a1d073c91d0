/** Checks of a ring with `handover`, from the status that its members report. */
import { describeCopies, describeProgress, describeTurn, describeWaiting, hasFewCopies } from '../move-text.ts'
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
        'No action is needed while the copy advances: a ring runs one move at a time. Otherwise, start any stopped instances, and look for HEARSAY_RING_WAITING in the logs of those named here.',
    },
  ]
}

/** Reports the replicas that are catching up. That is routine after a restart, so it is only a note. */
export function checkBehind({ key, moves }: RingFacts): Finding[] {
  if (!moves || moves.behind.length === 0) return []
  return [
    {
      code: 'REPLICAS_BEHIND',
      severity: 'note',
      summary: `In ${key}, ${names(moves.behind)} ${moves.behind.length === 1 ? 'is' : 'are'} catching up on missed writes`,
      details: [],
      remedy:
        'No action is needed: replicas repair themselves, and quorum reads include every acknowledged write meanwhile. If it lasts, check the logs of those named here. Wait for it before you stop another instance that has its data in memory.',
    },
  ]
}

/** Reports keys with fewer copies than they have had. It is only a note while instances are joining. */
export function checkCopies({ key, moves, reading }: RingFacts): Finding[] {
  if (!moves || !hasFewCopies(moves.copies)) return []
  const isGrowing = moves.move?.kind === 'join' || moves.waiting.length > 0
  const addition = reading.zoneAwareness ? 'Add instances in the missing zones.' : 'Add instances.'
  return [
    {
      code: 'COPIES_TOO_FEW',
      severity: isGrowing ? 'note' : 'warning',
      summary: `Each key of ${key} has ${describeCopies(moves.copies)}`,
      details: [],
      remedy: isGrowing
        ? 'Check again when the instances have joined.'
        : `${addition} They copy their keys as they join.`,
    },
  ]
}

/** Reports unavailable instances, except those that are being repaired and the `reported` ones of other findings. */
export function checkUnavailable({ key, moves }: RingFacts, reported: readonly string[]): Finding[] {
  if (!moves) return []
  const explained = new Set([...reported, ...moves.waiting, ...(moves.move?.instances ?? [])])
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
