/** Generates random partition rings, whose owners may be missing from the instance ring. */
import {
  InstanceDesc,
  type OwnerDesc,
  type PartitionDesc,
  PartitionRingDesc,
  PartitionState,
  RingDesc,
} from '@hearsay/ring'
import { OwnerState } from '@hearsay/ring/internal'
import { owner, ownerName, partition } from '@hearsay/ring/src/partitions/partition-ring-desc.ts'
import { partitionTokens } from '@hearsay/ring/src/tokens/tokens.ts'
import type { Chance } from '@hearsay/test-kit/chance.ts'

/** A ring of partitions and one of instances. */
export interface RandomPartitions {
  readonly partitions: PartitionRingDesc
  readonly instances: RingDesc
}

const { Active, Pending, Inactive, Deleted } = PartitionState

/** Generates a partition ring and an instance ring as of `nowS`. */
export function randomPartitions(chance: Chance, nowS: number): RandomPartitions {
  const count = chance.often(0.1) ? 20 + chance.upTo(100) : chance.upTo(12)
  const isCalm = chance.often(0.5)
  const tokensOf = chance.often(0.7) ? partitionTokens : scatteredTokens(chance)
  const ids = Array.from({ length: count }, (_, index) => index).filter(() => chance.often(0.9))
  const partitions = ids.map((id): PartitionDesc => {
    const state = chance.often(isCalm ? 0.9 : 0.4) ? Active : chance.pick([Pending, Inactive, Inactive, Deleted, 0])
    return partition({ id, state, stateTimestamp: nowS - recently(chance), tokens: tokensOf(id) })
  })
  const isShared = chance.often(0.5)
  const owners: [string, OwnerDesc][] = []
  const instances = Array.from({ length: 3 * count }, (_, index): [string, InstanceDesc] => {
    const zone = `zone-${index % 3}`
    const id = chance.often(0.95) ? `${chance.pick(['i', 'a/b'])}-${zone}-${index}` : `${zone}-odd${index}x`
    for (let owned = chance.upTo(isShared ? 2 : 0); owned >= 0; owned--) {
      const ownedPartition = isShared ? chance.upTo(count) : Math.floor(index / 3)
      const state = chance.often(0.05) ? OwnerState.Deleted : OwnerState.Active
      const name = isShared ? ownerName(id, ownedPartition) : id
      owners.push([name, owner({ ownedPartition, state, updatedTimestamp: nowS - chance.upTo(99) })])
    }
    const state = chance.often(isCalm ? 0.98 : 0.7) ? 0 : chance.upTo(3)
    const readOnly = chance.often(0.2)
    return [id, new InstanceDesc({ id, addr: `${id}:1`, zone, state, readOnly, timestamp: nowS, tokens: [index] })]
  })
  return {
    partitions: PartitionRingDesc.empty.with(partitions, owners),
    instances: RingDesc.of(instances.filter(() => chance.often(0.98))),
  }
}

/** Gives each partition a few unique tokens, which are adjacent or at the ends of the token space. */
function scatteredTokens(chance: Chance): (id: number) => Uint32Array {
  const taken = new Set<number>()
  return () => {
    const tokens = Array.from({ length: chance.upTo(8) }, () => (chance.upTo(300) - 100) >>> 0)
    const free = [...new Set(tokens)].filter((token) => !taken.has(token))
    for (const token of free) taken.add(token)
    return Uint32Array.from(free).sort()
  }
}

/** Returns a random age in seconds, near the boundaries of the queried look-back windows. */
export const recently = (chance: Chance): number => chance.pick([10, 20, 30, 40, 50])
