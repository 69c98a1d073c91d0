/** The flags and file keys of Mimir, Loki and Tempo that hearsayd lacks but that a shared configuration may contain. */

import { duration, integer, type Kind, list } from './flags/kinds.ts'
import { yamlBool } from './kvstore-block.ts'
import { productDefaults, productOfFile, type ServerSettings } from './products.ts'
import { type ClusterSetting, hearsaySettings, settingScopes } from './setting-scopes.ts'
import type { VariableSyntax } from './variables.ts'
import type { Value } from './yaml-value.ts'

const words = (text: string): ReadonlySet<string> => new Set(text.trim().split(/\s+/))

/**
 * Mimir, Loki and Tempo keys inside blocks that hearsayd also reads. A key that names a block covers everything in it.
 */
export const keysOfMimir: Readonly<Record<string, ReadonlySet<string>>> = {
  // All three products embed dskit's server configuration.
  server: words(`
    cluster_validation create_new_traces graceful_shutdown_timeout grpc_collect_max_streams_by_conn grpc_listen_address
    grpc_listen_conn_limit grpc_listen_network grpc_listen_port grpc_server_keepalive_time grpc_server_keepalive_timeout
    grpc_server_max_concurrent_streams grpc_server_max_connection_age grpc_server_max_connection_age_grace
    grpc_server_max_connection_idle grpc_server_max_recv_msg_size grpc_server_max_send_msg_size
    grpc_server_min_time_between_pings grpc_server_num_workers grpc_server_ping_without_stream_allowed
    grpc_server_read_buffer_size grpc_server_recv_buffer_pools_enabled grpc_server_stats_tracking_enabled
    grpc_server_write_buffer_size grpc_tls_config http_listen_conn_limit http_listen_network
    http_log_closed_connections_without_response_enabled http_path_prefix http_server_idle_timeout
    http_server_read_header_timeout http_server_read_timeout http_server_write_timeout http_tls_config
    log_request_at_info_level_enabled log_request_exclude_headers_list log_request_headers log_source_ips_enabled
    log_source_ips_full log_source_ips_header log_source_ips_regex proxy_protocol_enabled register_instrumentation
    report_grpc_codes_in_instrumentation_label_enabled throughput_latency_cutoff throughput_unit tls_cipher_suites
    tls_curve_preferences tls_min_version trace_request_exclude_headers_list trace_request_headers
    enable_open_metrics_text_created_samples metrics_cache_duration
  `),
  // Cortex has this key beside dskit's packet_dial_timeout and packet_write_timeout.
  memberlist: words('packet_read_timeout'),
  ring: words('instance_enable_ipv6'),
  'ring.kvstore': words('prefix consul etcd multi'),
}

/**
 * Flags of Mimir, Loki (2.9 to 3.7) and Tempo. Each entry is a full flag name, or a first segment that covers a
 * component's flags.
 */
