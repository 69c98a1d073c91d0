/** Checks of partition rings, through which ingest storage assigns Kafka partitions to the instances of a ring. */
import type { InstanceView, PartitionRingDesc, PartitionState } from '@hearsay/ring'
import type { OwnerState } from '@hearsay/ring/internal'
import { names } from '../text.ts'
import { baseName, isIngesterRing, prefixOf } from './components.ts'
import type { PartitionRingFacts, RingFacts } from './facts.ts'
import { type Finding, limited } from './findings.ts'

const ACTIVE_PARTITION: typeof PartitionState.Active = 2
const DELETED_PARTITION: typeof PartitionState.Deleted = 4
const DELETED_OWNER: typeof OwnerState.Deleted = 2

/** Maps each partition ring to the ring in which its owners register. Both keys are without their prefixes. */
const ownerRings: ReadonlyMap<string, string> = new Map([
  ['ingester-partitions', 'ring'],
  ['ingester-partitions-key', 'ring'],
  ['livestore-partitions', 'live-store'],
  ['usage-tracker-partitions', 'usage-tracker-instances'],
  ['dataobj-consumer-partitions-key', 'dataobj-consumer'],
])

export const partitionRingNames: readonly string[] = [...ownerRings.keys()]

/** Returns the partition ring whose owners are instances of this ring. Both usually have the same prefix. */
export function partitionRingOf(
  key: string,
  partitionRings: ReadonlyMap<string, PartitionRingDesc>,
  ringKeys: readonly string[],
): PartitionRingFacts | undefined {
  if (baseName(key) === 'ring' && !isIngesterRing(key)) return undefined
  for (const [partitionKey, desc] of partitionRings) {
    if (ownerRings.get(baseName(partitionKey)) !== baseName(key)) continue
    if ([...desc.partitions.values()].every(({ state }) => state === DELETED_PARTITION)) continue
    const sibling = prefixOf(partitionKey) + baseName(key)
    if (sibling === key || !ringKeys.includes(sibling)) return { key: partitionKey, desc }
  }
  return undefined
}

/** Whether writes go to partitions, so that the ring's tokens and replication factor have no effect. */
export const usesPartitions = ({
  ingestStorage,
  partitionRing,
}: Pick<RingFacts, 'ingestStorage' | 'partitionRing'>): boolean => ingestStorage ?? partitionRing !== undefined

/** Returns the sorted names of the current owners, by partition ID. */
function ownersByPartition({ owners }: PartitionRingDesc): ReadonlyMap<number, readonly string[]> {
  const current = [...owners.keys()].filter((name) => owners.get(name)!.state !== DELETED_OWNER)
  return Map.groupBy(current.sort(), (name) => owners.get(name)!.ownedPartition)
}

/**
 * Checks the active partitions. Pending partitions have no data yet, and inactive ones may lack owners after a
 * scale-down.
 */
export function checkPartitions({ key: ringKey, view, partitionRing, assumed }: RingFacts): Finding[] {
  if (!partitionRing) return []
  const { key, desc } = partitionRing
  const active = [...desc.partitions.values()].filter(({ state }) => state === ACTIVE_PARTITION)
  if (active.length === 0)
    return [
      {
        code: 'RING_EMPTY',
        severity: 'error',
        ring: key,
        summary: `${key} has no active partition, so writes fail`,
        details: [],
        remedy:
          'Start the owners of the pending partitions, or activate a partition on the page of the partition ring.',
      },
    ]
  const instances = new Map(view.instances.map((instance) => [instance.id, instance]))
  // An instance that owns several partitions appends the partition to its id.
  const instanceOf = (owner: string) => instances.get(owner) ?? instances.get(owner.replace(/\/\d+$/, ''))
  const owners = ownersByPartition(desc)
  const unavailable = active
    .map(({ id }) => ({ id, owners: owners.get(id) ?? [] }))
    .filter((partition) => !partition.owners.some((owner) => isServing(instanceOf(owner))))
    .sort((left, right) => left.id - right.id)
  if (unavailable.length === 0) return []
  const describe = (owner: string): string => {
    const instance = instanceOf(owner)
    if (!instance) return `${owner} is not in ${ringKey}`
    return `${owner} is ${instance.isHeartbeatHealthy ? instance.state : 'unhealthy'}`
  }
  const ids = names(unavailable.map(({ id }) => String(id)))
  return [
    {
      code: 'PARTITION_UNAVAILABLE',
      severity: 'error',
      ring: key,
      summary: `In ${key}, ${unavailable.length === 1 ? `partition ${ids} has` : `partitions ${ids} have`} no healthy owner, so queries of recent data fail`,
      details: [
        ...limited(
          unavailable.map(({ id, owners }) => `partition ${id}: ${names(owners.map(describe), 6) || 'no owner'}`),
        ),
        ...assumed.map((setting) => `assumed: ${setting}`),
      ],
      remedy:
        'Start an owner of each of these partitions, and pause any rollout until then. Deactivate a partition whose owners were removed on purpose.',
    },
  ]
}

const isServing = (instance: InstanceView | undefined): boolean =>
  instance?.state === 'ACTIVE' && instance.isHeartbeatHealthy
