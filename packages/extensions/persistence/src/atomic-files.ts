/** Crash-safe file operations. */
import { dirname } from 'node:path'
import type { Disk } from './host.ts'
import { DIRECTORY_MODE, replacementMode, trySetMode } from './modes.ts'

/**
 * Creates a private directory and its parents, tolerating concurrent creation. Node's `recursive` option can loop
 * forever on file systems that do not allow creating the directory.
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
    await disk.mkdir(path, DIRECTORY_MODE)
  } catch (error) {
    if (isMissing(error)) throw error
    // The code is not always EEXIST: Windows reports EPERM for the root of a drive.
    const found = await disk.stat(path).catch(() => undefined)
    if (!found?.isDirectory()) throw error
    return
  }
  // The umask may have removed permissions of the owner.
  await trySetMode(disk, path, DIRECTORY_MODE)
  await syncDirectory(disk, dirname(path))
}

/** The errors of platforms and volumes that cannot sync a directory, and of a directory that may not be read. */
const UNSYNCABLE_CODES: readonly unknown[] = [
  'EACCES',
  'EBADF',
  'EINVAL',
  'EISDIR',
  'ENOSYS',
  'ENOTSUP',
  'EPERM',
  'ERR_ACCESS_DENIED',
]

/** Makes the renames, creations and removals in a directory survive a power failure, where the platform allows it. */
export async function syncDirectory(disk: Disk, path: string): Promise<void> {
  try {
    await syncDirectoryOrThrow(disk, path)
  } catch (error) {
    if (!UNSYNCABLE_CODES.includes((error as NodeJS.ErrnoException).code)) throw error
  }
}

/** Like {@link syncDirectory}, but also rejects where a directory cannot be synced. */
export async function syncDirectoryOrThrow(disk: Disk, path: string): Promise<void> {
  const directory = await disk.open(path, 'r')
  try {
    await directory.sync()
  } finally {
    await directory.close()
  }
}

/** Whether a file system error is `ENOENT`. */
export const isMissing = (error: unknown): boolean => (error as NodeJS.ErrnoException).code === 'ENOENT'

/** The suffix of temporary files (drafts) that are being written. */
export const DRAFT = '.new'

/**
 * Replaces a file atomically with a private one: after a crash, either the old or the new file exists in full. Once it
 * resolves, the new file survives a power failure. Rejects with the file system's error, in which case the draft is
 * removed, so that it does not occupy a full disk.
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
  const mode = await replacementMode(disk, path)
  const file = await disk.open(draft, 'w', mode)
  try {
    try {
      // The mode of `open` is subject to the umask, and does not apply to a draft that exists already.
      await trySetMode(disk, draft, mode)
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
  await syncDirectory(disk, dirname(path))
}

/** Decodes the content of a text file, keeping any byte order mark. */
export const textOf = (content: Uint8Array): string => Buffer.from(content).toString()
