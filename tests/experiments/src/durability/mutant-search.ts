/** Searches for a case that catches a mutant of saving. A fixed case runs first, then each seed at every level. */
import { answerSearch } from '../mutants/search.ts'
import { outdatedCopy } from '../sharding/rare-cases.ts'
import { LEVELS } from './setup.ts'
import { durabilityTrial } from './trial.ts'

answerSearch(async (number) => {
  if (number === 1) return outdatedCopy()
  const level = LEVELS.at((number - 2) % LEVELS.length)!
  return (await durabilityTrial(level, Math.ceil((number - 1) / LEVELS.length))).violations
})
