/** Determines the ring settings for a lookup from the query, the node's configuration, or assumed defaults. */
import type { Reading } from '@hearsay/ring'
import type { AdminNode } from '../admin-node.ts'
import type { ServerFacts } from '../checks/facts.ts'
import { ringEvaluator } from '../checks/node-evidence.ts'
import { usesPartitions } from '../checks/partition-checks.ts'
import { DEFAULT_TIMEOUT_MS } from '../checks/ring-health.ts'
import { booleanOf, wholeNumber } from '../http/parameters.ts'
import { ProblemError } from '../http/requests.ts'

/** Settings from a Mimir, Loki or Tempo configuration file that determine where distributors send a write. */
export interface DistributorSettings extends ServerFacts {
  /** Mimir's default number of ingesters for a tenant. Default 0: all of them. */
  readonly shardSize?: number | undefined
}

export interface LookupSettings {
  readonly reading: Reading
  /**
   * The tenant's shuffle shard, in which Mimir looks keys up. Even at size 0 it differs from the ring: it omits
   * read-only instances.
   */
  readonly shard: { readonly tenant: string; readonly size: number } | undefined
  /** Unknown settings that can change the result, each as the query parameter with its assumed value. */
  readonly assumed: readonly string[]
}

/** Throws a {@link ProblemError} for an invalid parameter, or if the ring does not decide where writes go. */
export function lookupSettings(
  node: AdminNode,
  key: string,
  query: URLSearchParams,
  distributors: DistributorSettings | undefined,
): LookupSettings {
  const hash = query.get('hash')
  const timeoutS = wholeNumber(query, 'heartbeat-timeout', 0, 99_999_999)
  const ring = ringEvaluator(node, distributors, {
    replicationFactor: wholeNumber(query, 'rf', 1, 99_999),
    zoneAwareness: booleanOf(query, 'zone-aware'),
    heartbeatTimeoutMs: timeoutS === undefined ? undefined : timeoutS * 1000 || Infinity,
  })(key)
  const shardSize = wholeNumber(query, 'shard-size', 0, 99_999)
  if (shardSize !== undefined && hash !== 'mimir')
    throw new ProblemError('query-invalid', 'shard-size needs hash=mimir: only Mimir shards its ingesters by tenant')
  const { view, configured, reading } = ring
  if ((hash !== null || view.tokenCount === 0) && usesPartitions(ring))
    throw new ProblemError(
      'lookup-failed',
      `this cluster uses ingest storage: writes go to Kafka partitions, so the tokens of ${key} do not decide which instances hold them. hearsay observe lists the owners of each partition`,
    )

  const size = shardSize ?? distributors?.shardSize ?? 0
  const hasZones = view.zones.some((zone) => zone !== '')
  const isAnyLate = view.instances.some(({ heartbeatAtMs }) => view.wallNow - heartbeatAtMs > DEFAULT_TIMEOUT_MS)
  const assumed = [
    configured.replicationFactor === undefined && `rf=${reading.replicationFactor}`,
    configured.zoneAwareness === undefined && hasZones && `zone-aware=${reading.zoneAwareness}`,
    configured.heartbeatTimeoutMs === undefined &&
      isAnyLate &&
      `heartbeat-timeout=${reading.heartbeatTimeoutMs / 1000}s`,
    hash === 'mimir' && shardSize === undefined && `shard-size=${size}, since overrides for this tenant are not read`,
  ].filter((setting) => setting !== false)
  return {
    // Distributors judge health by heartbeats alone, not by membership.
    reading: { ...reading, followsMembership: hash === null },
    shard: hash === 'mimir' ? { tenant: query.get('tenant') ?? '', size } : undefined,
    assumed: query.has('key') ? [] : assumed,
  }
}
