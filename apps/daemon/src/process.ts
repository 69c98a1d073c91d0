/** Access to the current process: standard streams, exit status, time and version. */
import { nodeClock } from '@hearsay/runtime'
import manifest from '../package.json' with { type: 'json' }
import type { CommandIo } from './io.ts'
import { serviceManager } from './service-manager.ts'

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
