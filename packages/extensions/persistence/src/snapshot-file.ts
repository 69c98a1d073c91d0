/** Reads the file that holds the values of a store. */
import { decodeSnapshot, type Snapshot } from '@hearsay/kv/internal'
import type { Disk } from './host.ts'
import { MAX_STORE_FILE_BYTES, readWithin } from './read-files.ts'
import { decodeSlowCopy } from './snapshot-patches.ts'

/** Resolves with `undefined` if the file does not exist. `isCorruptSnapshot` recognizes the error for a corrupt one. */
export async function readSnapshot(disk: Disk, path: string): Promise<Snapshot | undefined> {
  const bytes = await readWithin(disk, path, MAX_STORE_FILE_BYTES)
  if (bytes === undefined) return undefined
  try {
    return decodeSnapshot(bytes)
  } catch (error) {
    const copy = decodeSlowCopy(bytes)
    if (copy) return copy
    throw error
  }
}
