// Goal: the checker of the replicated map accepts the histories that its guarantees allow, and no others.
import { describe, expect, it } from 'vitest'
import { firstUnexplained, type Operation } from '../src/map/linearizability.ts'
import type { Action } from '../src/map/model.ts'

/** Times are in seconds, and also order the calls. A call without an end has rejected after a second. */
const call = (action: Action, start: number, end?: number, clock = {}): Operation => ({
  action,
  start,
  end,
  startMs: 1000 * start,
  endMs: 1000 * (end ?? start + 1),
  aheadMs: 0,
  behindMs: 0,
  ...clock,
})
const set = (value: number, ttl = Infinity): Action => ({ kind: 'set', value, ttlMs: 1000 * ttl })
const get = (value?: number): Action => ({ kind: 'get', value })
const expire = (ttl: number, exists?: boolean): Action => ({
  kind: 'expire',
  ttlMs: 1000 * ttl,
  ...(exists !== undefined && { exists }),
})
const remove: Action = { kind: 'delete' }
const first = call(set(1), 0, 1)
const expiring = call(set(1, 10), 0, 1)
const [ahead, behind] = [{ aheadMs: 100_000 }, { behindMs: 100_000 }]

const allowed: Record<string, Operation[]> = {
  'concurrent writes in either order': [call(set(1), 0, 3), call(set(2), 1, 2), call(get(1), 4, 5)],
  'old and new values during a write': [first, call(set(2), 2, 9), call(get(1), 3, 4), call(get(2), 5, 6)],
  'a rejected write that never happens': [first, call(set(2), 2), call(get(1), 8, 9)],
  'a rejected write that happens late': [call(set(1), 0), call(remove, 4, 5), call(get(1), 8, 9)],
  'two rejected deletions': [
    first,
    call(remove, 2),
    call(remove, 3),
    call(get(), 5, 6),
    call(set(2), 7, 8),
    call(get(), 9, 10),
  ],
  'an extension that a deletion follows': [first, call(expire(99, true), 2, 5), call(remove, 3, 4), call(get(), 6, 7)],
  'a miss before an extension arrives': [
    expiring,
    call(expire(99, true), 9, 20),
    call(get(), 12, 13),
    call(get(1), 21, 22),
  ],
  'a late expiry by a clock that was ahead': [call(set(1, 10), 0, 1, ahead), call(get(1), 90, 91)],
  'a late expiry by a clock that is behind': [expiring, call(get(1), 90, 91, behind)],
}

/** The last call of each is the one that is wrong. */
const forbidden: Record<string, Operation[]> = {
  'a value that nobody wrote': [first, call(get(2), 2, 3)],
  'a lost write': [first, call(get(), 2, 3)],
  'a stale read': [first, call(set(2), 2, 3), call(get(1), 4, 5)],
  'an older value after a newer one': [first, call(set(2), 2, 9), call(get(2), 3, 4), call(get(1), 5, 6)],
  'a rejected write that happens twice': [call(set(1), 0), call(get(1), 2, 3), call(remove, 4, 5), call(get(1), 6, 7)],
  'a rejected deletion that happens twice': [
    first,
    call(remove, 2),
    call(get(), 5, 6),
    call(set(2), 7, 8),
    call(get(), 9, 10),
  ],
  'an extension that undoes a deletion': [first, call(expire(99, true), 2, 5), call(remove, 3, 4), call(get(1), 6, 7)],
  'an extension of an expired key': [expiring, call(expire(99, true), 12, 13)],
  'an extension that misses a live key': [first, call(expire(99, false), 2, 3)],
  'a lost extension': [expiring, call(expire(99, true), 2, 3), call(get(), 20, 21)],
  'a value after its deadline': [expiring, call(get(1), 12, 13)],
  'an early expiry by a clock that is ahead': [expiring, call(get(), 2, 3, ahead)],
  'an early expiry by a clock that was behind': [call(set(1, 10), 0, 1, behind), call(get(), 2, 3)],
  'a return long after the deadline': [expiring, call(expire(99), 2), call(get(), 50, 51), call(get(1), 52, 53)],
}

describe('the search for an order of the calls of a key', () => {
  it.each(Object.entries(allowed))('accepts %s', (_, history) => {
    expect(firstUnexplained(history)).toBeUndefined()
  })

  it.each(Object.entries(forbidden))('rejects %s', (_, history) => {
    expect(firstUnexplained(history)).toBe(history.at(-1))
  })

  it('rejects a stale read after forty rejected writes, without trying their subsets', () => {
    const rejected = Array.from({ length: 40 }, (_, at) => call(set(10 + at), 2 + at))
    const history = [first, ...rejected, call(set(2), 50, 51), call(get(1), 52, 53)]
    expect(firstUnexplained(history)).toBe(history.at(-1))
  })
})
