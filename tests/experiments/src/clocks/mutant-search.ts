/**
 * Searches for a case that catches a mutant of the store's time handling. Fixed cases run first, then the seeds from 1.
 */
import { answerSearch } from '../mutants/search.ts'
import { drawClocksCase } from './draw.ts'
import { clocksTrial } from './trial.ts'
import { writtenCases } from './written-cases.ts'

answerSearch(async (number, maxNodes) => {
  const each = writtenCases[number - 1] ?? drawClocksCase(number - writtenCases.length, maxNodes)
  return (await clocksTrial(each)).violations
})
