/** A case: a replicated store, the manifests that run it, and the steps that it goes through. */
import { GRACE_MS } from '@hearsay/test-kit/simulation/orchestrator/pod.ts'
import { pick } from '../harness/pick.ts'
import { randomFrom, seedOf } from '../statistics/random.ts'

export const MAX_SIZE = 30
/** What the hook `write` takes for all keys, at most. */
export const MAX_WRITE_MS = 200

export type HookFault = `${'read' | 'write' | 'drop'} ${'throws' | 'hangs'}`

export type StepName =
  | 'deploy'
  | 'roll back'
  | 'scale up'
  | 'scale down'
  | 'autoscale'
  | 'restart'
  | 'full stop'
  | 'slow join'
  | 'crash'
  | 'crash in a deploy'
  | 'crash and replace'
  | 'lose a machine'
  | 'lose a volume'
  | 'lose volumes for good'
  | 'change zone'
  | 'cut-off deploy'
  | 'absence'
  | 'failing handler'
  | 'hook fault in a join'
  | 'hook fault in a leave'
  | 'add hooks'

/** A step draws what is not stated here. */
export interface Step {
  readonly name: StepName
  /** The number of instances afterwards. */
  readonly to?: number
  readonly fault?: HookFault
  readonly lateMs?: number
}

export interface OrchestratedCase {
  readonly seed: number
  readonly replicationFactor: number
  readonly size: number
  readonly controller: 'Deployment' | 'OrderedReady' | 'Parallel'
  readonly isOnDisk: boolean
  /** Whether pods have a volume for their `dataDir`, which is optional with data in memory. */
  readonly hasVolumes: boolean
  /** Whether the instances join with `handover`. Only the step `add hooks` starts without. */
  readonly hasHooks: boolean
  /** Whether members have the name of their pod, which a restarted container keeps, or the default. */
  readonly hasPodNames: boolean
  /** Whether a member that only calls the ring runs beside it, and so outlasts all its instances. */
  readonly hasCaller: boolean
  readonly zoneCount: number
  readonly podsPerMachine: number
  readonly publishesNotReady: boolean
  readonly dnsLagMs: number
  readonly refusesRemoved: boolean
  readonly probeMs: number
  readonly maxDelayMs: number
  readonly keyCount: number
  readonly tokens: number
  /** What the hook `read` takes for all the data of one instance. */
  readonly scanMs: number
  /** The steps, or how many to draw from those that are possible by then. */
  readonly steps: readonly Step[] | number
}

/**
 * The longest scan for which a leave is promised to lose nothing. An instance sends a key to at most
 * `replicationFactor` others, and the grace period must allow twice that.
 */
export const maxScanMs = (replicationFactor: number): number =>
  Math.floor(GRACE_MS / 2 / replicationFactor) - MAX_WRITE_MS

export function drawCase(seed: number): OrchestratedCase {
  const random = randomFrom(seedOf('orchestrated', seed))
  const replicationFactor = pick(random, [1, 2, 3, 3, 3, 3, 4, 5])
  // The cost of a run grows with the square of its size.
  const size = random() < 0.01 ? 9 + Math.floor((MAX_SIZE - 8) * random() ** 2) : pick(random, SMALL_SIZES)
  const isOnDisk = random() < 0.4
  const controller = !isOnDisk && random() < 0.75 ? 'Deployment' : pick(random, ['OrderedReady', 'Parallel'])
  const each: OrchestratedCase = {
    seed,
    replicationFactor,
    size,
    controller,
    isOnDisk,
    hasVolumes: isOnDisk || (controller !== 'Deployment' && random() < 0.5),
    hasHooks: true,
    hasPodNames: controller !== 'Deployment' || random() < 0.3,
    hasCaller: random() < 0.3,
    zoneCount: random() < 0.3 ? Math.max(3, replicationFactor) : 0,
    podsPerMachine: pick(random, [1, 1, 1, 2]),
    publishesNotReady: random() < 0.8,
    dnsLagMs: pick(random, [100, 100, 1000, 2000, 5000, 5000, 30_000]),
    refusesRemoved: random() < 0.3,
    probeMs: size > 8 ? 1000 : pick(random, [1000, 1000, 2000, 10_000]),
    maxDelayMs: pick(random, [0.5, 2, 10]),
    keyCount: 24,
    tokens: pick(random, [2, 4, 8]),
    scanMs: Math.min(pick(random, [0, 20, 300, 2000, 5000]), maxScanMs(replicationFactor)),
    steps: size > 4 ? 1 : pick(random, [1, 2]),
  }
  const mayLackHooks = isOnDisk && replicationFactor === 3 && size >= 3 && each.publishesNotReady
  return mayLackHooks && random() < 0.15 ? { ...each, hasHooks: false, steps: [{ name: 'add hooks' }] } : each
}

const SMALL_SIZES = [1, 1, 1, 2, 2, 2, 2, 3, 3, 3, 3, 3, 3, 3, 4, 4, 4, 4, 5, 5, 6, 8]
