/** Compares every read of a history with the model. */
import type { Violation } from '@hearsay/simulator'
import { type ClocksCase, type Key, keys, typeOf } from './case.ts'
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
  | 'convergence'
  | 'no-exception'

export interface ClocksViolation extends Violation {
  readonly checker: Invariant
  readonly key?: Key
  /** The history of the key up to the violation. */
  readonly history: readonly string[]
}

type Problem = readonly [checker: Invariant, what: string]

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
  for (const [index, event] of events.entries()) {
    counts[event.kind] = (counts[event.kind] ?? 0) + 1
    if ('before' in event) model.apply(event)
    else if (event.kind === 'read') {
      knowledge.advance(model.operations, event)
      for (const key of keys) {
        if (violations.some((known) => known.key === key)) continue
        const report = (node: string | undefined, [checker, what]: Problem): void => {
          const history = historyOf(events.slice(0, index + 1), key)
          violations.push({
            checker,
            key,
            atMs: event.atMs,
            node,
            what: `${key}: ${node ?? 'members'} ${what}`,
            history,
          })
        }
        const values = event.values.map((each) => each?.[key])
        const problems = values.map((parts, at) => parts && checkRead(model, key, parts, knowledge.members[at]!, event))
        const at = problems.findIndex((problem) => problem !== undefined)
        const disagreement = event.isFinal ? checkConvergence(model, key, values, event) : undefined
        if (at >= 0) report(`m${at}`, problems[at]!)
        else if (disagreement) report(undefined, disagreement)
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
