/** Crash-safe file operations. */
import { dirname, join } from 'node:path'
import type { Disk } from './host.ts'

/**
 * Creates a directory and its parents, tolerating concurrent creation. Node's `recursive` option can loop forever on
 * file systems that do not allow creating the directory.
 */
export async function makeDirectory(disk: Disk, path: string): Promise<void> {
  try {
    await makeUnlessPresent(disk, path)
  } catch (error) {
    if (!isMissing(error) || dirname(path) === path) throw error
    await makeDirectory(disk, dirname(path))
    await makeUnlessPresent(disk, path)
  }
}

async function makeUnlessPresent(disk: Disk, path: string): Promise<void> {
  try {
    await disk.mkdir(path)
  } catch (error) {
    if (isMissing(error)) throw error
    // The code is not always EEXIST: Windows reports EPERM for the root of a drive.
    const found = await disk.stat(path).catch(() => undefined)
    if (!found?.isDirectory()) throw error
  }
}

/** Whether a file system error is `ENOENT`. */
export const isMissing = (error: unknown): boolean => (error as NodeJS.ErrnoException).code === 'ENOENT'

/** The suffix of temporary files (drafts) that are being written. */
export const DRAFT = '.new'

/**
 * Replaces a file atomically: after a crash, either the old or the new file exists in full. Rejects with the file
 * system's error, in which case the old file is intact and the draft is removed, so that it does not occupy a full
 * disk.
 *
 * @param writerId Keeps the drafts of concurrent writers apart. Not needed in a locked directory.
 */
export async function replaceFile(
  disk: Disk,
  path: string,
  content: string | Uint8Array,
  writerId?: string,
): Promise<void> {
  const draft = writerId === undefined ? `${path}${DRAFT}` : `${path}.${writerId}${DRAFT}`
  const file = await disk.open(draft, 'w')
  try {
    try {
      await file.writeFile(content)
      // Without fsync, the rename could survive a power failure while the content is lost.
      await file.sync()
    } finally {
      await file.close()
    }
    await disk.rename(draft, path)
  } catch (error) {
    await disk.rm(draft, { force: true }).catch(() => {})
    throw error
  }
}

/**
 * Removes the drafts that {@link replaceFile} left in a directory when its process was killed. Requires that there is
 * no other writer.
 */
export async function removeDrafts(disk: Disk, directory: string): Promise<void> {
  for (const name of await disk.readdir(directory))
    if (name.endsWith(DRAFT)) await disk.rm(join(directory, name), { force: true }).catch(() => {})
}

/** Decodes the content of a text file, keeping any byte order mark. */
export const textOf = (content: Uint8Array): string => Buffer.from(content).toString()
