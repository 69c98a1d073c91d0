/** Searches for a seed that catches a mutant of the sharded state. */
import { answerSearch } from '../mutants/search.ts'
import { shardingTrial } from './trial.ts'

answerSearch(async (seed) => (await shardingTrial(seed)).violations)
