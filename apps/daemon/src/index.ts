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
export { type Daemon, type DaemonIo, joinFailure, type ReadyLine, runDaemon } from './daemon.ts'
export { StartError, type StartErrorCode } from './errors.ts'
export { createLogger, type LogFormat, type LogLevel, type LogOptions } from './log.ts'
export { type MainIo, main } from './main.ts'
export { type SignalSource, version } from './process.ts'
