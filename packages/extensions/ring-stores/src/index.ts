export { type ConsulRingStoreOptions, consulRingStore } from './consul/options.ts'
export { RingStoreError, type RingStoreErrorCode } from './errors.ts'
export { type EtcdRingStoreOptions, etcdRingStore } from './etcd.ts'
export { type KvstoreRouter, routeKvstores } from './kvstore-router.ts'
export type { KvstoreSettings, Secret, StoreName } from './kvstore-settings.ts'
export {
  MultiRingStore,
  type MultiRingStoreMetrics,
  type MultiRingStoreOptions,
  type MultiSwitch,
  multiRingStore,
} from './multi.ts'
export { type OpenedRingStore, type OpenOptions, openRingStore, readRings } from './open.ts'
export { RemoteRingStore, type RemoteStoreOptions, type StoredRings } from './remote-store.ts'
export type { RingCodecId } from './ring-keys.ts'
