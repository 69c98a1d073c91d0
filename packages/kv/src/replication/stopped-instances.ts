/** Predicts whether merging two groups of dskit members would bring stopped instances into either one's rings. */

import type { UnixMs } from '../contract/system.ts'
import { decodeFullState, valueBytes } from './codec.ts'
import type { KvMachine } from './machine.ts'

/** Age up to which a heartbeat shows a running instance. A crashed member is not declared dead any sooner. */
const RECENT_HEARTBEAT_MS = 20_000

/**
 * Returns the key of a ring with an entry that only this store or only the other group's full state has, and that is
 * not known to be running. Partitions have no heartbeats, so they count too. Throws if one of their rings cannot be
 * decoded.
 */
export function ringWithUnsharedStopped(
  machine: KvMachine,
  fullState: Uint8Array,
  wallNow: UnixMs,
): string | undefined {
  const theirPairs = new Map(decodeFullState(fullState).pairs.map((pair) => [pair.key, pair]))
  return [...new Set([...machine.ringKeys, ...theirPairs.keys()])].find((key) => {
    const [entry, pair] = [machine.entry(key), theirPairs.get(key)]
    const type = pair ? machine.type(pair.codecId) : entry?.type
    if (!type?.datesOf) return false
    const spreads = (from: unknown, to: unknown): boolean => {
      const known = new Set(type.names(to))
      return type.names(from).some((name) => {
        const dates = known.has(name) ? undefined : type.datesOf!(from, name)
        return dates !== undefined && (dates.isLeaving || wallNow - dates.writtenAtMs > RECENT_HEARTBEAT_MS)
      })
    }
    const ours = entry?.type === type ? entry.state : type.empty()
    const theirs = pair ? type.decode(valueBytes(pair)) : type.empty()
    return spreads(ours, theirs) || spreads(theirs, ours)
  })
}
