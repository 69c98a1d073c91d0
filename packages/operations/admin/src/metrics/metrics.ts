/** `GET /metrics`: the counters of a node as Prometheus metrics, under dskit's names and a few of our own. */
import type { KeyTombstones } from '@hearsay/kv'
import type { ComposedMember } from '@hearsay/runtime'
import type { AdminNode, TransportCounters } from '../admin-node.ts'
import type { ServerFacts } from '../checks/facts.ts'
import { hasHandover } from '../checks/handover-marks.ts'
import { ringEvaluator } from '../checks/node-evidence.ts'
import { adminNodeOf, isStarting } from '../composed-member.ts'
import { connectionMetrics } from './connections.ts'
import {
  byLabel,
  counter,
  type Definition,
  eachOf,
  gauge,
  histogram,
  histogramSamples,
  type Sample,
  type Snapshot,
} from './definition.ts'
import { type MeasuredRings, measuredRings, OTHER } from './labels.ts'
import { mapMetrics } from './maps.ts'
import { moveMetrics } from './moves.ts'
import { definitionsOf, type MetricsProgram } from './programs.ts'
import { registryMetric } from './registry-metric.ts'
import { requestMetrics } from './requests.ts'
import { ringMetrics } from './rings.ts'

/** A `Registry` from any installed copy of prom-client or `@prometheus-io/client`. */
export interface MetricRegistry {
  registerMetric(metric: never): void
}

/**
 * Adds a node's metrics to an application's own registry, under the same names as `GET /metrics`. The values are read
 * at each scrape. Register only one node per registry, because a registry rejects duplicate names.
 * With `metricsOf`, the metrics are also exported under that program's names. For a composed member, pass its
 * `Memberlist`.
 */
export function registerMetrics(
  registry: MetricRegistry,
  member: AdminNode | ComposedMember,
  { metricsOf }: { readonly metricsOf?: MetricsProgram | undefined } = {},
): void {
  const node = (): AdminNode => adminNodeOf(member, 'registerMetrics')
  // Throws now if a part is missing.
  node()
  registerAll(registry, () => (isStarting(member) ? undefined : node()), metricsOf)
}

/** Registers the metrics of a node that may not have started yet. They have no samples until it has. */
export function registerAll(
  registry: MetricRegistry,
  node: () => AdminNode | undefined,
  metricsOf?: MetricsProgram,
  servers?: ServerFacts,
): void {
  let snapshot: Snapshot | undefined
  let measured: MeasuredRings | undefined
  const take = (): Snapshot | undefined => {
    const now = node()
    if (!now) return undefined
    measured = measuredRings(now, measured)
    const rings = measured.instanceRings.map(ringEvaluator(now, servers))
    const moves = rings.flatMap(({ key, view }) => {
      const metrics = hasHandover(view) && now.ring(key).moveMetrics()
      return metrics ? [[key, metrics] as const] : []
    })
    return { ...now.metrics(), ...measured, node: now, rings, moves }
  }
  const values = ({ name, read }: Definition) => {
    if (!snapshot) {
      snapshot = take()
      // Cache the snapshot until the next microtask, so that all metrics of one scrape share it.
      queueMicrotask(() => {
        snapshot = undefined
      })
    }
    const found = (snapshot && read(snapshot)) ?? []
    if (typeof found === 'number') return [{ labels: {}, value: found }]
    return Array.from(found, ([labels, value, series]) => ({
      labels,
      value,
      ...(series === undefined ? {} : { metricName: name + series }),
    }))
  }
  const all = metricsOf === undefined ? definitions : [...definitions, ...definitionsOf(metricsOf, definitions)]
  for (const definition of all) registry.registerMetric(registryMetric(definition, () => values(definition)) as never)
}

const client = 'memberlist_client_'

/**
 * Initial zeros for the events that alerts watch. Prometheus sees no increase in a series that first appears with the
 * value 1.
 */
