/**
 * Adapts a disk to Windows, where a file cannot be replaced while any program has it open. Virus scanners, indexers and
 * backups open new files for a moment, and may also deny reading or removing them.
 */

import type { Timers } from '@hearsay/runtime/internal'
import { pause } from '@hearsay/runtime/internal'
import type { Disk } from './host.ts'

/** The total must stay below the time that a closing member waits for its incarnation to be saved. */
const RETRY_PAUSES_MS = [10, 20, 40, 80, 150, 300, 400]

/** Whether an error may mean that another program has the file open. A missing permission has the same codes. */
export const isInUse = (error: unknown): boolean =>
  ['EPERM', 'EACCES', 'EBUSY'].includes((error as NodeJS.ErrnoException).code ?? '')

/** Returns a disk that retries an operation for one second while its file is in use. */
export function windowsDisk(disk: Disk, timers: Timers): Disk {
  async function retry<Result>(operation: () => Promise<Result>): Promise<Result> {
    for (const pauseMs of RETRY_PAUSES_MS) {
      try {
        return await operation()
      } catch (error) {
        if (!isInUse(error)) throw error
      }
      await pause(timers, pauseMs)
    }
    return operation()
  }
  // There is no `link`: it only serves to patch the store file, which is unsafe where a directory cannot be synced.
  // There is no `chmod` either, because a mode does not control the access of other users on Windows.
  return {
    mkdir: (path, mode) => disk.mkdir(path, mode),
    readdir: (path) => disk.readdir(path),
    stat: (path) => retry(() => disk.stat(path)),
    open: (path, flags, mode) => retry(() => disk.open(path, flags, mode)),
    readFile: (path) => retry(() => disk.readFile(path)),
    rename: (from, to) => retry(() => disk.rename(from, to)),
    rm: (path, options) => retry(() => disk.rm(path, options)),
  }
}
