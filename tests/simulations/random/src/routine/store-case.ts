/** A case of a service with much data: its shape, its links, and the order of its steps. */
import { pick } from '../harness/pick.ts'
import { randomFrom, seedOf } from '../statistics/random.ts'
import { shapes } from './store-shapes.ts'

/** What every running member does at once. */
const uses = ['edit', 'removal', 'edit and request', 'edit and whenPropagated'] as const

export type Use = (typeof uses)[number]
/** What one member does. With `exit`, it ends without a leave. */
export type Change = 'join' | 'restart' | 'leave' | 'exit'

export interface StoreCase {
  readonly shape: keyof typeof shapes
  readonly size: number
  readonly replication: 'direct' | 'gossip'
  /** The bandwidth of each member. */
  readonly megabitsPerSecond: number
  /** They leave one member running. */
  readonly steps: readonly { readonly kind: Use | Change; readonly pauseMs: number }[]
}

const SIZE = 3
/** Pauses end on both sides of the seconds for which members retain recent changes. */
const MAX_PAUSE_MS = 10_000

/** Every case has every kind of step, and consecutive seeds cycle through the shapes. */
export function drawStoreCase(seed: number): StoreCase {
  const random = randomFrom(seedOf('routine store', seed))
  const shuffled = <T>(list: readonly T[]): T[] =>
    list
      .map((each) => ({ each, rank: random() }))
      .sort((a, b) => a.rank - b.rank)
      .map(({ each }) => each)
  const names = Object.keys(shapes) as StoreCase['shape'][]
  const order: Change[] = [
    ...shuffled<Change>(['join', 'restart']),
    ...shuffled<Change>(['leave', 'exit']),
    pick(random, ['leave', 'exit']),
  ]
  return {
    shape: names.at((seed - 1) % names.length)!,
    size: SIZE,
    replication: random() < 0.2 ? 'gossip' : 'direct',
    megabitsPerSecond: pick(random, [5, 50, 1000]),
    steps: order
      .flatMap((change) => [change, ...shuffled(uses)])
      .map((kind) => ({ kind, pauseMs: Math.round(MAX_PAUSE_MS * random()) })),
  }
}
