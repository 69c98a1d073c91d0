// Goal: the model of the clock simulation reports histories that break a guarantee, and accepts those that the manual
// allows.
import { describe, expect, it } from 'vitest'
import { HOUR_MS, type Key, keys, type Lifetime, MINUTE_MS } from '../src/clocks/case.ts'
import type { Event, Happening } from '../src/clocks/history.ts'
import { judge } from '../src/clocks/invariants.ts'
import type { Parts } from '../src/clocks/values.ts'

const key = 'register/1'
const edit = { key, before: {}, after: {} } as const
const write = (member: number, value: number, lifetime: Lifetime = {}): Happening => ({
  ...edit,
  kind: 'write',
  member,
  part: 'value',
  value,
  lifetime,
})
const deletion = (member: number): Happening => ({ ...edit, kind: 'delete', member })
const clock = (member: number, offsetMs: number): Happening => ({ kind: 'clock', member, offsetMs })
const warning = (member: number): Happening => ({ kind: 'warning', member, code: 'HEARSAY_CLOCK_AHEAD' })
const cut: Happening = { kind: 'partition', members: [0] }

/** What each of the two members reads, with 0 for nothing. */
function read(first: number, second: number, isFinal = false): Happening {
  const store = (value: number) =>
    Object.fromEntries(keys.map((each) => [each, each === key && value > 0 ? { value } : {}])) as Record<Key, Parts>
  return { kind: 'read', values: [store(first), store(second)], isFinal }
}

/** Returns the invariants that the steps violate. A numeric step advances time by that many seconds. */
function violated(steps: readonly (Happening | number)[], hasDataDir = true): string[] {
  const events: Event[] = []
  let atMs = 0
  let epochMs = Date.UTC(2026, 0, 1)
  for (const step of [{ kind: 'start', member: 0 } as const, { kind: 'start', member: 1 } as const, 60, ...steps]) {
    if (typeof step === 'number') atMs += step * 1000
    else {
      if (step.kind === 'skip') epochMs += step.ms
      events.push({ ...step, atMs, trueMs: epochMs + atMs })
    }
  }
  return judge(events, { size: 2, hasDataDir }).violations.map(({ checker }) => checker)
}

const ttl = { ttlMs: 100_000 }
const shared = [write(0, 1), read(1, 1), cut]
const earlyExpiry = [write(0, 3, ttl), clock(0, 2 * HOUR_MS), read(0, 1), clock(0, 0)]
const skip: Happening = { kind: 'skip', ms: HOUR_MS }
/** Member 1 overwrites a write by a clock that is 50 minutes ahead, while its own clock is behind. */
const overwriteBehind = (behindMs: number) => [
  ...[clock(0, 50 * MINUTE_MS), write(0, 1), read(1, 1), clock(0, 0)],
  ...[clock(1, -behindMs), warning(1), write(1, 2), clock(1, 0)],
]
const backdated = overwriteBehind(72 * HOUR_MS)
const restart: Happening[] = [
  { kind: 'crash', member: 1 },
  { kind: 'start', member: 1 },
]
/** Member 0 overwrites a value while its clock is ahead, and member 1 restarts without its data. */
const overwriteAhead = (aheadMs: number) => [
  ...[write(0, 1), read(1, 1), clock(0, aheadMs), warning(0), write(0, 2), clock(0, 0)],
  ...restart,
]

describe('the reference model of the store', () => {
  it.each([
    ['a write that its writer loses', [write(0, 1), read(0, 0)], 'write-stays'],
    ['a write that does not spread', [write(0, 1), 5, read(1, 0)], 'write-stays'],
    ['a write that loses to one it has seen', [write(0, 1), read(1, 1), write(1, 2), read(1, 1)], 'stays-removed'],
    ['a deleted write that returns', [write(0, 1), deletion(0), 5, read(0, 1)], 'stays-removed'],
    ['a write that outlives its replacement', [write(0, 1), write(0, 2, ttl), 200, read(1, 0)], 'stays-removed'],
    ['a revived write 12 s after a skip', [...shared, ...earlyExpiry, skip, 12, read(1, 1)], 'stays-removed'],
    ['a revived write after the deadline', [...shared, write(0, 2), ...earlyExpiry, 112, read(1, 1)], 'stays-removed'],
    [
      'a write that returns after an overwrite from five minutes behind',
      [...overwriteBehind(5 * MINUTE_MS), write(1, 3), read(1, 1)],
      'stays-removed',
    ],
    [
      'a write that returns after a backdated overwrite, although the next edit is later than its timestamp',
      [...backdated, skip, write(1, 3), read(1, 1)],
      'stays-removed',
    ],
    [
      'a write that returns after a backdated overwrite, although the next edit has seen it',
      [...backdated, read(1, 1), { ...write(1, 3), before: { value: 1 } }, read(1, 1)],
      'stays-removed',
    ],
    ['an expiry by the clock of another member', [write(0, 1, ttl), clock(1, HOUR_MS), read(0, 0)], 'lasts-its-ttl'],
    ['a late expiry', [write(0, 1, ttl), 101, read(1, 0)], 'expires-on-time'],
    ['a lost write from far ahead without a warning', [clock(0, 2 * HOUR_MS), write(0, 1), read(0, 0)], 'write-stays'],
    [
      'a lost write with a warning to another member',
      [clock(0, 2 * HOUR_MS), write(0, 1), warning(1), read(0, 0)],
      'write-stays',
    ],
    [
      'a lost write with a warning about less than an hour',
      [clock(0, HOUR_MS / 2), write(0, 1), warning(0), read(0, 0)],
      'write-stays',
    ],
    ['concurrent writes that do not converge', [write(0, 1), write(1, 2), 60, read(1, 2, true)], 'convergence'],
  ] as const)('reports %s', (_, steps, invariant) => {
    expect(violated(steps)).toEqual([invariant])
  })

  it.each([
    ['either of two concurrent writes', [write(0, 1), write(1, 2), 5, read(2, 1)]],
    ['a concurrent deletion', [deletion(1), write(0, 1), 5, read(0, 0)]],
    ['a write that a partition holds back', [cut, write(0, 1), 60, read(1, 0)]],
    ['an expiry by the own clock', [write(0, 1, ttl), clock(1, HOUR_MS), read(1, 0)]],
    ['a lost write from far ahead with a warning', [clock(0, 2 * HOUR_MS), write(0, 1), warning(0), read(0, 0)]],
    ['a revived write 9 s after a skip', [...shared, ...earlyExpiry, skip, 9, read(1, 1)]],
    ['a revived write before the deadline', [...shared, write(0, 2), ...earlyExpiry, 90, read(1, 1)]],
    ['a write from the future that returns after a backdated overwrite', [...backdated, write(1, 3), read(1, 1)]],
  ] as const)('accepts %s', (_, steps) => {
    expect(violated(steps)).toEqual([])
  })

  it('lets a new member lack an entry only while its latest write is more than an hour ahead', () => {
    const lack = [60, read(2, 0)]
    expect(violated([...overwriteAhead(2 * HOUR_MS), ...lack], false)).toEqual([])
    expect(violated([...overwriteAhead(2 * HOUR_MS), skip, ...lack], false)).toEqual(['write-stays'])
    expect(violated([...overwriteAhead(50 * MINUTE_MS), ...lack], false)).toEqual(['write-stays'])
  })
})
