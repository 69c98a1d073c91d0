/**
 * Decides whether a hint, a pair from a stale snapshot, returns to the store once a peer's value of its key has been
 * stored. The tombstones written since the snapshot may be gone, so what the peer lacks may have been removed.
 */

/** What a merge of the hint would bring back: a value with parts that an edit can remove, one without, or nothing. */
export type Revived = 'removable' | 'grow-only' | 'nothing'

/** The functions decode and merge the hint, so they are called only when the verdict depends on them. */
export interface HintFacts {
  /** `soft-state`: heartbeats, as in a ring. `deletion`: a deleted key of any other type without `writtenAfter`. */
  readonly kind: 'soft-state' | 'deletion' | 'value'
  /** Whether the peer's value is itself from a stale snapshot, which was saved no later than the hint. */
  readonly isPeerOlder: boolean
  /** Whether this member ran for longer than tombstones last after the peer's snapshot was saved. */
  readonly isPeerOutdated: boolean
  /** Whether the stored value, which includes the peer's, has anything that the hint lacks. */
  hasPeerMore(): boolean
  wouldRevive(): Revived
}

export interface HintVerdict {
  /**
   * - `drop`: the hint is forgotten.
   * - `withhold`: it is never merged, but kept for `kv.withheld()`, with the warning HEARSAY_SAVED_VALUE_WITHHELD.
   * - `merge`: the saved data returns.
   * - `log-deletion`: the deletion log records the deletion, but the stored value stays.
   * - `delete`: the deletion is recorded, and also deletes the stored value.
   */
  readonly action: 'drop' | 'withhold' | 'merge' | 'log-deletion' | 'delete'
  /** Why removed data may be back. Any doubt causes the warning HEARSAY_DELETIONS_UNKNOWN. */
  readonly doubt?: 'changed-since' | 'removed-by-others' | 'removed-here' | 'removed-by-peer'
}

export function judgeHint({ kind, isPeerOlder, isPeerOutdated, hasPeerMore, wouldRevive }: HintFacts): HintVerdict {
  // Old heartbeats would bring back instances that have left, and the running ones write their own. The durable
  // entries of a ring were restored at the start.
  if (kind === 'soft-state') return { action: 'drop' }

  if (kind === 'deletion') {
    // The deletion would also remove a key that was recreated after its purge, so it spares a newer value.
    if (!isPeerOlder) return { action: 'log-deletion' }
    // An older value that has more may have been written to since its restore. It stays, with its deleted data.
    return hasPeerMore() ? { action: 'log-deletion', doubt: 'changed-since' } : { action: 'delete' }
  }

  const revived = wouldRevive()
  if (isPeerOlder) {
    // The hint may have the only copy of later writes, so it is merged, although a third member may have removed them.
    if (revived === 'removable') return { action: 'merge', doubt: 'removed-by-others' }
    // What only the peer has may be something that this member removed, and whose tombstone it has purged.
    return isPeerOutdated && hasPeerMore() ? { action: 'merge', doubt: 'removed-here' } : { action: 'merge' }
  }
  // The newer peer may have removed what only the hint has, so the application must decide.
  if (revived === 'removable') return { action: 'withhold' }
  // Even a type that seems to only grow may have explicit tombstones, or a key whose deletion was not logged.
  if (revived === 'grow-only') return { action: 'merge', doubt: 'removed-by-peer' }
  // The hint adds nothing, or the key ends up deleted, so nothing is revived.
  return { action: 'merge' }
}
