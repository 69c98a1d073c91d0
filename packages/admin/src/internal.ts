/** Internal exports for the daemon, the CLI and the demo. They may change in any release. */
export { hostOf, isIngesterRing, needsQuorum, productOf, stableName } from './checks/components.ts'
export type {
  EntryFacts,
  MemberFacts,
  MemberView,
  PartitionRingFacts,
  Silence,
  Survey,
  SurveyedRing,
} from './checks/facts.ts'
export { counted, type Finding, isFault } from './checks/findings.ts'
export { whyNotForgettable } from './checks/forget-rule.ts'
export { isListedAsRunning, liveMembersOf } from './checks/member-checks.ts'
export { memberFinder } from './checks/member-finder.ts'
export { partitionRingOf, usesPartitions } from './checks/partition-checks.ts'
export { RESTART_GRACE_MS } from './checks/ring-checks.ts'
export { extendedTimeoutMs } from './checks/slow-heartbeats.ts'
export { checkSurvey } from './checks/survey-checks.ts'
export { type HttpServer, serveHttp } from './http-server.ts'
