/**
 * dskit's rules, for types without `writtenAfter`: a deletion overrides every write until the key is purged, tombstones
 * are dropped only in merges, and only the local wall clock is used.
 */

import { asUnixMs } from '../types/system.ts'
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

function join(stored: StoredValue | undefined, incoming: Incoming, { wallNow }: Times): Joined | NoMerge {
  const isOtherType = stored !== undefined && stored.type.codecId !== incoming.type.codecId
  const isConflict = isOtherType && (stored.rules.isDeletionSticky || hasVisible(stored.type, stored.state))
  if (isConflict && (incoming.deleted || incoming.writer !== undefined || !outranks(incoming.type, stored.type)))
    return 'type-mismatch'
  const current = isOtherType ? undefined : stored
  // Ignore the deletion of an unknown key, which would otherwise recreate a key that has been purged.
  if (current === undefined && incoming.deleted) return 'unchanged'
  const type = current?.type ?? incoming.type
  const mode = current !== undefined && incoming.mode === 'replace' ? 'replace' : 'merge'
  const { state, change } = type[mode](current?.state ?? type.empty(), incoming.state, wallNow, incoming.writer)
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
