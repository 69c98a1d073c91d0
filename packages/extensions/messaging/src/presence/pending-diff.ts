/**
 * The changes that one watcher has not read. A leave cancels an unread join, so the memory is bounded by the entries
 * that existed at the last read plus those that exist now.
 */
import type { Entry, Room } from './room.ts'
import type { PresenceDiff, PresenceJoin, PresenceLeave } from './types.ts'

export class PendingDiff {
  readonly #joins = new Set<Entry>()
  readonly #leaves = new Set<Entry>()
  /**
   * Whether the watcher has read once. No changes are recorded before that, because the first read returns the whole
   * room.
   */
  #hasRead = false

  joined(entry: Entry): void {
    if (this.#hasRead) this.#joins.add(entry)
  }

  left(entry: Entry): void {
    if (this.#hasRead && !this.#joins.delete(entry)) this.#leaves.add(entry)
  }

  /** Removes and returns the changes that led to the current state of `room`, or `undefined` if there are none. */
  take(room: Room | undefined): PresenceDiff | undefined {
    if (!this.#hasRead) {
      this.#hasRead = true
      return { joins: initialJoins(room), leaves: [] }
    }
    if (this.#joins.size + this.#leaves.size === 0) return undefined
    const joinCounts = countByKey(this.#joins)
    const leaveCounts = countByKey(this.#leaves)
    const joins = Array.from(this.#joins, ({ key, member, meta }): PresenceJoin => {
      const isFirst = !leaveCounts.has(key) && joinCounts.get(key) === room?.count(key)
      joinCounts.delete(key)
      return { key, member, meta, isFirst }
    })
    const leaves = Array.from(this.#leaves, ({ key, member, meta }): PresenceLeave => {
      const remaining = leaveCounts.get(key)! - 1
      leaveCounts.set(key, remaining)
      return { key, member, meta, isLast: remaining === 0 && !room?.count(key) }
    })
    this.#joins.clear()
    this.#leaves.clear()
    return { joins, leaves }
  }
}

function initialJoins(room: Room | undefined): PresenceJoin[] {
  const joins: PresenceJoin[] = []
  // The entries of a key are adjacent.
  for (const { key, member, meta } of room?.entries() ?? [])
    joins.push({ key, member, meta, isFirst: key !== joins.at(-1)?.key })
  return joins
}

function countByKey(entries: Iterable<Entry>): Map<string, number> {
  const counts = new Map<string, number>()
  for (const { key } of entries) counts.set(key, (counts.get(key) ?? 0) + 1)
  return counts
}
