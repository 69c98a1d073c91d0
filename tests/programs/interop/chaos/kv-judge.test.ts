// Goal: the store checker (`Judge`) reports lost and resurrected entries, and nothing else. Method: fixed histories,
// each with one violation or with valid behaviour that resembles one.

import { describe, expect, it } from 'vitest'
import { Judge } from '../src/chaos/kv/judge.ts'
import type { Operation, OperationKind } from '../src/chaos/kv/operation.ts'
import { tally } from '../src/chaos/kv/tally.ts'
import { differencesBetween, type EntryView, type KeyView, type View } from '../src/chaos/kv/view.ts'

/** Start time of every history, in Unix seconds. */
const start = 1_700_000_000
const memory = { tombstonesMs: 300_000, deletedKeysMs: 120_000 }
const key = 'ring/1'

const ms = (second: number): number => (start + second) * 1000
const there = (second: number): EntryView => ({ timestamp: start + second, isTombstone: false, text: `at ${second}` })
const removed = (second: number): EntryView => ({ ...there(second), isTombstone: true })
const holding = (entries: Readonly<Record<string, EntryView>>, deletedAtMs?: number): View =>
  new Map<string, KeyView>([[key, { deletedAtMs, entries: new Map(Object.entries(entries)) }]])

/**
 * Creates a checker with two running members. `at` records an operation and `sees` a snapshot, both at whole seconds.
 */
function history() {
  const judge = new Judge(memory)
  for (const member of ['ts-1', 'go-1']) judge.started(member, ms(0))
  const at = (
    second: number,
    kind: OperationKind,
    { by = 'ts-1', name = 'a', confirmedBy = ['go-1'] }: { by?: string; name?: string; confirmedBy?: string[] } = {},
  ): Operation => {
    const place = { key, name: kind === 'delete' ? '' : name }
    const operation = judge.began({ kind, by, ...place, fault: 'calm', startedMs: ms(second) })
    judge.done(operation, start + second, ms(second))
    if (confirmedBy.length > 0) judge.confirmed(operation, confirmedBy, ms(second))
    return operation
  }
  const sees = (second: number, member: string, view: View): string[] => {
    const before = judge.problems.length
    judge.saw(member, view, ms(second), ms(second))
    return judge.problems.slice(before).map(({ kind }) => kind)
  }
  const ends = (second: number, view: View): string[] =>
    judge.conclude(new Map([['go-1', view]]), ms(second)).map(({ kind, where }) => `${kind} at ${where}`)
  return { judge, at, sees, ends }
}

describe('a confirmed write', () => {
  it.each([
    ['is there', holding({ a: there(10) })],
    ['was written again', holding({ a: there(11) })],
  ])('is kept when it %s', (_, view) => {
    const { at, sees, ends } = history()
    at(10, 'write')
    expect(sees(12, 'go-1', view)).toEqual([])
    expect(ends(13, view)).toEqual([])
  })

  it.each([
    ['its key is missing', new Map()],
    ['its entry is missing', holding({})],
    ['an older entry replaced it', holding({ a: there(9) })],
    ['an older tombstone replaced it', holding({ a: removed(9) })],
    ['a tombstone replaced it without a removal', holding({ a: removed(10) })],
  ])('is reported as lost when %s, both during the run and in the final check', (_, view) => {
    const { at, sees, ends } = history()
    at(10, 'write')
    expect(ends(11, view)).toEqual(['lost at go-1'])
    expect(sees(11, 'go-1', view)).toEqual(['lost'])
  })

  it('may be discarded by a member that has marked it as old, but must be there in the end', () => {
    const { judge, at, sees, ends } = history()
    for (const name of ['a', 'b']) at(10, 'write', { name })
    judge.saw('ts-1', holding({ a: there(10), b: there(10) }), ms(11), ms(11), [{ key, name: 'a' }])
    expect(sees(12, 'ts-1', holding({ b: there(10) }))).toEqual([])
    expect(ends(13, holding({ b: there(10) }))).toEqual(['lost at go-1'])
    expect(sees(14, 'ts-1', holding({}))).toContain('lost')
  })

  it('is not lost when any member removed it in the same second or later', () => {
    const { at, ends } = history()
    at(10, 'write')
    at(10, 'remove', { by: 'go-1', confirmedBy: [] })
    expect(ends(11, holding({ a: removed(10) }))).toEqual([])
  })

  it('may be missing without a tombstone only after the tombstone expired or the key was deleted', () => {
    const { at, ends } = history()
    at(10, 'write')
    at(20, 'remove', { confirmedBy: [] })
    expect(ends(30, holding({}))).toEqual(['lost at go-1'])
    expect(ends(320, holding({}))).toEqual([])
    const other = history()
    other.at(10, 'write')
    other.at(20, 'delete', { confirmedBy: [] })
    expect(other.ends(30, new Map())).toEqual([])
  })

  it('can be missing in a process that started later', () => {
    const { judge, at, sees } = history()
    at(10, 'write')
    judge.started('go-1', ms(11))
    expect(sees(12, 'go-1', new Map())).toEqual([])
  })

  it('must be in the store that performed it, even without confirmation', () => {
    const { at, sees } = history()
    at(10, 'write', { confirmedBy: [] })
    expect(sees(11, 'go-1', holding({}))).toEqual([])
    expect(sees(11, 'ts-1', holding({}))).toEqual(['lost'])
  })
})

