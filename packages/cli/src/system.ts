/** Host access for the commands: standard input, files, time and random numbers. */
import { randomBytes } from 'node:crypto'
import { existsSync } from 'node:fs'
import { setTimeout } from 'node:timers/promises'
import { readAtMost } from '@hearsay/config/internal'
import { asUnixMs, type UnixMs } from '@hearsay/kv'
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
    const bytes = readAtMost(0, MAX_STDIN_BYTES)
    return new TextDecoder(bytes[0] === 0xff && bytes[1] === 0xfe ? 'utf-16le' : 'utf-8', { fatal: true }).decode(bytes)
  } catch (cause) {
    const { code, message } = cause as NodeJS.ErrnoException
    let problem = cause instanceof RangeError ? message : `cannot be read (${code})`
    if (cause instanceof TypeError) problem = 'is not UTF-8 text; save the file as UTF-8'
    throw new CommandError(`standard input ${problem}`, exitCodes.usage, { cause })
  }
}

export const fileExists = (path: string): boolean => existsSync(path)

/** Generates an encryption key in base64. */
export const randomKey = (sizeBytes: number): string => randomBytes(sizeBytes).toString('base64')
