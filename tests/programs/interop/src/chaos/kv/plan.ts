/** Sequences of faults for the store chaos runs. */
import { setTimeout as sleep } from 'node:timers/promises'
import type { Chance } from '@hearsay/test-kit/chance.ts'
import { isOurs, type KvCluster, kvNames } from './kv-cluster.ts'

/** The faults by name. */
export type KvFault = keyof typeof faults

/** Injects a fault, and resolves shortly after the cluster has been restored. */
type Course = (cluster: KvCluster, chance: Chance) => Promise<void>

const faults = {
  calm: (_, chance) => pause(chance, 4, 8),
  'kill ours': (cluster, chance) => killed(cluster, chance, oneOf(chance, true)),
  'kill Go': (cluster, chance) => killed(cluster, chance, oneOf(chance, false)),
  'restart ours': (cluster, chance) => restarted(cluster, chance, oneOf(chance, true)),
  'restart Go': (cluster, chance) => restarted(cluster, chance, oneOf(chance, false)),
  partition: async (cluster, chance) => {
    await cluster.divide(side(chance))
    await pause(chance, 7, 15)
    await cluster.heal()
    await pause(chance, 4, 6)
  },
  // The partition lasts until each side declares the other dead, so that they must rejoin.
  'long partition': async (cluster, chance) => {
    await cluster.divide(side(chance))
    await pause(chance, 45, 60)
    await cluster.heal()
    await pause(chance, 15, 20)
  },
  'kill in a partition': async (cluster, chance) => {
    await cluster.divide(side(chance))
    await pause(chance, 3, 5)
    await killed(cluster, chance, chance.pick(kvNames))
    await cluster.heal()
    await pause(chance, 4, 6)
  },
} satisfies Record<string, Course>

/** Runs the named fault. */
export function befall(fault: KvFault, cluster: KvCluster, chance: Chance): Promise<void> {
  return faults[fault](cluster, chance)
}

/** Faults of the short run. Killed members restart and partitions heal. */
export const shortPlan: readonly KvFault[] = ['calm', 'kill ours', 'partition', 'kill Go']

/** Yields faults endlessly, in rounds that each contain every fault in random order. */
export function* longPlan(chance: Chance): Generator<KvFault> {
  for (;;) {
    const round = Object.keys(faults) as KvFault[]
    while (round.length > 0) yield round.splice(chance.below(round.length), 1)[0]!
  }
}

async function killed(cluster: KvCluster, chance: Chance, name: string): Promise<void> {
  await cluster.kill(name)
  await pause(chance, 1, 5)
  await cluster.start(name)
  await pause(chance, 3, 5)
}

async function restarted(cluster: KvCluster, chance: Chance, name: string): Promise<void> {
  await cluster.stop(name)
  await cluster.start(name)
  await pause(chance, 3, 5)
}

const oneOf = (chance: Chance, ours: boolean): string => chance.pick(kvNames.filter((name) => isOurs(name) === ours))

/**
 * Picks one or two hearsay members and one Go member. Both sides are mixed, and at most one is large enough to confirm
 * a write.
 */
function side(chance: Chance): string[] {
  const some = (ours: boolean, count: number): string[] => {
    const names = kvNames.filter((name) => isOurs(name) === ours)
    return Array.from({ length: count }, () => names.splice(chance.below(names.length), 1)[0]!)
  }
  return [...some(true, 1 + chance.below(2)), ...some(false, 1)]
}

const pause = (chance: Chance, least: number, most: number): Promise<void> =>
  sleep((least + chance.next() * (most - least)) * 1000)
