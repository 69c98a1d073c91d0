/** Tells the saved data of a cluster from what only describes the members that were running. */
import { type KvPair, valueBytes } from '../replica/codec.ts'
import { coversOnly } from '../replica/deletion-log.ts'
import { reserveOf } from '../replica/reserves.ts'
import { isApplicationData } from '../sync/write-log.ts'
import { isRing } from '../types/dskit-codecs.ts'
import type { AnyValueType } from '../types/value-type.ts'

/**
 * Whether the pairs of a snapshot and the encoded deletion logs beside it have values, deletions, or ring entries that
 * outlast their process. Whatever cannot be read counts as data.
 */
export function holdsClusterData(
  pairs: readonly KvPair[],
  logs: readonly Uint8Array[],
  ringTypes: readonly AnyValueType[],
): boolean {
  const values = pairs.filter(({ deletionLog }) => deletionLog === undefined)
  if (values.some((pair) => isData(pair, ringTypes))) return true
  // A leave removes the member's published state, and logs that like any other deletion.
  const published = values.flatMap(({ key, codecId }) => (reserveOf(key, codecId) === 'published' ? [key] : []))
  return [...logs, ...pairs.flatMap(({ deletionLog }) => deletionLog ?? [])].some((log) => !coversOnly(log, published))
}

function isData(pair: KvPair, ringTypes: readonly AnyValueType[]): boolean {
  const { key, codecId, deleted } = pair
  if (deleted || isApplicationData(key, codecId)) return true
  if (!isRing(codecId)) return false
  const type = ringTypes.find((each) => each.codecId === codecId)
  if (type === undefined) return true
  try {
    const ring = type.decode(valueBytes(pair))
    // The removal of a lasting entry is in the deletion log, so the tombstones add nothing.
    return type.names(type.dropTombstones(type.withoutTransient?.(ring) ?? ring, undefined).state).length > 0
  } catch {
    return true
  }
}
