/**
 * Evaluates a ring as its servers would. The commands, the API, the pages and the metrics all take the health of
 * instances from {@link evaluateRing}, which is the only place that assumes settings.
 */
import type { InstanceView, PartitionRingDesc, Reading, ReplicationStrategy, RingDesc } from '@hearsay/ring'
import { given, runsHearsay } from '@hearsay/runtime/internal'
import { baseName, isAuxiliaryRing, isIngesterRing, isQuorumRing, productOf } from './components.ts'
import type { MemberFacts, RingFacts, RingRole, ServerFacts } from './facts.ts'
import { hasHandover } from './handover-marks.ts'
import { isMarked } from './member-marks.ts'
import { partitionRingOf, usesPartitions } from './partition-checks.ts'
import { DEFAULT_REPLICAS, DEFAULT_TIMEOUT_MS, publishedSettings } from './published-settings.ts'
import { extendedTimeoutMs } from './slow-heartbeats.ts'

export { DEFAULT_TIMEOUT_MS }

/** The default heartbeat timeout of Tempo's ingesters and distributors. */
const TEMPO_TIMEOUT_MS = 300_000
/** How long a LEAVING instance may go without a heartbeat before it is reported as a fault. */
export const RESTART_GRACE_MS = 300_000
/** The key in `versions` that is 1 in an entry that is kept on purpose. */
const KEPT_COMPONENT = 0x6865_6175n

const oneHealthyReplica: ReplicationStrategy = { supportsExpansion: true, needed: () => 1 }

/** The evidence that all rings of a cluster share. */
export interface ClusterFacts {
  readonly ringKeys: readonly string[]
  readonly partitionRings: ReadonlyMap<string, PartitionRingDesc>
  /** All known members, including dead ones. */
  readonly members: readonly MemberFacts[]
  readonly liveMembers: readonly MemberFacts[]
  /** Settings from the servers' configuration, or `undefined` if it is not available. */
  readonly servers: ServerFacts | undefined
  /** The product that the user or the configuration names. Default: inferred from the ring keys. */
  readonly product?: string | undefined
}

/** A ring before evaluation. */
export interface RingInput extends Pick<RingFacts, 'key' | 'configured'> {
  /** The ring with its tombstones, or `undefined` if it is not stored in memberlist. */
  readonly gossiped: RingDesc | undefined
  /** Returns a snapshot as of `reading.wallNow`, or as of now without it. */
  view(reading: Reading): RingFacts['view']
}

/**
 * Completes a ring's settings with those of its instances, or else with assumed ones, and evaluates all heartbeats
 * against one clock reading.
 */
export function evaluateRing(ring: RingInput, cluster: ClusterFacts): RingFacts {
  const { key, gossiped } = ring
  const hasTempoDefaults = (isIngesterRing(key) || baseName(key) === 'distributor') && isTempo(cluster)
  const firstTimeoutMs =
    ring.configured.heartbeatTimeoutMs ?? (hasTempoDefaults ? TEMPO_TIMEOUT_MS : DEFAULT_TIMEOUT_MS)
  const first = ring.view({ heartbeatTimeoutMs: firstTimeoutMs })
  const configured: RingFacts['configured'] = { ...publishedSettings(first), ...given(ring.configured) }
  const baseTimeoutMs = configured.heartbeatTimeoutMs ?? firstTimeoutMs
  const strict =
    baseTimeoutMs === firstTimeoutMs ? first : ring.view({ heartbeatTimeoutMs: baseTimeoutMs, wallNow: first.wallNow })
  const role = roleOf({ ...ring, configured }, strict, cluster)
  const hasOwnInstance = strict.instances.some(isMarked)
  // A hearsay member gives no evidence about a server, even if they share a host or a name.
  const witnesses = cluster.liveMembers.filter(
    (member) => !runsHearsay(member.incarnation) || (gossiped && hasOwnInstance),
  )
  const extendedMs = extendedTimeoutMs({ key, role, configured, view: strict, baseTimeoutMs }, witnesses, {
    requiresMember: gossiped !== undefined,
    periodMs: cluster.servers?.heartbeatPeriodsMs?.get(key),
  })
  // Tempo's Helm chart raises its default of one replica to three, which the ring keys do not reveal.
  const hasOneReplica = hasTempoDefaults && (cluster.product === 'tempo' || strict.instances.length < DEFAULT_REPLICAS)
  const reading: RingFacts['reading'] = {
    wallNow: strict.wallNow,
    heartbeatTimeoutMs: extendedMs ?? baseTimeoutMs,
    replicationFactor: configured.replicationFactor ?? (hasOneReplica ? 1 : DEFAULT_REPLICAS),
    // Zone awareness is off by default. Without the servers' configuration, several zones suggest that it is on.
    zoneAwareness: configured.zoneAwareness ?? (cluster.servers === undefined && strict.zones.length > 1),
    ...(role === 'auxiliary' && { strategy: oneHealthyReplica }),
  }
  const removedFromZones: string[] = []
  gossiped?.forEach((_, { zone, timestamp, isTombstone }) => {
    if (isTombstone && strict.wallNow - Number(timestamp) * 1000 < RESTART_GRACE_MS) removedFromZones.push(zone)
  })
  const facts: Omit<RingFacts, 'assumed'> = {
    key,
    role,
    configured,
    reading,
    baseTimeoutMs,
    view: ring.view(reading),
    ...(configured.zoneAwareness === undefined &&
      strict.zones.length > 1 && {
        otherZoneView: () => ring.view({ ...reading, zoneAwareness: !reading.zoneAwareness }),
      }),
    removedFromZones,
    partitionRing: partitionRingOf(key, cluster.partitionRings, cluster.ringKeys),
    ingestStorage: isIngesterRing(key) ? cluster.servers?.ingestStorage : undefined,
  }
  return { ...facts, assumed: assumedOptions(facts) }
}

