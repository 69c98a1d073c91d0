/** Reading files that may be missing, too large or corrupt. */
import { KvError } from '@hearsay/kv'
import type { ProblemLogger } from '@hearsay/runtime'
import { isMissing } from './atomic-files.ts'
import type { Disk } from './host.ts'
import { makePrivate } from './modes.ts'

/** Maximum size of a store file to read. It exceeds the largest state accepted from a peer. */
export const MAX_STORE_FILE_BYTES = 512 * 1024 * 1024

export class TooLargeError extends Error {
  readonly code = 'TOO_LARGE'
}

/** Whether an error means that a file in the snapshot format is corrupt, as opposed to unreadable. */
export const isCorruptSnapshot = (error: unknown): error is Error =>
  error instanceof TooLargeError || (error instanceof KvError && error.code === 'SNAPSHOT_DAMAGED')

/** Reads a file, or returns `undefined` if it does not exist. Throws {@link TooLargeError} if it exceeds `maxBytes`. */
export async function readWithin(disk: Disk, path: string, maxBytes: number): Promise<Uint8Array | undefined> {
  const size = await sizeOf(disk, path)
  if (size === undefined) return undefined
  if (size > maxBytes) throw new TooLargeError(`the file is too large: ${size} bytes, and the limit is ${maxBytes}`)
  return unlessMissing(disk.readFile(path))
}

/** Renames a corrupt file with the first unused suffix of `.damaged`, `.damaged-2` and so on. Returns the new path. */
export async function setAside(disk: Disk, path: string): Promise<string> {
  for (let number = 1; ; number++) {
    const name = number === 1 ? `${path}.damaged` : `${path}.damaged-${number}`
    if ((await sizeOf(disk, name)) !== undefined) continue
    // Another process may have renamed the file concurrently.
    await unlessMissing(disk.rename(path, name))
    await makePrivate(disk, name)
    return name
  }
}

/** Logs that a file is written again, because another program has removed or changed it. */
export function warnOfRepair(logger: ProblemLogger | undefined, file: string): void {
  const what = 'a file in dataDir was removed or changed while this node was running; writing it again from memory'
  logger?.warn(what, { file, code: 'HEARSAY_DATA_DIR_CHANGED' })
}

/**
 * Yields to the event loop. A file operation does that sooner than a timer, and also works while an injected clock is
 * paused.
 */
export async function yieldToIo(disk: Disk, directory: string): Promise<void> {
  await disk.stat(directory)
}

/** Returns a text that changes when a file is written, replaced or removed. */
export async function versionOf(disk: Disk, path: string): Promise<string> {
  const found = await unlessMissing(disk.stat(path))
  return found ? `${found.size} ${found.mtimeMs}` : 'missing'
}

async function sizeOf(disk: Disk, path: string): Promise<number | undefined> {
  return (await unlessMissing(disk.stat(path)))?.size
}

/** Returns the result of a file operation, or `undefined` if the file does not exist. */
export async function unlessMissing<T>(operation: Promise<T>): Promise<T | undefined> {
  try {
    return await operation
  } catch (error) {
    if (isMissing(error)) return undefined
    throw error
  }
}
