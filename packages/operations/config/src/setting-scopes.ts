/** Classifies every setting that is read from a file, and so decides what a member takes from a server's file. */
import { isIPv4 } from 'node:net'
import type { Values } from './flags/flags.ts'
import { isLocalAddress } from './system.ts'

export type Scope =
  /** Cluster-wide: applies to this member as it does to the server. */
  | 'cluster'
  /** The server's identity. Used only if the environment supplies it, or an edited copy {@link advertisesListener}. */
  | 'identity'
  /** The server's identity. Used only if this machine can listen on the address. */
  | 'identity-if-local'
  /** The server's identity. Used if free: the seeds are queried for a name, and a taken port is an error. */
  | 'identity-if-free'
  /** Exists only in hearsayd. */
  | 'hearsay'

/** The scope of each setting, by YAML path. `*` stands for the ring block of any component. */
export const settingScopes = {
  'memberlist.advertise_addr': 'identity',
  'memberlist.advertise_port': 'identity',
  'memberlist.zone_aware_routing.role': 'identity',
  'memberlist.bind_addr': 'identity-if-local',
  'server.http_listen_address': 'identity-if-local',
  'memberlist.node_name': 'identity-if-free',
  'memberlist.randomize_node_name': 'identity-if-free',
  'memberlist.bind_port': 'identity-if-free',
  'server.http_listen_port': 'identity-if-free',

  // These may differ between servers, but members can share them, and cannot join without them.
  'memberlist.zone_aware_routing.instance_availability_zone': 'cluster',
  'memberlist.tls_cert_path': 'cluster',
  'memberlist.tls_key_path': 'cluster',

  'memberlist.stream_timeout': 'cluster',
  'memberlist.retransmit_factor': 'cluster',
  'memberlist.pull_push_interval': 'cluster',
  'memberlist.gossip_interval': 'cluster',
  'memberlist.gossip_nodes': 'cluster',
  'memberlist.gossip_to_dead_nodes_time': 'cluster',
  'memberlist.dead_node_reclaim_time': 'cluster',
  'memberlist.compression_enabled': 'cluster',
  'memberlist.compression_algorithm': 'cluster',
  'memberlist.notify_interval': 'cluster',
  'memberlist.received_messages_queue_size': 'cluster',
  'memberlist.processed_messages_queue_size': 'cluster',
  'memberlist.cluster_label': 'cluster',
  'memberlist.cluster_label_verification_disabled': 'cluster',
  'memberlist.join_members': 'cluster',
  'memberlist.min_join_backoff': 'cluster',
  'memberlist.max_join_backoff': 'cluster',
  'memberlist.max_join_retries': 'cluster',
  'memberlist.abort_if_cluster_fast_join_fails': 'cluster',
  'memberlist.abort_if_cluster_fast_join_fails_min_nodes': 'cluster',
  'memberlist.abort_if_cluster_join_fails': 'cluster',
  'memberlist.rejoin_interval': 'cluster',
  'memberlist.rejoin_seed_nodes': 'cluster',
  'memberlist.left_ingesters_timeout': 'cluster',
  'memberlist.obsolete_entries_timeout': 'cluster',
  'memberlist.leave_timeout': 'cluster',
  'memberlist.broadcast_timeout_for_local_updates_on_shutdown': 'cluster',
  'memberlist.message_history_buffer_bytes': 'cluster',
  'memberlist.watch_prefix_buffer_size': 'cluster',
  'memberlist.packet_dial_timeout': 'cluster',
  'memberlist.packet_write_timeout': 'cluster',
  'memberlist.max_concurrent_writes': 'cluster',
  'memberlist.acquire_writer_timeout': 'cluster',
  'memberlist.tls_enabled': 'cluster',
  'memberlist.tls_ca_path': 'cluster',
  'memberlist.tls_server_name': 'cluster',
  'memberlist.tls_insecure_skip_verify': 'cluster',
  'memberlist.tls_cipher_suites': 'cluster',
  'memberlist.tls_min_version': 'cluster',
  'memberlist.zone_aware_routing.enabled': 'cluster',
  'memberlist.propagation_delay_tracker.enabled': 'cluster',
  'memberlist.propagation_delay_tracker.beacon_interval': 'cluster',
  'memberlist.propagation_delay_tracker.beacon_lifetime': 'cluster',
  'memberlist.propagation_delay_tracker.log_beacons_latency_longer_than': 'cluster',
  'server.log_format': 'cluster',
  'server.log_level': 'cluster',
  '*.kvstore': 'cluster',
  '*.heartbeat_period': 'cluster',
  '*.heartbeat_timeout': 'cluster',
  '*.replication_factor': 'cluster',
  '*.zone_awareness_enabled': 'cluster',
  '*.excluded_zones': 'cluster',
  'distributor.ingester_writes_enabled': 'cluster',
  'ingest_storage.enabled': 'cluster',
  'ingest_storage.migration.distributor_send_to_ingesters_enabled': 'cluster',
  'limits.ingestion_tenant_shard_size': 'cluster',
  'runtime_config.file': 'cluster',
  'limits_config.per_tenant_override_config': 'cluster',

  profile: 'hearsay',
  data_dir: 'hearsay',
  ring: 'hearsay',
  serf: 'hearsay',
  kv: 'hearsay',
  'memberlist.bind_port_range': 'hearsay',
  'memberlist.packet_size': 'hearsay',
  'memberlist.replication': 'hearsay',
  'memberlist.transport': 'hearsay',
  'memberlist.delegate_protocol': 'hearsay',
  'memberlist.encryption_key': 'hearsay',
  'memberlist.encryption_key_file': 'hearsay',
  'memberlist.gossip_verify_incoming': 'hearsay',
  'memberlist.gossip_verify_outgoing': 'hearsay',
  'memberlist.protocol_version': 'hearsay',
  'memberlist.allowed_cidr': 'hearsay',
  'memberlist.tls_client_auth': 'hearsay',
  'server.api_token_file': 'hearsay',
  'server.allowed_hosts': 'hearsay',
  'server.metrics_of': 'hearsay',
  'server.ready_requires_join': 'hearsay',
} as const

