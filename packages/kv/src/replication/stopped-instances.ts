/** Predicts whether merging two groups of dskit members would bring stopped instances into either one's rings. */

import type { UnixMs } from '../contract/system.ts'
import { decodeFullState, valueBytes } from './codec.ts'
import type { KvMachine } from './machine.ts'

/**
 * Returns the key of a ring with a stopped instance that only this store or only the other group's full state has.
 * Throws if one of their rings cannot be decoded.
 */
export function ringWithUnsharedStopped(
  machine: KvMachine,
  fullState: Uint8Array,
  wallNow: UnixMs,
): string | undefined {
  const type = machine.type('ringDesc')
  if (!type?.stoppedNames) return undefined
  const pairs = decodeFullState(fullState).pairs.filter(({ codecId }) => codecId === type.codecId)
  const theirRings = new Map(pairs.map((pair) => [pair.key, type.decode(valueBytes(pair))]))
  const spreads = (from: unknown, to: unknown): boolean => {
    const known = new Set(type.names(to))
    return type.stoppedNames!(from, wallNow).some((name) => !known.has(name))
  }
  return [...machine.ringKeys, ...theirRings.keys()].find((key) => {
    const entry = machine.entry(key)
    const ours = entry?.type === type ? entry.state : type.empty()
    const theirs = theirRings.get(key) ?? type.empty()
    return spreads(ours, theirs) || spreads(theirs, ours)
  })
}
