/** Searches for a case that catches a mutant of the sharded state. The fixed case runs first, then the seeds from 1. */
import { answerSearch } from '../mutants/search.ts'
import { overtakenClaim } from './overtaken-claim.ts'
import { shardingTrial } from './trial.ts'

answerSearch(async (number) => (number === 1 ? overtakenClaim() : (await shardingTrial(number - 1)).violations))
