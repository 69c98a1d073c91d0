/** Host access for the commands: standard input, files, time and random numbers. */
import { randomBytes } from 'node:crypto'
import { existsSync, readFileSync } from 'node:fs'
import { setTimeout } from 'node:timers/promises'
import { asUnixMs, type UnixMs } from '@hearsay/kv'

export const wallNow = (): UnixMs => asUnixMs(Date.now())

export const sleep = (ms: number): Promise<void> => setTimeout(ms)

export const readStdin = (): string => readFileSync(0, 'utf8')

export const fileExists = (path: string): boolean => existsSync(path)

/** Generates an encryption key in base64. */
export const randomKey = (sizeBytes: number): string => randomBytes(sizeBytes).toString('base64')