const noEvents = { join: 0, leave: 0, fail: 0 }

const membershipMetrics: readonly Definition[] = [
  gauge(
    `${client}cluster_members_count`,
    'Members that are alive or suspect, including this one',
    ({ membership }) => membership.members,
  ),
  gauge(
    `${client}cluster_node_health_score`,
    'Local health score; 0 is healthy',
    ({ membership }) => membership.healthScore,
  ),
  counter(
    `${client}zone_aware_routing_select_nodes_total`,
    'Node selections made by zone-aware routing',
    ({ zoneRouting }) => zoneRouting?.choices,
  ),
  counter(
    `${client}zone_aware_routing_select_nodes_skipped_total`,
    'Node selections that skipped zone-aware routing because a zone had no live bridge',
    ({ zoneRouting }) => zoneRouting?.skipped,
  ),
  gauge('hearsay_members', 'Members by state, including dead and left members until they are reaped', ({ node }) => {
    const counts = { alive: 0, suspect: 0, dead: 0, left: 0 }
    for (const { status } of node.members()) counts[status]++
    return byLabel('state', counts)
  }),
  counter('hearsay_messages_received_total', 'Messages received, by type', ({ membership }) =>
    byLabel('type', membership.messagesIn),
  ),
  counter('hearsay_messages_sent_total', 'Messages sent, by type', ({ membership }) =>
    byLabel('type', membership.messagesOut),
  ),
  counter('hearsay_drops_total', 'Rejected network input, by reason', ({ membership }) =>
    byLabel('reason', membership.drops),
  ),
  counter(
    'hearsay_drops_by_peer_total',
    'Rejected network input, by peer host and reason; only the most recent hosts are kept',
    ({ membership }) =>
      Object.entries(membership.dropsByPeer).flatMap(([peer, drops]) =>
        Object.entries(drops).map(([reason, count]): Sample => [{ peer, reason }, count]),
      ),
  ),
  gauge(
    'hearsay_encryption_keys',
    'Installed encryption keys; 0 when encryption is disabled',
    ({ node }) => node.keyring.size,
  ),
  counter('hearsay_ignored_messages_total', 'Valid messages that were ignored, by cause', ({ membership }) =>
    byLabel('cause', membership.ignoredMessages),
  ),
  counter('hearsay_membership_events_total', 'Membership events by type', ({ membership }) =>
    byLabel('type', { ...noEvents, ...membership.events }),
  ),
  counter(
    'hearsay_push_pulls_total',
    'Push/pull exchanges: initiated, served and failed',
    ({ membership: { pushPullsInitiated: initiated, pushPullsServed: served, pushPullsFailed: failed } }) =>
      byLabel('outcome', { initiated, served, failed }),
  ),
  counter(
    'hearsay_refutations_total',
    'Claims about this member that it refuted',
    ({ membership }) => membership.refutations,
  ),
  gauge(
    'hearsay_relays',
    'Indirect probes in flight on behalf of other members',
    ({ membership }) => membership.relays,
  ),
  counter(
    'hearsay_rejoins_total',
    'Attempts to rejoin lost members, and how many got a response',
    ({ membership: { rejoins } }) => byLabel('outcome', { attempted: rejoins.attempts, answered: rejoins.successes }),
  ),
  counter('dns_lookups_total', 'DNS lookups of seeds such as dns+name:port', ({ nameLookups }) => nameLookups?.lookups),
  counter(
    'dns_failures_total',
    'DNS lookups of seeds that got no response; NXDOMAIN counts as a response',
    ({ nameLookups }) => nameLookups?.failures,
  ),
  gauge('dns_provider_results', 'Addresses or services returned by the latest lookup of a seed', ({ nameLookups }) =>
    eachOf('addr', nameLookups?.results ?? [], (count) => count),
  ),
  counter(
    'hearsay_seed_lookups_total',
    'Seed lookups while this member was alone: all lookups, and those that returned no address',
    ({ membership }) => byLabel('outcome', { tried: membership.seedLookups, failed: membership.seedLookupFailures }),
  ),
  gauge('hearsay_broadcasts_waiting', 'Messages queued for gossip, by class', ({ membership }) =>
    eachOf('class', Object.entries(membership.queued), ({ items }) => items),
  ),
  gauge('hearsay_broadcasts_waiting_bytes', 'Size of the messages queued for gossip, by class', ({ membership }) =>
    eachOf('class', Object.entries(membership.queued), ({ bytes }) => bytes),
  ),
  counter(
    'hearsay_process_lag_seconds_total',
    'Total duration of process pauses long enough to affect failure detection',
    ({ membership }) => membership.lag.totalMs / 1000,
  ),
  gauge(
    'hearsay_process_lag_max_seconds',
    'Longest process pause since startup',
    ({ membership }) => membership.lag.maxMs / 1000,
  ),
  counter(
    'hearsay_hooks_total',
    'Application hooks and listeners: failures, rejected merges, and merge decisions that timed out',
    ({ membership }) =>
      byLabel('outcome', {
        failed: membership.delegateErrors,
        'merge-refused': membership.mergeVetoes,
        'merge-timed-out': membership.mergeTimeouts,
      }),
  ),
  counter(
    'hearsay_events_lost_total',
    'Events dropped because an event stream consumer was too slow',
    ({ membership }) => membership.eventsLost,
  ),
  counter(
    'hearsay_notifications_hurried_total',
    'Notifications delivered early because too many were queued',
    ({ membership }) => membership.noticesHurried,
  ),
  counter(
    'hearsay_incarnation_save_errors_total',
    'Failures to save the incarnation',
    ({ membership }) => membership.incarnationSaveErrors,
  ),
]

