/** For `@hearsay/daemon` and `@hearsay/cli`. It may change in any release. */
export { configNotes, configYaml, effectiveConfig, flagProblem, profileHint } from './config.ts'
export type { Flag, FlagTable } from './flags/flag.ts'
export { flags, profileNames } from './flags/flags.ts'
export { parseDuration } from './flags/kinds.ts'
export { withFreeName } from './member-name.ts'
export { readMultiSwitch, watchMultiSwitch } from './runtime-config.ts'
export { decodeKey, keyProblem, keyProblems, mergeKeys, readKeyFile, readToken, watchKeys } from './secrets.ts'
export { hostName, readAtMost } from './system.ts'
