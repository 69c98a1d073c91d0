/**
 * Generates a case from a seed: a small cluster, and a random sequence of edits, clock steps, restarts and partitions.
 */
import { randomFrom, seedOf } from '../statistics/random.ts'

export const MINUTE_MS = 60_000
export const HOUR_MS = 60 * MINUTE_MS
const DAY_MS = 24 * HOUR_MS

/** Time within which connected members synchronize fully. It exceeds the anti-entropy interval of 30 s. */
export const SETTLE_MS = 40_000
export const TOMBSTONE_MS = 20_000
export const SNAPSHOT_MS = 2000
export const MAX_OFFSET_MS = 3 * DAY_MS
export const MAX_NODES = 4

/** The only member that compacts counters, as the manual requires. */
export const COMPACTOR = 0

const typeNames = ['register', 'map', 'set', 'counter'] as const
export type TypeName = (typeof typeNames)[number] | 'custom'

/** Each key keeps its value type. */
export type Key = `${TypeName}/${1 | 2}`
export const keys: readonly Key[] = [...typeNames.flatMap((type) => [`${type}/1`, `${type}/2`] as const), 'custom/1']
export const typeOf = (key: Key): TypeName => key.slice(0, -2) as TypeName

export interface Lifetime {
  readonly ttlMs?: number
  readonly windowMs?: number
}

export type Edit = { readonly member: number; readonly key: Key } & (
  | { readonly kind: 'write'; readonly part: string; readonly lifetime: Lifetime }
  /** Removes a part of a map or set, or clears a register or counter. */
  | { readonly kind: 'remove'; readonly part: string }
  | { readonly kind: 'delete' }
  /** Writes the value that a register, or a part of a map, already has. */
  | { readonly kind: 'rewrite'; readonly part: string }
  /** Clears a counter and adds its total back. */
  | { readonly kind: 'compact' }
  /** Reads the value and saves it for a later write-back. */
  | { readonly kind: 'keep' }
  /** `choice`, in [0, 1), selects one of the saved values of the key's type. */
  | { readonly kind: 'write-back'; readonly choice: number; readonly via: 'mergeIn' | 'update' | 'JSON' }
)

/** What a member that is cut off loses: all traffic, one direction of it, or only the link to the next member. */
export const outages = ['both', 'inbound', 'outbound', 'one link'] as const

export type Fault =
  | { readonly kind: 'clock'; readonly member: number; readonly offsetMs: number }
  /** Moves true time and all wall clocks forward together, which lets hours pass at no cost. */
  | { readonly kind: 'skip'; readonly ms: number }
  | { readonly kind: 'leave' | 'crash' | 'start'; readonly member: number }
  /** Cuts these members off from the rest. Without members, it heals the network. */
  | { readonly kind: 'partition'; readonly members: readonly number[]; readonly outage?: (typeof outages)[number] }

export type Step = Edit | Fault | { readonly kind: 'wait'; readonly ms: number }

export interface ClocksCase {
  readonly seed: number
  readonly size: number
  readonly hasDataDir: boolean
  readonly steps: readonly Step[]
}

const ROUNDS = 9
const editKinds = ['write', 'write', 'write', 'write', 'remove', 'delete', 'keep', 'write-back'] as const
const offsetsMs = [3000, 40_000, 2 * MINUTE_MS, 10 * MINUTE_MS, 25 * MINUTE_MS, 50 * MINUTE_MS]
const farOffsetsMs = [2 * HOUR_MS, 8 * HOUR_MS, MAX_OFFSET_MS]
const ttlsMs = [10_000, 30_000, 100_000, 20 * MINUTE_MS, 30 * DAY_MS]
const skipsMs = [5 * MINUTE_MS, 70 * MINUTE_MS, 9 * HOUR_MS]

export function drawSkewCase(seed: number, maxNodes: number): ClocksCase {
  const random = randomFrom(seedOf('clocks', seed))
  const below = (count: number): number => Math.floor(random() * count)
  const pick = <T>(items: readonly T[]): T => items[below(items.length)]!
  const size = Math.min(maxNodes, pick([2, 3, 3, 3, 4]))
  const hasDataDir = random() < 0.75
  // Each seed omits some kinds of fault, because the model can assert little about a run that has all of them.
  const offsets = pick([[], offsetsMs, offsetsMs, farOffsetsMs, [...offsetsMs, ...farOffsetsMs]])
  // Deletions would mask what a sequence of shorter and longer lifetimes leaves behind on an absent member.
  const isRewriting = seed % 4 === 2
  const faultKinds = [
    ...(offsets.length > 0 ? (['clock', 'clock'] as const) : []),
    ...(['restart', 'partition', 'skip'] as const).filter((kind) => (isRewriting ? kind !== 'skip' : random() < 0.6)),
  ]
  const ttlShare = isRewriting ? 0.7 : pick([0.2, 0.5, 0.8])
  const wrong = new Set<number>()
  const stopped = new Set<number>()
  let isPartitioned = false

  const fault = (): Fault => {
    const kind = pick(faultKinds) ?? 'skip'
    if (kind === 'skip') return { kind, ms: pick(skipsMs) }
    if (kind === 'partition') {
      isPartitioned = !isPartitioned
      return { kind, members: isPartitioned ? [...new Set([below(size), below(size)])].slice(0, size - 1) : [] }
    }
    const affected = kind === 'clock' ? wrong : stopped
    const member = affected.size > 0 && random() < 0.6 ? pick([...affected]) : below(size)
    if (kind === 'restart') {
      if (stopped.delete(member)) return { kind: 'start', member }
      stopped.add(member)
      return { kind: pick(['leave', 'crash'] as const), member }
    }
    if (random() < 0.8 && wrong.delete(member)) return { kind, member, offsetMs: 0 }
    wrong.add(member)
    return { kind, member, offsetMs: pick(offsets) * pick([1, 1, -1]) }
  }

  const edit = (): Edit => {
    const type = pick(typeNames)
    const target = { member: below(size), key: `${type}/${pick([1, 1, 1, 2] as const)}` } as const
    const part = pick(['a', 'a', 'b'])
    const kind = isRewriting ? 'write' : pick(editKinds)
    if (kind === 'write' && seed % 8 === 4 && (type === 'register' || type === 'map') && random() < 0.4)
      return { ...target, kind: 'rewrite', part }
    if (kind === 'remove') return { ...target, kind, part }
    if (kind === 'write-back')
      return { ...target, kind, choice: random(), via: pick(['mergeIn', 'update', 'JSON'] as const) }
    if (kind !== 'write') return { ...target, kind }
    const option = type === 'counter' && random() < 0.4 ? 'windowMs' : 'ttlMs'
    return { ...target, kind, part, lifetime: random() < ttlShare ? { [option]: pick(ttlsMs) } : {} }
  }

  const steps: Step[] = []
  for (let round = 0; round < ROUNDS; round++) {
    for (let count = 4 + below(12); count > 0; count--) {
      steps.push(random() < 0.17 ? fault() : edit())
      if (random() < 0.3) steps.push({ kind: 'wait', ms: pick([2, 100, 4000]) })
    }
    steps.push({ kind: 'wait', ms: pick([12_000, SETTLE_MS + 4000, SETTLE_MS + 4000]) })
  }
  return { seed, size, hasDataDir, steps }
}
