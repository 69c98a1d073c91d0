export { LeaseError, type LeaseErrorCode } from './errors.ts'
export type { HeldLease } from './hold.ts'
export type { LeaseHolder } from './holder-watch.ts'
export { Leadership, type LeadershipChange } from './leadership.ts'
export type {
  AcquireRequest,
  LeaseState,
  LeaseStore,
  ReadRequest,
  ReleaseRequest,
  RenewRequest,
  SwapRecordRequest,
} from './lease-store.ts'
export { createLeases, Leases, type LeasesOptions, type PreferenceRing, type WaitOptions } from './leases.ts'
export { type EtcdClusterOptions, type EtcdLeasesOptions, etcdLeases } from './stores/etcd.ts'
export type {
  EtcdCall,
  EtcdClient,
  EtcdKey,
  EtcdOutcome,
  EtcdRange,
  EtcdStream,
  EtcdTransaction,
  EtcdWatchRequest,
  EtcdWatchResponse,
} from './stores/etcd-etcd3.ts'
export { type KubernetesLeasesOptions, kubernetesLeases } from './stores/kubernetes.ts'
export type { KubeConfigLike } from './stores/kubernetes-api.ts'
export { memoryLeases } from './stores/memory.ts'
export type {
  PostgresClient,
  PostgresJs,
  PostgresJsFactory,
  PostgresNotification,
  PostgresPool,
} from './stores/postgres/drivers.ts'
export { postgresLeasesCleanupSql } from './stores/postgres/fence-floor.ts'
export { type FencedTransactionOptions, fencedTransaction } from './stores/postgres/fenced-transaction.ts'
export { postgresLeasesSql } from './stores/postgres/table.ts'
export { type PostgresLeasesOptions, postgresLeases } from './stores/postgres.ts'
export { type IoredisClient, type NodeRedisClient, type RedisLeasesOptions, redisLeases } from './stores/redis.ts'
export type { CleanupOptions } from './stores/unused-names.ts'
export type { LeaseSystem } from './system.ts'
export type { RunOnceOptions, RunOnceResult, SkipReason, TickLease } from './ticks/options.ts'
export type { TickSchedule } from './ticks/schedule.ts'
