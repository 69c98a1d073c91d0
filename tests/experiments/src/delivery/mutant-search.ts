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

/** Seed 812 is a regression seed beyond the range of a short search. */
const fixedCases: readonly DeliveryCase[] = [timedOutLeave, drawDeliveryCase(812)]

answerSearch(async (number, maxNodes) => {
  const each = fixedCases[number - 1] ?? drawDeliveryCase(number - fixedCases.length, Math.min(maxNodes, MAX_NODES))
  return (await deliveryTrial(each)).violations
})
