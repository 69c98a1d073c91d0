/** Searches for a seed that catches a mutant of messaging in whole nodes. */
import { answerSearch } from '../mutants/search.ts'
import { drawDeliveryCase, MAX_NODES } from './case.ts'
import { deliveryTrial } from './trial.ts'

answerSearch(async (seed, maxNodes) => {
  const { violations } = await deliveryTrial(drawDeliveryCase(seed, Math.min(maxNodes, MAX_NODES)))
  return violations
})
