/** Runs the cases of mutants. The clusters are small for speed, and the seeds depend on their sizes. */
import { drawClocksCase } from '../clocks/draw.ts'
import { clockScenarios } from '../clocks/scenarios.ts'
import { clocksTrial } from '../clocks/trial.ts'
import { oneOf } from '../command-line/values.ts'
import { drawDeliveryCase } from '../delivery/case.ts'
import { deliveryTrial } from '../delivery/trial.ts'
import { LEVELS } from '../durability/setup.ts'
import { durabilityTrial } from '../durability/trial.ts'
import { drawLeaseCase } from '../leases/case.ts'
import { leaseTrial } from '../leases/trial.ts'
import { caseOf as mapCaseOf } from '../map/command.ts'
import { mapTrial } from '../map/trial.ts'
import { drawMessagingCase } from '../messaging/case.ts'
import { guardedMessagingTrial } from '../messaging/run.ts'
import { drawNodesCase } from '../nodes/case.ts'
import { nodesTrial } from '../nodes/trial.ts'
import { drawCase as drawOrchestratedCase } from '../orchestrated/case.ts'
import { type ScenarioName, scenarioCase } from '../orchestrated/scenarios.ts'
import { orchestratedTrial } from '../orchestrated/trial.ts'
import { drawOutageCase, scenarioNames } from '../outages/scenarios.ts'
import { outageTrial } from '../outages/trial.ts'
import { quorumTrial } from '../routine/quorum.ts'
import { writeOrderTrial } from '../routine/write-order.ts'
import { shardingTrial } from '../sharding/trial.ts'
import { drawCase } from '../swarm/case.ts'
import { guarded } from '../swarm/run.ts'
import { trial } from '../swarm/trial.ts'
import { tickTrial } from '../ticks/trial.ts'
import type { mutantsBySimulation } from './catalog.ts'
import { serveTrials, type Trial } from './serve.ts'

const clockNames = Object.keys(clockScenarios) as (keyof typeof clockScenarios)[]

serveTrials({
  swarm: (seed) => guarded(() => trial(drawCase(seed, { profile: 'improved', maxNodes: 8 }))),
  messaging: (seed) => guardedMessagingTrial(drawMessagingCase(seed, 4)),
  leases: (seed) => ({ violations: leaseTrial(drawLeaseCase(seed, 5)) }),
  ticks: async (seed) => ({ violations: await tickTrial(seed, 5) }),
  nodes: (seed) => nodesTrial(drawNodesCase(seed, 3)),
  delivery: (seed) => deliveryTrial(drawDeliveryCase(seed, 4)),
  outages: (seed, name = '') => outageTrial(drawOutageCase(seed, oneOf('scenario', name, scenarioNames))),
  orchestrated: (seed, name) =>
    orchestratedTrial(name ? scenarioCase(name as ScenarioName, seed) : drawOrchestratedCase(seed), {}),
  sharding: (seed) => shardingTrial(seed),
  durability: (seed, level = '') => durabilityTrial(oneOf('level', level, LEVELS), seed),
  clocks: (seed, name) =>
    clocksTrial(name ? { ...clockScenarios[oneOf('scenario', name, clockNames)], seed } : drawClocksCase(seed)),
  routine: (seed, name) =>
    name === 'quorum' ? quorumTrial(seed, seed % 2 === 0 ? 'composed' : 'node') : writeOrderTrial(seed, 5),
  map: (seed, name) => mapTrial(mapCaseOf(seed, name)),
} satisfies Record<keyof typeof mutantsBySimulation, Trial>)
