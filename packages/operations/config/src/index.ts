export { nodeOptions, parseConfig, problemLines, type Request } from './config.ts'
export type { Environment, FlagProblem, Given } from './flags/flag.ts'
export type { Config } from './resolved-config.ts'
