/**
 * Generates a case with correct clocks, in which writes that look redundant meet long outages: repeated compaction of a
 * counter, writes of the stored value, and old snapshots of a custom type.
 */
import { randomFrom, seedOf } from '../statistics/random.ts'
import { type ClocksCase, COMPACTOR, type Edit, type Fault, MINUTE_MS, outages, SETTLE_MS, type Step } from './case.ts'

const ROUNDS = 14

export function drawOutageCase(seed: number, maxNodes: number): ClocksCase {
  const random = randomFrom(seedOf('outages of the store', seed))
  const below = (count: number): number => Math.floor(random() * count)
  const pick = <T>(items: readonly T[]): T => items[below(items.length)]!
  const size = Math.min(maxNodes, pick([2, 3, 3, 4]))
  const restartShare = pick([0, 0.2, 0.6])
  const stopped = new Set<number>()

  const fault = (): Fault => {
    const member = below(size)
    if (random() < restartShare) {
      // No crashes: a compactor that has lost its last compaction would repeat it, which counts twice.
      if (stopped.delete(member)) return { kind: 'start', member }
      stopped.add(member)
      return { kind: 'leave', member }
    }
    if (random() < 0.1) return { kind: 'skip', ms: 5 * MINUTE_MS }
    return random() < 0.25
      ? { kind: 'partition', members: [] }
      : { kind: 'partition', members: [member], outage: pick(outages) }
  }

  const edit = (): Edit => {
    const [member, part] = [below(size), pick(['a', 'b'])]
    const write = { kind: 'write', member, part, lifetime: {} } as const
    const key = pick(['register/1', 'map/1'] as const)
    return pick<Edit>([
      { ...write, key: 'counter/1' },
      { ...write, key: 'counter/1', member: size - 1 },
      { kind: 'compact', member: COMPACTOR, key: 'counter/1' },
      { kind: 'compact', member: COMPACTOR, key: 'counter/1' },
      { ...write, key: 'counter/2', member: pick([member, size - 1]) },
      { kind: 'remove', member, key: 'counter/2', part },
      { ...write, key },
      { kind: 'rewrite', member, key, part },
      { kind: 'rewrite', member, key, part },
      { ...write, key: 'custom/1' },
    ])
  }

  const steps: Step[] = []
  for (let round = 0; round < ROUNDS; round++) {
    for (let count = 3 + below(8); count > 0; count--) {
      steps.push(random() < 0.2 ? fault() : edit())
      if (random() < 0.4) steps.push({ kind: 'wait', ms: pick([2, 200, 1500]) })
    }
    steps.push({ kind: 'wait', ms: pick([4000, 24_000, SETTLE_MS + 4000]) })
  }
  return { seed, size, hasDataDir: true, steps }
}
