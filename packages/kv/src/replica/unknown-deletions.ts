/** Deletions of keys that the store does not have yet, or has purged. */

import { asIncoming, type Incoming, NEVER } from '../rules/type-rules.ts'
import { isPlausible, type UnixMs } from '../types/system.ts'
import { register } from '../values/register.ts'
import { Entry } from './entry.ts'
import type { Merge } from './merge.ts'
import { GRACE_FRACTION } from './purge-schedule.ts'

/** The period between a member's failure and the next join under its name. */
export interface Absence {
  readonly absentMs: number
  /** The start time that the member announced before its failure, by its own clock, or 0 if it announced none. */
  readonly oldStartMs?: number
  /** The start time that it announces now. */
  readonly newStartMs?: number
}

/**
 * The deletion of a key whose type is unknown. Every member knows registers, and applies it to any type but dskit's.
 */
export const untypedDeletion = (deletedAt: UnixMs): Incoming => asIncoming(register, register.empty(), true, deletedAt)

export const asDeleted = (merged: Merge, deletedAt: UnixMs, updatedAt: UnixMs = merged.entry.updatedAt): Merge => ({
  ...merged,
  entry: new Entry({ ...merged.entry, state: merged.entry.state, deleted: true, deletedAt, updatedAt }),
})

/** Maximum number of deletions remembered for unknown keys. The oldest are discarded first. */
const MAX_DELETIONS = 65_536
/** Maximum length, in characters, of an unknown key whose deletion is remembered. */
const MAX_DELETED_KEY_LENGTH = 1024
/** How long a member may have been unreachable before it is declared dead. */
const DETECTION_MS = 60_000

/**
 * Remembers deletions of keys that this store does not have. dskit ignores them, so a stale copy that arrives later
 * recreates the key. Here such a copy is deleted on arrival.
 */
export class Deletions {
  // Invariant: `#deletedAt` is smaller than `#trimAtSize`, which is at most MAX_DELETIONS.
  readonly #timeoutMs: number
  /** Deletion times by key, in arrival order. */
  readonly #deletedAt = new Map<string, UnixMs>()
  #trimAtSize = 1024
  /** The period in which returning members have missed deletions. Those apply for a second timeout. */
  #missed = { from: 0, to: 0 }

  /** `timeoutMs` is how long a deletion is remembered, and equals the retention of deleted keys. 0 means forever. */
  constructor(timeoutMs: number) {
    this.#timeoutMs = timeoutMs
  }

  /** Records the deletion of an unknown key. */
  add(key: string, deletedAt: UnixMs, wallNow: UnixMs): void {
    if (key.length > MAX_DELETED_KEY_LENGTH || deletedAt <= (this.#deletedAt.get(key) ?? 0)) return
    if (!isPlausible(deletedAt, wallNow)) return
    this.#deletedAt.delete(key)
    this.#deletedAt.set(key, deletedAt)
    if (this.#deletedAt.size < this.#trimAtSize) return
    for (const [oldest, at] of this.#deletedAt)
      if (!this.isRecent(at, wallNow, 2) || this.#deletedAt.size > 0.75 * MAX_DELETIONS) this.#deletedAt.delete(oldest)
    this.#trimAtSize = Math.min(MAX_DELETIONS, 2 * this.#deletedAt.size + 1024)
  }

  /** Returns the time of a key's deletion, if it is recent enough to apply. */
  timeOf(key: string, wallNow: UnixMs): UnixMs | undefined {
    const deletedAt = this.#deletedAt.get(key)
    return deletedAt !== undefined && this.isRecent(deletedAt, wallNow) ? deletedAt : undefined
  }

  has(key: string, deletedAt: UnixMs): boolean {
    return this.#deletedAt.get(key) === deletedAt
  }

  /**
   * Returns the deletions that have expired while a member was absent, and lets them apply again. Those that were
   * purged before its restart are left out, because the stale copies ended with the old process.
   */
  reinstate(
    { absentMs, oldStartMs = 0, newStartMs = 0 }: Absence,
    wallNow: UnixMs,
  ): [key: string, deletedAt: UnixMs][] {
    const missed = { from: wallNow - absentMs - DETECTION_MS, to: wallNow - this.#timeoutMs }
    // Remove the deletions whose purge lies between the two starts. The new start alone proves no restart, because a
    // wrong clock or a saved incarnation can put both in the future.
    const purgeAfterMs = this.#timeoutMs * (1 - GRACE_FRACTION)
    const exempt = { from: oldStartMs - purgeAfterMs, to: newStartMs - purgeAfterMs }
    if (exempt.from < missed.from) missed.from = Math.max(missed.from, exempt.to)
    else if (exempt.to >= missed.to) missed.to = Math.min(missed.to, exempt.from)
    if (this.#timeoutMs === 0 || missed.from > missed.to) return []
    this.#missed = missed
    return Array.from(this.#deletedAt).filter(([, at]) => this.#isReinstated(at, wallNow))
  }

  /** Adds a remembered deletion to an incoming state before its merge. Sticky deletions need {@link applyAfter}. */
  applyBefore(key: string, incoming: Incoming, wallNow: UnixMs): Incoming {
    const deletedAt = this.#deletedAt.get(key) ?? NEVER
    const isNewer = deletedAt > incoming.deletedAt && this.isRecent(deletedAt, wallNow)
    return isNewer ? { ...incoming, deletedAt } : incoming
  }

  /**
   * Marks a new entry as deleted if a recent deletion of its key is remembered. The entry then replaces the remembered
   * deletion.
   */
  applyAfter(merged: Merge, wallNow: UnixMs): Merge {
    const { key, deletedAt: known } = merged.entry
    const deletedAt = this.#deletedAt.get(key)
    if (deletedAt === undefined || !this.isRecent(deletedAt, wallNow)) return merged
    this.#deletedAt.delete(key)
    return deletedAt > known ? asDeleted(merged, deletedAt) : merged
  }

  /** Returns the time of a key's deletion, if {@link reinstate} has returned it. */
  reinstatedTimeOf(key: string, wallNow: UnixMs): UnixMs | undefined {
    const deletedAt = this.#deletedAt.get(key)
    return deletedAt !== undefined && this.#isReinstated(deletedAt, wallNow) ? deletedAt : undefined
  }

  #isReinstated(deletedAt: UnixMs, wallNow: UnixMs): boolean {
    return deletedAt >= this.#missed.from && deletedAt <= this.#missed.to && this.isRecent(deletedAt, wallNow, 2)
  }

  isRecent(deletedAt: UnixMs, wallNow: UnixMs, timeouts = 1): boolean {
    return this.#timeoutMs === 0 || wallNow - deletedAt < timeouts * this.#timeoutMs
  }
}