describe('the content of a store', () => {
  it('never becomes older, and never disappears', () => {
    const { sees } = history()
    expect(sees(10, 'go-1', holding({ a: there(9), b: there(9) }))).toEqual([])
    expect(sees(11, 'go-1', holding({ a: there(8) }))).toEqual(['lost', 'lost'])
  })

  it('has no removed entry until the tombstone expires', () => {
    const { sees } = history()
    expect(sees(10, 'go-1', holding({ a: removed(9) }))).toEqual([])
    expect(sees(11, 'go-1', holding({ a: there(8) }))).toEqual(['resurrected'])
    expect(sees(12, 'go-1', holding({ a: removed(9) }))).toEqual([])
    expect(sees(400, 'go-1', holding({ a: there(8) }))).toEqual([])
  })

  it('can have a removed entry that was written again', () => {
    const { sees } = history()
    expect(sees(10, 'go-1', holding({ a: removed(9) }))).toEqual([])
    expect(sees(11, 'go-1', holding({ a: there(10) }))).toEqual([])
  })

  it('keeps a tombstone until it expires', () => {
    const { sees } = history()
    expect(sees(10, 'go-1', holding({ a: removed(9), b: there(9) }))).toEqual([])
    expect(sees(200, 'go-1', holding({ b: there(9) }))).toEqual(['lost'])
    expect(sees(201, 'go-1', holding({ a: removed(9), b: there(9) }))).toEqual([])
    expect(sees(310, 'go-1', holding({ b: there(9) }))).toEqual([])
  })
})

describe('a confirmed removal', () => {
  it('is undone when the old entry is back, not when the entry was written again or the tombstone expired', () => {
    const { at, sees, ends } = history()
    at(10, 'write')
    at(20, 'remove')
    expect(ends(21, holding({ a: removed(20) }))).toEqual([])
    expect(ends(21, holding({ a: there(21) }))).toEqual([])
    expect(ends(400, holding({}))).toEqual([])
    expect(ends(21, holding({ a: there(19) }))).toEqual(['resurrected at go-1'])
    expect(sees(21, 'go-1', holding({ a: there(20) }))).toEqual(['resurrected'])
  })
})

