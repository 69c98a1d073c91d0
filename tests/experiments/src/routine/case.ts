/** A case: a service, the kind of its seeds, and the routine steps that it goes through. */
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

export type Step = (typeof stepKinds)[number] | 'idle for ten minutes'

export interface RoutineCase {
  readonly seed: number
  readonly size: number
  readonly seedKind: (typeof seedKinds)[number]
  readonly hasDataDir: boolean
  readonly hasShardedState: boolean
  readonly startsTogether: boolean
  readonly stopsTogether: boolean
  readonly maxDelayMs: number
  readonly steps: readonly Step[]
}

export function drawRoutineCase(seed: number): RoutineCase {
  const random = randomFrom(seedOf('routine', seed))
  const oneOf = <Item>(items: readonly Item[]): Item => items[Math.floor(random() * items.length)]!
  // Ten members, and ten minutes, each cost as much as many other runs.
  const size = random() < 0.06 ? 10 : oneOf([1, 2, 2, 3, 3])
  const step = (): Step => (size < 10 && random() < 0.015 ? 'idle for ten minutes' : oneOf(stepKinds))
  return {
    seed,
    size,
    seedKind: oneOf(seedKinds),
    hasDataDir: random() < 0.25,
    hasShardedState: random() < 0.6,
    startsTogether: random() < 0.5,
    stopsTogether: random() < 0.5,
    maxDelayMs: oneOf([0.5, 2, 5]),
    steps: Array.from({ length: size < 10 ? 4 : 2 }, step),
  }
}
