/** Compares every read of a history with the model. */
import type { Violation } from '@hearsay/simulator'
import { type ClocksCase, COMPACTOR, type Key, keys, typeOf } from './case.ts'
import { duration, type Event, historyOf, type Moment, partsText, timeText } from './history.ts'
import { Knowledge, type Member, type Operation, PLAUSIBLE_MS } from './knowledge.ts'
import { isExpired, Model } from './model.ts'
import type { Parts } from './values.ts'

export type Invariant =
  | 'write-stays'
  | 'lasts-its-ttl'
  | 'expires-on-time'
  | 'stays-removed'
  | 'counted-once'
  | 'last-writer-wins'
  | 'silent-rewrite'
  | 'watchers-follow'
  | 'convergence'
  | 'no-exception'

export interface ClocksViolation extends Violation {
  readonly checker: Invariant
  readonly key?: Key
  /** The history of the key up to the violation. */
  readonly history: readonly string[]
}

/** Writes that are further apart are ordered by their time, if all clocks are correct. */
const CONCURRENT_MS = 100
/** A notification follows a change, or an expiry that reads show at once, within this time. */
const NOTIFY_MS = 3000

type Problem = readonly [checker: Invariant, what: string]

/** The offset from the cluster's time beyond which a member does not stamp writes with its own clock. */
const MAX_ORDER_SKEW_MS = 30 * 60_000

const named = ({ value, member, atMs }: Operation): string =>
  `the ${value === undefined ? 'deletion' : 'write'} by m${member} at ${timeText(atMs)}`

/** Returns the first violation for each key, and event counts. */
export function judge(
  events: readonly Event[],
  { size, hasDataDir }: Pick<ClocksCase, 'size' | 'hasDataDir'>,
): { readonly violations: ClocksViolation[]; readonly counts: Record<string, number> } {
  const knowledge = new Knowledge(size, hasDataDir)
  const model = new Model(knowledge, events)
  const violations: ClocksViolation[] = []
  const counts: Record<string, number> = {}
  const compacted = new Set<Key>()
  const watcherLags = new Map<string, number>()
  const hasCorrectClocks = events.every(({ kind }) => kind !== 'clock')
  // A member that is cut off takes a large step of all clocks for a fault of its own, and keeps the cluster's old time.
  const steppedAtMs = events.find((event) => event.kind === 'skip' && event.ms > MAX_ORDER_SKEW_MS)?.atMs ?? Infinity
  for (const [index, event] of events.entries()) {
    const report = (key: Key, member: number | undefined, [checker, what]: Problem): void => {
      if (violations.some((known) => known.key === key)) return
      const node = member === undefined ? undefined : `m${member}`
      const history = historyOf(events.slice(0, index + 1), key)
      violations.push({ checker, key, atMs: event.atMs, node, what: `${key}: ${node ?? 'members'} ${what}`, history })
    }
    counts[event.kind] = (counts[event.kind] ?? 0) + 1
    if ('before' in event) model.apply(event)
    // A compaction must not change the total, so the model has no operation for it.
    else if (event.kind === 'compact') compacted.add(event.key)
    else if (event.kind === 'repeat') {
      if (hasCorrectClocks && hasOnlyPermanentWrites(model, event.key))
        report(event.key, event.member, ['silent-rewrite', 'reports a change to the value that it already had'])
    } else if (event.kind === 'read') {
      knowledge.advance(model.operations, event)
      for (const key of keys) {
        const values = event.values.map((each) => each?.[key])
        // A member withholds an old snapshot of a custom type for up to a minute, which has passed by the last read.
        const isWithheld = typeOf(key) === 'custom' && index < events.length - 1
        for (const [at, parts] of values.entries()) {
          if (parts === undefined) continue
          const member = knowledge.members[at]!
          // After its tombstones are purged, a compaction arrives in two steps: the new total, and the deletion log.
          const isPartial = compacted.has(key) && at !== COMPACTOR && !knowledge.isSettled(event)
          const problem =
            (isWithheld || isPartial ? undefined : checkRead(model, key, parts, member, event)) ??
            (hasCorrectClocks ? checkLastWriter(model, key, parts, member, steppedAtMs) : undefined) ??
            checkWatcher(watcherLags, key, at, event)
          if (problem) report(key, at, problem)
        }
        const disagreement = event.isFinal && !isWithheld ? checkConvergence(model, key, values, event) : undefined
        if (disagreement) report(key, undefined, disagreement)
      }
    } else if (event.kind !== 'warning' && event.kind !== 'rejected') knowledge.apply(event, event)
  }
  counts.operations = model.operations.length
  counts['excused operations'] = model.operations.filter(({ isExcused }) => isExcused).length
  return { violations, counts }
}

