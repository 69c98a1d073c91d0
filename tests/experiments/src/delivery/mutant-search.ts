/** Searches for a case that catches a mutant of delivery. The fixed cases run first, then the seeds from 1. */
import { answerSearch } from '../mutants/search.ts'
import { type DeliveryCase, drawDeliveryCase, MAX_NODES } from './case.ts'
import { deliveryTrial } from './trial.ts'

/**
 * A sender gives up on a member that is never declared dead, so only the sender can report the loss. In generated
 * cases `leave()` waits until the member has returned, or has been declared dead and gets a gap for that reason. The
 * link drops silently, because a receiver whose connection was reset raises the gap on its own.
 */
const timedOutLeave: DeliveryCase = {
  seed: 1,
  size: 4,
  maxDelayMs: 2,
  publishes: false,
  episodes: [
    {
      fault: { kind: 'link', from: 1, to: 0, isOneWay: true, isRejected: false },
      durationMs: 4000,
      change: { kind: 'leave', replica: 1, successor: 'later', timeoutMs: 500 },
      changeAfterMs: 1500,
    },
  ],
}

/**
 * A successor's join overtakes the close of its predecessor's connection, which random latencies rarely cause. The
 * paused member later reports the predecessor as stopped.
 */
const overtakenClose: DeliveryCase = {
  seed: 1,
  size: 3,
  maxDelayMs: 2,
  publishes: true,
  episodes: [
    {
      fault: { kind: 'pause', replica: 0 },
      durationMs: 80_000,
      change: { kind: 'leave', replica: 1, successor: 'restart', lagMs: 30 },
      changeAfterMs: 5666,
    },
  ],
}

/** Seed 41 is a regression seed, whose case would differ with the smaller clusters of a search. */
const fixedCases: readonly DeliveryCase[] = [timedOutLeave, overtakenClose, drawDeliveryCase(41)]

answerSearch(async (number, maxNodes) => {
  const each = fixedCases[number - 1] ?? drawDeliveryCase(number - fixedCases.length, Math.min(maxNodes, MAX_NODES))
  return (await deliveryTrial(each)).violations
})
