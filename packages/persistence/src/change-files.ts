/**
 * The names and the format of the files that hold the keys changed since a snapshot.
 *
 * A snapshot names the random id of its series of files, so that no other snapshot can be combined with them.
 * `changes-<id>-0.log` is the head, which each save replaces. It has the latest changes, and the number of the sealed
 * files that precede it: `changes-<id>-1.log` and so on. The head is created before its snapshot. Every file is
 * therefore named by another, and its loss is noticed.
 *
 * The files have the format of a snapshot. A pair replaces the earlier entry of its key.
 */
import { EMPTY_LOG, encodePair, isRemoval, type KvPair, LOG_PAIR, type Snapshot } from '@hearsay/kv/internal'

export interface ChangeFile {
  readonly id: string
  readonly number: number
}

export const HEAD = 0

export const changeFileName = ({ id, number }: ChangeFile): string => `changes-${id}-${number}.log`

/** Parses the change files from a directory listing. */
export function listChangeFiles(names: readonly string[]): ChangeFile[] {
  return names.flatMap((name) => {
    const match = /^changes-([0-9a-f]{16})-(0|[1-9]\d{0,8})\.log$/.exec(name)
    return match ? [{ id: match[1]!, number: Number(match[2]) }] : []
  })
}

/**
 * In a snapshot, `next` is the id of its series, and `replaces` that of a series which it contains. In a head, `sealed`
 * is the number of sealed files.
 */
type Marker = 'next' | 'replaces' | 'sealed'

const prefixOf = (marker: Marker): string => `hearsay/changes/${marker}/`

/** Encodes a marker as a pair with an empty deletion log, which has no effect in any release. */
export const markerPair = (marker: Marker, value: string | number): Uint8Array =>
  encodePair({ ...LOG_PAIR, key: `${prefixOf(marker)}${value}`, deletionLog: EMPTY_LOG })

export function markersOf({ pairs }: Snapshot, marker: Marker): string[] {
  const prefix = prefixOf(marker)
  return pairs
    .filter(({ key, deletionLog }) => deletionLog && key.startsWith(prefix))
    .map(({ key }) => key.slice(prefix.length))
}

/**
 * Returns the snapshot that the last save would have written in full. `files` are the sealed files and then the head,
 * with `undefined` for a lost one.
 */
export function applyChanges(base: Snapshot, files: readonly (Snapshot | undefined)[]): Snapshot {
  const entries = new Map<string, KvPair>()
  for (const file of [base, ...files])
    for (const pair of file?.pairs ?? []) {
      if (pair.deletionLog || pair.savedAtMs) continue
      if (isRemoval(pair)) entries.delete(pair.key)
      else entries.set(pair.key, pair)
    }
  // The head names the last file of the deletion log.
  const logPairs = files.at(-1)?.pairs.filter(({ deletionLog }) => deletionLog) ?? []
  // Unmerged pairs are only in the snapshot, and may share their key with an entry.
  const unmerged = base.pairs.filter(({ savedAtMs }) => savedAtMs)
  // Any value may have changed in a lost file, so the result is only as recent as the file before it.
  const { takenAt } = (files.includes(undefined) ? files[files.indexOf(undefined) - 1] : files.at(-1)) ?? base
  return { takenAt, pairs: [...logPairs, ...entries.values(), ...unmerged] }
}
