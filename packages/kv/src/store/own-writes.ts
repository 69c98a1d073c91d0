/**
 * Accounts for the application's writes on this member. Most are numbered in the write log as they are broadcast. This
 * adds those that have no broadcast, and those that have not reached the store at all.
 */
import type { KvPair } from '../replica/codec.ts'
import { isAccepted, type KvEffect } from '../replica/inputs-effects.ts'
import type { KvMachine } from '../replica/machine.ts'
import { MISSING_MS } from '../sync/departures.ts'
import { isApplicationData, type WriteLog } from '../sync/write-log.ts'
import type { KvBroadcast } from '../types/delegate.ts'
import { asUnixMs, type KvSystem, type UnixMs } from '../types/system.ts'
import { register } from '../values/register.ts'

/** Maximum number of edits that are remembered for having found nothing to remove. Further ones are not examined. */
export const MAX_BLIND_EDITS = 1024

/** An edit of a member that lacked the cluster's store, and so found nothing to remove. */
interface BlindEdit {
  readonly key: string
  readonly codecId: string
  /** The names that it meant to remove. */
  readonly missed: readonly string[] | 'all'
  /** The number of the key's latest write when the edit had been made. */
  readonly write: number
  readonly atMs: UnixMs
}

/** How far a member has got with joining. An unjoined job has seeds, is none of them, and has never joined. */
export type Standing = 'new' | 'starting' | 'unjoined-job' | 'settled'

interface Store {
  readonly machine: KvMachine
  readonly log: WriteLog
  readonly system: KvSystem
  maySend(codecId: string): boolean
  /** Starts to spread the writes after the first `after`, which have no broadcast. */
  spread(after: number): void
}

export class OwnWrites {
  // Invariant: `#blind` has at most MAX_BLIND_EDITS.
  /** The number of writes so far, replicated or not. */
  count = 0
  /** Whether one of them has a type that is not replicated. */
  hasLocalWrite = false
  /** Set by `replicate`. */
  standing: () => Standing = () => 'settled'
  readonly #store: Store
  /** The keys of `restore` whose values have not been merged. */
  readonly #restoring = new Set<string>()
  #blind: BlindEdit[] = []

  constructor(store: Store) {
    this.#store = store
  }

  broadcast(write: KvBroadcast): void {
    const { machine, log } = this.#store
    const entry = machine.entry(write.key)
    const { codecId } = entry?.type ?? register
    log.add(write, codecId, machine.now, !entry?.isListed)
    if (isApplicationData(write.key, codecId)) this.count++
  }

  /** Accounts for a write that has changed a key without a broadcast. */
  unsent(key: string): void {
    const { machine, system, log, maySend } = this.#store
    const entry = machine.entry(key)?.at(system.wallNow())
    const { codecId } = entry?.type ?? register
    if (!isApplicationData(key, codecId)) return
    this.count++
    if (maySend(codecId)) log.addUnsent(key, !entry?.isListed && !entry?.isExpired, machine.now)
    else this.hasLocalWrite = true
  }

  /** Runs `merge`, which restores these pairs for the application. */
  restore(pairs: readonly KvPair[], merge: () => void): void {
    const { machine, log, spread } = this.#store
    const [{ revision }, { count }] = [machine, log]
    for (const { key, codecId, deletionLog } of pairs)
      if (!deletionLog && isApplicationData(key, codecId)) this.#restoring.add(key)
    merge()
    const unmerged = new Set(this.unmergedKeys())
    for (const key of this.#restoring) if (!unmerged.has(key)) this.#restoring.delete(key)
    // A save also includes the deletion log, and the values that have not been merged.
    if (machine.revision !== revision) this.count++
    spread(count)
  }

  /** Handles the outcome of a saved pair, which is a write only if the application has restored it. */
  restored({ key, outcome }: Extract<KvEffect, { readonly kind: 'received' }>): void {
    if (isAccepted(outcome) && this.#restoring.delete(key) && outcome !== 'unchanged') this.unsent(key)
  }

  /** Returns the keys of `restore` that are still hints, or whose type is undeclared or has refused their value. */
  unmergedKeys(): string[] {
    if (this.#restoring.size === 0) return []
    const { all, withheld } = this.#store.machine.restorer.unmerged
    const keys = new Set(all.map(({ key }) => key)).difference(new Set(withheld.map(({ key }) => key)))
    return [...keys.intersection(this.#restoring)]
  }

  /** Called after an edit that has found nothing to remove, or no value at all. */
  foundNothing(key: string, codecId: string, missed: BlindEdit['missed']): void {
    const { system, log, maySend } = this.#store
    if (this.standing() === 'settled' || !isApplicationData(key, codecId) || !maySend(codecId)) return
    if (this.#blind.length < MAX_BLIND_EDITS)
      this.#blind.push({ key, codecId, missed, write: log.latestOf(key), atMs: system.wallNow() })
  }

  /**
   * Returns the keys of the edits that had no effect for lack of the cluster's store. Once the member has the store,
   * those are the recent ones whose target has turned out to exist.
   */
  ineffectiveKeys(): string[] {
    if (this.#blind.length === 0 || this.standing() === 'unjoined-job') return this.#blind.map(({ key }) => key)
    const wallNow = this.#store.system.wallNow()
    this.#blind = this.#blind.filter(({ atMs }) => atMs > wallNow - MISSING_MS)
    return this.#blind.filter((edit) => this.#hasMissedTarget(edit, wallNow)).map(({ key }) => key)
  }

  /** Whether the key has something that the edit meant to remove, and that was written before the edit. */
  #hasMissedTarget({ key, codecId, missed, write, atMs }: BlindEdit, wallNow: UnixMs): boolean {
    const { machine, log } = this.#store
    const entry = machine.entry(key)?.at(wallNow)
    if (missed.length === 0 || !entry?.isListed || entry.type.codecId !== codecId) return false
    // A later write may have a provisional timestamp, which looks older than it is.
    if (missed === 'all' && log.latestOf(key) !== write) return false
    const { type, visible } = entry
    const later = new Set(type.names(type.writtenAfter?.(visible, asUnixMs(atMs - 1), wallNow) ?? visible))
    const earlier = new Set(type.names(visible)).difference(later)
    return missed === 'all' ? earlier.size > 0 : missed.some((name) => earlier.has(name))
  }

  /** Returns the keys of the writes after the first `count` that other members need, unless they are confirmed. */
  keysAfter(count: number): string[] {
    const { machine, system, log, maySend } = this.#store
    return log.keysAfter(count).filter((key) => {
      const entry = machine.entry(key)
      const { codecId } = entry?.type ?? register
      if (log.isConfirmed(key) || !isApplicationData(key, codecId) || !maySend(codecId)) return false
      return log.removals.has(key) || entry?.at(system.wallNow()).isExpired === false
    })
  }
}
