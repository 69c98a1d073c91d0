/** File operations that a crash cannot leave half done. */
import { dirname, join } from 'node:path'
import type { Disk } from './host.ts'

/**
 * Makes a directory and its parents, which others may be making at the same time. Node's `recursive` never ends where the system does not
 * allow it.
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
    if ((error as NodeJS.ErrnoException).code !== 'EEXIST' || !(await disk.stat(path)).isDirectory()) throw error
  }
}

/** Whether an error of the file system says that there is no such file. */
export const isMissing = (error: unknown): boolean => (error as NodeJS.ErrnoException).code === 'ENOENT'

/** The end of the names of files that are being written. */
const DRAFT = '.new'

/**
 * Replaces a file in one step: after a crash, the old or the new one is there, complete. Rejects with the file system's own error; the old
 * file is then still there, and nothing of the new one, which would fill a disk that is full.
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
      // Without it, the name could survive a power failure and the content not.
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

/** Removes what {@link replaceFile} has left in a directory when its process was killed. Nobody may write there meanwhile. */
export async function removeDrafts(disk: Disk, directory: string): Promise<void> {
  for (const name of await disk.readdir(directory))
    if (name.endsWith(DRAFT)) await disk.rm(join(directory, name), { force: true }).catch(() => {})
}

/** The content of a text file. A byte order mark is kept. */
export const textOf = (content: Uint8Array): string => Buffer.from(content).toString()
