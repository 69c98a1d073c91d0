/** Searches for a seed that catches a mutant of a part of the node. Known failures catch nothing. */
import { answerSearch } from '../mutants/search.ts'
import { drawNodesCase, MAX_NODES } from './case.ts'
import { isKnown } from './known-failures.ts'
import { nodesTrial } from './trial.ts'

answerSearch(async (seed, maxNodes) => {
  const { violations } = await nodesTrial(drawNodesCase(seed, Math.min(maxNodes, MAX_NODES)))
  return violations.filter((violation) => !isKnown(violation))
})
