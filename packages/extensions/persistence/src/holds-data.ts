/** Decides from the files of a data directory whether it has anything that must stay out of another cluster. */
import { join } from 'node:path'
import { holdsClusterData } from '@hearsay/kv/internal'
import { partitionRingDesc, ringDesc } from '@hearsay/ring'
import type { Disk } from './host.ts'
import { CorruptLogError, listLogFiles, logFileName, readLogFile } from './log-files.ts'
import { isCorruptSnapshot } from './read-files.ts'
import { readSnapshot } from './snapshot-file.ts'

/** The names that count as data without being read: the records of replicas, and files that no start loads. */
const UNREAD_DATA = /^(replicas|store\.snapshot\.spare|(store\.snapshot|deletions-\d+-\d+\.log)\.damaged(-\d+)?)$/

/**
 * Resolves with whether a directory has values, deletions, lasting ring entries, replicas or a corrupt file that may
 * have had any. The incarnation and tokens cannot harm a cluster. Changes nothing.
 */
export async function holdsData(disk: Disk, directory: string): Promise<boolean> {
  const names = await disk.readdir(directory)
  if (names.some((name) => UNREAD_DATA.test(name))) return true
  try {
    const snapshot = await readSnapshot(disk, join(directory, 'store.snapshot'))
    const logs: Uint8Array[] = []
    for (const range of listLogFiles(names)) logs.push(await readLogFile(disk, join(directory, logFileName(range))))
    return holdsClusterData(snapshot?.pairs ?? [], logs, [ringDesc, partitionRingDesc])
  } catch (error) {
    if (isCorruptSnapshot(error) || error instanceof CorruptLogError) return true
    throw error
  }
}
