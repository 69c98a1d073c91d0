/** Searches for a case that catches a mutant of the sharded state. The fixed cases run first, then the seeds from 1. */
import { answerSearch } from '../mutants/search.ts'
import { overtakenClaim } from './overtaken-claim.ts'
import { delayedResult, newKeyInOffer } from './rare-cases.ts'
import { staleCaller } from './stale-caller.ts'
import { shardingTrial } from './trial.ts'

const fixedCases = [overtakenClaim, staleCaller, delayedResult, newKeyInOffer]

answerSearch(
  async (number) => fixedCases[number - 1]?.() ?? (await shardingTrial(number - fixedCases.length)).violations,
)