/** Checks one read, and records which writes it proves the member to have received. */
function checkRead(
  model: Model,
  key: Key,
  parts: Parts,
  member: Member,
  { atMs, trueMs }: Moment,
): Problem | undefined {
  for (const part of new Set(model.on(key).map((each) => each.part))) {
    const write = part === undefined || part in parts ? undefined : model.required(key, part, member, trueMs)
    if (write === undefined) continue
    const leftMs = write.deadline.earliestMs - trueMs - member.offsetMs
    const what = `lacks ${part}, although nothing has replaced ${named(write)}`
    return write.hasLapsed ? ['lasts-its-ttl', `${what}, which has ${duration(leftMs)} left`] : ['write-stays', what]
  }
  const isCounter = typeOf(key) === 'counter'
  for (const [part, value] of Object.entries(parts)) {
    const matches = (each: Operation): boolean => each.value === (isCounter ? 1 : value)
    const writes = model.readable(key, part, member, trueMs).filter(matches)
    const reads = `reads ${partsText(key, { [part]: value })}`
    if (writes.length === 0) {
      const write = model.on(key, part).findLast(matches)
      if (write === undefined) return ['stays-removed', `${reads}, which nobody wrote`]
      if (!isExpired(write, member, trueMs))
        return ['stays-removed', `${reads}, which ${named(model.replacementOf(write, member, trueMs)!)} has replaced`]
      const lateMs = trueMs + member.offsetMs - write.deadline.latestMs
      return ['expires-on-time', `${reads}, although ${named(write)} expired ${duration(lateMs)} ago`]
    }
    // Different kept values may contain the same addition, and each may be restored.
    if (isCounter && value > new Set(writes.map(({ copy }) => copy)).size) return ['counted-once', reads]
    if (writes.length === 1 && !member.holds.has(writes[0]!)) member.holds.set(writes[0]!, atMs)
  }
  return undefined
}

/** Whether a key has had no deletion, TTL or write-back, after which the same value can be a change. */
const hasOnlyPermanentWrites = (model: Model, key: Key): boolean => model.on(key).every(isPermanentWrite)

const isPermanentWrite = ({ value, copy, deadline }: Operation): boolean =>
  value !== undefined && copy === undefined && deadline.earliestMs === Number.POSITIVE_INFINITY

/**
 * Checks that concurrent writes of a register or map entry are ordered by time. Requires correct clocks, up to
 * `untilMs`.
 */
function checkLastWriter(model: Model, key: Key, parts: Parts, member: Member, untilMs: number): Problem | undefined {
  if (typeOf(key) !== 'register' && typeOf(key) !== 'map') return undefined
  for (const [part, value] of Object.entries(parts)) {
    const all = model.on(key, part)
    const readAtMs = all.findLast((each) => each.value === value)?.atMs ?? 0
    const later = all.find(
      (each) =>
        each.atMs > readAtMs + CONCURRENT_MS && each.atMs < untilMs && isPermanentWrite(each) && member.holds.has(each),
    )
    if (later) return ['last-writer-wins', `reads ${partsText(key, { [part]: value })}, older than ${named(later)}`]
  }
  return undefined
}

/** Compares a member's read with its watcher's view. `lags` has the time since which each view has differed. */
function checkWatcher(
  lags: Map<string, number>,
  key: Key,
  member: number,
  { values, watched = values, atMs }: Extract<Event, { readonly kind: 'read' }>,
): Problem | undefined {
  const [read, view] = [values, watched].map((each) => Object.entries(each[member]![key]).sort().join(' '))
  const id = `${member} ${key}`
  if (read === view) return void lags.delete(id)
  lags.set(id, lags.get(id) ?? atMs)
  if (atMs - lags.get(id)! < NOTIFY_MS) return undefined
  return ['watchers-follow', `was notified only of ${partsText(key, watched[member]![key])}`]
}

/**
 * Checks convergence. A write that others reject may stay on its writer, if warned, until its timestamp is no longer in
 * the future.
 */
function checkConvergence(
  model: Model,
  key: Key,
  values: readonly (Parts | undefined)[],
  { trueMs }: Moment,
): Problem | undefined {
  if (model.on(key).some(({ isExcused, datedMs }) => isExcused && datedMs > trueMs + PLAUSIBLE_MS)) return undefined
  const texts = values.map((parts) => partsText(key, parts ?? {}))
  return new Set(texts).size > 1 ? ['convergence', `disagree: ${texts.join(', ')}`] : undefined
}
