/** Checks that merging two groups of dskit members would add only running instances to either one's rings. */

import type { UnixMs } from '../contract/system.ts'
import { decodeFullState, valueBytes } from './codec.ts'
import type { KvMachine } from './machine.ts'

/** Age from which a heartbeat no longer suggests a running instance. */
const RECENT_HEARTBEAT_MS = 20_000
/** Time for which the heartbeats of one check are the baseline of later ones. It covers the next retry of a seed. */
const BASELINE_MS = 45_000

/** A ring that prevents the merge. Unless `isStopped`, it only lacks proof, which a later check may find. */
export interface Objection {
  readonly key: string
  readonly isStopped: boolean
}

export class StoppedInstances {
  readonly #machine: KvMachine
  /** The first heartbeats seen since `#baselineAt`, by key and name. Only a later one proves that an instance runs. */
  readonly #baseline = new Map<string, number>()
  #baselineAt = Number.NEGATIVE_INFINITY

  constructor(machine: KvMachine) {
    this.#machine = machine
  }

  /** Compares this store with the other group's full state. Throws if one of their rings cannot be decoded. */
  check(fullState: Uint8Array, now: number, wallNow: UnixMs): Objection | undefined {
    if (now - this.#baselineAt > BASELINE_MS) {
      this.#baseline.clear()
      this.#baselineAt = now
    }
    let unproven: Objection | undefined
    for (const { key, name, heartbeatMs } of this.#spreading(fullState, wallNow)) {
      if (heartbeatMs === undefined || wallNow - heartbeatMs > RECENT_HEARTBEAT_MS) return { key, isStopped: true }
      const id = JSON.stringify([key, name])
      if (!this.#baseline.has(id)) this.#baseline.set(id, heartbeatMs)
      if (heartbeatMs <= this.#baseline.get(id)!) unproven = { key, isStopped: false }
    }
    return unproven
  }

  /** Yields the foreign entries that a merge would add to either side, and the partitions that it would change. */
  *#spreading(
    fullState: Uint8Array,
    wallNow: UnixMs,
  ): Generator<{ key: string; name: string; heartbeatMs: number | undefined }> {
    const machine = this.#machine
    const theirPairs = new Map(decodeFullState(fullState).pairs.map((pair) => [pair.key, pair]))
    for (const key of new Set([...machine.ringKeys, ...theirPairs.keys()])) {
      const [entry, pair] = [machine.entry(key), theirPairs.get(key)]
      const type = pair ? machine.type(pair.codecId) : entry?.type
      if (!type?.datesOf) continue
      const ours = entry?.type === type ? entry.state : type.empty()
      const theirs = pair ? type.decode(valueBytes(pair)) : type.empty()
      const own = new Set(machine.foreignEntries.ownNames(key))
      for (const [from, to] of [
        [ours, theirs],
        [theirs, ours],
      ]) {
        const { change = type.empty() } = type.merge(to, from, wallNow)
        for (const name of type.names(change)) {
          const [dates, origin] = [type.datesOf(change, name), type.originOf?.(change, name)]
          const replaced = type.datesOf(to, name)
          // A running instance registers again after a removal. A partition or its owner does not.
          if (dates === undefined && replaced && type.codecId !== 'ringDesc')
            yield { key, name, heartbeatMs: undefined }
          if (dates === undefined || origin === 'hearsay' || (from === ours && own.has(name))) continue
          if (origin !== 'creator' && replaced) continue
          yield { key, name, heartbeatMs: dates.isLeaving || origin === 'creator' ? undefined : dates.writtenAtMs }
        }
      }
    }
  }
}
