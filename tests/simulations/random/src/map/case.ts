/** A case: a map, the manifests that run it, and the steps that it goes through. */
import { pick } from '../harness/pick.ts'
import type { OrchestratedCase } from '../orchestrated/case.ts'
import { usual } from '../orchestrated/scenarios.ts'
import { randomFrom, seedOf } from '../statistics/random.ts'
import type { MapStepName } from './steps.ts'

export interface MapCase extends OrchestratedCase {
  /** How many steps to draw from those that are possible by then. */
  readonly steps: number
  /** The first step, which is otherwise drawn too. */
  readonly firstStep?: MapStepName
  /** Whether the run goes on until the last marker is gone, which takes a third of its CPU time. */
  readonly comesToRest: boolean
}

export function drawMapCase(seed: number): MapCase {
  const random = randomFrom(seedOf('map', seed))
  const size = pick(random, [1, 1, 2, 2, 2, 2, 3, 3, 3, 3, 3, 3, 3, 3, 3, 3, 4, 4, 4, 5])
  const isOnDisk = random() < 0.5
  const controller = !isOnDisk && random() < 0.75 ? 'Deployment' : pick(random, ['OrderedReady', 'Parallel'])
  return {
    ...usual,
    seed,
    size,
    controller,
    isOnDisk,
    hasVolumes: isOnDisk || (controller !== 'Deployment' && random() < 0.5),
    hasPodNames: controller !== 'Deployment' || random() < 0.3,
    hasCaller: random() < 0.25,
    dnsLagMs: pick(random, [100, 1000, 5000]),
    refusesRemoved: random() < 0.3,
    maxDelayMs: pick(random, [0.5, 2, 10]),
    keyCount: 6,
    tokens: pick(random, [2, 4]),
    steps: size > 3 ? 1 : pick(random, [1, 1, 1, 2]),
    comesToRest: random() < 0.4,
  }
}

/** Returns the case of a seed, with a given step and a cluster in which that is possible. */
export function scenarioCase(firstStep: MapStepName, seed: number): MapCase {
  const each = drawMapCase(seed)
  const needsDisk = /volume|file|disk|power|stop/.test(firstStep) && !each.isOnDisk
  const disk = { controller: 'Parallel', isOnDisk: true, hasVolumes: true, hasPodNames: true } as const
  return { ...each, ...(needsDisk && disk), size: Math.max(3, each.size), steps: 1, firstStep, comesToRest: true }
}
