export { type Admin, AdminOptionsError, createAdmin } from './admin.ts'
export type * from './admin-node.ts'
export type { KeysJson } from './api/encryption-keys.ts'
export { type KeyJson, keysJson, type WriteJson } from './api/kv.ts'
export type { LookupJson } from './api/lookup.ts'
export type { DistributorSettings } from './api/lookup-settings.ts'
export { type MemberJson, type MembershipEventJson, membersJson, type ReadyJson } from './api/members.ts'
export {
  type InstanceJson,
  type ReplicaJson,
  type RingJson,
  type RingSummaryJson,
  ringViewJson,
} from './api/rings.ts'
export type { AccessOptions, ConnectionInfo } from './http/access.ts'
export { HEARTBEAT_MS, MAX_KEPT_EVENTS, MAX_MISSED_HEARTBEATS, MAX_STREAMS } from './http/event-stream.ts'
export { DEFAULT_MAX_BODY_BYTES, type ProblemKind } from './http/requests.ts'
export { type MetricRegistry, registerMetrics } from './metrics/metrics.ts'
export type { MetricsProgram } from './metrics/programs.ts'
export type { AdminOptions } from './options.ts'
export type { ApplicationJson, ListJson, TopicJson } from './overview/application.ts'
export type { ChangeJson, FieldJson, SpreadJson } from './overview/changes.ts'
export {
  keyOfRow,
  type ListName,
  type NodeJson,
  type OverviewJson,
  rowKeys,
  type TimelineJson,
  type TrafficJson,
  type UpdateJson,
} from './overview/overview.ts'
export type { RequestJson } from './overview/requests.ts'
export type { FindingJson } from './overview/ring-findings.ts'
export type { RingPictureJson, RingShareJson } from './overview/ring-picture.ts'
export type { HostJson, ShardedStateJson } from './overview/sharded-states.ts'
export type { AdminSystem } from './system.ts'
export { reasons } from './text.ts'
