import type { Environment } from '@hearsay/config'

/** The I/O and process hooks that `runCli` needs from its caller. */
export interface CliIo {
  readonly stdout: (text: string) => void
  readonly stderr: (text: string) => void
  /** Returns all of standard input. Default: reads the process's standard input. */
  readonly stdin?: (() => string) | undefined
  /** Whether to use colours on stdout. Default false. */
  readonly stdoutColour?: boolean | undefined
  /** Environment variables to read settings from. Default: none. */
  readonly environment?: Environment | undefined
  /** The line that `--version` prints. */
  readonly version: string
  /** Runs a long-running command such as `kv watch`. Abort the signal to stop the command. */
  readonly untilStopped: (work: (signal: AbortSignal) => Promise<void>) => Promise<void>
  /** Implements `hearsay run`: runs a member with hearsayd's flags. Resolves with the exit status. */
  readonly runMember: (flags: readonly string[], asJson: boolean) => Promise<number>
}
