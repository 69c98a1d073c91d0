/**
 * The rules for types that timestamp their parts (`writtenAfter`): a deletion removes only what was written up to its
 * time. The value and the deletion time both merge by taking the later one, so the order of arrival does not matter.
 */

import type { UnixMs } from '../types/system.ts'
import { asUnixMs, isPlausible } from '../types/system.ts'
import type { AnyValueType, MergeContext, Merged } from '../types/value-type.ts'
import { hasVisible, isEmpty, mergeAt } from './states.ts'
import { outranks } from './type-precedence.ts'
import type { Incoming, Joined, Known, NoMerge, OrderingRules, StoredValue, Times } from './type-rules.ts'
import { CLEARED, DEFAULT_TOMBSTONE_TIMEOUT_MS, END_OF_TIME, NEVER } from './type-rules.ts'

export const timestamped: OrderingRules = {
  isDeletionSticky: false,
  isSwept: true,
  timesOf: (times) => times,
  join,
  deletion,
  deletionTimeOf: ({ updateTimeMs }) => updateTimeMs,
  isDeletedAfterExpiry: ({ type, deletedAt }, state) => deletedAt > NEVER && !hasVisible(type, state),
  isPurgeable,
  tombstoneTimeoutMs,
  // Keep future timestamps, because the local clock may be behind.
  restoreTime: (_wallNow, _savedAt) => {
    return END_OF_TIME // mutant: restore-future
  },
  coalescible: ({ type, deletedAt }, state) => (deletedAt === NEVER ? { type, state } : undefined),
}

function join(current: StoredValue | undefined, incoming: Incoming, times: Times): Joined | NoMerge {
  const { plausibleNow } = times
  const applied = plausibleTime(current?.deletedAt ?? NEVER, plausibleNow)
  const deletedAt = asUnixMs(Math.max(applied, plausibleTime(incoming.deletedAt, plausibleNow)))
  const sides = sidesOfOneType(current, incoming, deletedAt, times)
  if (typeof sides === 'string') return sides
  const { type, before, isDisplacing = false } = sides
  const base = deletedAt > applied ? remaining(type, before, deletedAt, plausibleNow) : before
  // Keep future timestamps if the type has `withoutImplausible`: peer input has been filtered already, so they come
  // from a snapshot.
  const latest = type.withoutImplausible ? END_OF_TIME : plausibleNow
  const merged =
    incoming.writer === undefined
      ? mergeAt(type, base, remaining(type, sides.incoming, deletedAt, latest), times)
      : applyEdit(type, base, incoming, deletedAt, times)
  if (merged === undefined) return 'deleted'
  const { state, change } = merged
  const deleted = deletedAt > NEVER && !hasVisible(type, change) && !hasVisible(type, state)
  // The deletion of an unknown key creates no entry, which would bring back a key that has been purged.
  if (current === undefined && incoming.deleted && (deleted || deletedAt === NEVER)) return 'unchanged'
  return {
    type,
    state,
    change,
    removed: base === before ? undefined : type.replace(before, base, deletedAt).change,
    deleted,
    deletedAt,
    isDeletionNew: deletedAt !== (current?.deletedAt ?? NEVER) || deleted !== (current?.deleted ?? false),
    isDisplacing,
  }
}

/**
 * Applies a local edit, with a timestamp later than every known deletion of its key even if the clock is behind.
 * Returns `undefined` if the edit contains entries older than a deletion and the type did not give them new timestamps.
 */
function applyEdit(
  type: AnyValueType,
  base: unknown,
  { state, mode, writer, known }: Incoming,
  deletedAt: UnixMs,
  times: Times,
): Merged<unknown> | undefined {
  const keyDeletedAt = asUnixMs(Math.max(deletedAt, known?.keyDeletedAt ?? NEVER))
  const stampMs = asUnixMs(Math.max(times.orderNow, keyDeletedAt + 1, (known?.afterMs ?? 0) + 1))
  const deletions = { keyDeletedAt, find: known?.find ?? (() => undefined), latestMs: known?.latestMs ?? 0 }
  const context: MergeContext = { expiryNow: times.wallNow, stampMs, deletions }
  const merged = type[mode](base, state, asUnixMs(Math.max(times.plausibleNow, stampMs)), writer, context)
  if (merged.change === undefined) return merged
  const rest = remaining(type, merged.change, deletedAt, END_OF_TIME)
  if (rest === merged.change) return merged
  return visibleCount(type, rest) < visibleCount(type, merged.change) ? undefined : mergeAt(type, base, rest, times)
}

