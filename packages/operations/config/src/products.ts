/** Detects whether a file belongs to Mimir, Loki or Tempo, and defines the defaults that differ between them. */
import type { Value } from './yaml-value.ts'

export const productNames = ['mimir', 'loki', 'tempo'] as const

export type Product = (typeof productNames)[number]

/** Settings of the servers that decide where distributors send a write. */
export interface ServerSettings {
  /** The detected product, or `undefined` if the file could belong to several. */
  readonly product?: Product | undefined
  /** Whether distributors write only to Kafka partitions. `undefined` if the file does not say. */
  readonly ingestStorage?: boolean | undefined
  /** Mimir's default number of ingesters for a tenant. 0 means all of them. */
  readonly shardSize?: number | undefined
  /** The heartbeat periods that the file sets, by ring key. */
  readonly heartbeatPeriodsMs?: ReadonlyMap<string, number> | undefined
}

/** Paths that only one product's files have. */
const distinctivePaths: Readonly<Record<Product, readonly string[]>> = {
  mimir: ['blocks_storage', 'ingester.ring', 'ingest_storage', 'store_gateway'],
  loki: ['schema_config', 'limits_config', 'storage_config', 'common.ring', 'common.replication_factor'],
  tempo: ['storage.trace', 'distributor.receivers', 'metrics_generator', 'live_store', 'compactor.compaction'],
}

/** Detects the product of a file. `valueAt` returns the value at a path in the file. */
export const productOfFile = (valueAt: (path: string) => Value): Product | undefined =>
  productNames.find((product) => distinctivePaths[product].some((path) => valueAt(path).kind !== 'nothing'))

interface RingDefaults {
  readonly heartbeatTimeoutMs?: number
  readonly replicationFactor?: number
}

/** The defaults of a product's ring that differ from dskit's, which are one minute and three replicas. */
export function productDefaults(product: Product | undefined, key: string): RingDefaults {
  if (product !== 'tempo' || key.startsWith('rulers/')) return {}
  const name = key.slice(key.lastIndexOf('/') + 1)
  return name === 'ring' || name === 'distributor' ? { heartbeatTimeoutMs: 300_000, replicationFactor: 1 } : {}
}
