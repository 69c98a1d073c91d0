/** Searches for a seed that catches a mutant of the store's rules for time. */
import { answerSearch } from '../mutants/search.ts'
import { drawClocksCase } from './case.ts'
import { clocksTrial } from './trial.ts'

answerSearch(async (seed, maxNodes) => (await clocksTrial(drawClocksCase(seed, maxNodes))).violations)
