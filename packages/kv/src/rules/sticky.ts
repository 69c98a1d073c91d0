/**
 * dskit's rules, for types without `writtenAfter`: a deletion overrides every write until the key is purged, tombstones
 * are dropped only in merges, and only the local wall clock is used.
 */

import { MAX_DSKIT_RING_SKEW_MS } from '../types/dskit-codecs.ts'
import { asUnixMs, MAX_CLOCK_SKEW_MS } from '../types/system.ts'
import { hasVisible } from './states.ts'
import { outranks } from './type-precedence.ts'
import type { Incoming, Joined, NoMerge, OrderingRules, StoredValue, Times } from './type-rules.ts'
import { asIncoming, NEVER, timesAt } from './type-rules.ts'

export const sticky: OrderingRules = {
  isDeletionSticky: true,
  isSwept: false,
  timesOf: (times) => (times.orderNow === times.wallNow ? times : timesAt(times.wallNow)),
  join,
  deletion: ({ type, state }, _writer, { orderNow }) => asIncoming(type, state, true, asUnixMs(Math.floor(orderNow))),
  deletionTimeOf: ({ deleted, updateTimeMs }) => (deleted ? updateTimeMs : NEVER),
  isDeletedAfterExpiry: ({ deleted }) => deleted,
  isPurgeable: ({ deletedAt }, limit) => deletedAt < limit,
  tombstoneTimeoutMs: (leftIngestersMs) => leftIngestersMs,
  restoreTime: (wallNow, savedAt) => asUnixMs(Math.max(wallNow, savedAt)),
  coalescible: () => undefined,
}

/** Beside dskit, a ring has dskit's limit on future timestamps, so that both keep the same entry of an instance. */
export const stickyRing: OrderingRules = {
  ...sticky,
  timesOf(times) {
    if (!times.isBesideDskit) return sticky.timesOf(times)
    const plausibleNow = asUnixMs(times.wallNow + MAX_DSKIT_RING_SKEW_MS - MAX_CLOCK_SKEW_MS)
    return { ...timesAt(times.wallNow), plausibleNow }
  },
}

function join(stored: StoredValue | undefined, incoming: Incoming, { wallNow, plausibleNow }: Times): Joined | NoMerge {
  const isOtherType = stored !== undefined && stored.type.codecId !== incoming.type.codecId
  const isConflict = isOtherType && (stored.rules.isDeletionSticky || hasVisible(stored.type, stored.state))
  if (isConflict && (incoming.deleted || incoming.writer !== undefined || !outranks(incoming.type, stored.type)))
    return 'type-mismatch'
  const current = isOtherType ? undefined : stored
  // Ignore the deletion of an unknown key, which would otherwise recreate a key that has been purged.
  if (current === undefined && incoming.deleted) return 'unchanged'
  const type = current?.type ?? incoming.type
  const mode = current !== undefined && incoming.mode === 'replace' ? 'replace' : 'merge'
  const context = plausibleNow === wallNow ? undefined : { expiryNow: wallNow, stampMs: wallNow }
  const base = current?.state ?? type.empty()
  const { state, change } = type[mode](base, incoming.state, plausibleNow, incoming.writer, context)
  const wasDeleted = current?.deleted ?? false
  const before = current?.deletedAt ?? NEVER
  const isDeletion = incoming.deleted && incoming.deletedAt > before
  const deleted = isDeletion || wasDeleted // mutant: stays-deleted
  const deletedAt = isDeletion ? incoming.deletedAt : before
  const isDisplacing = isConflict && !stored.deleted
  return {
    type,
    state,
    change,
    removed: undefined,
    deleted,
    deletedAt,
    isDeletionNew: deleted !== wasDeleted,
    isDisplacing,
  }
}
