/** What a node's members and store reveal about the settings of other programs' rings. */
import type { InstanceView, PartitionRingDesc } from '@hearsay/ring'
import { isClockIncarnation } from '@hearsay/runtime/internal'
import type { AdminNode } from '../admin-node.ts'
import { prefixOf } from './components.ts'
import { partitionRingNames } from './partition-checks.ts'
import { extendedTimeoutMs } from './slow-heartbeats.ts'

/** The timeout for a ring that was given none. `undefined`: the default fits. */
export function assumedTimeoutMs(node: AdminNode, key: string): number | undefined {
  const alive = node.members().filter(({ status }) => status === 'alive')
  return extendedTimeoutMs({ key, view: node.ring(key).view() }, alive)
}

/** The item of `versions` with which hearsay identifies its entries in rings that other programs may share. */
const ORIGIN_COMPONENT = 0x6865_6173n

/** Whether hearsay runs every instance. Entries of older releases are known only by the address of their member. */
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

/** The gossiped partition rings beside these rings, or under the default prefix. The store may be too large to search. */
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