const tracker = 'memberlist_propagation_tracker_'

const delayMetrics: readonly Definition[] = [
  histogram(
    `${tracker}delay_seconds`,
    'Propagation delay of beacons from other members',
    ({ propagationDelay }) => propagationDelay && histogramSamples({}, propagationDelay),
  ),
  counter(
    `${tracker}beacons_published_total`,
    'Beacons published by this member',
    ({ propagationDelay }) => propagationDelay?.beaconsPublished,
  ),
  counter(
    `${tracker}beacons_received_total`,
    'Beacons received from other members',
    ({ propagationDelay }) => propagationDelay?.beaconsReceived,
  ),
]

/** The key under which dskit's delay tracker publishes its beacons. */
const DELAY_TRACKER_KEY = 'memberlist-propagation-delay-tracker'

const sum = (counts: Iterable<number>): number => Array.from(counts).reduce((total, count) => total + count, 0)

/**
 * Returns the tombstone counts of dskit's own values by key, and those of all other keys together. An application's
 * keys can contain its users' data, and their number has no bound.
 */
function tombstonesByKey({ kv, instanceRings, partitionRings }: Snapshot): [string, KeyTombstones][] {
  const named = [...instanceRings, ...partitionRings, DELAY_TRACKER_KEY].flatMap((key): [string, KeyTombstones][] => {
    const counts = kv.valueTombstones.get(key)
    return counts ? [[key, counts]] : []
  })
  const remaining = sum(Array.from(kv.valueTombstones.values(), ({ remainingCount }) => remainingCount))
  const others = {
    remainingCount: remaining - sum(named.map(([, { remainingCount }]) => remainingCount)),
    removedTotal: kv.tombstonesRemoved - sum(named.map(([, { removedTotal }]) => removedTotal)),
  }
  return [...new Map(named), [OTHER, others]]
}

