/** For the daemon, the command and the demo. It may change in any release. */
export { hostOf, isIngesterRing, stableName } from './checks/components.ts'
export type { EntryFacts, MemberFacts, MemberView, Silence, Survey, SurveyedRing } from './checks/facts.ts'
export { counted, type Finding, isFault } from './checks/findings.ts'
export { isListedAsRunning, liveMembersOf } from './checks/member-checks.ts'
export { memberFinder } from './checks/member-finder.ts'
export { RESTART_GRACE_MS } from './checks/ring-checks.ts'
export { checkSurvey } from './checks/survey-checks.ts'
export { type HttpServer, serveHttp } from './http-server.ts'
