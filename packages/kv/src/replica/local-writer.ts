/** Turns local edits and deletions into merges, under this store's writer name. */

import { type Known, NEVER, type TypeRules } from '../rules/type-rules.ts'
import { isRing } from '../types/dskit-codecs.ts'
import { asUnixMs, type UnixMs } from '../types/system.ts'
import type { ImplausibleEntry } from '../types/value-type.ts'
import { writerName } from '../values/common.ts'
import type { Entry } from './entry.ts'
import type { KvInput, Result } from './inputs-effects.ts'
import type { Replica } from './replica.ts'

export class LocalWriter {
  // Invariant: `#nameSinceSetBack` equals `#name` exactly until the clock is first set back.
  readonly #replica: Replica
  readonly #name: string
  /** The name for types with `inheritsExpiry`. It changes whenever the clock is set back. */
  #nameSinceSetBack: string
  #setBackCount = 0

  constructor(replica: Replica, name: string) {
    this.#replica = replica
    this.#name = writerName(name)
    this.#nameSinceSetBack = this.#name
  }

  clockSetBack(): void {
    this.#nameSinceSetBack = writerName(`${this.#name}+${++this.#setBackCount}`)
  }

  write({ key, codecId, mode, state, expectedVersion }: Extract<KvInput, { kind: 'write' }>): Result {
    const replica = this.#replica
    const rules = replica.types.get(codecId)
    if (key === '') return { outcome: 'empty-key' }
    if (rules === undefined) return { outcome: 'unknown-codec' }
    if (expectedVersion > 0 && expectedVersion !== replica.entry(key)?.version) return { outcome: 'version-mismatch' }
    if (rules.guardsRecreatedKeys && replica.pendingDeletionOf(key) !== undefined) return { outcome: 'awaits-purge' }
    const cause = this.#timeProblem(key, rules, state)
    if (cause) return { outcome: 'implausible', cause }
    const { type, traits } = rules
    const writer = traits.inheritsExpiry ? this.#nameSinceSetBack : this.#name
    const known = this.#knownOf(key, rules)
    const entry = replica.entry(key)
    // A new type carries the time at which the old value was emptied, or a delayed copy of that value could outrank it.
    const deletedAt = entry && entry.type !== type ? lastRemovalOf(entry) : NEVER
    return replica.merge(key, { type, state, mode, writer, deleted: false, deletedAt, known }, 'local')
  }

  delete(key: string): Result {
    const replica = this.#replica
    const entry = replica.entry(key)
    const { orderNow, plausibleNow } = replica.clock.times
    const now = asUnixMs(Math.floor(orderNow))
    if (entry === undefined) {
      if (replica.staleData.keyDeletedAt(key, plausibleNow) < now) replica.deleteUnknown(key, now)
      return { outcome: 'unchanged' }
    }
    // A deletion is repeated for the writes that have not arrived, but never so that its time runs ahead of the clock.
    if (entry.deleted && (entry.rules.isDeletionSticky || entry.deletedAt >= now)) return { outcome: 'unchanged' }
    const { rules } = entry
    const deletion = rules.deletion(entry, this.#name, rules.timesOf(replica.clock.times), this.#knownOf(key, rules))
    // Sent as a relayed change, so that a shutdown does not wait for it.
    return replica.merge(key, deletion, 'relayed')
  }

  #knownOf(key: string, { type, logs }: TypeRules): Known | undefined {
    if (logs === 'nothing') return undefined
    const { clock, staleData, tombstoneTimeoutOf } = this.#replica
    const afterMs = clock.purgedUpTo(tombstoneTimeoutOf(type))
    const { keyDeletedAt, find, latestMs } = staleData.deletionsOf(key, type, clock.times.plausibleNow)
    return { keyDeletedAt, find, latestMs, afterMs }
  }

  /**
   * Returns an error if a local edit adds a far-future timestamp. Stored ones are allowed, since the clock may have
   * been set back.
   */
  #timeProblem(key: string, rules: TypeRules, state: unknown): Error | undefined {
    const { type } = rules
    if (!type.withoutImplausible) return undefined
    const { times } = this.#replica.clock
    const { plausibleNow } = rules.timesOf(times)
    const added = type.implausible?.(state, plausibleNow) ?? []
    if (added.length === 0) return undefined
    const known = type.implausible?.(this.#replica.knownState(type, key) ?? type.empty(), plausibleNow) ?? []
    const found = added.find(
      (each) => !known.some((old) => old.name === each.name && old.timestampMs === each.timestampMs),
    )
    return (
      found && new Error(futureProblem(found, times.isBesideDskit && isRing(type.codecId) ? 'ten minutes' : 'an hour'))
    )
  }
}

/** Returns the time of the latest removal of a part of a value, or {@link NEVER}. */
function lastRemovalOf({ type, rules, state }: Entry): UnixMs {
  let latestMs = 0
  if (rules.logs === 'parts')
    for (const { atMs } of type.removals!(state, type.empty())) latestMs = Math.max(latestMs, atMs)
  return asUnixMs(latestMs)
}

function futureProblem({ name, timestampMs }: ImplausibleEntry, limit: string): string {
  const date = new Date(timestampMs)
  const time = Number.isNaN(date.getTime()) ? `${timestampMs} ms after 1970` : date.toISOString()
  return `${JSON.stringify(name)} has the timestamp ${time}, more than ${limit} ahead of the local clock`
}