const flagsOfMimir = words(`
  activity-tracker alertmanager alertmanager-storage api auth azure backend-scheduler backend-worker backendscheduler
  ballast-bytes bigtable block-builder block-builder-scheduler block-profile-rate block-profile-threshold
  block-scheduler blockbuilder blocks-storage bloom bloom-build bloom-compactor bloom-gateway bloom-gateway-client
  boltdb bos cache cassandra common compactor compartments cos cost-attribution dataobj dataobj-compaction
  dataobj-consumer dataobj-explorer dataobj-index-builder dataobj-metastore dataobj-storage-bucket-prefix debug
  distributor dynamodb enable-go-runtime-metrics etcd experimental flusher frontend gcs generator grpc-store health
  help-all http http-api-prefix index-gateway index-gateway-client ingest ingest-limits ingest-limits-frontend
  ingest-limits-frontend-client ingest-storage ingester instrument-ref-leaks jobqueue kafka lbac legacy-read-mode
  limits list-targets live-store livestore local log-config-reverse-order max-separate-metrics-groups-per-user
  mem-ballast-size-bytes metrics metrics-generator metrics-namespace modules multi multitenancy mutex-profile-fraction
  object-store operation-config oss overrides-exporter pattern-ingester print print-config-stderr profiling querier
  query-engine query-frontend query-scheduler replication-factor reporting ruler ruler-storage runtime-config s3
  schema-config-file shard-streams shutdown-delay span-profiling storage store store-gateway swift table-manager
  target tenant-federation tests timeseries-unmarshal-caching-optimization-enabled tokengen tracing tsdb ui usage-stats
  usage-tracker use-thanos-objstore validation vault verify-config worker

  config.ballast-bytes config.enable-legacy-overrides config.per-user-override-config config.per-user-override-period
  config.verify consul.cas-retry-delay log.buffered log.rate-limit-enabled log.rate-limit-logs-burst-size log.rate-limit-logs-per-second
  log.use-buffered log.use-sync memberlist.packet-read-timeout
  ring.prefix server.cluster-validation.additional-labels
  server.cluster-validation.grpc.enabled server.cluster-validation.grpc.soft-validation
  server.cluster-validation.http.enabled server.cluster-validation.http.excluded-paths
  server.cluster-validation.http.excluded-user-agents server.cluster-validation.http.soft-validation
  server.cluster-validation.label server.create-new-traces server.graceful-shutdown-timeout
  server.grpc-collect-max-streams-by-conn server.grpc-conn-limit server.grpc-listen-address server.grpc-listen-network
  server.grpc-listen-port server.grpc-max-concurrent-streams server.grpc-max-recv-msg-size-bytes
  server.grpc-max-send-msg-size-bytes server.grpc-tls-ca-path server.grpc-tls-cert-path server.grpc-tls-client-auth
  server.grpc-tls-key-path server.grpc.keepalive.max-connection-age server.grpc.keepalive.max-connection-age-grace
  server.grpc.keepalive.max-connection-idle server.grpc.keepalive.min-time-between-pings
  server.grpc.keepalive.ping-without-stream-allowed server.grpc.keepalive.time server.grpc.keepalive.timeout
  server.grpc.num-workers server.grpc.read-buffer-size-bytes server.grpc.recv-buffer-pools-enabled
  server.grpc.stats-tracking-enabled server.grpc.write-buffer-size-bytes server.http-conn-limit
  server.http-idle-timeout server.http-listen-network server.http-log-closed-connections-without-response-enabled
  server.http-read-header-timeout server.http-read-timeout server.http-tls-ca-path server.http-tls-cert-path
  server.http-tls-client-auth server.http-tls-key-path server.http-write-timeout
  server.log-request-at-info-level-enabled server.log-request-headers server.log-request-headers-exclude-list
  server.log-source-ips-enabled server.log-source-ips-full server.log-source-ips-header server.log-source-ips-regex
  server.path-prefix server.proxy-protocol-enabled server.register-instrumentation
  server.report-grpc-codes-in-instrumentation-label-enabled server.throughput.latency-cutoff server.throughput.unit
  server.tls-cipher-suites server.tls-min-version server.trace-request-headers
  server.trace-request-headers-exclude-list
`)

/** Whether a flag, named without its dash, belongs to Mimir, Loki or Tempo. */
export const isFlagOfMimir = (name: string): boolean =>
  flagsOfMimir.has(name) || flagsOfMimir.has(name.split('.', 1)[0]!)

/** Top-level blocks that identify a Mimir, Loki or Tempo file. Every component's file has at least one of them. */
const blocksOfMimir = words(`
  alertmanager_storage backend_scheduler backend_worker block_builder blocks_storage compactor distributor frontend_worker
  ingest_storage ingester ingester_client limits_config live_store metrics_generator overrides_exporter pattern_ingester
  querier query_frontend query_range query_scheduler ruler schema_config storage_config store_gateway
`)

/** Whether a file belongs to Mimir, Loki or Tempo, judging by its top-level blocks. */
export const isFileOfMimir = (root: Value): boolean =>
  root.kind === 'block' && root.entries().some(({ key }) => blocksOfMimir.has(key))

/** Settings that identify a `/config` page: every page lists them, and a handwritten file rarely sets all of them. */
const pageSettings = ['memberlist.gossip_nodes', 'memberlist.leave_timeout', 'memberlist.message_history_buffer_bytes']

