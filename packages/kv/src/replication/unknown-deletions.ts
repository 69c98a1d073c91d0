/** Deletions of keys that the store does not have yet. */

import type { UnixMs } from '../contract/system.ts'
import { isPlausible } from '../contract/system.ts'
import type { Incoming } from '../rules/type-rules.ts'
import { NEVER } from '../rules/type-rules.ts'
import { Entry } from './entry.ts'
import type { Merge } from './merge.ts'

export const asDeleted = (merged: Merge, deletedAt: UnixMs, updatedAt: UnixMs = merged.entry.updatedAt): Merge => ({
  ...merged,
  entry: new Entry({ ...merged.entry, deleted: true, deletedAt, updatedAt }),
})

/** Maximum number of deletions remembered for unknown keys. The oldest are discarded first. */
const MAX_DELETIONS = 65_536
/** Maximum length, in characters, of an unknown key whose deletion is remembered. */
const MAX_DELETED_KEY_LENGTH = 1024

/**
 * Remembers deletions of keys that this store does not have. dskit ignores them, so a stale copy that arrives later
 * recreates the key. Here such a copy is deleted on arrival.
 */
export class Deletions {
  readonly #timeoutMs: number
  /** Deletion times by key, in arrival order. */
  readonly #deletedAt = new Map<string, UnixMs>()
  #trimAtSize = 1024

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
      if (!this.#isRecent(at, wallNow) || this.#deletedAt.size > 0.75 * MAX_DELETIONS) this.#deletedAt.delete(oldest)
    this.#trimAtSize = Math.min(MAX_DELETIONS, 2 * this.#deletedAt.size + 1024)
  }

  /** Adds a remembered deletion to an incoming state before its merge. Sticky deletions need {@link applyAfter}. */
  applyBefore(key: string, incoming: Incoming, wallNow: UnixMs): Incoming {
    const deletedAt = this.#deletedAt.get(key) ?? NEVER
    const isNewer = deletedAt > incoming.deletedAt && this.#isRecent(deletedAt, wallNow)
    return isNewer ? { ...incoming, deletedAt } : incoming
  }

  /**
   * Marks a new entry as deleted if a recent deletion of its key is remembered. The entry then replaces the remembered
   * deletion.
   */
  applyAfter(merged: Merge, wallNow: UnixMs): Merge {
    const { key, deletedAt: known } = merged.entry
    const deletedAt = this.#deletedAt.get(key)
    if (deletedAt === undefined || !this.#isRecent(deletedAt, wallNow)) return merged
    this.#deletedAt.delete(key)
    return deletedAt > known ? asDeleted(merged, deletedAt) : merged
  }

  #isRecent(deletedAt: UnixMs, wallNow: UnixMs): boolean {
    return this.#timeoutMs === 0 || wallNow - deletedAt < this.#timeoutMs
  }
}
