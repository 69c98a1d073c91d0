/**
 * The state machine and its components, for the other packages of hearsay, simulators and tests. They may change with
 * every release.
 */

export { runsHearsay } from '@hearsay/runtime/internal'
export { alertmanagerRelay, alertmanagerStateRelay } from './api/alertmanager-relay.ts'
export { assertKnownOptions, assertNoSurplus, invalidCall } from './api/arguments.ts'
export { NodeView } from './api/node-view.ts'
export { DEFAULT_GOODBYE_TIMEOUT_MS } from './api/shutdown.ts'
export { isAlone, whileOthersListen } from './api/while-others-listen.ts'
export { checkZone, zonePlace } from './api/zone-options.ts'
export { MAX_SEARCHED_RELAYS } from './detection/relay-routes.ts'
export type { PacketCarrier, PacketEndpoint } from './io/carried-packets.ts'
export type { ConnectionHandler, MemberConnection } from './io/connections.ts'
export { Delegates, delegateHost } from './io/delegates.ts'
export { type DrivenMachine, MembershipDriver, type MembershipHost } from './io/driver.ts'
export { demandListener } from './io/events.ts'
export type { LinkMonitor } from './io/link-hints.ts'
export { MergeDecisions } from './io/merge-decisions.ts'
export * from './machine/machine.ts'
export { Admission, admissionRemedies } from './options/admission.ts'
export { checkTags, hasTags, ownMeta, tagsInMeta } from './options/member-tags.ts'
export { checkMemberName, memberlistChecks } from './options/options.ts'
export { defaultName } from './options/system.ts'
export { invalidSeeds, refusedSeeds, resolveSeed, seedProblem } from './seeds/resolve-seed.ts'
export { SeedAddresses } from './seeds/seed-addresses.ts'
export type { SeedList, SeedPlan } from './seeds/seed-plan.ts'
export { Seeds } from './seeds/seeds.ts'
export { grown } from './table/column-growth.ts'
export type { Deadline } from './table/deadlines.ts'
export { hashEndpoint } from './table/endpoint-index.ts'
export { sameVersions } from './table/version-pool.ts'
export type { MachineHooks } from './types/hooks.ts'
export type { Effect, ExchangeId, Input, Outcome, RequestId, SeedOutcome } from './types/inputs-effects.ts'
export { mixed } from './types/integer-hash.ts'
export { Circle, hostOf, memberOf, statuses } from './types/members.ts'
export type { MessagingPart } from './types/parts.ts'
export { noResearch, type Research } from './types/policy.ts'
export {
  MAX_PING_PAYLOAD_BYTES,
  MAX_QUEUED_BYTES,
  MAX_QUEUED_ITEMS,
  MAX_WHOLE_ROUND,
  MIN_PACKET_BUDGET_BYTES,
} from './types/tuning.ts'
export {
  completeTuning,
  type TuningOverrides,
  tune,
  type WithTuningOverrides,
  withMoves,
} from './types/tuning-overrides.ts'
