/** Benchmarks the partition ring: key lookups, grouping a batch by partition, token ranges, and partition owners. */

import { InstanceDesc } from '@hearsay/ring/src/instances/instance-desc.ts'
import { ringDesc } from '@hearsay/ring/src/instances/merge-and-tombstones.ts'
import { RingDesc } from '@hearsay/ring/src/instances/ring-desc.ts'
import { operations } from '@hearsay/ring/src/lookup/operations.ts'
import { RingView } from '@hearsay/ring/src/lookup/ring-view.ts'
import { partitionRingDesc } from '@hearsay/ring/src/partitions/merge-and-tombstones.ts'
import {
  owner,
  PartitionRingDesc,
  PartitionState,
  partition,
} from '@hearsay/ring/src/partitions/partition-ring-desc.ts'
import {
  activePartitionBatchRing,
  type PartitionKeys,
  PartitionRingView,
  partitionReplicationSets,
} from '@hearsay/ring/src/partitions/partition-ring-view.ts'
import { partitionTokens } from '@hearsay/ring/src/tokens/tokens.ts'
import { randomBytes } from '../inputs.ts'
import type { Item } from '../item.ts'
import { lazily } from '../membership/member.ts'
import { bigEndian, oneAfterTheOther } from '../parts.ts'

const NOW_S = 1_700_000_000
/** Number of keys per batch, as in a Mimir write request. */
const BATCH = 1000
/** Number of batches that are used in rotation, so that lookups do not benefit from CPU caches. */
const BATCHES = 64

interface Scene {
  readonly partitions: PartitionRingDesc
  readonly instances: RingDesc
  readonly view: PartitionRingView
  readonly ring: RingView
  readonly batches: readonly Uint32Array[]
}

/** Builds a ring of active and inactive partitions, each with three owners in three zones. */
function sceneOf(active: number, inactive: number): Scene {
  const ids = Array.from({ length: active + inactive }, (_, id) => id)
  const state = (id: number): number =>
    id % 11 === 10 && inactive > 0 ? PartitionState.Inactive : PartitionState.Active
  const owners = ids.flatMap((ownedPartition) =>
    [0, 1, 2].map((zone) => [`ingester-zone-${zone}-${ownedPartition}`, ownedPartition, zone] as const),
  )
  const partitions = PartitionRingDesc.empty.with(
    ids.map((id) => partition({ id, state: state(id), stateTimestamp: NOW_S, tokens: partitionTokens(id) })),
    owners.map(([name, ownedPartition]) => [name, owner({ ownedPartition, state: 1, updatedTimestamp: NOW_S })]),
  )
  const instances = RingDesc.of(
    owners.map(([id, , zone]) => [
      id,
      new InstanceDesc({ id, addr: `${id}:9095`, zone: `zone-${zone}`, timestamp: NOW_S }),
    ]),
  )
  const keys = new Uint32Array(randomBytes(4 * BATCH * BATCHES).buffer)
  return {
    partitions,
    instances,
    view: new PartitionRingView(partitions),
    ring: new RingView(instances, (NOW_S * 1000) as never),
    batches: Array.from({ length: BATCHES }, (_, batch) => keys.slice(batch * BATCH, (batch + 1) * BATCH)),
  }
}

interface Work {
  readonly operation: string
  readonly name: string
  readonly size: readonly [active: number, inactive: number]
  /** Runs the operation on one batch of keys. */
  readonly run: (scene: Scene, keys: Uint32Array) => ArrayLike<number | PartitionKeys>
  readonly isLarge?: boolean
}

function itemFor({ operation, name, size, run, isLarge = false }: Work): Item {
  const scene = lazily(() => sceneOf(...size))
  const subject = `partitions-${size.join('-')}`
  let turn = 0
  return {
    group: 'partitions',
    name,
    target: operation === 'partition-ranges' ? undefined : 1,
    library: 'dskit',
    operation,
    subject,
    inputs: () => {
      const { partitions, instances, batches } = scene()
      const keys = batches.map((batch) => bigEndian(batch))
      const parts = [
        partitionRingDesc.encode(partitions),
        ringDesc.encode(instances),
        new Uint8Array(Buffer.concat(keys)),
      ]
      return { [subject]: oneAfterTheOther(parts) }
    },
    agrees: (golden) => Buffer.compare(golden, numbersOf(run(scene(), scene().batches[0]!))) === 0,
    work: () => run(scene(), scene().batches[turn++ % BATCHES]!).length,
    isLarge,
  }
}

/** Encodes a result in the format that the Go side returns. */
function numbersOf(result: ArrayLike<number | PartitionKeys>): Uint8Array {
  const numbers = Array.from(result, (each) => (typeof each === 'number' ? each : [each.partition, ...each.indexes]))
  return bigEndian(numbers.flat())
}

const found = new Uint32Array(BATCH)

/** The items for all partition ring queries. */
export const partitionItems = (): Item[] =>
  [
    {
      operation: 'partition-keys',
      name: '1,000 keys, the partition of each of 100, 10 more inactive',
      size: [100, 10] as const,
      run: ({ view }: Scene, keys: Uint32Array) => {
        for (let index = 0; index < BATCH; index++) found[index] = view.activePartition({ token: keys[index]! })
        return found
      },
    },
    {
      operation: 'partition-get',
      name: '1,000 keys, the replication set of each',
      size: [100, 10] as const,
      run: ({ view }: Scene, keys: Uint32Array) => {
        const ring = activePartitionBatchRing(view)
        let instances = 0
        for (let index = 0; index < BATCH; index++)
          instances += ring.get({ token: keys[index]! }, operations['write-no-extend']).instances.length
        return [instances]
      },
    },
    ...[10, 100].map((count) => ({
      operation: 'partition-groups',
      name: `a batch of 1,000 keys for ${count} partitions`,
      size: [count, 0] as const,
      run: ({ view }: Scene, keys: Uint32Array) => view.groupByActivePartition(keys),
    })),
    ...[9, 729].map((count) => ({
      operation: 'partition-ranges',
      name: `token ranges of one of ${count} partitions`,
      size: [count, 0] as const,
      run: ({ view }: Scene) => view.tokenRanges(0),
      isLarge: count > 100,
    })),
    {
      operation: 'partition-replicas',
      name: 'who serves each of 100 partitions, in 3 zones',
      size: [100, 0] as const,
      run: ({ view, ring }: Scene) => {
        const sets = partitionReplicationSets(view, ring, operations.read)
        return [sets.reduce((sum, { instances }) => sum + instances.length, 0)]
      },
    },
  ].map(itemFor)