const storeMetrics: readonly Definition[] = [
  counter(`${client}received_broadcasts_total`, 'User messages received', ({ kv }) => kv.receivedBroadcasts),
  counter(
    `${client}received_broadcasts_bytes_total`,
    'Size of the user messages received',
    ({ kv }) => kv.receivedBroadcastsBytes,
  ),
  counter(
    `${client}received_broadcasts_invalid_total`,
    'User messages that are not a key-value pair, have no key, or have an unknown codec',
    ({ kv }) => kv.receivedBroadcastsInvalid,
  ),
  counter(
    `${client}received_broadcasts_dropped_total`,
    'User messages dropped because the queue for their key was full',
    ({ kv }) => kv.receivedBroadcastsDropped,
  ),
  counter(`${client}state_pushes_total`, 'Full states received from peers', ({ kv }) => kv.statePushes),
  counter(`${client}state_pushes_bytes_total`, 'Size of the full states received', ({ kv }) => kv.statePushesBytes),
  counter(`${client}state_pulls_total`, 'Full states encoded for peers', ({ kv }) => kv.statePulls),
  counter(`${client}state_pulls_bytes_total`, 'Size of the full states encoded', ({ kv }) => kv.statePullsBytes),
  gauge(`${client}messages_in_broadcast_queue`, 'Changes queued for gossip, both local and forwarded', ({ kv }) =>
    byLabel('queue', { ...kv.messagesInBroadcastQueue }),
  ),
  gauge(
    `${client}messages_in_broadcast_queue_bytes`,
    'Size of the changes queued for gossip',
    ({ kv }) => kv.messagesInBroadcastQueueBytes,
  ),
  counter(
    `${client}messages_to_broadcast_dropped_total`,
    'Changes dropped instead of being gossiped',
    ({ kv }) => kv.messagesToBroadcastDropped,
  ),
  counter(`${client}cas_attempt_total`, 'Compare-and-swap attempts', ({ kv }) => kv.casAttempts),
  counter(`${client}cas_success_total`, 'Successful compare-and-swap operations', ({ kv }) => kv.casSuccesses),
  counter(`${client}cas_failure_total`, 'Failed compare-and-swap operations', ({ kv }) => kv.casFailures),
  counter('hearsay_store_messages_total', 'Store replication messages on persistent connections', ({ kv }) =>
    byLabel('direction', { sent: kv.peerMessagesSent, received: kv.peerMessagesReceived }),
  ),
  counter(
    'hearsay_store_messages_bytes_total',
    'Size of the store replication messages on persistent connections',
    ({ kv }) => byLabel('direction', { sent: kv.peerMessagesSentBytes, received: kv.peerMessagesReceivedBytes }),
  ),
  counter('hearsay_store_messages_refused_total', 'Store replication messages that were rejected', ({ kv }) =>
    byLabel('reason', { invalid: kv.peerMessagesInvalid, 'no-room': kv.peerMessagesDropped }),
  ),
  counter(
    'hearsay_store_changes_forgotten_total',
    'Times that the changes queued for a slow peer were discarded and left to anti-entropy',
    ({ kv }) => kv.peerChangesForgotten,
  ),
  counter(
    'hearsay_store_peer_timeouts_total',
    'Times that a peer did not acknowledge or relay changes in time, so they were rerouted or gossiped',
    ({ kv }) => kv.peerTimeouts,
  ),
  counter('hearsay_store_comparisons_total', 'Anti-entropy comparisons with other stores', ({ kv }) => kv.comparisons),
  counter(
    'hearsay_store_differences_total',
    'Keys that differed in anti-entropy comparisons',
    ({ kv }) => kv.comparedDifferences,
  ),
  gauge(
    'hearsay_store_disagreements',
    'Keys on which two stores cannot converge, for example because one lacks the value type',
    ({ kv }) => kv.disagreements,
  ),
  gauge('hearsay_store_changes_waiting', 'Remote changes queued for merging', ({ kv }) => kv.inboxPairs),
  gauge(`${client}kv_store_count`, 'Keys in the store, including deleted ones', ({ kv }) => kv.storeCount),
  gauge(`${client}kv_store_value_tombstones`, 'Tombstones inside values, by key for rings', (snapshot) =>
    eachOf('key', tombstonesByKey(snapshot), ({ remainingCount }) => remainingCount),
  ),
  counter(
    `${client}kv_store_value_tombstones_removed_total`,
    'Tombstones removed from values, by key for rings',
    (snapshot) => eachOf('key', tombstonesByKey(snapshot), ({ removedTotal }) => removedTotal),
  ),
  counter(
    `${client}watch_prefix_dropped_notifications`,
    'Notifications dropped because a prefix watcher was too slow',
    ({ kv }) => [[{ prefix: OTHER }, sum(kv.watchPrefixDroppedNotifications.values())]],
  ),
  gauge(
    `${client}pending_key_notifications`,
    'Keys with a notification pending until the next interval',
    ({ kv }) => kv.pendingKeyNotifications,
  ),
  histogram(
    'kv_request_duration_seconds',
    'Duration of store writes; reads are served from memory and not measured',
    ({ kv }) =>
      kv.requests.flatMap(({ operation, statusCode, ...times }) =>
        histogramSamples({ type: 'memberlist', role: 'primary', operation, status_code: `${statusCode}` }, times),
      ),
  ),
]

