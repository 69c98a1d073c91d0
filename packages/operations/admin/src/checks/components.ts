/** Infers the Mimir, Loki or Tempo component from a ring key or a member name. */

/** The key of a ring without its prefix. */
export const baseName = (key: string): string => key.slice(key.lastIndexOf('/') + 1)

export const prefixOf = (key: string): string => key.slice(0, key.lastIndexOf('/') + 1)

export const isIngesterRing = (key: string): boolean => baseName(key) === 'ring' && !key.startsWith('rulers/')

/**
 * Components that use their ring only for discovery or work sharding, and therefore need one healthy replica instead of
 * a quorum.
 */
const withoutQuorum: ReadonlySet<string> = new Set([
  'backend-worker',
  'compactor',
  'dataobj-consumer',
  'distributor',
  'index-gateway',
  'ingest-limits',
  'ingest-limits-frontend',
  'live-store',
  'metrics-generator',
  'overrides-exporter',
  'pattern-ring',
  'querier',
  'query-scheduler',
  'rulers',
  'scheduler',
  'store-gateway',
  'ui',
  'usage-tracker-instances',
])

/** Whether the ring is of a component that writes to a majority of each key's replicas. */
export const isQuorumRing = (key: string): boolean => isIngesterRing(key) || baseName(key) === 'alertmanager'

/**
 * Whether the ring is of any other component. New releases add components, so an unknown name also counts if it has a
 * default prefix, or that of the ingester ring among `ringKeys`.
 */
export function isAuxiliaryRing(key: string, ringKeys: readonly string[]): boolean {
  if (isQuorumRing(key)) return false
  const prefix = prefixOf(key)
  if (withoutQuorum.has(baseName(key)) || prefix === 'collectors/' || key.startsWith('rulers/')) return true
  return prefix !== '' && ringKeys.includes(`${prefix}ring`)
}

/** Whether the component serves stored data, so that queries fail if a key has no healthy replica. */
export const isGatewayRing = (key: string): boolean => ['store-gateway', 'index-gateway'].includes(baseName(key))

const productsByRing: ReadonlyMap<string, string> = new Map([
  ['store-gateway', 'Mimir'],
  ['query-scheduler', 'Mimir'],
  ['alertmanager', 'Mimir'],
  ['scheduler', 'Loki'],
  ['index-gateway', 'Loki'],
  ['pattern-ring', 'Loki'],
  ['metrics-generator', 'Tempo'],
  ['backend-worker', 'Tempo'],
  ['live-store', 'Tempo'],
])

/** Returns the product that uses this ring key, or `undefined` if several or none do. */
export const productOf = (key: string): string | undefined => productsByRing.get(baseName(key))

export const hostOf = (address: string): string => address.replace(/:\d+$/, '')
