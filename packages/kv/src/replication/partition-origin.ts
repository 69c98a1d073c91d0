/** Attributes the entries of a partition ring, which have no field for hearsay's mark, to their programs. */
import type { Entry } from './entry.ts'

/** The partition rings of Mimir, Loki and Tempo, whose keys are fixed apart from a prefix. */
const SERVER_KEY = /(ingester|live-?store|usage-tracker|dataobj-consumer)-partitions/

export const isPartitionRing = ({ type }: Entry): boolean => type.codecId === 'partitionRingDesc'

/** Whether other programs may take part in a ring. An owner is named after its instance, optionally with an id. */
export const mayHaveServers = ({ key, type, state }: Entry, isServer: (instance: string) => boolean): boolean =>
  SERVER_KEY.test(key) || type.names(state).some((name) => isServer(name.replace(/\/\d+$/, '')))

/** Returns the partitions that have owners, but no foreign ones. */
export function ownPartitions({ type, state }: Entry, isForeign: (owner: string) => boolean): string[] {
  const isPartition = (name: string): boolean => type.originOf!(state, name) === 'creator'
  const ownedBy = (isSelected: (owner: string) => boolean): string[] =>
    type.names(type.without!(state, (name) => isPartition(name) || !isSelected(name))).filter(isPartition)
  const shared = new Set(ownedBy(isForeign))
  return ownedBy((owner) => !isForeign(owner)).filter((id) => !shared.has(id))
}
