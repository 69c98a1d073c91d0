/** Partition rings in the form of the API, which the pages and the commands also show. */
import type { PartitionRingView } from '@hearsay/ring'
import type { AdminNode } from '../admin-node.ts'

/** A partition of a partition ring. */
export interface PartitionJson {
  readonly id: number
  /** `Pending`, `Active` or `Inactive`; `Missing` if it has owners but does not exist; or an unknown state's number. */
  readonly state: string
  /** When the state last changed, in Unix seconds; 0 when unknown. */
  readonly stateTimestamp: number
  /** Whether the state is locked against changes. */
  readonly locked: boolean
  readonly owners: readonly string[]
  /** Whether the ring stores the tokens (0), or each reader derives them (1). */
  readonly tokenScheme: number
  /** Number of tokens, stored or derived. */
  readonly tokens: number
  /** The share of the keys that are written to it, from 0 to 1. Only an Active partition receives any. */
  readonly ownership: number
}

/** An entry in the list of partition rings. */
export interface PartitionRingSummaryJson {
  readonly key: string
  readonly partitions: number
  /** How many partitions are in each state. */
  readonly states: Readonly<Record<string, number>>
  readonly owners: number
}

/** A partition ring with its partitions. */
export interface PartitionRingJson extends Omit<PartitionRingSummaryJson, 'partitions'> {
  /** The partitions, sorted by ID. */
  readonly partitions: readonly PartitionJson[]
}

/** Returns the sorted keys of the partition rings, in whichever store holds the node's rings. */
export const partitionRingKeys = (node: AdminNode): readonly string[] => node.partitionRingKeys?.().toSorted() ?? []

/** Returns a snapshot of the partition ring with a key, or `undefined` if the key does not hold one. */
export const partitionViewOf = (node: AdminNode, key: string): PartitionRingView | undefined =>
  node.partitionRingKeys?.().includes(key) ? node.partitionRing?.(key).view() : undefined

/** Views are immutable, and the overview asks for each of them every second. */
const converted = new WeakMap<PartitionRingView, readonly PartitionJson[]>()

function partitionsJson(view: PartitionRingView): readonly PartitionJson[] {
  const shares = view.ownership()
  const ids = [...view.partitions.map(({ id }) => id), ...view.missingIds()].sort((a, b) => a - b)
  return ids.map((id) => {
    const partition = view.partition(id)
    return {
      id,
      state: partition?.state ?? 'Missing',
      stateTimestamp: (partition?.stateChangedAtMs ?? 0) / 1000,
      locked: partition?.isStateLocked ?? false,
      owners: view.ownersOf(id),
      tokenScheme: partition?.tokenScheme ?? 0,
      tokens: partition?.tokens.length ?? 0,
      ownership: shares.get(id) ?? 0,
    }
  })
}

/** Converts a snapshot of a partition ring to its API form. */
export function partitionRingJson(key: string, view: PartitionRingView): PartitionRingJson {
  const partitions = converted.getOrInsertComputed(view, partitionsJson)
  const states: Record<string, number> = {}
  for (const { state } of partitions) states[state] = (states[state] ?? 0) + 1
  return { key, states, owners: partitions.reduce((count, { owners }) => count + owners.length, 0), partitions }
}

/** Returns the entry of a partition ring in the list of rings. */
export function partitionRingSummary(node: AdminNode, key: string): PartitionRingSummaryJson {
  const ring = partitionRingJson(key, node.partitionRing!(key).view())
  return { ...ring, partitions: ring.partitions.length }
}
