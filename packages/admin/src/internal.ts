/** Internal exports for the daemon, the CLI and the demo. They may change in any release. */

export { stableName } from '@hearsay/runtime/internal'
export { hostOf, isAuxiliaryRing, isIngesterRing } from './checks/components.ts'
export type {
  EntryFacts,
  MemberFacts,
  MemberView,
  RingFacts,
  Silence,
  Survey,
  SurveyedRing,
} from './checks/facts.ts'
export { counted, type Finding, isFault } from './checks/findings.ts'
export { whyNotForgettable } from './checks/forget-rule.ts'
export { isListedAsRunning, liveMembersOf } from './checks/member-checks.ts'
export { memberFinder } from './checks/member-finder.ts'
export { type ClusterFacts, DEFAULT_TIMEOUT_MS, evaluateRing } from './checks/ring-health.ts'
export { checkSurvey } from './checks/survey-checks.ts'
export { type HttpServer, serveHttp } from './http-server.ts'
