/** Merges a deletion log in steps, because merging a full log at once would block the event loop for half a second. */
import { splitLog } from './deletion-log.ts'
import { placeOf } from './digests.ts'
import type { KvMachine } from './machine.ts'

/**
 * Number of stored keys that are checked against new records per step, which takes a few milliseconds if all of them
 * match.
 */
export const KEYS_PER_STEP = 2048

/**
 * Merges an encoded log, and reports the affected keys. A small log and a small store take one step.
 *
 * @param mergePart Merges part of the log, and adds the hashes of the affected keys to `places`.
 * @param onChanged Called with keys that may have new records.
 */
export function* mergeLogInSteps(
  machine: KvMachine,
  encoded: Uint8Array,
  mergePart: (part: Uint8Array, places: Set<number>) => void,
  onChanged: (keys: readonly string[]) => void,
): Generator<void, void> {
  const places = new Set<number>()
  for (const part of splitLog(encoded)) {
    mergePart(part, places)
    if (part === encoded) break
    // Update the digests now, or the next comparison would hash the whole log in one turn.
    machine.staleData.log.sums()
    yield
  }
  if (places.size === 0) return
  let keys: string[] = []
  let count = 0
  for (const { key } of machine.entries()) {
    if (places.has(placeOf(key))) keys.push(key)
    if (++count % KEYS_PER_STEP > 0) continue
    onChanged(keys)
    keys = []
    yield
  }
  onChanged(keys)
}
