/** Recognizes an application's own owners in a partition ring, which has no field for hearsay's mark. */
import { ringDesc } from '../instances/merge-and-tombstones.ts'
import type { RingStore } from '../ring-options.ts'
import { partitionRingDesc } from './merge-and-tombstones.ts'

const instanceOf = (owner: string): string => owner.replace(/\/\d+$/, '')

/** Removes the zone and the ordinal that distinguish the replicas of a StatefulSet. */
const workloadOf = (owner: string): string => instanceOf(owner).replace(/(-zone-[a-z]-)?\d+$/, '#')

/** Returns the other replicas of an owner's workload, or none if that includes ingesters of Mimir, Loki or Tempo. */
export function siblingOwners(store: RingStore, key: string, owner: string): string[] {
  const owners = [...(store.get(key, partitionRingDesc)?.owners.keys() ?? [])]
  const siblings = owners.filter((name) => name !== owner && workloadOf(name) === workloadOf(owner))
  const ingesterRings = (store.ringKeys?.() ?? []).filter((each) => /(^|\/)ring$/.test(each))
  const isIngester = (name: string): boolean =>
    ingesterRings.some((each) => store.get(each, ringDesc)?.get(instanceOf(name)) !== undefined)
  return siblings.some(isIngester) ? [] : siblings
}
