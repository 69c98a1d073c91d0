/** Generates a case from a seed: the size and kind of a deployment, and its operations. */
import { drawEnding, type Ending } from '../harness/ending.ts'
import { randomFrom, seedOf } from '../statistics/random.ts'

/**
 * Time after each operation within which the invariants must hold again. All are well below a ring's heartbeat timeout.
 */
export const settleMs = {
  /** A node that found no seed tries again within 10 s. */
  'simultaneous-start': 20_000,
  'rolling-deploy': 5000,
  /** The time to detect a crash when no other member confirms the suspicion. */
  crash: 35_000,
  /** A replacement follows each `crash`, after the invariants have been checked. */
  replacement: 5000,
  'restart-same-name': 35_000,
  'restart-new-name': 35_000,
  pause: 15_000,
  'clock-step': 5000,
  'clock-jump': 5000,
  'dropped-connections': 5000,
  'scale-to-zero': 20_000,
  'long-absence': 65_000,
  'expiring-keys': 5000,
  'disk-fault': 5000,
} as const

export type Operation = keyof typeof settleMs

export interface Step {
  readonly operation: Operation
  /** Index of the affected replica, if the operation affects one. */
  readonly replica: number
  /** A number in [0, 1) that scales the duration or amount of the operation. */
  readonly share: number
}

export interface NodesCase {
  readonly seed: number
  readonly size: number
  readonly hasDataDir: boolean
  /**
   * Whether names are stable, as in a StatefulSet. Otherwise each process has a new name, and a deploy moves it to a
   * new host.
   */
  readonly hasFixedNames: boolean
  /** Whether seeds come from an application callback rather than from DNS. */
  readonly hasSeedProvider: boolean
  readonly maxDelayMs: number
  readonly steps: readonly Step[]
  /**
   * Whether the cluster idles at the end until all retention times have passed. That takes most of the time of a run.
   */
  readonly idlesAtEnd: boolean
  /** The faults of the full stop, if it has any. */
  readonly ending?: Ending | undefined
}

export const MIN_NODES = 3
export const MAX_NODES = 6
const STEPS = 4

export function drawNodesCase(seed: number, maxNodes = MAX_NODES): NodesCase {
  const random = randomFrom(seedOf('nodes', seed))
  const below = (count: number): number => Math.floor(random() * count)
  const size = MIN_NODES + below(Math.max(MIN_NODES, maxNodes) - MIN_NODES + 1)
  const hasDataDir = random() < 0.5
  const hasFixedNames = random() < 0.5
  const operations: readonly Operation[] = [
    'rolling-deploy',
    'crash',
    hasFixedNames ? 'restart-same-name' : 'restart-new-name',
    'pause',
    'clock-step',
    'clock-jump',
    'dropped-connections',
    'expiring-keys',
    ...(hasDataDir ? (['scale-to-zero', 'long-absence'] as const) : []),
  ]
  const step = (operation: Operation): Step => ({ operation, replica: below(size), share: random() })
  const later = Array.from({ length: STEPS }, () => step(operations[below(operations.length)]!)).flatMap(
    (each): Step[] => (each.operation === 'crash' ? [each, { ...each, operation: 'replacement' }] : [each]),
  )
  const ending = drawEnding('nodes', seed, hasDataDir, ['none', 'exit', 'exit beside a job', 'silence'])
  return {
    seed,
    size,
    hasDataDir,
    hasFixedNames,
    hasSeedProvider: seed % 2 === 0,
    maxDelayMs: 1 + below(10),
    steps: [step('simultaneous-start'), ...later, ...(hasDataDir ? [step('disk-fault')] : [])],
    idlesAtEnd: seed % 4 === 3,
    ending: ending.loss !== 'none' || ending.diskFault ? ending : undefined,
  }
}
