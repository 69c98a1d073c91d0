export { type Config, type Environment, type FlagProblem, type Given, parseConfig, type Request } from '@hearsay/config'
export { type Daemon, type ReadyLine, runDaemon } from './daemon.ts'
export { StartError, type StartErrorCode } from './errors.ts'
export type { DaemonIo } from './io.ts'
