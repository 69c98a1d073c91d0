/** Searches for a seed that catches a mutant of the handling of outages. */
import { answerSearch } from '../mutants/search.ts'
import { drawOutageCase } from './case.ts'
import { outageTrial } from './trial.ts'

answerSearch(async (seed, maxNodes) => (await outageTrial(drawOutageCase(seed, maxNodes))).violations)
