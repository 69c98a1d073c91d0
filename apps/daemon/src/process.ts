/** Access to the current process: standard streams, signals, version and the service manager. */
import { spawn } from 'node:child_process'
import { nodeClock } from '@hearsay/runtime'
import { isAccessDenied, messageOf, permissionRemedy } from '@hearsay/runtime/internal'
import manifest from '../package.json' with { type: 'json' }
import type { CommandIo } from './command.ts'

/** Version of this package. */
export const version: string = manifest.version

/** Returns the output of `--version`, such as `hearsayd 0.1.0 (node v20.19.0, linux/x64)`. */
export const versionLine = (program: string): string =>
  `${program} ${version} (node ${process.version}, ${process.platform}/${process.arch})`

/** Returns the current time in ISO 8601, with milliseconds. */
export const timestamp = (): string => new Date(nodeClock.wallNow()).toISOString()

/** Options of {@link processIo}. */
export interface ProcessIoOptions {
  /**
   * Whether the program exits when its stdout pipe is closed, as in `hearsay kv watch KEY | head -1`. Default false.
   */
  readonly exitsOnStdoutError?: boolean | undefined
}

/** Standard streams, signals and exit of this process. */
export function processIo({ exitsOnStdoutError = false }: ProcessIoOptions = {}): CommandIo {
  // Without a listener, a stream error would crash the process with a stack trace.
  for (const stream of [process.stdout, process.stderr]) stream.on('error', () => {})
  if (exitsOnStdoutError) process.stdout.on('error', end)
  return {
    stdout: (text) => void process.stdout.write(text),
    stderr: (text) => void process.stderr.write(text),
    colour: hasColours(process.stderr),
    stdoutColour: hasColours(process.stdout),
    signals: process,
    notify: serviceManager(process.env.NOTIFY_SOCKET, (sentence) => process.stderr.write(`${sentence}\n`)),
    environment: process.env,
    exit: (status) => process.exit(status),
  }
}

/**
 * Shuts down as on SIGTERM after a stdout error. EPIPE is not a failure; any other error, such as a full disk, sets
 * exit status 1.
 */
function end({ code }: NodeJS.ErrnoException): void {
  if (code !== 'EPIPE') {
    process.exitCode = 1
    process.stderr.write(`hearsay: the output could not be written (${code})\n`)
  }
  if (process.listenerCount('SIGTERM') === 0) process.exit()
  process.emit('SIGTERM', 'SIGTERM')
}

/** Whether a stream is a colour terminal and NO_COLOR is unset (no-color.org). */
const hasColours = (stream: { readonly isTTY?: boolean | undefined }): boolean =>
  stream.isTTY === true && !process.env.NO_COLOR && process.env.TERM !== 'dumb'

/**
 * Exits with the status that `work` resolves with. If it rejects, prints the first line of the error and exits with
 * status 1.
 */
export async function exitWith(program: string, work: Promise<number>): Promise<void> {
  const status = await work.catch((error: unknown) => {
    const { message, stack } = error instanceof Error ? error : new Error(String(error))
    const details = process.env.HEARSAY_DEBUG ? `\n${stack}` : ''
    process.stderr.write(`${program}: ${message.split('\n')[0]}${details}\n`)
    return 1
  })
  // Flush first, because exiting discards output that a slow pipe reader has not consumed yet.
  await Promise.all(
    [process.stdout, process.stderr].map((stream) => new Promise<void>((done) => void stream.write('', () => done()))),
  )
  process.exit(status || process.exitCode)
}

/** Signals within this time of the first are duplicates. A terminal and a launcher may both deliver the same signal. */
const SAME_SIGNAL_MS = 1000

type Signal = 'SIGINT' | 'SIGTERM' | 'SIGHUP'

/** Anything that emits signals, such as `process`. */
export interface SignalSource {
  on(signal: Signal, listener: () => void): unknown
  off(signal: Signal, listener: () => void): unknown
}

/** The callbacks that {@link onSignals} invokes. */
export interface SignalActions {
  /** Called once, on the first SIGTERM or SIGINT. */
  leave(): void
  /** Called on each further SIGTERM or SIGINT that arrives at least one second after the first. */
  insist(): void
  /** Called on each SIGHUP. Default: SIGHUP terminates the process. */
  readonly reload?: (() => void) | undefined
  /** Monotonic clock in milliseconds. Default: the system clock. */
  readonly nowMs?: (() => number) | undefined
}

/** Installs the signal handlers. Returns a function that removes them. */
export function onSignals(source: SignalSource, actions: SignalActions): () => void {
  const nowMs = actions.nowMs ?? nodeClock.now
  let firstAtMs: number | undefined
  const onEnd = () => {
    if (firstAtMs === undefined) {
      firstAtMs = nowMs()
      actions.leave()
    } else if (nowMs() - firstAtMs >= SAME_SIGNAL_MS) actions.insist()
  }
  const { reload } = actions
  const listeners = { SIGINT: onEnd, SIGTERM: onEnd, ...(reload ? { SIGHUP: reload } : {}) }
  const all = Object.entries(listeners) as [Signal, () => void][]
  for (const [signal, listener] of all) source.on(signal, listener)
  return () => {
    for (const [signal, listener] of all) source.off(signal, listener)
  }
}

/** Sends `READY=1`, `STOPPING=1` or `STATUS=…` to the service manager, as sd_notify(3) does. */
export type Notify = (...states: readonly string[]) => void

/**
 * Returns a notifier for the service manager at `NOTIFY_SOCKET`, or `undefined` if the variable is unset. It spawns
 * systemd-notify, because Node.js has no Unix datagram sockets. `complain` is called for the first failure only.
 */
export function serviceManager(socket: string | undefined, complain: (sentence: string) => void): Notify | undefined {
  if (!socket) return undefined
  let hasReported = false
  const failed = (why: string) => {
    if (!hasReported)
      complain(`cannot report the service state to systemd, which may stop the service: systemd-notify ${why}`)
    hasReported = true
  }
  return (...states) => {
    try {
      const child = spawn('systemd-notify', [...states], { stdio: 'ignore' })
      child.on('error', ({ message }) => failed(`cannot be run (${message}); install it, or use Type=exec`))
      child.on(
        'exit',
        (status) => status === 0 || failed(`exited with status ${status}; check that the unit sets NotifyAccess=all`),
      )
    } catch (error) {
      const reason = isAccessDenied(error) ? permissionRemedy('--allow-child-process') : messageOf(error)
      failed(`cannot be run: ${reason}, or use Type=exec`)
    }
  }
}
