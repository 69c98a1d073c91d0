/** Searches for a seed that catches a mutant of dissemination. */
import { answerSearch } from '../mutants/search.ts'
import { drawCase } from './case.ts'
import { check } from './laws.ts'

answerSearch(async (seed, maxNodes) => (await check(drawCase(seed, maxNodes))).violations)
