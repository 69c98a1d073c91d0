/**
 * Models of the ring merges of two versions of dskit, for stand-in members. They share no merge code with hearsay: each
 * timestamp orders a group of fields, and a later one replaces the group.
 */
import type { UnixMs, ValueType } from '@hearsay/kv'
import { type PartitionDesc, PartitionRingDesc, partitionRingDesc, RingDesc, ringDesc } from '@hearsay/ring'

/** How far ahead of its clock each version accepts a timestamp, in seconds. The limit came in October 2026. */
export const DSKIT_LIMITS = { older: Number.POSITIVE_INFINITY, newer: 600 } as const

type Seconds = number | bigint

/** Returns the ring types of a version of dskit. The members that use them only read and relay. */
export function dskitTypes(version: keyof typeof DSKIT_LIMITS): readonly ValueType<unknown>[] {
  function replaces(theirs: Seconds, ours: Seconds | undefined, wallNow: UnixMs, winsTie = false): boolean {
    const isAccepted = (second: Seconds): boolean => second <= Math.floor(wallNow / 1000) + DSKIT_LIMITS[version]
    if (!isAccepted(theirs)) return false
    return ours === undefined || !isAccepted(ours) || theirs > ours || (theirs === ours && winsTie)
  }
  function mergeRing(state: RingDesc, incoming: RingDesc, wallNow: UnixMs) {
    const won = [...incoming].filter(([name, { timestamp, isTombstone }]) =>
      replaces(timestamp, state.get(name)?.timestamp, wallNow, isTombstone && !state.get(name)?.isTombstone),
    )
    return won.length === 0 ? { state, change: undefined } : { state: state.with(won), change: RingDesc.of(won) }
  }
  function mergePartitions(state: PartitionRingDesc, incoming: PartitionRingDesc, wallNow: UnixMs) {
    const partitions = [...incoming.partitions].flatMap(([id, theirs]): PartitionDesc[] => {
      const ours = state.partitions.get(id)
      if (!replaces(theirs.stateTimestamp, ours?.stateTimestamp, wallNow)) return []
      return [{ ...(ours ?? theirs), state: theirs.state, stateTimestamp: theirs.stateTimestamp }]
    })
    const owners = [...incoming.owners].filter(([name, { updatedTimestamp }]) =>
      replaces(updatedTimestamp, state.owners.get(name)?.updatedTimestamp, wallNow),
    )
    if (partitions.length + owners.length === 0) return { state, change: undefined }
    return { state: state.with(partitions, owners), change: PartitionRingDesc.empty.with(partitions, owners) }
  }
  const unfiltered = { implausible: undefined, withoutImplausible: undefined }
  return [
    { ...ringDesc, ...unfiltered, merge: mergeRing },
    { ...partitionRingDesc, ...unfiltered, merge: mergePartitions },
  ] as unknown as ValueType<unknown>[]
}
