/** Searches for a seed that catches a mutant of a part of the node. */
import { answerSearch } from '../mutants/search.ts'
import { drawNodesCase, MAX_NODES } from './case.ts'
import { nodesTrial } from './trial.ts'

answerSearch(async (seed, maxNodes) => {
  const { violations } = await nodesTrial(drawNodesCase(seed, Math.min(maxNodes, MAX_NODES)))
  return violations
})
