/** The groups of mutants, each with the simulation that must catch them. */
import { clockMutants } from '../clocks/mutants.ts'
import { deliveryMutants } from '../delivery/mutants.ts'
import { disseminationMutants } from '../dissemination/mutants.ts'
import { durabilityMutants } from '../durability/mutants.ts'
import { storeMutants } from '../kv/mutants.ts'
import { leaseMutants } from '../leases/mutants.ts'
import { messagingMutants } from '../messaging/mutants.ts'
import { nodeMutants } from '../nodes/mutants.ts'
import { outageMutants } from '../outages/mutants.ts'
import { relayMutants } from '../relays/mutants.ts'
import { shardingMutants } from '../sharding/mutants.ts'
import { tickMutants } from '../ticks/mutants.ts'
import type { Mutant } from './mutant.ts'
import { mutants } from './mutants.ts'

export interface Target {
  readonly mutants: readonly Mutant[]
  /** Source folders, relative to the root of the checkout. */
  readonly sources: readonly string[]
  /** Path of the search program, relative to the sources of the experiments. */
  readonly search: string
  /** Number of seeds within which a search must catch each mutant. */
  readonly seeds: number
  /** Maximum cluster size, for simulations that take one. The recorded seeds depend on it. */
  readonly maxNodes: number
}

export const targets: Readonly<Record<string, Target>> = {
  machine: {
    mutants,
    sources: ['packages/membership/src'],
    search: 'mutants/member-search.ts',
    seeds: 300,
    maxNodes: 8,
  },
  store: {
    mutants: storeMutants,
    sources: ['packages/kv/src'],
    search: 'kv/mutant-search.ts',
    seeds: 100,
    maxNodes: 8,
  },
  dissemination: {
    mutants: disseminationMutants,
    sources: ['packages/kv/src'],
    search: 'dissemination/mutant-search.ts',
    seeds: 20,
    maxNodes: 40,
  },
  messaging: {
    mutants: messagingMutants,
    sources: ['packages/messaging/src'],
    search: 'messaging/mutant-search.ts',
    seeds: 200,
    maxNodes: 4,
  },
  relays: {
    mutants: relayMutants,
    sources: ['packages/messaging/src', 'packages/membership/src'],
    search: 'relays/mutant-search.ts',
    seeds: 43,
    maxNodes: 8,
  },
  leases: {
    mutants: leaseMutants,
    sources: ['packages/lease/src'],
    search: 'leases/mutant-search.ts',
    seeds: 200_000,
    maxNodes: 5,
  },
  ticks: {
    mutants: tickMutants,
    sources: ['packages/lease/src'],
    search: 'ticks/mutant-search.ts',
    seeds: 12,
    maxNodes: 5,
  },
  nodes: {
    mutants: nodeMutants,
    sources: ['packages/kv/src', 'packages/ring/src', 'packages/discovery/src'],
    search: 'nodes/mutant-search.ts',
    seeds: 12,
    maxNodes: 3,
  },
  delivery: {
    mutants: deliveryMutants,
    sources: ['packages/messaging/src'],
    search: 'delivery/mutant-search.ts',
    seeds: 200,
    maxNodes: 4,
  },
  outages: {
    mutants: outageMutants,
    sources: ['packages/membership/src', 'packages/messaging/src', 'packages/kv/src', 'packages/discovery/src'],
    search: 'outages/mutant-search.ts',
    seeds: 3800,
    maxNodes: 6,
  },
  sharding: {
    mutants: shardingMutants,
    sources: ['packages/sharding/src'],
    search: 'sharding/mutant-search.ts',
    seeds: 300,
    maxNodes: 8,
  },
  durability: {
    mutants: durabilityMutants,
    sources: ['packages/sharding/src'],
    search: 'durability/mutant-search.ts',
    seeds: 600,
    maxNodes: 5,
  },
  clocks: {
    mutants: clockMutants,
    sources: ['packages/kv/src'],
    search: 'clocks/mutant-search.ts',
    seeds: 50,
    maxNodes: 4,
  },
}
