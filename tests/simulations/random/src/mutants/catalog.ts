/** All mutants, in the groups that `--of` selects. */

import { clockMutants } from '../clocks/mutants.ts'
import { deliveryMutants } from '../delivery/mutants.ts'
import { durabilityMutants } from '../durability/mutants.ts'
import { leaseMutants } from '../leases/mutants.ts'
import { mapMutants, mapRuleMutants } from '../map/mutants.ts'
import { messagingMutants } from '../messaging/mutants.ts'
import { nodeMutants } from '../nodes/mutants.ts'
import { orchestratedMutants } from '../orchestrated/mutants.ts'
import { outageMutants } from '../outages/mutants.ts'
import { ringMutants } from '../replicas/mutants.ts'
import { routineMutants } from '../routine/mutants.ts'
import { shardingMutants } from '../sharding/mutants.ts'
import { membershipMutants } from '../swarm/mutants.ts'
import { tickMutants } from '../ticks/mutants.ts'
import { storeMutants } from './store.ts'
import { streamMutants } from './streams.ts'

/** The mutants of each simulation, by the name of its command. */
export const mutantsBySimulation = {
  swarm: membershipMutants,
  messaging: messagingMutants,
  leases: leaseMutants,
  ticks: tickMutants,
  nodes: nodeMutants,
  delivery: deliveryMutants,
  outages: outageMutants,
  sharding: shardingMutants,
  durability: durabilityMutants,
  clocks: clockMutants,
  routine: routineMutants,
  orchestrated: orchestratedMutants,
  map: mapMutants,
}

/** The mutants that scripted tests kill, by the name of their package or feature. */
export const mutantsByPackage = { kv: storeMutants, streams: streamMutants, ring: ringMutants, map: mapRuleMutants }
