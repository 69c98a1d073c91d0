/** Counter resets: preserving concurrent adds, and recording resets in the deletion log. */

import { asUnixMs, type UnixMs } from '../contract/system.ts'
import type { FindRemoval, MergeContext, Removal } from '../contract/value-type.ts'
import { MAX_WRITER_LENGTH, timeAfter, writerName } from './common.ts'
import { type Count, type Counts, checkExpiry, isLive, joinCounts } from './counts.ts'
import { stampAfter } from './merge-context.ts'

/*
 * A reset removes a writer's whole count, including concurrent increments, and all releases merge that way. Increments
 * that a `clear` did not observe are restored by auxiliary entries ("lines"), which all releases store, forward and sum
 * like any writer's entry:
 *
 * - `cleared` is a tombstone that each `clear` writes: the totals that it observed.
 * - `reached` is a tombstone that exists only after a conflict: the count's highest totals. The writer's own entry
 *   cannot keep them, since the next `add` replaces it.
 * - `kept` is live, and is `reached` minus `cleared`.
 *
 * The last two are computed from the other entries and grow monotonically, so any member may derive them.
 *
 * A `restored` entry is live, and holds a count that was written back after its removal.
 */
type LineKind = 'cleared' | 'reached' | 'kept' | 'restored'

/** Identifies one writer's count in one epoch. */
interface CountId {
  readonly writer: string
  readonly epochMs: number
}

const lineName = (kind: LineKind, { epochMs, writer }: CountId): string => `~${kind}/${epochMs}/${writer}`

/**
 * Parses the writer and epoch from the name of an auxiliary entry. Returns `undefined` if the entry is not of this
 * kind.
 */
function countIdOf(kind: LineKind, name: string): CountId | undefined {
  const match = name.startsWith('~') ? /^~(\w+)\/([1-9]\d*)\/(.*)$/s.exec(name) : null
  return match?.[1] === kind ? { epochMs: Number(match[2]), writer: match[3]! } : undefined
}

/** Adds two amounts, capped at the maximum that readers accept, because a merge must not throw on overflow. */
const cappedSum = (a: number, b: number): number => Math.min(a + b, Number.MAX_SAFE_INTEGER)

/** Adds to `news` the auxiliary entries that preserve increments made concurrently with a `clear`. */
export function keepConcurrentAdds(state: Counts, incoming: Counts, news: Map<string, Count>, wallNow: UnixMs): void {
  const line = (name: string): Count | undefined => news.get(name) ?? state.get(name)
  const raise = (name: string, count: Count): void => {
    const before = line(name)
    const next = checkExpiry(count, wallNow)
    const joined = before ? joinCounts(before, next, wallNow) : next
    if (joined !== before) news.set(name, joined)
  }
  const clears = new Map<string, CountId>()
  for (const names of [state.keys(), news.keys()])
    for (const name of names) {
      const id = countIdOf('cleared', name)
      if (id) clears.set(name, id)
    }
  for (const [name, id] of clears) {
    const cleared = line(name)!
    const { resetAtMs } = cleared
    if (resetAtMs === 0) continue
    // A reset count includes concurrent increments. Send the `cleared` entry with it, or the receiver would log those
    // as cleared too.
    if (news.get(id.writer)?.epochMs === id.epochMs) news.set(name, cleared) // mutant: cleared-with-count
    for (const count of [state.get(id.writer), incoming.get(id.writer)])
      if (count?.epochMs === id.epochMs && (count.added > cleared.added || count.subtracted > cleared.subtracted))
        raise(lineName('reached', id), { ...count, resetAtMs })
    if (line(lineName('reached', id)) === undefined) continue
    raise(lineName('reached', id), cleared)
    const reached = line(lineName('reached', id))!
    const kept = line(lineName('kept', id))
    const isAllCleared = reached.added === cleared.added && reached.subtracted === cleared.subtracted
    if (isAllCleared && !(kept && isLive(kept))) continue
    raise(lineName('kept', id), {
      // Use the reset time as the epoch, so that each later `clear` starts a new epoch for the increments that it did
      // not observe.
      epochMs: resetAtMs,
      added: cappedSum(reached.added, cleared.subtracted),
      subtracted: cappedSum(reached.subtracted, cleared.added),
      expiresAtMs: reached.expiresAtMs,
      resetAtMs: 0,
      isExpired: false,
    })
  }
}

/**
 * Returns the `cleared` tombstone that records the totals observed by a reset, or `undefined` if concurrent increments
 * cannot be preserved.
 */
export function clearedLine(counts: Counts, name: string, count: Count, wallNow: UnixMs): [string, Count] | undefined {
  const keptOf = countIdOf('kept', name)
  const seen = keptOf ? counts.get(lineName('reached', keptOf)) : count
  const cleared = lineName('cleared', keptOf ?? { writer: name, epochMs: count.epochMs })
  if (seen === undefined || cleared.length > MAX_WRITER_LENGTH) return undefined
  // The reset time becomes the epoch of the next `kept` entry, so it must exceed both the old epoch and a key deletion
  // made now.
  return [
    cleared,
    { ...seen, resetAtMs: timeAfter(Math.max(keptOf ? count.epochMs : 0, Math.floor(wallNow)), wallNow) },
  ]
}

const loggedPart = (what: 'added' | 'subtracted' | 'expiry' | 'replaced', { epochMs, writer }: CountId): string =>
  `${what} ${epochMs} ${writer}`

/**
 * Returns a `restored` entry for a deleted count that a local edit writes back, or `undefined` if the count can be
 * merged unchanged. The entry has its own name, because a new epoch under the writer's name would overwrite that
 * writer's concurrent increments. The name is deterministic, so restoring a count twice is idempotent.
 */
