/** Computes the data for the diagrams of partition rings on the live page. */
import type { PartitionRingView } from '@hearsay/ring'
import type { AdminNode } from '../admin-node.ts'
import { type PartitionJson, partitionRingJson, partitionRingKeys } from '../api/partition-rings.ts'
import { arcs, MAX_SHOWN_RINGS, type RingPictureJson } from './ring-picture.ts'

/** Data for the diagram of one partition ring. */
export interface PartitionPictureJson {
  readonly key: string
  /** The partitions, sorted by ID. */
  readonly partitions: readonly PartitionJson[]
  /** As in {@link RingPictureJson}, with indexes into `partitions`. Empty if no partition receives keys. */
  readonly arcs: RingPictureJson['arcs']
}

/** A partition ring has no heartbeats, so its picture stays the same until its view is replaced. */
const pictures = new WeakMap<PartitionRingView, PartitionPictureJson>()

/** Returns the diagrams, sorted by key. If there are too many rings, those in `faultyKeys` take priority. */
export function partitionPictures(
  node: AdminNode,
  faultyKeys: readonly (string | undefined)[],
): readonly PartitionPictureJson[] {
  const rank = (key: string): number => (faultyKeys.includes(key) ? 0 : 1)
  return partitionRingKeys(node)
    .toSorted((a, b) => rank(a) - rank(b))
    .slice(0, MAX_SHOWN_RINGS)
    .sort()
    .map((key) => pictures.getOrInsertComputed(node.partitionRing!(key).view(), (view) => pictureOf(key, view)))
}

function pictureOf(key: string, view: PartitionRingView): PartitionPictureJson {
  const { partitions } = partitionRingJson(key, view)
  const indexes = new Map(partitions.map(({ id }, index) => [id, index]))
  const receives = partitions.some(({ ownership }) => ownership > 0)
  return { key, partitions, arcs: receives ? arcs((token) => indexes.get(view.activePartition({ token }))) : [] }
}
