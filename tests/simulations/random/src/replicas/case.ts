/** The settings that a seed draws for a replicated store. */
import { World } from '@hearsay/simulator'
import { pick } from '../harness/pick.ts'

export const REPLICATION_FACTOR = 3
export const QUORUM = 2
export const ZONES = ['a', 'b', 'c']
export const DEFAULT_STEPS = 3

export interface Mode {
  readonly handover?: boolean | undefined
  readonly faults?: boolean | undefined
  /** A longer run begins with the steps of a shorter one. */
  readonly stepCount: number
  /** Whether the trace has every call, every hook and the members' logs. */
  readonly verbose?: boolean | undefined
}

export interface ReplicasCase {
  readonly seed: number
  readonly hasHandover: boolean
  readonly hasFaults: boolean
  readonly hasZones: boolean
  /** Whether the instances have their data on a volume, and join with `keepOnLeave`. Otherwise it is in memory. */
  readonly isKept: boolean
  /** Whether the members that need no `dataDir` have one. */
  readonly hasSpareDataDirs: boolean
  readonly kind: 'node' | 'composed' | 'mixed'
  readonly size: number
  readonly tokens: number
  readonly maxDelayMs: number
  /** The further delay of all that the late caller receives. It stays below the timeout of a probe. */
  readonly lateMs: number
  readonly maxHandlerMs: number
  readonly maxHookMs: number
  /** The default, except where a step waits for ten such timeouts, which is costly. */
  readonly heartbeatTimeoutMs: number
}

export function drawCase(seed: number, { handover = false, faults = false }: Mode): ReplicasCase {
  const random = new World({ seed }).random('replicas case')
  const [hasZones, isKept] = [random() < 0.5, random() < (handover ? 0.55 : 0.75)]
  return {
    seed,
    hasHandover: handover,
    hasFaults: faults,
    hasZones,
    isKept,
    hasSpareDataDirs: random() < 0.3,
    kind: pick(random, ['node', 'composed', 'mixed']),
    size: pick(random, [3, 3, 4, 5]),
    tokens: pick(random, [1, 4, 8]),
    maxDelayMs: pick(random, [1, 5, 20]),
    lateMs: pick(random, [0, 100, 400]),
    maxHandlerMs: pick(random, [0, 20, 400]),
    maxHookMs: pick(random, [0, 30, 300]),
    heartbeatTimeoutMs: isKept || handover ? 60_000 : 20_000,
  }
}