/** Settings that identify a server's file even if it has no component's block. */
const serverMarkers = [
  'target',
  'auth_enabled',
  'multitenancy_enabled',
  'server.grpc_listen_port',
  'common.instance_addr',
  'storage.trace',
]

/** The parts of the servers' `common` block. hearsayd's own file may use that name for other things too. */
const commonParts = words(`
  common.compactor_address common.compactor_grpc_address common.embedded_cache common.path_prefix common.persist_tokens
  common.ring common.scratch_path common.storage
`)

/**
 * The kind of a configuration file: hearsayd's `own`, that of a Mimir, Loki or Tempo `server`, or a server's `/config`
 * `page`, which includes all defaults.
 */
export type Origin = 'own' | 'server' | 'page'

export const hasHearsayKey = (root: Value): boolean => hearsaySettings.some((path) => has(root, path))

/**
 * Whether a file has the ring settings of Loki's `common` block and no key of hearsayd. Even if it describes no server,
 * its seeds and variables may have been copied from one.
 */
export const mayQuoteLoki = (root: Value): boolean => isReadForRings(root, 'common') && !hasHearsayKey(root)

/** A file is a server's if it has a setting that only a server reads, even if keys of hearsayd were added to it. */
export function originOf(root: Value): Origin {
  const isSet = (path: string): boolean => has(root, path)
  const blocks = [
    'common.ring',
    'ingester.partition_ring',
    ...ringBlocks.flatMap(([path]) => [path, periodBlockOf(path)]),
  ]
  const read = Object.keys(settingScopes).flatMap((path) =>
    path.startsWith('*') ? blocks.map((block) => block + path.slice(1)) : path,
  )
  const hasUnread = (path: string): boolean => {
    const value = valueAt(root, path)
    if (value.kind === 'nothing' || read.includes(path)) return false
    if (value.kind !== 'block' || !read.some((each) => each.startsWith(`${path}.`))) return true
    return value.entries().some(({ key }) => hasUnread(`${path}.${key}`))
  }
  const isServer =
    serverMarkers.some(isSet) || (serverSettings(root) && [...blocksOfMimir, ...commonParts].some(hasUnread))
  if (!isServer) return 'own'
  return pageSettings.every(isSet) ? 'page' : 'server'
}

/** Returns the expansion rules of a file's program, or hearsayd's if the program is unknown. */
export function variableSyntaxOf(root: Value): VariableSyntax {
  const product = productOfFile((path) => valueAt(root, path))
  if (originOf(root) === 'own') return product === 'loki' && mayQuoteLoki(root) ? 'either' : 'hearsay'
  // A copy that was edited for hearsayd may have variables in both notations.
  const isEdited = hasHearsayKey(root)
  if (product === 'mimir') return isEdited ? 'hearsay' : 'mimir'
  if (!product && !has(root, 'ingester.lifecycler') && !has(root, 'auth_enabled')) return 'hearsay'
  return isEdited ? 'mixed' : 'envsubst'
}

/** Maps Tempo's flag names to the equivalent hearsayd flags. */
export const otherNames: Readonly<Record<string, string>> = { 'memberlist.host-port': 'memberlist.join' }

/** The key of a component's ring, and the ring options with which the component reads it. */
export interface ComponentRing {
  readonly key: string
  readonly heartbeatTimeoutMs?: number
  readonly replicationFactor?: number
  readonly zoneAwareness?: boolean
  readonly excludedZones?: readonly string[]
}

/** The key of Mimir's ruler ring. Loki uses `rulers/rulers`. */
const RULERS_OF_MIMIR = 'rulers/ring'

/**
 * The ring blocks of Mimir, Loki and Tempo: the YAML path, the default ring key, and the replication factor if the
 * component fixes it. Taken from the sources of Mimir, Loki 3.7.6, and Tempo as of August 2026.
 */
