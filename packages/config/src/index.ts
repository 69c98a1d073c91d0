export { type Config, nodeOptions, parseConfig, problemLines, type Request } from './config.ts'
export type { Environment, FlagProblem, Given } from './flags/flag.ts'
