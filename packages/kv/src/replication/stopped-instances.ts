/** Predicts whether merging two groups of dskit members would bring stopped instances into either one's rings. */

import type { UnixMs } from '../contract/system.ts'
import { decodeFullState, valueBytes } from './codec.ts'
import type { KvMachine } from './machine.ts'

/** Age up to which a heartbeat shows a running instance. A crashed member is not declared dead any sooner. */
const RECENT_HEARTBEAT_MS = 20_000

/**
 * Returns the key of a ring with a stopped instance that only this store or only the other group's full state has.
 * One that registered after a partition split the cluster does not count, because the other group has not removed it.
 * Throws if one of their rings cannot be decoded.
 */
export function ringWithUnsharedStopped(
  machine: KvMachine,
  fullState: Uint8Array,
  wallNow: UnixMs,
): string | undefined {
  const type = machine.type('ringDesc')
  if (!type?.datesOf) return undefined
  const pairs = decodeFullState(fullState).pairs.filter(({ codecId }) => codecId === type.codecId)
  const theirRings = new Map(pairs.map((pair) => [pair.key, type.decode(valueBytes(pair))]))
  const rings = [...new Set([...machine.ringKeys, ...theirRings.keys()])].map((key) => {
    const entry = machine.entry(key)
    return { key, ours: entry?.type === type ? entry.state : type.empty(), theirs: theirRings.get(key) ?? type.empty() }
  })
  /** The latest heartbeat that both groups have seen, if they have any registration in common. */
  let splitAtMs: number | undefined
  for (const { ours, theirs } of rings)
    for (const name of type.names(ours)) {
      const [a, b] = [type.datesOf(ours, name), type.datesOf(theirs, name)]
      if (a && b && a.registeredAtMs === b.registeredAtMs)
        splitAtMs = Math.max(splitAtMs ?? 0, Math.min(a.writtenAtMs, b.writtenAtMs))
    }
  const spreads = (from: unknown, to: unknown): boolean => {
    const known = new Set(type.names(to))
    return type.names(from).some((name) => {
      const dates = known.has(name) ? undefined : type.datesOf!(from, name)
      if (dates === undefined || (splitAtMs !== undefined && dates.registeredAtMs! >= splitAtMs)) return false
      return dates.isLeaving || wallNow - dates.writtenAtMs > RECENT_HEARTBEAT_MS
    })
  }
  return rings.find(({ ours, theirs }) => spreads(ours, theirs) || spreads(theirs, ours))?.key
}
