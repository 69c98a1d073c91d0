/** Searches for a scenario that catches a mutant of relaying. The scenarios repeat with further seeds. */
import { answerSearch } from '../mutants/search.ts'
import { largePacketScenarios } from './large-packets.ts'
import { scenarios as linkScenarios, relayTrial } from './scenarios.ts'
import { zoneScenarios } from './zones.ts'

const scenarios = [...linkScenarios, ...largePacketScenarios, ...zoneScenarios]

answerSearch((number) => relayTrial(scenarios[(number - 1) % scenarios.length]!, Math.ceil(number / scenarios.length)))