export const ringBlocks: readonly (readonly [path: string, key: string, replicas?: number])[] = [
  ['ingester.ring', 'collectors/ring'],
  ['ingester.lifecycler.ring', 'collectors/ring'],
  ['pattern_ingester.lifecycler.ring', 'collectors/pattern-ring', 1],
  ['distributor.ring', 'collectors/distributor', 1],
  ['store_gateway.sharding_ring', 'collectors/store-gateway'],
  ['compactor.sharding_ring', 'collectors/compactor', 1],
  ['compactor.compactor_ring', 'collectors/compactor', 1],
  ['compactor.ring', 'collectors/compactor', 1],
  ['querier.ring', 'collectors/querier', 1],
  ['query_scheduler.ring', 'collectors/query-scheduler', 1],
  ['query_scheduler.scheduler_ring', 'collectors/scheduler', 2],
  ['index_gateway.ring', 'collectors/index-gateway'],
  ['overrides_exporter.ring', 'collectors/overrides-exporter', 1],
  ['backend_worker.ring', 'collectors/backend-worker', 1],
  ['live_store.ring', 'collectors/live-store', 1],
  ['metrics_generator.ring', 'collectors/metrics-generator', 1],
  ['usage_tracker.instance_ring', 'collectors/usage-tracker-instances', 1],
  ['ingest_limits.lifecycler.ring', 'collectors/ingest-limits'],
  ['ingest_limits_frontend.lifecycler.ring', 'collectors/ingest-limits-frontend'],
  ['dataobj.consumer.lifecycler.ring', 'collectors/dataobj-consumer'],
  ['ruler.ring', RULERS_OF_MIMIR, 1],
  ['ruler.ring', 'rulers/rulers', 1],
  ['alertmanager.sharding_ring', 'alertmanagers/alertmanager'],
]

/** The rings whose replicas Loki's `common.replication_factor` sets. */
const hasCommonReplicas: ReadonlySet<string> = new Set(['collectors/ring', 'collectors/index-gateway'])

/**
 * Returns the ring options of the components in a file. hearsayd needs their heartbeat timeouts and replication factors
 * to display the rings. With `isOfMimir`, rings that the file does not mention are included. Invalid values are
 * ignored, because the component reports them.
 */
export function componentRings(root: Value, isOfMimir: boolean): readonly ComponentRing[] {
  const { replicationFactor } = ringOptions(valueAt(root, 'common'))
  const { replicationFactor: _, ...common } = ringOptions(valueAt(root, 'common.ring'))
  const product = productOfFile((path) => valueAt(root, path))
  const rings = new Map<string, ComponentRing>()
  for (const [path, usualKey, replicas] of ringBlocks) {
    const block = valueAt(root, path)
    const key = ringKeyOf(root, block, usualKey)
    if (key === undefined) continue
    const isMentioned = block.kind !== 'nothing'
    if (!isMentioned && (rings.has(key) || !(isOfMimir || product === 'tempo' || has(root, 'common')))) continue
    const options = {
      ...productDefaults(product, usualKey),
      ...common,
      ...(replicationFactor !== undefined && hasCommonReplicas.has(usualKey) && { replicationFactor }),
      ...ringOptions(block),
      ...(replicas !== undefined && { replicationFactor: replicas }),
    }
    if (Object.keys(options).length > 0) rings.set(key, { ...options, key })
  }
  return [...rings.values()]
}

