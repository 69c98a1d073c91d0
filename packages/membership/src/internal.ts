/**
 * The state machine and its components, for the other packages of hearsay, simulators and tests. They may change with
 * every release.
 */

export { alertmanagerRelay, alertmanagerStateRelay } from './alertmanager-relay.ts'
export { Delegates, delegateHost, type MachineHooks, MergeDecisions, type MergeDecisionsOptions } from './delegates.ts'
export { checkEncryptionKeys, encryptionOf } from './encryption-options.ts'
export { demandListener } from './events.ts'
export { type DrivenMachine, type DriverOptions, MembershipDriver, type MembershipHost } from './io/driver.ts'
export {
  checkTags,
  hasTags,
  ownMeta,
  type TaggedMember,
  type TaggedMemberEvent,
  TaggedMembers,
  tagsInMeta,
} from './member-tags.ts'
export { checkMemberName, memberlistChecks } from './options.ts'
export { startedAtMs } from './protocol/clock-incarnation.ts'
export type { MachineOptions } from './protocol/context.ts'
export type { Deadline, DeadlineReason } from './protocol/deadlines.ts'
export { MAX_BURST_BYTES } from './protocol/gossip.ts'
export * from './protocol/inputs-effects.ts'
export * from './protocol/machine.ts'
export { grown, hashEndpoint, mixed } from './protocol/member-index.ts'
export { PeerColumns, sameVersions, snapshot } from './protocol/member-table.ts'
export {
  Circle,
  hostOf,
  indices,
  isAlivePeer,
  isLive,
  isLivePeer,
  memberOf,
  StateNumber,
  statuses,
} from './protocol/members.ts'
export { completePolicy, noResearch, type Research } from './protocol/policy.ts'
export { MAX_WHOLE_ROUND } from './protocol/probe-schedule.ts'
export { judge, type Verdict } from './protocol/status-changes.ts'
export {
  ACCUSATION_CEILING,
  checkTuning,
  JOIN_CONCURRENCY,
  MAX_INBOUND_PUSH_PULLS,
  MAX_INCARNATION,
  MAX_JOIN_BATCH,
  MAX_MEMBERS,
  MAX_QUEUED_BYTES,
  MAX_QUEUED_ITEMS,
  MAX_RELAYS,
  MAX_REMEMBERED_SEEDS,
  MAX_SEED_ADDRESSES,
  MAX_UNFINISHED_REQUEST_BYTES,
  MAX_WAITING_NOTICE_BYTES,
  MAX_WAITING_NOTICES,
} from './protocol/tuning.ts'
export { noAnswer } from './seeds.ts'
export { nameInUse } from './self-diagnostics.ts'
export { completeTuning, type TuningOverrides, tune, type WithTuningOverrides, withMoves } from './tuning-overrides.ts'
export { isAlone, whileOthersListen } from './while-others-listen.ts'
export { checkZone, zonePlace } from './zone-options.ts'