const visibleCount = (type: AnyValueType, state: unknown): number =>
  type.names(type.dropTombstones(state, undefined).state).length

/** The stored and the incoming state, as values of one type. */
interface Sides {
  readonly type: AnyValueType
  readonly before: unknown
  readonly incoming: unknown
  readonly isDisplacing?: boolean
}

/**
 * Resolves the type of the stored and the incoming state. A state without visible data adopts the other's type. If both
 * have some, a local edit is refused, and a peer's value wins if its type {@link outranks} the stored one.
 */
function sidesOfOneType(
  current: StoredValue | undefined,
  incoming: Incoming,
  deletedAt: UnixMs,
  times: Times,
): Sides | NoMerge {
  const { type, state } = incoming
  if (current === undefined) return { type, before: type.empty(), incoming: state }
  if (current.type.codecId === type.codecId) return { type: current.type, before: current.state, incoming: state }
  const isLocal = incoming.writer !== undefined
  const { isDeletionSticky } = current.rules
  const hasRest = (of: AnyValueType, value: unknown): boolean =>
    hasVisible(of, remaining(of, value, deletedAt, times.plausibleNow))
  // Check the incoming side first. If both sides are empty, two members would otherwise swap types forever.
  if (!isLocal && !hasRest(type, type.expire?.(state, times.wallNow).state ?? state))
    return isDeletionSticky
      ? 'unchanged'
      : { type: current.type, before: current.state, incoming: current.type.empty() }
  const isConflict = isDeletionSticky || hasRest(current.type, current.state)
  if (isConflict && (isLocal || !outranks(type, current.type))) return 'type-mismatch'
  return { type, before: type.empty(), incoming: state, isDisplacing: isConflict && !current.deleted }
}

/** Returns the parts of a state that survive a deletion at `deletedAt`. */
const remaining = (type: AnyValueType, state: unknown, deletedAt: UnixMs, wallNow: UnixMs): unknown =>
  deletedAt > NEVER ? type.writtenAfter!(state, deletedAt, wallNow) : state

/** Ignores a deletion time in the far future, which would block writes to the key until then. */
const plausibleTime = (deletedAt: UnixMs, wallNow: UnixMs): UnixMs =>
  isPlausible(deletedAt, wallNow) ? deletedAt : NEVER

/** Removes all parts, including those from faster clocks. */
function deletion({ type, rules, deletedAt }: StoredValue, writer: string, times: Times, known?: Known): Incoming {
  const edit = { type, state: type.empty(), mode: 'replace', writer, deleted: true } as const
  if (rules.isClearedByDeletion) return { ...edit, deletedAt: CLEARED, known }
  const lastMs = Math.max(plausibleTime(deletedAt, times.plausibleNow), known?.keyDeletedAt ?? 0, known?.afterMs ?? 0)
  return { ...edit, deletedAt: asUnixMs(Math.max(Math.floor(times.orderNow), Math.floor(lastMs) + 1)) }
}

/** A `leftIngestersMs` above its default counts too, because programs raise it to have deletions remembered longer. */
function tombstoneTimeoutMs(leftIngestersMs: number, obsoleteEntriesMs: number): number {
  const raisedMs = leftIngestersMs > DEFAULT_TOMBSTONE_TIMEOUT_MS ? leftIngestersMs : 0
  return leftIngestersMs === 0 || obsoleteEntriesMs === 0 ? 0 : Math.max(obsoleteEntriesMs, raisedMs)
}

function isPurgeable({ type, state, deletedAt }: StoredValue, limit: UnixMs, isIdle: boolean): boolean {
  if (isEmpty(type, state)) return deletedAt < limit
  // Keep the key while it has recent tombstones. Clock skew can date them after the deletion, and the deletion log
  // applies only later.
  return isIdle && !hasTombstonesSince(type, state, limit)
}

function hasTombstonesSince(type: AnyValueType, state: unknown, time: UnixMs): boolean {
  try {
    return type.dropTombstones(state, time).remainingCount > 0
  } catch {
    // The error is reported when the value is read.
    return false
  }
}
