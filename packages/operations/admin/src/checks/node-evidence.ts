/** Evaluates rings from a node's member list and store. */
import type { PartitionRingDesc, RingDesc } from '@hearsay/ring'
import { given } from '@hearsay/runtime/internal'
import type { AdminNode, AdminRingView } from '../admin-node.ts'
import { prefixOf } from './components.ts'
import type { RingFacts } from './facts.ts'
import { partitionRingNames } from './partition-checks.ts'
import { type ClusterFacts, evaluateRing } from './ring-health.ts'

/** Returns a function that evaluates the ring with a key. `overrides` take precedence over the node's options. */
export function ringEvaluator(
  node: AdminNode,
  servers: ClusterFacts['servers'],
  overrides: RingFacts['configured'] = {},
): (key: string) => RingFacts {
  const [ringKeys, members] = [node.rings(), node.members()]
  // As in `doctor`, a suspect member is no evidence that its instance merely has slow heartbeats.
  const liveMembers = members.filter(({ status }) => status === 'alive')
  const cluster: ClusterFacts = {
    ringKeys,
    members,
    liveMembers,
    servers,
    partitionRings: partitionRingsOf(node, ringKeys),
  }
  return (key) => {
    const ring = node.ring(key)
    const entry = node.kv.entry(key)
    return evaluateRing(
      {
        key,
        configured: { ...ring.reading, ...given(overrides) },
        gossiped: entry?.codecId === 'ringDesc' ? (entry.state as RingDesc) : undefined,
        view: (reading) => ring.view({ ...reading, followsMembership: true }),
      },
      cluster,
    )
  }
}

/**
 * Returns the instances that may be outdated because the node has lost contact with all dskit members. Excludes those
 * whose heartbeat differs from the gossiped one, as in a view from etcd or Consul.
 */
export function rememberedIn({ kv }: AdminNode, key: string, view: AdminRingView): readonly string[] {
  const names = new Set(kv.remembered(key))
  const gossiped = (id: string): number => Number((kv.get(key) as RingDesc).get(id)?.timestamp) * 1000
  return view.instances.flatMap(({ id, heartbeatAtMs }) => (names.has(id) && gossiped(id) === heartbeatAtMs ? id : []))
}

/**
 * Returns the gossiped partition rings under these rings' prefixes or the default one. The store may be too large to
 * scan.
 */
function partitionRingsOf(node: AdminNode, ringKeys: readonly string[]): ReadonlyMap<string, PartitionRingDesc> {
  const prefixes = new Set([...ringKeys.map(prefixOf), 'collectors/'])
  const keys = [...prefixes].flatMap((prefix) => partitionRingNames.map((name) => prefix + name))
  return new Map(
    keys.flatMap((key) => {
      const entry = node.kv.entry(key)
      return entry?.codecId === 'partitionRingDesc' && !entry.deleted ? [[key, entry.state as PartitionRingDesc]] : []
    }),
  )
}