/** Returns the key of a block's ring, or `undefined` if the file's product has no such ring. */
function ringKeyOf(root: Value, block: Value, usualKey: string): string | undefined {
  // If any of these keys is set, Loki uses the store of its common block, and thus one prefix, for all rings.
  const isShared = ['ring', 'instance_addr', 'instance_interface_names'].some((key) => has(root, `common.${key}`))
  if (isShared && usualKey === RULERS_OF_MIMIR) return undefined
  const sharedPrefix = isShared ? (textAt(root, 'common.ring.kvstore.prefix') ?? 'collectors/') : undefined
  const prefix = textAt(block, 'kvstore.prefix') ?? sharedPrefix
  return prefix === undefined ? usualKey : prefix + usualKey.replace(/^.*\//, '')
}

/** Returns the block that has a ring's heartbeat period. A lifecycler has it beside its `ring` block. */
const periodBlockOf = (ringPath: string): string => ringPath.replace('lifecycler.ring', 'lifecycler')

/** Returns the heartbeat periods that a file sets, by ring key. */
function heartbeatPeriods(root: Value): ReadonlyMap<string, number> {
  const periodAt = (path: string): number | undefined => readAt(valueAt(root, path), duration, 'heartbeat_period')
  const periods = new Map<string, number>()
  for (const [path, usualKey] of ringBlocks) {
    const key = ringKeyOf(root, valueAt(root, path), usualKey)
    if (key === undefined) continue
    const periodMs = periodAt(periodBlockOf(path)) ?? periods.get(key) ?? periodAt('common.ring')
    if (periodMs) periods.set(key, periodMs)
  }
  return periods
}

/** The settings that {@link serverSettings} reads. */
const serverPaths = {
  ingesterWrites: 'distributor.ingester_writes_enabled',
  migrationWrites: 'ingest_storage.migration.distributor_send_to_ingesters_enabled',
  ingestStorage: 'ingest_storage.enabled',
  shardSize: 'limits.ingestion_tenant_shard_size',
} as const

/** Returns the parts of an ignored setting or block that {@link serverSettings} does not read. */
export function unreadParts(root: Value, path: string): readonly string[] {
  const read = Object.values(serverPaths).filter((each) => `${each}.`.startsWith(`${path}.`) && has(root, each))
  if (read.length === 0) return [path]
  const value = valueAt(root, path)
  return value.kind === 'block' ? value.entries().flatMap(({ key }) => unreadParts(root, `${path}.${key}`)) : []
}

/** How the distributors of a file route writes; `undefined` if it is not a file of Mimir, Loki or Tempo. */
export function serverSettings(root: Value): ServerSettings | undefined {
  const product = productOfFile((path) => valueAt(root, path))
  if (!product && !isFileOfMimir(root)) return undefined
  // During a migration, Mimir and Loki write to both partitions and ingesters.
  const writesToIngesters =
    readAt(root, yamlBool, serverPaths.ingesterWrites) ??
    (readAt(root, yamlBool, serverPaths.migrationWrites) || undefined)
  return {
    product,
    ingestStorage:
      writesToIngesters === undefined ? readAt(root, yamlBool, serverPaths.ingestStorage) : !writesToIngesters,
    shardSize: readAt(root, integer(0, 1_000_000), serverPaths.shardSize),
    heartbeatPeriodsMs: heartbeatPeriods(root),
  }
}

/** Keys of Loki's `common` block that decide how rings are read. */
const commonRingKeys = ['ring', 'replication_factor', 'instance_addr', 'instance_interface_names']

/** Whether {@link componentRings} reads any setting in this top-level block. */
export const isReadForRings = (root: Value, block: string): boolean =>
  block === 'common'
    ? commonRingKeys.some((key) => has(root, `common.${key}`))
    : ringBlocks.some(([path]) => path.startsWith(`${block}.`) && has(root, path))

const has = (root: Value, path: string): boolean => valueAt(root, path).kind !== 'nothing'

function textAt(root: Value, path: string): string | undefined {
  const value = valueAt(root, path)
  return value.kind === 'scalar' ? value.text : undefined
}

function readAt<T>(root: Value, kind: Kind<T>, path: ClusterSetting): T | undefined {
  const text = textAt(root, path)
  const reading = text === undefined ? undefined : kind.read(text)
  return reading && 'value' in reading ? reading.value : undefined
}

function ringOptions(block: Value): Omit<ComponentRing, 'key'> {
  const read = <T>(kind: Kind<T>, path: ClusterSetting): T | undefined => readAt(block, kind, path)
  const timeoutMs = read(duration, 'heartbeat_timeout')
  const options = {
    // In dskit, 0 disables the timeout.
    heartbeatTimeoutMs: timeoutMs === 0 ? Number.POSITIVE_INFINITY : timeoutMs,
    replicationFactor: read(integer(1, 65_536), 'replication_factor'),
    zoneAwareness: read(yamlBool, 'zone_awareness_enabled'),
    excludedZones: read(list, 'excluded_zones'),
  }
  return Object.fromEntries(Object.entries(options).filter(([, value]) => value !== undefined))
}

/** The value at a path of keys. */
export const valueAt = (value: Value, path: string): Value =>
  path.split('.').reduce<Value>((found, key) => {
    const entries = found.kind === 'block' ? found.entries() : []
    return entries.find((entry) => entry.key === key)?.value ?? { kind: 'nothing' }
  }, value)
