export {
  type Config,
  type Environment,
  type FlagProblem,
  type Given,
  parseConfig,
  problemLines,
  type Request,
} from '@hearsay/config'
export { warnIgnored } from '@hearsay/config/internal'
export { command } from './command.ts'
export { type Daemon, joinFailure, type ReadyLine, runDaemon } from './daemon.ts'
export { StartError, type StartErrorCode } from './errors.ts'
export type { DaemonIo, MainIo } from './io.ts'
export { createLogger, type LogFormat, type LogLevel, type LogOptions } from './log.ts'
export { main } from './main.ts'
export { version } from './process.ts'
export type { SignalSource } from './signals.ts'
