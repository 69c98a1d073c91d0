/**
 * Entry point of `hearsay`: connects the commands of `@hearsay/cli` to this package's signal handling, version and
 * member.
 */

import { runCli } from '@hearsay/cli'
import type { CommandIo } from './io.ts'
import { versionLine } from './process.ts'
import { onSignals } from './signals.ts'

/** Runs one `hearsay` command and resolves with its exit status. Failures are reported as one line on stderr. */
export async function command(argv: readonly string[], io: CommandIo): Promise<number> {
  return runCli(argv, {
    stdout: (text) => io.stdout(text),
    stderr: (text) => io.stderr(text),
    stdin: io.stdin,
    stdoutColour: io.stdoutColour,
    environment: io.environment,
    version: versionLine('hearsay'),
    untilStopped: (work) => untilStopped(io, work),
    runMember: async (flags, asJson) => (await import('./run.ts')).run(flags, asJson, io),
  })
}

/** Runs `work` with an `AbortSignal` that SIGINT or SIGTERM aborts. */
async function untilStopped(io: CommandIo, work: (signal: AbortSignal) => Promise<void>): Promise<void> {
  const stopped = new AbortController()
  const ignore = onSignals(io.signals, { leave: () => stopped.abort(), insist: () => io.exit(130) })
  await work(stopped.signal).finally(ignore)
}
