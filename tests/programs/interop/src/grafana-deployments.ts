/**
 * The ring settings of the deployments that Grafana documents and ships, and the rings that each one has when it is
 * healthy.
 */

/** The instances of one component. */
export interface Component {
  readonly key: string
  readonly name: string
  /** The zone of each instance. An empty string means no zone. */
  readonly zones: readonly string[]
  readonly heartbeatPeriodS: number
  readonly hasTokens?: false
  /** The port of all instances, if they have no port of their own. */
  readonly port?: 0
}

export interface Deployment {
  readonly name: string
  readonly file: object
  /** The file with the server's flags and the defaults that matter, as its `/config` page has them. */
  readonly page: object
  /** The component that holds recent data. */
  readonly ingesters: Component
  readonly others: readonly Component[]
  /** Replication factor, or `undefined` if writes go to partitions. */
  readonly replicas?: 1 | 3
  readonly heartbeatTimeoutS: number
  /** The key of the partition ring. The n-th ingester of each zone owns partition n. */
  readonly partitionRing?: string
}

const one = ['']
const two = ['', '']
const three = ['', '', '']
const threeZones = ['zone-a', 'zone-b', 'zone-c']
const twoZones = ['zone-a', 'zone-b', 'zone-a', 'zone-b']

const component = (
  key: string,
  zones: readonly string[],
  heartbeatPeriodS: number,
  more: Partial<Component> = {},
): Component => ({
  key,
  name: key.replace(/^.*\//, '').replace(/^ring$/, 'ingester'),
  zones,
  heartbeatPeriodS,
  ...more,
})

const kvstore = { store: 'memberlist' }
const mimir = { blocks_storage: { backend: 's3' } }
const loki = { schema_config: { configs: [] } }
const tempo = { storage: { trace: { backend: 's3' } } }

/** Helm and jsonnet both relax Mimir's heartbeats. */
const relaxedMimir = (ingesters: object, more: object = {}): object => ({
  ...mimir,
  ingester: { ring: { heartbeat_period: '2m', heartbeat_timeout: '10m', replication_factor: 3, ...ingesters } },
  distributor: { ring: { heartbeat_period: '1m', heartbeat_timeout: '4m' } },
  compactor: { sharding_ring: { heartbeat_period: '1m', heartbeat_timeout: '4m' } },
  store_gateway: { sharding_ring: { heartbeat_period: '1m', heartbeat_timeout: '4m' } },
  ...more,
})
const mimirComponents = (prefix: string): Component[] => [
  component(`${prefix}distributor`, two, 60),
  component(`${prefix}compactor`, one, 60),
  component(`${prefix}store-gateway`, three, 60),
]
const lokiComponents = (zones: readonly string[]): Component[] => [
  component('collectors/distributor', zones, 5, { port: 0 }),
  component('collectors/compactor', one, 15),
  component('collectors/scheduler', zones, 15),
]

const zonedMimir = relaxedMimir({ zone_awareness_enabled: true })
const ingestStorage = relaxedMimir({ zone_awareness_enabled: true }, { ingest_storage: { enabled: true } })
const singleMimir = { ...mimir, ingester: { ring: { kvstore, replication_factor: 1 } } }
const singleLoki = { ...loki, common: { replication_factor: 1, ring: { kvstore } } }
const scalableLoki = { ...loki, common: { replication_factor: 3, ring: { kvstore } } }
const lokiRing = (ring: object): object => ({ ...loki, ingester: { lifecycler: { ring: { kvstore, ...ring } } } })
const zonedLoki = lokiRing({ heartbeat_timeout: '10m', replication_factor: 3, zone_awareness_enabled: true })
const tempoRing = (ring: object): object => ({ ...tempo, ingester: { lifecycler: { ring: { kvstore, ...ring } } } })

export const deployments: readonly Deployment[] = [
  {
    name: 'Mimir, single binary',
    file: singleMimir,
    page: { ...mimir, ingester: { ring: { kvstore, replication_factor: 1, heartbeat_timeout: '1m0s' } } },
    ingesters: component('collectors/ring', one, 15),
    others: [component('collectors/distributor', one, 15), component('rulers/ring', one, 15)],
    replicas: 1,
    heartbeatTimeoutS: 60,
  },
  {
    name: 'Mimir, Helm with zones',
    file: zonedMimir,
    page: zonedMimir,
    ingesters: component('collectors/ring', threeZones, 120),
    others: mimirComponents('collectors/'),
    replicas: 3,
    heartbeatTimeoutS: 600,
  },
  {
    name: 'Mimir, jsonnet, which sets everything by flag',
    file: mimir,
    page: relaxedMimir({ kvstore: { ...kvstore, prefix: '' }, zone_awareness_enabled: false }),
    ingesters: component('ring', three, 120),
    others: [component('collectors/distributor', two, 60)],
    replicas: 3,
    heartbeatTimeoutS: 600,
  },
  ...([true, false] as const).map((hasTokens) => ({
    name: `Mimir, ingest storage in two zones, ${hasTokens ? 'with' : 'without'} tokens`,
    file: ingestStorage,
    page: ingestStorage,
    ingesters: component('collectors/ring', twoZones, 120, hasTokens ? {} : { hasTokens }),
    others: mimirComponents('collectors/'),
    heartbeatTimeoutS: 600,
    partitionRing: 'collectors/ingester-partitions',
  })),
  {
    name: 'Loki, single binary',
    file: singleLoki,
    page: lokiRing({ heartbeat_timeout: '1m0s', replication_factor: 1 }),
    ingesters: component('collectors/ring', one, 5),
    others: lokiComponents(one),
    replicas: 1,
    heartbeatTimeoutS: 60,
  },
  {
    name: 'Loki, Helm, on one host',
    file: scalableLoki,
    page: lokiRing({ heartbeat_timeout: '1m0s', replication_factor: 3 }),
    ingesters: component('collectors/ring', three, 5),
    others: [...lokiComponents(three), component('collectors/pattern-ring', one, 5)],
    replicas: 3,
    heartbeatTimeoutS: 60,
  },
  {
    name: 'Loki, jsonnet with zones',
    file: zonedLoki,
    page: zonedLoki,
    ingesters: component('collectors/ring', threeZones, 5),
    others: lokiComponents(two),
    replicas: 3,
    heartbeatTimeoutS: 600,
  },
  {
    name: 'Tempo, defaults',
    file: tempo,
    page: tempoRing({ heartbeat_timeout: '5m0s', replication_factor: 1 }),
    ingesters: component('collectors/ring', two, 5),
    others: [component('collectors/distributor', one, 5)],
    replicas: 1,
    heartbeatTimeoutS: 300,
  },
  {
    name: 'Tempo, Helm',
    file: tempoRing({ replication_factor: 3 }),
    page: tempoRing({ heartbeat_timeout: '5m0s', replication_factor: 3 }),
    ingesters: component('collectors/ring', three, 5),
    others: [component('collectors/distributor', one, 5), component('collectors/metrics-generator', two, 5)],
    replicas: 3,
    heartbeatTimeoutS: 300,
  },
  {
    name: 'Tempo, live stores in two zones',
    file: { ...tempo, live_store: { ring: { kvstore } } },
    page: { ...tempo, live_store: { ring: { kvstore, heartbeat_timeout: '1m0s' } } },
    ingesters: component('collectors/live-store', twoZones, 5, { hasTokens: false }),
    others: [component('collectors/distributor', one, 5)],
    heartbeatTimeoutS: 60,
    partitionRing: 'collectors/livestore-partitions',
  },
]
