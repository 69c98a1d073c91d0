/** Host access for the commands: standard input, files, time and random numbers. */
import { randomBytes } from 'node:crypto'
import { existsSync } from 'node:fs'
import { setTimeout } from 'node:timers/promises'
import { asUnixMs, type UnixMs } from '@hearsay/kv'
import { decodeText, NotTextError, readAtMost } from '@hearsay/runtime/internal/files'
import { CommandError, exitCodes } from './errors.ts'

export const wallNow = (): UnixMs => asUnixMs(Date.now())

export const sleep = (ms: number): Promise<void> => setTimeout(ms)

/** Maximum size of a value or key on standard input. */
const MAX_STDIN_BYTES = 64 * 1024 * 1024

/**
 * Reads standard input as UTF-8, or as UTF-16 after its byte order mark, which Windows PowerShell writes. Other
 * encodings are refused, because replacement characters would corrupt the value.
 */
export function readStdin(): string {
  try {
    return decodeText(readAtMost(0, MAX_STDIN_BYTES), { fatal: true })
  } catch (cause) {
    const { code, message } = cause as NodeJS.ErrnoException
    const problem = cause instanceof RangeError || cause instanceof NotTextError ? message : `cannot be read (${code})`
    throw new CommandError(`standard input ${problem}`, exitCodes.usage, { cause })
  }
}

export const fileExists = (path: string): boolean => existsSync(path)

/** Generates an encryption key in base64. */
export const randomKey = (sizeBytes: number): string => randomBytes(sizeBytes).toString('base64')
