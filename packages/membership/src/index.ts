export type {
  Logger,
  OptionProblem,
} from '@hearsay/runtime'
export type { SpreadResult } from './calls.ts'
export type { Delegate, DelegateHost, MergeRequest, MessageSource } from './delegates.ts'
export * from './deprecated.ts'
export { MemberlistError, type MemberlistErrorCode } from './errors.ts'
export type { Message } from './events.ts'
export type { IncarnationStore } from './incarnation.ts'
export type { PacketCarrier, PacketEndpoint } from './io/carried-packets.ts'
export type { ConnectionHandler, MemberConnection } from './io/connections.ts'
export type { System } from './io/driver.ts'
export type { LinkMonitor } from './io/link-hints.ts'
export { type NodeSystem, nodeSystem } from './io/system.ts'
export { Memberlist, type WaitOptions } from './memberlist.ts'
export type { MemberlistMetrics } from './metrics.ts'
export { MemberlistConfigError, type MemberlistInit, type MemberlistOptions } from './options.ts'
export type { Broadcast, BroadcastClass, BroadcastEnd, QueueDepth } from './protocol/broadcast-queue.ts'
export {
  decodeZoneMeta,
  encodeZoneMeta,
  isZone,
  MAX_ZONE_BYTES,
  type RoundChoice,
  type Routing,
  type ZonePlace,
  ZoneRole,
  ZoneRouting,
  type ZoneRoutingMetrics,
} from './protocol/gossip.ts'
export {
  type Evidence,
  type FailedProbe,
  type Member,
  type MemberEvent,
  type MemberStatus,
  NO_PEER,
  type PeerIndex,
  type PeerRecord,
  type PeerTable,
} from './protocol/members.ts'
export { faithful, improved, type Policy } from './protocol/policy.ts'
export {
  lan,
  local,
  MAX_META_BYTES,
  MAX_NAME_BYTES,
  MAX_PING_PAYLOAD_BYTES,
  MIN_PACKET_BUDGET_BYTES,
  mimir,
  type Tuning,
  wan,
} from './protocol/tuning.ts'
export { type JoinedSeed, type JoinResult, type Resolver, resolveSeed, seedProblem } from './seeds.ts'
export type { MemberProblem } from './self-diagnostics.ts'
export type { TuningOverrides } from './tuning-overrides.ts'