describe('a confirmed deletion of a key', () => {
  it('is undone when the key is live before the deletion expires', () => {
    const { at, sees, ends } = history()
    expect(sees(9, 'go-1', holding({ a: there(9) }))).toEqual([])
    at(10, 'delete')
    expect(ends(11, holding({ a: there(9) }, ms(10)))).toEqual([])
    expect(ends(11, new Map())).toEqual([])
    expect(ends(11, holding({ a: there(9) }))).toEqual(['resurrected at go-1'])
    expect(ends(131, holding({ a: there(9) }))).toEqual([])
    expect(sees(11, 'go-1', holding({ a: there(9) }))).toEqual(['resurrected'])
  })

  it('is not undone in a store that gets the key for the first time, but is undone when the key remains until the end', () => {
    const { judge, at, sees, ends } = history()
    const deletion = at(10, 'delete')
    expect(sees(11, 'go-1', holding({ a: there(9) }))).toEqual([])
    expect(judge.absences).toEqual([deletion])
    expect(ends(12, holding({ a: there(9) }))).toEqual(['resurrected at go-1'])
  })

  it('is not undone when the key is written again', () => {
    const { at, ends } = history()
    at(10, 'delete')
    at(11, 'write', { name: 'b' })
    expect(ends(12, holding({ b: there(11) }))).toEqual([])
  })

  it('is undone when the key becomes live again in one process', () => {
    const { sees } = history()
    expect(sees(10, 'go-1', holding({ a: there(9) }, ms(9)))).toEqual([])
    expect(sees(11, 'go-1', holding({ a: there(9) }))).toEqual(['resurrected'])
  })
})

describe('an operation without a definite effect', () => {
  it('explains a missing entry if its outcome is unknown, and does not count as an update', () => {
    const { judge, at, ends } = history()
    at(10, 'write')
    const intent = { kind: 'remove', by: 'go-1', key, name: 'a', fault: 'kill Go', startedMs: ms(11) } as const
    judge.ended(judge.began(intent), 'unknown', ms(12))
    expect(ends(13, holding({ a: removed(11) }))).toEqual([])
    expect(tally(judge.operations, [], (name) => name === 'ts-1')).toEqual({
      all: { updates: 1, confirmed: 1, unconfirmed: 0, byGo: 0, lost: 0, resurrected: 0 },
      calm: { updates: 1, confirmed: 1, unconfirmed: 0, byGo: 0, lost: 0, resurrected: 0 },
    })
  })

  it('does not explain a missing entry if it was a no-op', () => {
    const { judge, at, ends } = history()
    at(10, 'write')
    const intent = { kind: 'remove', by: 'go-1', key, name: 'a', fault: 'calm', startedMs: ms(11) } as const
    judge.ended(judge.began(intent), 'nothing', ms(12))
    expect(ends(13, holding({ a: removed(11) }))).toEqual(['lost at go-1'])
  })

  it('may be missing from a snapshot that was requested before the operation', () => {
    const { judge, at, sees } = history()
    at(10, 'write')
    judge.saw('go-1', holding({}), ms(9), ms(11))
    expect(judge.problems).toEqual([])
    expect(sees(12, 'go-1', holding({}))).toEqual(['lost'])
  })
})

describe('the tally of a run', () => {
  it('counts each loss once, however many stores lack the entry', () => {
    const { judge, at } = history()
    at(10, 'write')
    at(10, 'write', { by: 'go-1', name: 'b', confirmedBy: [] })
    const views = new Map([
      ['go-1', holding({})],
      ['ts-1', holding({})],
    ])
    expect(tally(judge.operations, judge.conclude(views, ms(11)), (name) => name === 'ts-1').calm).toEqual({
      updates: 1,
      confirmed: 1,
      unconfirmed: 0,
      byGo: 1,
      lost: 1,
      resurrected: 0,
    })
  })
})

describe('the comparison of stores', () => {
  it('reports differences in live entries of live keys, and ignores tombstones', () => {
    const difference = (other: View) =>
      differencesBetween(
        new Map([
          ['ts-1', holding({ a: there(1) })],
          ['go-1', other],
        ]),
      )
    expect(difference(holding({ a: there(1), b: removed(1) }))).toEqual([])
    expect(difference(holding({ a: there(2) }))).toHaveLength(1)
    expect(difference(holding({ a: there(1) }, ms(1)))).toHaveLength(1)
    expect(difference(new Map())).toHaveLength(1)
  })
})
