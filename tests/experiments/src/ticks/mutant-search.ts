/** Searches for a seed that catches a mutant of `runOnce`. */
import { answerSearch } from '../mutants/search.ts'
import { tickTrial } from './trial.ts'

answerSearch((seed, maxReplicas) => tickTrial(seed, maxReplicas))
