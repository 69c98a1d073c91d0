/** Searches for a scenario that catches a mutant of relaying. The scenarios repeat with further seeds. */
import { answerSearch } from '../mutants/search.ts'
import { relayTrial, scenarios } from './scenarios.ts'

answerSearch((number) => relayTrial(scenarios[(number - 1) % scenarios.length]!, Math.ceil(number / scenarios.length)))
