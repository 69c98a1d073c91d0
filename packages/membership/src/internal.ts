/**
 * The state machine and its components, for the other packages of hearsay, simulators and tests. They may change with
 * every release.
 */

export { runsHearsay, startedAtMs } from '@hearsay/runtime/internal'
export type { MachineHooks } from './contract/hooks.ts'
export * from './contract/inputs-effects.ts'
export { mixed } from './contract/integer-hash.ts'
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
} from './contract/members.ts'
export { completePolicy, noResearch, type Research } from './contract/policy.ts'
export { nameInUse } from './contract/problems.ts'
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
  MAX_WHOLE_ROUND,
} from './contract/tuning.ts'
export {
  completeTuning,
  type TuningOverrides,
  tune,
  type WithTuningOverrides,
  withMoves,
} from './contract/tuning-overrides.ts'
export { MAX_SEARCHED_RELAYS } from './detection/relay-routes.ts'
export { MAX_BURST_BYTES } from './dissemination/outbox.ts'
export { Delegates, delegateHost } from './io/delegates.ts'
export { type DrivenMachine, type DriverOptions, MembershipDriver, type MembershipHost } from './io/driver.ts'
export { demandListener } from './io/events.ts'
export { MergeDecisions, type MergeDecisionsOptions } from './io/merge-decisions.ts'
export { checkMemberName, memberlistChecks } from './io/options.ts'
export * from './machine/machine.ts'
export { alertmanagerRelay, alertmanagerStateRelay } from './node/alertmanager-relay.ts'
export { checkEncryptionKeys, encryptionOf } from './node/encryption-options.ts'
export { warnOfMemberFilter } from './node/ignored-arguments.ts'
export {
  checkTags,
  hasTags,
  ownMeta,
  type TaggedMember,
  type TaggedMemberEvent,
  TaggedMembers,
  tagsInMeta,
} from './node/member-tags.ts'
export { failedSeedWarning } from './node/split-diagnostics.ts'
export { isAlone, whileOthersListen } from './node/while-others-listen.ts'
export { checkZone, zonePlace } from './node/zone-options.ts'
export { noAnswer } from './seeds/join-seeds.ts'
export type { MachineOptions } from './status/context.ts'
export { judge, type Verdict } from './status/status-changes.ts'
export { grown } from './table/column-growth.ts'
export type { Deadline, DeadlineReason } from './table/deadlines.ts'
export { hashEndpoint } from './table/endpoint-index.ts'
export { PeerColumns, snapshot } from './table/member-table.ts'
export { sameVersions } from './table/version-pool.ts'
