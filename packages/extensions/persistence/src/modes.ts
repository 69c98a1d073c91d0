/** Keeps files and directories private to the user of the process. */
import type { Disk } from './host.ts'

export const FILE_MODE = 0o600
export const DIRECTORY_MODE = 0o700

/** Sets a mode where possible. Many volumes refuse it, and only the owner of a file may do it. */
export async function trySetMode(disk: Disk, path: string, mode: number): Promise<void> {
  await disk.chmod?.(path, mode).catch(() => {})
}

/** Removes the access of other users to an existing file. */
export async function makePrivate(disk: Disk, path: string): Promise<void> {
  const mode = await modeOf(disk, path)
  if (mode !== undefined && mode & 0o077) await trySetMode(disk, path, mode & FILE_MODE)
}

/** Returns the mode for a file that replaces `path`: private, and read-only if the present file is. */
export async function replacementMode(disk: Disk, path: string): Promise<number> {
  return (((await modeOf(disk, path)) ?? FILE_MODE) & FILE_MODE) | 0o400
}

async function modeOf(disk: Disk, path: string): Promise<number | undefined> {
  const found = disk.chmod && (await disk.stat(path).catch(() => undefined))
  return found?.isDirectory() ? undefined : found?.mode
}
