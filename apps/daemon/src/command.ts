/** `hearsay`: the commands of `@hearsay/cli`, with the signals, the version and the member of this package. */
import { runCli } from '@hearsay/cli'
import type { MainIo } from './main.ts'
import { onSignals, versionLine } from './process.ts'
import { run } from './run.ts'

/** What the program needs besides streams and signals. */
export interface CommandIo extends MainIo {
  /** Everything on standard input. Default: the process's. */
  readonly stdin?: () => string
  /** Colours on stdout. Default false. */
  readonly stdoutColour?: boolean
}

/** Runs one command. Resolves with the exit status; failures are one sentence on stderr. */
export async function command(argv: readonly string[], io: CommandIo): Promise<number> {
  return runCli(argv, {
    stdout: (text) => io.stdout(text),
    stderr: (text) => io.stderr(text),
    stdin: io.stdin,
    stdoutColour: io.stdoutColour,
    environment: io.environment,
    version: versionLine('hearsay'),
    untilStopped: (work) => untilStopped(io, work),
    runMember: (flags, asJson) => run(flags, asJson, io),
  })
}

/** Runs until a signal stops it. */
async function untilStopped(io: CommandIo, work: (signal: AbortSignal) => Promise<void>): Promise<void> {
  const stopped = new AbortController()
  const ignore = onSignals(io.signals, { leave: () => stopped.abort(), insist: () => io.exit(130) })
  await work(stopped.signal).finally(ignore)
}
