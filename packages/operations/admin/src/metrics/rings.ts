import type { LifecyclerMetrics, PartitionOwnerMetrics, PartitionRingDesc } from '@hearsay/ring'
import type { AdminRingView } from '../admin-node.ts'
import {
  byLabel,
  counter,
  type Definition,
  gauge,
  histogram,
  histogramSamples,
  type Read,
  type Sample,
} from './definition.ts'
import { isLabelValue, MAX_MEASURED_ZONES, OTHER } from './labels.ts'

/** States that are always shown, even without instances. */
const instanceStates = ['Unhealthy', 'ACTIVE', 'LEAVING', 'PENDING', 'JOINING'] as const

/** Reads samples from every ring and labels them with the ring's name. */
const ofRings =
  (read: (view: AdminRingView) => readonly Sample[]): Read =>
  ({ rings }) =>
    rings.flatMap(({ key, view }) => read(view).map(([labels, value]): Sample => [{ name: key, ...labels }, value]))

/**
 * Returns one sample per instance state, computed from the heartbeat times (Unix seconds) in that state, optionally for
 * one zone.
 */
function byState(view: AdminRingView, read: (heartbeats: readonly number[]) => number, zone?: string): Sample[] {
  const heartbeats = new Map<string, number[]>(instanceStates.map((state) => [state, []]))
  for (const instance of view.instances) {
    if (zone !== undefined && instance.zone !== zone) continue
    // A peer can send any number as a state.
    const known = instanceStates.find((each) => each === instance.state) ?? OTHER
    const state = instance.isHeartbeatHealthy ? known : 'Unhealthy'
    heartbeats.getOrInsert(state, []).push(instance.heartbeatAtMs / 1000)
  }
  return byLabel('state', Object.fromEntries(Array.from(heartbeats, ([state, all]) => [state, read(all)])))
}
const length = (heartbeats: readonly number[]): number => heartbeats.length
const oldest = (heartbeats: readonly number[]): number =>
  heartbeats.length === 0 ? 0 : heartbeats.reduce((first, next) => Math.min(first, next))

/** Reads one sample from each ring that this node has joined. */
const ofParticipation =
  (read: (metrics: LifecyclerMetrics) => number | undefined): Read =>
  ({ node, instanceRings }) =>
    instanceRings.flatMap((name): Sample[] => {
      const metrics = node.ring(name).lifecyclerMetrics()
      const value = metrics && read(metrics)
      return value === undefined ? [] : [[{ name }, value]]
    })

/** Bucket bounds of the shutdown duration histogram in seconds, as in dskit. */
const shutdownBucketsS = [10, 20, 40, 80, 160, 320, 640, 1280]

/**
 * Reads two samples from each partition ring in which this node is an owner: for its own partitions and for unowned
 * ones.
 */
const ofPartitions =
  (read: (metrics: PartitionOwnerMetrics) => readonly [owned: number, others: number]): Read =>
  ({ node, partitionRings }) =>
    partitionRings.flatMap((key): Sample[] => {
      const owners = node.partitionRing?.(key).owners() ?? []
      if (owners.length === 0) return []
      const counts = owners.map(({ metrics }) => read(metrics))
      const sum = (at: 0 | 1): number => counts.reduce((total, count) => total + count[at], 0)
      return [
        [{ name: key, type: 'owned-partition' }, sum(0)],
        [{ name: key, type: 'other-partitions' }, sum(1)],
      ]
    })

/** The wire values of the partition states. */
const partitionStates = { Pending: 1, Active: 2, Inactive: 3 }

export const ringMetrics: readonly Definition[] = [
  gauge('hearsay_rings_omitted', 'Rings that have no series of their own', ({ omittedRings }) => omittedRings),
  gauge(
    'ring_members',
    'Instances of a ring by state; those whose heartbeat is too old are Unhealthy',
    ofRings((view) => byState(view, length)),
  ),
  gauge(
    'ring_oldest_member_timestamp',
    'The oldest heartbeat of a ring by state, in Unix seconds; 0 if there is none',
    ofRings((view) => byState(view, oldest)),
  ),
  gauge(
    'ring_tokens_total',
    'Tokens of a ring',
    ofRings((view) => [[{}, view.tokenCount]]),
  ),
  gauge(
    'ring_zone_members',
    'Instances of a ring by zone and state, where there are zones',
    ofRings((view) =>
      view.zones
        .filter((zone) => zone !== '' && isLabelValue(zone))
        .slice(0, MAX_MEASURED_ZONES)
        .flatMap((zone) => byState(view, length, zone).map(([labels, value]): Sample => [{ zone, ...labels }, value])),
    ),
  ),
  counter(
    'ring_member_heartbeats_total',
    'Heartbeats that this node stored in a ring',
    ofParticipation(({ heartbeats }) => heartbeats),
  ),
  counter(
    'member_consul_heartbeats_total',
    'Ingester heartbeats of this node, including failed ones; dskit uses this name for every store, not only Consul',
    ofParticipation(({ lifecycler, heartbeats, heartbeatFailures }) =>
      lifecycler === 'classic' ? heartbeats + heartbeatFailures : undefined,
    ),
  ),
  gauge(
    'ring_member_tokens_owned',
    'Tokens that this node owns in a ring',
    ofParticipation(({ tokensOwned }) => tokensOwned),
  ),
  gauge(
    'ring_member_tokens_to_own',
    'Tokens that this node should own in a ring',
    ofParticipation(({ tokensToOwn }) => tokensToOwn),
  ),
  gauge(
    'lifecycler_read_only',
    '1 when this node is read-only in a ring',
    ofParticipation(({ isReadOnly }) => Number(isReadOnly)),
  ),
  histogram(
    'shutdown_duration_seconds',
    'Time that this node took to transfer or flush its data when it left a ring',
    ({ node, instanceRings }) =>
      instanceRings.flatMap((name) =>
        node
          .ring(name)
          .shutdown()
          .flatMap(({ op, status, seconds }) => {
            const buckets = shutdownBucketsS.map((bound) => Number(seconds <= bound))
            const counts = { bucketsS: shutdownBucketsS, buckets, count: 1, sumSeconds: seconds }
            return histogramSamples({ name, op, status }, counts)
          }),
      ),
  ),
  counter(
    'partition_ring_lifecycler_reconciles_total',
    'Partition reconciliations, for the partitions of this node and for those without an owner',
    ofPartitions(({ reconciles }) => [reconciles, reconciles]),
  ),
  counter(
    'partition_ring_lifecycler_reconciles_failed_total',
    'Partition reconciliations that failed',
    ofPartitions(({ ownedPartitionFailures, otherPartitionsFailures }) => [
      ownedPartitionFailures,
      otherPartitionsFailures,
    ]),
  ),
  gauge('partition_ring_partitions', 'Partitions of a partition ring by state', ({ node, partitionRings }) =>
    partitionRings.flatMap((key): Sample[] => {
      const ring = node.kv.entry(key)?.state as PartitionRingDesc | undefined
      const states = Array.from(ring?.partitions.values() ?? [], ({ state }) => state)
      return Object.entries(partitionStates).map(([state, number]) => [
        { name: key, state },
        states.filter((each) => each === number).length,
      ])
    }),
  ),
]
