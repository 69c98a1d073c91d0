/** The scenarios of the outage simulation by name. A seed varies a scenario's sizes, durations and message order. */
import { randomFrom, seedOf } from '../statistics/random.ts'
import type { Between, OutageCase, Scenario } from './case.ts'
import { churnCase, longPartitionCase } from './churn.ts'
import { edgeCases, healCases, lateRequestCase, movedCase, recoveryCase, witnessCases } from './edge-cases.ts'
import { episodeCases } from './episodes.ts'
import { joinAndMoveCase, movesCase } from './moves.ts'
import { randomCase } from './random-case.ts'

/** The generators of random cases. A seed without a scenario selects one of them. */
const generators = {
  'one-fault': (between, choices) => randomCase(between, choices, false),
  'two-faults': (between, choices) => randomCase(between, choices, true),
  churn: churnCase,
} satisfies Record<string, Scenario>

/** The scenarios whose members may join through a load balancer. */
const balanced = { ...generators, ...edgeCases, recovery: recoveryCase }

const scenarios = {
  ...balanced,
  ...witnessCases,
  ...healCases,
  ...episodeCases,
  'late-request': lateRequestCase,
  'one-move': movedCase,
  'several-moves': movesCase,
  'join-and-move': joinAndMoveCase,
  'deploys-in-partition': longPartitionCase,
} satisfies Record<string, Scenario>

export type ScenarioName = keyof typeof scenarios
export type GeneratorName = keyof typeof generators
export const scenarioNames = Object.keys(scenarios) as ScenarioName[]

function generatorOf(seed: number): GeneratorName {
  const share = randomFrom(seedOf('outage generator', seed))()
  if (share < 0.4) return 'one-fault'
  return share < 0.6 ? 'two-faults' : 'churn'
}

export function drawOutageCase(seed: number, name: ScenarioName = generatorOf(seed)): OutageCase {
  const random = randomFrom(seedOf('outages', seed))
  const between: Between = (min, max) => min + Math.floor(random() * (max - min + 1))
  const maxDelayMs = between(1, 10)
  const isBalanced = random() < 0.25 && name in balanced
  const scenario: Scenario = scenarios[name]
  return {
    seed,
    maxDelayMs,
    isBalanced,
    slowValueCount: 0,
    dnsLagMs: 0,
    ...scenario(between, { seed, isBalanced, random }),
  }
}
