/** Internal exports for `@hearsay/daemon` and `@hearsay/cli`. They may change in any release. */

export { decodeKey, keyProblem } from '@hearsay/node/internal'
export {
  configNotes,
  configYaml,
  effectiveConfig,
  flagProblem,
  optionsOf,
  parseSources,
  profileHint,
  warnIgnored,
} from './config.ts'
export { isUrl } from './config-file.ts'
export type { Flag, FlagTable } from './flags/flag.ts'
export { flags } from './flags/flags.ts'
export { parseDuration } from './flags/kinds.ts'
export { type KeySource, watchKeys } from './key-file.ts'
export { avoidsGossip } from './kvstore.ts'
export { withOwnIdentity } from './member-identity.ts'
export type { Product } from './products.ts'
export { readMultiSwitch, watchMultiSwitch } from './runtime-config.ts'
export { keyProblems, mergeKeys, readKeyFile } from './secrets.ts'
export { hostName } from './system.ts'
export { readToken } from './token-file.ts'
