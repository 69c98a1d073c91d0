/** Merges a deletion log in steps, because merging a full log at once would block the event loop for half a second. */
import { type DeletionLog, splitLog } from './deletion-log.ts'
import { placeOf } from './digests.ts'
import type { Entry } from './entry.ts'

/**
 * Number of stored keys that are checked against new records per step, which takes a few milliseconds if all of them
 * match.
 */
export const KEYS_PER_STEP = 2048

/** The parts of a store that {@link mergeLogInSteps} depends on. */
export interface LogMergeTarget {
  readonly log: DeletionLog
  readonly entries: () => Iterable<Entry>
  /** Merges part of the log, and adds the hashes of the affected keys to `places`. */
  readonly mergePart: (part: Uint8Array, places: Set<number>) => void
  /** Called with keys that may have new records. */
  readonly onChanged: (keys: readonly string[]) => void
}

/** Merges an encoded log, and reports the affected keys. A small log and a small store take one step. */
export function* mergeLogInSteps(encoded: Uint8Array, target: LogMergeTarget): Generator<void, void> {
  const places = new Set<number>()
  for (const part of splitLog(encoded)) {
    target.mergePart(part, places)
    if (part === encoded) break
    // Update the digests now, or the next comparison would hash the whole log in one turn.
    target.log.sums()
    yield
  }
  if (places.size === 0) return
  let keys: string[] = []
  let count = 0
  for (const { key } of target.entries()) {
    if (places.has(placeOf(key))) keys.push(key)
    if (++count % KEYS_PER_STEP > 0) continue
    target.onChanged(keys)
    keys = []
    yield
  }
  target.onChanged(keys)
}
