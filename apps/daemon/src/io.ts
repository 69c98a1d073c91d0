/** What the daemon and the commands need from their process. */

import type { Environment } from '@hearsay/config'
import type { HearsayNode, NodeOptions } from '@hearsay/node'
import type { Notify } from './service-manager.ts'
import type { SignalSource } from './signals.ts'

/** The I/O that the daemon needs from its process. */
export interface DaemonIo {
  /** Receives only the ready line, including its newline. */
  readonly stdout: (text: string) => void
  /** Receives log lines. */
  readonly stderr: (text: string) => void
  /** Who reads `stdout`: a user at a terminal, the parent process, or others too, as in a journal. Default `parent`. */
  readonly stdoutReader?: 'terminal' | 'parent' | 'others' | undefined
  /** Whether the `pretty` log format uses colours. Default false. */
  readonly colour?: boolean | undefined
  /** Reports the daemon's state to a service manager. Default none. */
  readonly notify?: Notify | undefined
  /** Creates the node. Default: `createNode` from `@hearsay/node`. */
  readonly createNode?: ((options: NodeOptions) => Promise<HearsayNode>) | undefined
}

/** The I/O, signals and environment that {@link main} needs from its process. */
export interface MainIo extends DaemonIo {
  readonly signals: SignalSource
  /** Environment variables to read settings from. Default: none. */
  readonly environment?: Environment | undefined
  /** Exits the process immediately. */
  readonly exit: (status: number) => void
  /** Monotonic clock in milliseconds, used to detect duplicate signals. Default: the system clock. */
  readonly nowMs?: (() => number) | undefined
}

/** The I/O of the `hearsay` command. */
export interface CommandIo extends MainIo {
  /** Returns all of standard input. Default: reads the process's standard input. */
  readonly stdin?: () => string
  /** Whether to use colours on stdout. Default false. */
  readonly stdoutColour?: boolean
}