/** Returns the API field that reports a timeout which was extended for slow heartbeats. */
export const assumedTimeoutJson = ({ reading, baseTimeoutMs }: RingFacts): { assumedHeartbeatTimeoutMs?: number } =>
  reading.heartbeatTimeoutMs > baseTimeoutMs ? { assumedHeartbeatTimeoutMs: reading.heartbeatTimeoutMs } : {}

function isTempo({ product, ringKeys }: ClusterFacts): boolean {
  if (product !== undefined) return product === 'tempo'
  const products = new Set(ringKeys.flatMap((key) => productOf(key) ?? []))
  return products.size === 1 && products.has('Tempo')
}

function roleOf({ key, configured }: RingInput, view: RingFacts['view'], cluster: ClusterFacts): RingRole {
  if (isQuorumRing(key) || hasHandover(view)) return 'quorum'
  // `ring.owner` and `ring.request` skip unhealthy instances. Applications that need a quorum set a replication factor.
  if (areAllOfHearsay(view, cluster.members)) return (configured.replicationFactor ?? 1) > 1 ? 'quorum' : 'owner'
  return isAuxiliaryRing(key, cluster.ringKeys) ? 'auxiliary' : 'quorum'
}

/** Whether an instance is forgotten only on request. */
export const isKept = ({ versions }: InstanceView): boolean => versions.get(KEPT_COMPONENT) === 1n

/** Whether hearsay runs every instance. Unmarked entries (profile `mimir`) are recognized by their member's address. */
const areAllOfHearsay = ({ instances }: RingFacts['view'], members: readonly MemberFacts[]): boolean =>
  instances.every(
    (instance) =>
      isMarked(instance) ||
      members.some((member) => member.address === instance.address && runsHearsay(member.incarnation)),
  )

/** Whether reads and writes need a majority of each key's replicas. */
export const needsQuorum = (ring: Omit<RingFacts, 'assumed'>): boolean =>
  ring.role === 'quorum' && !usesPartitions(ring)

/** Returns the assumed settings that the checks depend on, each as the `doctor` option that sets it. */
function assumedOptions(ring: Omit<RingFacts, 'assumed'>): readonly string[] {
  const { configured, reading, view } = ring
  const hasZones = view.zones.some((zone) => zone !== '')
  const replication = [
    configured.replicationFactor === undefined && `--replication-factor=${reading.replicationFactor}`,
    configured.zoneAwareness === undefined && hasZones && `--zone-aware=${reading.zoneAwareness}`,
  ]
  return [
    configured.heartbeatTimeoutMs === undefined && `--heartbeat-timeout=${reading.heartbeatTimeoutMs / 1000}s`,
    ...(needsQuorum(ring) ? replication : []),
  ].filter((setting) => setting !== false)
}
