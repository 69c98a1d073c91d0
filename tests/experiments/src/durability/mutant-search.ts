/** Searches for a case that catches a mutant of saving. The cases run each seed from 1 at every level in turn. */
import { answerSearch } from '../mutants/search.ts'
import { LEVELS } from './setup.ts'
import { durabilityTrial } from './trial.ts'

answerSearch(async (number) => {
  const level = LEVELS.at((number - 1) % LEVELS.length)!
  return (await durabilityTrial(level, Math.ceil(number / LEVELS.length))).violations
})
