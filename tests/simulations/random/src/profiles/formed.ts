/** Creates clusters whose members have already joined. */
import { lan } from '@hearsay/membership'
import { Cluster, type ClusterOptions } from '@hearsay/simulator'
import { type ProfileName, profiles, tuningOf } from './profile.ts'

/** Options of a formed cluster. */
export interface FormedOptions
  extends Pick<ClusterOptions, 'tuning' | 'network' | 'bytes' | 'envelope' | 'delegates' | 'packetBudgetBytes'> {
  readonly seed: number
  readonly size: number
  readonly profile: ProfileName
  /** All probe loops tick at multiples of the interval, instead of each in a phase of its own. */
  readonly isSynchronous?: boolean
}

/** Time by which the probe phases have been spread. Measurements start later. */
export const SETTLED_MS = 1000
/** Number of discrete phase offsets. A power of two keeps their sums exact. */
const STEPS = 1024

/** A cluster at time {@link SETTLED_MS}, all alive, loops in random phases. */
export function formed({
  seed,
  size,
  profile,
  isSynchronous = false,
  tuning = lan,
  ...options
}: FormedOptions): Cluster {
  const { policy, research } = profiles[profile]
  const cluster = new Cluster({
    ...options,
    seed,
    tuning: tuningOf(profile, tuning),
    policy,
    research: { ...research, synchronousPhases: isSynchronous },
  })
  cluster.form(size)
  if (!isSynchronous) spreadPhases(cluster)
  cluster.run(SETTLED_MS)
  return cluster
}

/**
 * Randomizes the phases of the members' loops. Simulated members start at the same instant and would tick together,
 * unlike real processes, so each member's clock is advanced by up to one second.
 */
function spreadPhases({ nodes, world }: Cluster): void {
  const random = world.random('phases')
  for (const node of nodes) node.setClockRate(1 + Math.floor(random() * STEPS) / STEPS)
  world.schedule(SETTLED_MS, () => {
    for (const node of nodes) node.setClockRate(1)
  })
}
