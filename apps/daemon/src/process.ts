/** Access to the current process: standard streams, exit status, time and version. */
import { fstatSync, type Stats, writeFileSync } from 'node:fs'
import { nodeClock, printable, printableLines } from '@hearsay/runtime/internal'
import manifest from '../package.json' with { type: 'json' }
import type { CommandIo } from './io.ts'
import { serviceManager } from './service-manager.ts'

/** Version of this package. */
export const version: string = manifest.version

/** Returns the output of `--version`, such as `hearsayd 0.1.0 (node v26.0.0, linux/x64)`. */
export const versionLine = (program: string): string =>
  `${program} ${version} (node ${process.version}, ${process.platform}/${process.arch})`

/** Returns the current time in ISO 8601, with milliseconds. */
export const timestamp = (): string => new Date(nodeClock.wallNow()).toISOString()

/** Standard streams, signals and exit of this process. */
export function processIo(program: 'hearsay' | 'hearsayd'): CommandIo {
  let hasFailed = false
  // A closed pipe, as in `hearsay doctor | head -1`, is not a failure: the command ends with its own status.
  const onStdoutError = ({ code }: NodeJS.ErrnoException): void => {
    if (hasFailed) return
    hasFailed = true
    if (code !== 'EPIPE') {
      process.exitCode = 1
      process.stderr.write(`${program}: the output could not be written (${code})\n`)
    }
    // Stop a command that runs until a signal. The daemon continues, because it serves others.
    if (program === 'hearsay') process.nextTick(() => process.emit('SIGTERM', 'SIGTERM'))
  }
  process.stdout.on('error', onStdoutError)
  // Without a listener, a stream error would crash the process with a stack trace.
  process.stderr.on('error', () => {})
  // `process.stdout` ignores a partial write to a file, which happens when the disk fills up.
  const writeFile = (text: string): void => {
    try {
      writeFileSync(1, text)
    } catch (error) {
      onStdoutError(error as NodeJS.ErrnoException)
    }
  }
  const stdoutFile = fileOfStdout()
  const isShared = process.env.JOURNAL_STREAM !== undefined || ((stdoutFile?.mode ?? 0) & READ_BY_OTHERS) !== 0
  return {
    stdoutReader: process.stdout.isTTY ? 'terminal' : isShared ? 'others' : 'parent',
    stdout: stdoutFile ? writeFile : (text) => void process.stdout.write(text),
    stderr: (text) => void process.stderr.write(text),
    colour: hasColours(process.stderr),
    stdoutColour: hasColours(process.stdout),
    signals: process,
    notify: serviceManager(process.env.NOTIFY_SOCKET, (sentence) => process.stderr.write(`${sentence}\n`)),
    environment: process.env,
    exit: (status) => process.exit(status),
  }
}

const READ_BY_OTHERS = 0o044

function fileOfStdout(): Stats | undefined {
  try {
    const stats = fstatSync(1)
    return stats.isFile() ? stats : undefined
  } catch {
    return undefined
  }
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
    const details = process.env.HEARSAY_DEBUG ? `\n${printableLines(stack ?? '')}` : ''
    process.stderr.write(`${program}: ${printable(message.split('\n')[0])}${details}\n`)
    return 1
  })
  // Flush first, because exiting discards output that a slow pipe reader has not consumed yet.
  await Promise.all(
    [process.stdout, process.stderr].map((stream) => new Promise<void>((done) => void stream.write('', () => done()))),
  )
  process.exit(status || process.exitCode)
}