export function restoredLine(
  stored: Counts,
  name: string,
  count: Count,
  context: MergeContext,
): [string, Count] | undefined {
  const { deletions } = context
  const ours = stored.get(name)
  if (deletions === undefined || !isLive(count)) return undefined
  if (ours?.epochMs === count.epochMs && isLive(ours)) return undefined
  const id = { writer: name, epochMs: count.epochMs }
  // A copy read before the count got its expiry would inherit that expiry in the merge, so it counts as removed once
  // that has passed.
  const expiresAtMs =
    ours?.epochMs === count.epochMs ? ours.expiresAtMs : deletions.find(loggedPart('expiry', id))?.upTo
  const isRemoved =
    (count.expiresAtMs === 0 && (expiresAtMs || Number.POSITIVE_INFINITY) <= context.expiryNow) ||
    count.epochMs <= deletions.keyDeletedAt ||
    (ours !== undefined && (ours.epochMs > count.epochMs || (ours.epochMs === count.epochMs && ours.resetAtMs > 0))) ||
    deletions.find(loggedPart('added', id)) !== undefined ||
    deletions.find(loggedPart('replaced', id)) !== undefined
  if (!isRemoved) return undefined
  const restored = name.startsWith('~restored/') ? name : writerName(lineName('restored', id))
  const last = stored.get(restored)
  return [
    restored,
    { ...count, epochMs: last && isLive(last) ? last.epochMs : stampAfter(last?.epochMs ?? 0, context) },
  ]
}

/**
 * Yields the log records for a change: cleared amounts, an expiry set on a count that had none, and counts replaced by
 * a later epoch.
 */
export function* removalsOf(counts: Counts, before: Counts): Generator<Removal, void> {
  for (const [name, { epochMs, added, subtracted, resetAtMs: atMs, expiresAtMs }] of counts) {
    if (countIdOf('reached', name)) continue
    const clearedId = countIdOf('cleared', name)
    const id = clearedId ?? { writer: name, epochMs }
    // A reset count includes concurrent increments, so log its totals only for an earlier release, which writes no
    // `cleared` entry. A delta with a concurrent increment may omit the `cleared` entry, but then contains the
    // `reached` entry.
    const has = (kind: LineKind): boolean => counts.has(lineName(kind, id)) || before.has(lineName(kind, id))
    if (atMs > 0 && (clearedId || !(has('cleared') || has('reached')))) {
      yield { part: loggedPart('added', id), upTo: added, atMs }
      if (subtracted > 0) yield { part: loggedPart('subtracted', id), upTo: subtracted, atMs }
    }
    const last = clearedId ? undefined : before.get(name)
    if (last === undefined) continue
    if (expiresAtMs > 0 && last.epochMs === epochMs && last.expiresAtMs === 0)
      yield { part: loggedPart('expiry', id), upTo: expiresAtMs, atMs: epochMs }
    if (last.epochMs < epochMs && last.resetAtMs === 0 && (last.expiresAtMs || Number.POSITIVE_INFINITY) > epochMs)
      yield { part: loggedPart('replaced', { writer: name, epochMs: last.epochMs }), upTo: 0, atMs: epochMs }
  }
}

/**
 * Returns the log record that deletes all increments preserved in a `kept` entry, as a key deletion concurrent with the
 * `clear` does.
 */
function removalOfKept(name: string, kept: Count, find: FindRemoval): ReturnType<FindRemoval> {
  const id = countIdOf('kept', name)
  // If the count had decrements, its totals cannot be derived from the `kept` entry.
  if (id === undefined || find(loggedPart('subtracted', id))) return undefined
  const removal = find(loggedPart('added', id))
  return removal && removal.upTo >= Math.max(kept.added, kept.subtracted) ? removal : undefined
}

/**
 * Returns the resets and expiries that the deletion log has for a live count, as counter entries. A `clear` yields the
 * entries that it wrote.
 */
function missedLines(name: string, count: Count, find: FindRemoval): [string, Count][] {
  const id = { writer: name, epochMs: count.epochMs }
  const cleared = find(loggedPart('added', id))
  const resetAtMs = (cleared ?? find(loggedPart('replaced', id)) ?? removalOfKept(name, count, find))?.atMs
  if (resetAtMs === undefined) {
    const expiry = count.expiresAtMs === 0 ? find(loggedPart('expiry', id)) : undefined
    return expiry ? [[name, { ...count, expiresAtMs: expiry.upTo }]] : []
  }
  const reset = { ...count, resetAtMs }
  const clearedName = lineName('cleared', id)
  if (!cleared || countIdOf('kept', name) || clearedName.length > MAX_WRITER_LENGTH) return [[name, reset]]
  const seen = { ...reset, added: cleared.upTo, subtracted: find(loggedPart('subtracted', id))?.upTo ?? 0 }
  return [
    [name, reset],
    [clearedName, seen],
  ]
}

/**
 * Returns the change that applies the log to the counts of a member that was offline, preserving what it has added
 * since.
 */
export function correctionsOf(counts: Counts, find: FindRemoval): Counts {
  const missedIn = (lines: Counts): Map<string, Count> =>
    new Map([...lines].flatMap(([name, count]) => (isLive(count) ? missedLines(name, count, find) : [])))
  const changed = missedIn(counts)
  if (changed.size === 0) return changed
  // Include the `kept` entries in the change, because a key deletion drops the entries that they derive from. The merge
  // checks expiry.
  keepConcurrentAdds(counts, changed, changed, asUnixMs(0))
  // Apply the log again, because the preserved counts may have been cleared later.
  return new Map([...changed, ...missedIn(changed)])
}
