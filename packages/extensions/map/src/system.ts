/** The host's files and memory. */
import { closeSync, mkdirSync, openSync } from 'node:fs'
import { dirname } from 'node:path'
import type { DatabaseSync } from 'node:sqlite'
import type { System } from '@hearsay/runtime'

export type MapSystem = Pick<System, 'now' | 'wallNow' | 'random' | 'arm' | 'afterIo'>

/** A member that only calls a map does not load SQLite. */
export const openDatabase = (path: string): DatabaseSync =>
  new (process.getBuiltinModule('node:sqlite').DatabaseSync)(path)

/** Creates a file that only its owner can read, unless it exists. SQLite gives its log the same mode. */
export function createPrivateFile(path: string): void {
  mkdirSync(dirname(path), { recursive: true, mode: 0o700 })
  closeSync(openSync(path, 'a', 0o600))
}

/** Returns the memory limit of the process's container in bytes, or infinity. */
export const memoryLimit = (): number => process.constrainedMemory() || Number.POSITIVE_INFINITY
