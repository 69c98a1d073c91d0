/** The host's files and memory. */
import { closeSync, existsSync, mkdirSync, openSync } from 'node:fs'
import { dirname, join } from 'node:path'
import type { DatabaseSync } from 'node:sqlite'
import type { System } from '@hearsay/runtime'

export type MapSystem = Pick<System, 'now' | 'wallNow' | 'random' | 'arm' | 'afterIo'>

/** A member that only calls a map does not load SQLite. */
export const openDatabase = (path: string): DatabaseSync =>
  new (process.getBuiltinModule('node:sqlite').DatabaseSync)(path)

/** Whether a node has locked this directory on the real disk. A simulated node has its files elsewhere. */
export const isRealDataDir = (path: string): boolean => existsSync(join(path, 'in-use.json'))

/** Creates a file that only its owner can read, unless it exists. SQLite gives its log the same mode. */
export function createPrivateFile(path: string): void {
  mkdirSync(dirname(path), { recursive: true, mode: 0o700 })
  closeSync(openSync(path, 'a', 0o600))
}

/** Returns the memory limit of the process's container in bytes, or infinity. */
export const memoryLimit = (): number => process.constrainedMemory() || Number.POSITIVE_INFINITY
