/** A case: a service, the kind of its seeds, and the routine steps that it goes through. */
import { drawEnding, type Ending } from '../harness/ending.ts'
import { pick } from '../harness/pick.ts'
import { randomFrom, seedOf } from '../statistics/random.ts'

const seedKinds = ['static', 'static with a spare', 'dns', 'dns with stale addresses', 'provider', 'balancer'] as const
const stepKinds = [
  'deploy',
  'scale up',
  'scale down',
  'restart',
  'job',
  'crash',
  'crash loop',
  'pause traffic',
] as const
const restartKinds = ['crash and restart', 'repeated crashes', 'quick deploy'] as const

/** One seed in this many keeps its basic case. They include those of `failedSeeds` that were found with one. */
const BASIC_EVERY = 9
/** One seed in this many starts its replicas over most of the minute for which a missing seed is not reported. */
const SLOW_START_EVERY = 10

export type Step =
  | (typeof stepKinds | typeof restartKinds)[number]
  | 'idle for ten minutes'
  | 'full disk'
  | 'read-only disk'
  | 'bulk job'
  | 'move'
  | 'crash and move'

export type MemberKind = 'node' | 'composed' | 'composed without messaging'

export interface RoutineCase {
  readonly seed: number
  readonly size: number
  /** Successive processes cycle through these. */
  readonly kinds: readonly MemberKind[]
  readonly seedKind: (typeof seedKinds)[number] | 'static with one seed'
  /** The `name` option is omitted, the same for all processes of a host, or different for each process. */
  readonly names: 'default' | 'fixed' | 'unique'
  readonly replication: 'direct' | 'gossip'
  readonly hasDataDir: boolean
  readonly hasShardedState: boolean
  /** The first replicas start at random times within this period. */
  readonly startSpreadMs: number
  readonly stopsTogether: boolean
  readonly maxDelayMs: number
  readonly steps: readonly Step[]
  /** The faults of the full stop, if it has any. */
  readonly ending?: Ending | undefined
}

export function drawRoutineCase(seed: number): RoutineCase {
  const each = drawVariedCase(seed)
  if (seed % BASIC_EVERY === 1) return each
  const random = randomFrom(seedOf('routine faults', seed))
  const ending = drawEnding('routine', seed, each.hasDataDir, ['none', 'none', 'exit', 'exit', 'exit beside a job'])
  return {
    ...each,
    steps: each.hasDataDir ? [...each.steps, pick(random, ['full disk', 'read-only disk'])] : each.steps,
    ending: ending.loss !== 'none' || ending.diskFault ? ending : undefined,
  }
}

/** Varies the basic case with a separate random stream, so that a new dimension does not change the others. */
export function drawVariedCase(seed: number): RoutineCase {
  const basic = drawBasicCase(seed)
  if (seed % BASIC_EVERY === 1) return basic
  const random = randomFrom(seedOf('routine restarts', seed))
  const varied: RoutineCase = {
    ...basic,
    names: pick(random, ['default', 'default', 'fixed']),
    startSpreadMs: seed % SLOW_START_EVERY === 5 ? 55_000 : basic.startSpreadMs,
    // Sharded state needs direct replication.
    replication: random() < 0.6 && !basic.hasShardedState ? 'gossip' : 'direct',
    seedKind: random() < 0.3 && basic.size === 2 ? 'static with one seed' : basic.seedKind,
    steps: basic.steps.map((step) => (random() < 0.35 ? pick(random, restartKinds) : step)),
  }
  // As in a StatefulSet, a fixed name returns at a new address. Static seeds cannot move.
  const mayMove = varied.names === 'fixed' && !varied.seedKind.startsWith('static')
  return { ...varied, steps: varied.steps.map((step) => (mayMove && step === 'crash' ? 'crash and move' : step)) }
}

function drawBasicCase(seed: number): RoutineCase {
  const random = randomFrom(seedOf('routine', seed))
  // Ten members, and ten minutes, each cost as much as many other runs.
  const size = random() < 0.06 ? 10 : pick(random, [1, 2, 2, 3, 3])
  const step = (): Step => (size < 10 && random() < 0.015 ? 'idle for ten minutes' : pick(random, stepKinds))
  return {
    seed,
    size,
    kinds: ['node'],
    seedKind: pick(random, seedKinds),
    names: 'unique',
    replication: 'direct',
    hasDataDir: random() < 0.25,
    hasShardedState: random() < 0.6,
    startSpreadMs: random() < 0.5 ? 5 : 5000,
    stopsTogether: random() < 0.5,
    maxDelayMs: pick(random, [0.5, 2, 5]),
    steps: Array.from({ length: size < 10 ? 4 : 2 }, step),
  }
}
