/** Infers the settings of other programs' rings from a node's member list and store. */
import type { InstanceView, PartitionRingDesc } from '@hearsay/ring'
import { isClockIncarnation } from '@hearsay/runtime/internal'
import type { AdminNode } from '../admin-node.ts'
import { prefixOf } from './components.ts'
import { partitionRingNames } from './partition-checks.ts'
import { extendedTimeoutMs } from './slow-heartbeats.ts'

/**
 * Returns the heartbeat timeout to assume for a ring without a configured one, or `undefined` if the default suffices.
 */
export function assumedTimeoutMs(node: AdminNode, key: string): number | undefined {
  const alive = node.members().filter(({ status }) => status === 'alive')
  return extendedTimeoutMs({ key, view: node.ring(key).view() }, alive)
}

/** The key in `versions` that marks hearsay's entries in rings that other programs may share. */
const ORIGIN_COMPONENT = 0x6865_6173n

/**
 * Whether hearsay runs every instance. Unmarked entries from older releases are recognized by their member's address.
 */
export function areAllOfHearsay(node: AdminNode, instances: readonly InstanceView[]): boolean {
  const unmarked = instances.filter(
    ({ memberMark, versions }) => memberMark === undefined && !versions.has(ORIGIN_COMPONENT),
  )
  if (unmarked.length === 0) return true
  const addresses = new Set(
    node.members().flatMap(({ address, incarnation }) => (isClockIncarnation(incarnation) ? [address] : [])),
  )
  return unmarked.every(({ address }) => addresses.has(address))
}

/**
 * Returns the gossiped partition rings under these rings' prefixes or the default one. The store may be too large to
 * scan.
 */
export function partitionRingsOf(node: AdminNode, ringKeys: readonly string[]): ReadonlyMap<string, PartitionRingDesc> {
  const prefixes = new Set([...ringKeys.map(prefixOf), 'collectors/'])
  const keys = [...prefixes].flatMap((prefix) => partitionRingNames.map((name) => prefix + name))
  return new Map(
    keys.flatMap((key) => {
      const entry = node.kv.entry(key)
      return entry?.codecId === 'partitionRingDesc' && !entry.deleted ? [[key, entry.state as PartitionRingDesc]] : []
    }),
  )
}
