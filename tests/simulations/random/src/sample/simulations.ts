/** The random simulations, and their shares of the gate and of the nightly stage. Exploration runs them all. */

export interface SampledSimulation {
  /** The arguments of `npm run simulate`, without those that select seeds. */
  readonly line: string
  /** The number of seeds in the gate, from 1. */
  readonly gate: number
  /** The number of seeds in the nightly stage, which follow those of the gate. */
  readonly nightly: number
}

export const simulations: readonly SampledSimulation[] = [
  { line: 'routine', gate: 4, nightly: 68 },
  // Seed 16 is a bulk job without messaging, whose writes only the handover saves.
  { line: 'routine --composed', gate: 16, nightly: 60 },
  { line: 'routine --orchestrated', gate: 2, nightly: 30 },
  { line: 'nodes', gate: 2, nightly: 12 },
  { line: 'delivery', gate: 4, nightly: 50 },
  { line: 'outages', gate: 6, nightly: 60 },
  // One seed can take 40 s, and the gate already runs those that have failed.
  { line: 'zones', gate: 0, nightly: 9 },
  { line: 'replicas', gate: 1, nightly: 40 },
  { line: 'replicas --faults', gate: 1, nightly: 40 },
  { line: 'replicas --handover', gate: 2, nightly: 80 },
  { line: 'replicas --handover --faults', gate: 2, nightly: 80 },
  { line: 'orchestrated', gate: 10, nightly: 200 },
  { line: 'orchestrated --scenario all', gate: 1, nightly: 3 },
  { line: 'map', gate: 8, nightly: 300 },
  { line: 'sharding', gate: 2, nightly: 20 },
  { line: 'durability', gate: 3, nightly: 30 },
  { line: 'clocks', gate: 4, nightly: 100 },
  { line: 'ticks', gate: 1, nightly: 6 },
  { line: 'swarm --nodes 20 --shrink 0 --workers 1', gate: 1, nightly: 15 },
  { line: 'messaging --workers 1', gate: 4, nightly: 60 },
  { line: 'leases --workers 1', gate: 3000, nightly: 30_000 },
]
