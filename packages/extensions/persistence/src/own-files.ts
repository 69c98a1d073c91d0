/** Tells the files of a data directory from those of an application that shares it. */
import { join } from 'node:path'
import type { Disk } from './host.ts'
import { makePrivate } from './modes.ts'

const SAVED = String.raw`(store\.snapshot|incarnation\.json|hearsay-cluster\.json|deletions-[1-9]\d*-[1-9]\d*\.log)`
const OWN_FILE = new RegExp(String.raw`^${SAVED}(\.damaged(-\d+)?)?$`)
const OWN_DRAFT = new RegExp(String.raw`^(${SAVED}|store\.snapshot\.(spare|spare\.new|link))\.new$`)

/** Removes the temporary files that a killed process left. Requires that there is no other writer. */
export async function removeDrafts(disk: Disk, directory: string): Promise<void> {
  for (const name of await disk.readdir(directory))
    if (OWN_DRAFT.test(name)) await disk.rm(join(directory, name), { force: true }).catch(() => {})
}

/** Removes the access of other users to the saved files, and to those that were set aside as corrupt. */
export async function makeOwnFilesPrivate(disk: Disk, directory: string): Promise<void> {
  for (const name of await disk.readdir(directory))
    if (OWN_FILE.test(name)) await makePrivate(disk, join(directory, name))
}