const drops = ({ drops }: TransportCounters, ...reasons: string[]): number =>
  reasons.reduce((sum, reason) => sum + (drops[reason] ?? 0), 0)

/** Defines a counter of dskit's TCP transport. Other transports report their closest equivalent, if they have one. */
const transportCounter = (name: string, help: string, nearest?: (transport: TransportCounters) => number): Definition =>
  counter(`memberlist_tcp_transport_${name}`, help, ({ transport }) => transport.detail?.[name] ?? nearest?.(transport))

const transportMetrics: readonly Definition[] = [
  transportCounter('incoming_streams_total', 'Streams accepted', ({ streamsAccepted }) => streamsAccepted),
  transportCounter('outgoing_streams_total', 'Streams opened', ({ streamsOpened }) => streamsOpened),
  transportCounter('outgoing_stream_errors_total', 'Streams that could not be opened', (t) => drops(t, 'dial-failed')),
  transportCounter('packets_received_total', 'Packets received', ({ packetsReceived }) => packetsReceived),
  transportCounter('packets_received_bytes_total', 'Payload of the packets received', (t) => t.packetBytesReceived),
  transportCounter('packets_received_errors_total', 'Packets that could not be read', (t) =>
    drops(t, 'digest-mismatch', 'frame-malformed'),
  ),
  transportCounter('packets_sent_total', 'Packets sent', ({ packetsSent }) => packetsSent),
  transportCounter('packets_sent_bytes_total', 'Payload of the packets sent', ({ packetBytesSent }) => packetBytesSent),
  transportCounter('packets_sent_errors_total', 'Packets that could not be sent', (t) =>
    drops(t, 'send-failed', 'write-failed'),
  ),
  transportCounter('packets_dropped_total', 'Packets dropped because no writer was available', (t) =>
    drops(t, 'no-writer', 'queue-full'),
  ),
  transportCounter('unknown_connections_total', 'Connections that were neither for a packet nor for a stream'),
  transportCounter('sent_bytes_total', 'Bytes sent on all connections'),
  transportCounter('received_bytes_total', 'Bytes received on all connections'),
  counter('hearsay_transport_drops_total', 'Packets and streams dropped by the transport, by reason', ({ transport }) =>
    byLabel('reason', transport.drops),
  ),
]

const definitions: readonly Definition[] = [
  ...storeMetrics,
  ...membershipMetrics,
  ...delayMetrics,
  ...transportMetrics,
  ...connectionMetrics,
  ...requestMetrics,
  ...ringMetrics,
  ...moveMetrics,
  ...mapMetrics,
]
