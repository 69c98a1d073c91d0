/** Counter resets: preserving concurrent adds, and recording resets in the deletion log. */
import type { FindRemoval, MergeContext, Removal } from '../contract.ts'
import { asUnixMs, type UnixMs } from '../system.ts'
import { MAX_WRITER_LENGTH, timeAfter, writerName } from './common.ts'
import { type Count, type Counts, checkExpiry, isLive, joinCounts } from './counts.ts'
import { stampAfter } from './merge-context.ts'

/*
 * A reset removes a writer's whole count, including what the writer adds concurrently. Every release merges that way, so the part that a
 * `clear` did not see is restored by further lines, which all releases store, forward and add up like those of any writer:
 *
 * - `cleared` is a tombstone that each `clear` writes: the amounts that it saw.
 * - `reached` is a tombstone that exists only after a conflict: the highest amounts of that count. The writer's own line cannot keep them,
 *   since the next `add` replaces it.
 * - `kept` is live, and is `reached` minus `cleared`.
 *
 * The last two follow from the other lines and only ever grow, so any member may derive them.
 *
 * A `restored` line is live, and holds a count that was written back after its removal.
 */
type LineKind = 'cleared' | 'reached' | 'kept' | 'restored'

/** Identifies one writer's count in one epoch. */
interface CountId {
  readonly writer: string
  readonly epochMs: number
}

const lineName = (kind: LineKind, { epochMs, writer }: CountId): string => `~${kind}/${epochMs}/${writer}`

/** Parses the id of the count that a line refers to. Returns `undefined` if the line is of another kind. */
function countIdOf(kind: LineKind, name: string): CountId | undefined {
  const match = name.startsWith('~') ? /^~(\w+)\/([1-9]\d*)\/(.*)$/s.exec(name) : null
  return match?.[1] === kind ? { epochMs: Number(match[2]), writer: match[3]! } : undefined
}

/** Adds two amounts, capped at the maximum that readers accept, because a merge must not throw on overflow. */
const cappedSum = (a: number, b: number): number => Math.min(a + b, Number.MAX_SAFE_INTEGER)

/** Adds to `news` the lines that restore what was added concurrently with a `clear`. */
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
    // A reset line absorbs concurrent adds. Without this line beside it, a receiver would log them as cleared.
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
      // A later `clear` resets this line, and starts a new epoch of it for the adds that the later `clear` did not see.
      epochMs: resetAtMs,
      added: cappedSum(reached.added, cleared.subtracted),
      subtracted: cappedSum(reached.subtracted, cleared.added),
      expiresAtMs: reached.expiresAtMs,
      resetAtMs: 0,
      isExpired: false,
    })
  }
}

/** The `cleared` line for the reset of a live line; `undefined` if no concurrent add can be restored. */
export function clearedLine(counts: Counts, name: string, count: Count, wallNow: UnixMs): [string, Count] | undefined {
  const keptOf = countIdOf('kept', name)
  const seen = keptOf ? counts.get(lineName('reached', keptOf)) : count
  const cleared = lineName('cleared', keptOf ?? { writer: name, epochMs: count.epochMs })
  if (seen === undefined || cleared.length > MAX_WRITER_LENGTH) return undefined
  // The reset time is the epoch of the next `kept` line, which must replace the line being reset and survive a key deletion made now.
  return [
    cleared,
    { ...seen, resetAtMs: timeAfter(Math.max(keptOf ? count.epochMs : 0, Math.floor(wallNow)), wallNow) },
  ]
}

const loggedPart = (what: 'added' | 'subtracted' | 'expiry' | 'replaced', { epochMs, writer }: CountId): string =>
  `${what} ${epochMs} ${writer}`

/**
 * The line for a live count of a local edit that a known deletion would remove; `undefined` if the count merges as it is. A new epoch under
 * the writer's own name would replace what that writer counts concurrently. The name is derived, so writing back twice counts once.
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
  // A copy from before the count was given an expiry would receive that expiry again.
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

/** Yields the log records for a change: cleared amounts, an expiry set on a count that had none, and counts replaced by a later epoch. */
export function* removalsOf(counts: Counts, before: Counts): Generator<Removal, void> {
  for (const [name, { epochMs, added, subtracted, resetAtMs: atMs, expiresAtMs }] of counts) {
    if (countIdOf('reached', name)) continue
    const clearedId = countIdOf('cleared', name)
    const id = clearedId ?? { writer: name, epochMs }
    // A reset line also absorbs concurrent adds. Its amounts stand for what was cleared only where an earlier release wrote no `cleared` line.
    // A change with such an add may lack that line, but then has the `reached` line that follows from it.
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

/** Returns the removal that covers everything that a `kept` line restores, such as a key deletion concurrent with the `clear`. */
function removalOfKept(name: string, kept: Count, find: FindRemoval): ReturnType<FindRemoval> {
  const id = countIdOf('kept', name)
  // With subtractions, the amounts of the count cannot be derived from the line.
  if (id === undefined || find(loggedPart('subtracted', id))) return undefined
  const removal = find(loggedPart('added', id))
  return removal && removal.upTo >= Math.max(kept.added, kept.subtracted) ? removal : undefined
}

/** The lines that a live line has missed, according to the log. A `clear` is replayed as the lines that it wrote. */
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

/** Returns the change that applies the log to the counts of a member that was offline, preserving what it has added since. */
export function correctionsOf(counts: Counts, find: FindRemoval): Counts {
  const missedIn = (lines: Counts): Map<string, Count> =>
    new Map([...lines].flatMap(([name, count]) => (isLive(count) ? missedLines(name, count, find) : [])))
  const changed = missedIn(counts)
  if (changed.size === 0) return changed
  // A key deletion drops the lines that `kept` is derived from, so the change must contain `kept`. Expiry is checked on merge.
  keepConcurrentAdds(counts, changed, changed, asUnixMs(0))
  // The restored counts may have been cleared since.
  return new Map([...changed, ...missedIn(changed)])
}