const scopes: ReadonlyMap<string, Scope> = new Map(Object.entries(settingScopes))

type Scopes = typeof settingScopes
type WithoutRing<Path> = Path extends `*.${infer Key}` ? Key : Path

/** The path of a cluster-wide setting. The readers of other components' blocks accept no others. */
export type ClusterSetting = {
  [Path in keyof Scopes]: Scopes[Path] extends 'cluster' ? WithoutRing<Path> : never
}[keyof Scopes]

export const hearsaySettings: readonly string[] = [...scopes.keys()].filter((path) => scopes.get(path) === 'hearsay')

/** Whether a setting advertises an address or a port on which this member listens. */
export function advertisesListener(path: string, text: string, values: Values): boolean {
  if (path === 'memberlist.advertise_port')
    return !values['memberlist.bind-port-range'] && text === String(values['memberlist.bind-port'])
  const covers = (bound: string): boolean => bound === text || bound === '::' || (bound === '0.0.0.0' && isIPv4(text))
  return path === 'memberlist.advertise_addr' && isLocalAddress(text) && values['memberlist.bind-addr'].some(covers)
}

/** Whether a setting in a server's file applies to that server alone. `texts` are its values. */
export function isServerOnly(path: string, texts: readonly string[], isPage: boolean): boolean {
  if (scopes.get(path) !== 'identity-if-local') return scopes.get(path) === 'identity'
  // A `/config` page shows the server's default, all interfaces, as an empty address. Ignore it, so that this member's
  // API is not exposed by accident.
  return texts.flatMap((text) => text.split(',')).some((text) => (text === '' ? isPage : !isLocalAddress(text.trim())))
}
