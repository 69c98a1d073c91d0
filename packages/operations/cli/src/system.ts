/** Host access for the commands: standard input, files, HTTP requests, time and random numbers. */
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import {
  closeSync,
  existsSync,
  fsyncSync,
  openSync,
  realpathSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import type { IncomingMessage, RequestOptions } from 'node:http'
import { setTimeout } from 'node:timers/promises'
import type { UnixMs } from '@hearsay/kv'
import { decodeText, NotTextError, readAtMost } from '@hearsay/runtime/internal/files'
import { CommandError, exitCodes } from './errors.ts'
import { printable } from './output.ts'

export const wallNow = (): UnixMs => Date.now() as UnixMs

export const sleep = (ms: number): Promise<void> => setTimeout(ms)

/** Maximum size of a value or key on standard input. @limit */
const MAX_STDIN_BYTES = 64 * 1024 * 1024

/**
 * Reads a file, or standard input if `source` is 0, as UTF-8, or as UTF-16 after its byte order mark, which Windows
 * PowerShell writes. Other encodings are refused, because replacement characters would corrupt the value.
 */
export function readInput(source: string | 0, maxBytes: number): string {
  try {
    return decodeText(readAtMost(source, maxBytes), { fatal: true })
  } catch (cause) {
    const { code, message } = cause as NodeJS.ErrnoException
    const problem = cause instanceof RangeError || cause instanceof NotTextError ? message : `cannot be read (${code})`
    throw new CommandError(printable(`${source === 0 ? 'standard input' : source} ${problem}`), exitCodes.usage, {
      cause,
    })
  }
}

/** Writes a file completely, or leaves it as it was. A new file is private, because it may hold secrets. */
export function writeOutput(file: string, text: string): void {
  try {
    const existing = statSync(file, { throwIfNoEntry: false })
    // A rename would replace a device or a pipe, and a symbolic link instead of its target.
    if (existing && !existing.isFile()) writeFileSync(file, text)
    else replaceFile(existing ? realpathSync(file) : file, text, (existing?.mode ?? 0o600) & 0o777)
  } catch (cause) {
    const { code } = cause as NodeJS.ErrnoException
    throw new CommandError(printable(`${file} cannot be written (${code})`), exitCodes.failed, { cause })
  }
}

function replaceFile(path: string, text: string, mode: number): void {
  const temporary = `${path}.${randomBytes(6).toString('hex')}.tmp`
  const descriptor = openSync(temporary, 'wx', mode)
  try {
    try {
      writeFileSync(descriptor, text)
      fsyncSync(descriptor)
    } finally {
      closeSync(descriptor)
    }
    renameSync(temporary, path)
  } finally {
    rmSync(temporary, { force: true })
  }
}

export const readStdin = (): string => readInput(0, MAX_STDIN_BYTES)

export const fileExists = (path: string): boolean => existsSync(path)

/** Generates an encryption key in base64. */
export const randomKey = (sizeBytes: number): string => randomBytes(sizeBytes).toString('base64')

/** Returns this machine's address on the route to an IP address, which may be in brackets. Sends no packet. */
export async function localAddressTowards(host: string): Promise<string> {
  const { createSocket } = await import('node:dgram')
  const socket = createSocket(host.includes(':') ? 'udp6' : 'udp4')
  try {
    // Any port selects the same route.
    socket.connect(1, host.replace(/^\[|\]$/g, ''))
    await once(socket, 'connect')
    return socket.address().address
  } finally {
    socket.close()
  }
}

/**
 * Sends a request and resolves when the headers of its response arrive. It avoids `fetch`, whose start takes longer
 * than a whole command. An `import` of `node:http` would load `fetch` too, through the getter of `WebSocket`.
 */
export async function sendRequest(url: URL, options: RequestOptions, body?: string): Promise<IncomingMessage> {
  const { request } = process.getBuiltinModule(url.protocol === 'https:' ? 'node:https' : 'node:http')
  return new Promise((resolve, reject) => void request(url, options, resolve).on('error', reject).end(body))
}
