/** Entry point of `hearsayd`: parses the arguments, runs the daemon and returns the exit status. */

import { type Config, parseConfig, problemLines } from '@hearsay/config'
import { configNotes, configYaml } from '@hearsay/config/internal'
import { codeOf, printable, printableLines } from '@hearsay/runtime/internal'
import { type Daemon, runDaemon } from './daemon.ts'
import { isLoss, StartError } from './errors.ts'
import type { MainIo } from './io.ts'
import { versionLine } from './process.ts'
import { onSignals } from './signals.ts'

/** Runs the daemon until a signal stops it. Resolves with the exit status. */
export async function main(argv: readonly string[], io: MainIo): Promise<number> {
  const request = parseConfig(argv, io.environment)
  switch (request.kind) {
    case 'help':
      io.stdout(request.text)
      return 0
    case 'version':
      io.stdout(`${versionLine('hearsayd')}\n`)
      return 0
    case 'invalid':
      io.stderr(problemLines(request.problems))
      return 2
    case 'check':
      return check(request.config, io)
    case 'run': {
      let daemon: Daemon | undefined
      const start = async (signal: AbortSignal) => {
        daemon = await runDaemon(request.config, io, signal)
        return daemon
      }
      // SIGHUP is ignored during startup, because the daemon has just read its files.
      return untilSignalled(io, start, () => daemon?.reload())
    }
  }
}

/** Implements `-config.check`: prints a valid configuration and its warnings. */
export function check(config: Config, io: MainIo): number {
  io.stderr(configNotes(config))
  io.stdout(configYaml(config))
  return 0
}

/**
 * Starts a member, waits for a signal or a failure, and stops the member. A signal also cancels the start. A second
 * signal at least one second later exits with status 130. `reload` handles SIGHUP; without it, SIGHUP terminates the
 * process.
 */
export async function untilSignalled(
  io: MainIo,
  start: (signal: AbortSignal) => Promise<Pick<Daemon, 'stop' | 'failed'>>,
  reload?: () => void,
): Promise<number> {
  const stopping = new AbortController()
  const leave = () => stopping.abort()
  const signalled = new Promise((resolve) => stopping.signal.addEventListener('abort', resolve))
  const ignore = onSignals(io.signals, { leave, insist: () => io.exit(130), reload, nowMs: io.nowMs })
  try {
    const daemon = await start(stopping.signal)
    try {
      await Promise.race([signalled, daemon.failed])
    } finally {
      await daemon.stop()
    }
    return 0
  } catch (error) {
    if (isLoss(error)) {
      io.stderr(`WRITES_UNCONFIRMED: ${printable(error.message)}\n`)
      return 1
    }
    if (!(error instanceof StartError)) throw error
    if (codeOf(error.cause) === 'ABORTED') return 0
    io.stderr(`${printableLines(error.message)}\n`)
    return error.exitCode
  } finally {
    ignore()
  }
}
