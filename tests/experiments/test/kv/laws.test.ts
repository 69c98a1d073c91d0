// Goal: the store invariants detect errors. Method: for each invariant, scripted histories that satisfy it and that
// violate it.

import { describe, expect, it } from 'vitest'
import { boundedQueues } from '../../src/kv/laws/bounded-queues.ts'
import { confirmedUpdates } from '../../src/kv/laws/confirmed-updates.ts'
import { convergence } from '../../src/kv/laws/convergence.ts'
import { editScope } from '../../src/kv/laws/edit-scope.ts'
import { exactCounters } from '../../src/kv/laws/exact-counters.ts'
import { honestProof } from '../../src/kv/laws/honest-proof.ts'
import { lineOrder } from '../../src/kv/laws/line-order.ts'
import { newsQueued } from '../../src/kv/laws/news-queued.ts'
import { noKeyResurrection } from '../../src/kv/laws/no-key-resurrection.ts'
import { noResurrection } from '../../src/kv/laws/no-resurrection.ts'
import { versionOrder } from '../../src/kv/laws/version-order.ts'
import { KEPT_MS, KvHistory, mark, nothing, reading, removal } from './history.ts'

describe('kv-convergence', () => {
  it('holds when all stores have the same value, or a key is missing, deleted or empty', () => {
    const each = new KvHistory(convergence).everywhere(reading([mark(1)]))
    expect(each.end()).toEqual([])
    const deleted = new KvHistory(convergence)
    deleted.a.entries.set('k', reading([mark(1)], { deletedAtMs: 5 }))
    expect(deleted.end()).toEqual([])
    const empty = new KvHistory(convergence)
    empty.a.entries.set('k', reading([]))
    expect(empty.end()).toEqual([])
  })
  it('is violated by a differing value and by a missing key', () => {
    const other = new KvHistory(convergence).everywhere(reading([mark(1)]))
    other.c.entries.set('k', reading([mark(2)]))
    expect(other.end()).toMatchObject([{ node: 'c' }])
    const missing = new KvHistory(convergence).everywhere(reading([mark(1)]))
    missing.b.entries.delete('k')
    expect(missing.end()).toMatchObject([{ node: 'b' }])
  })
})

describe('no-resurrection', () => {
  const gone = reading([], { removals: [removal(2)] })
  it('holds when an entry is removed, and when it is written again', () => {
    const each = new KvHistory(noResurrection)
    each
      .changed(each.a, reading([mark(1)]))
      .changed(each.a, gone)
      .changed(each.a, reading([mark(3)]))
    expect(each.end([])).toEqual([])
  })
  it('is violated when an entry reappears in the store that removed it, even after the tombstone is purged', () => {
    const each = new KvHistory(noResurrection)
    each
      .changed(each.a, gone)
      .changed(each.a, reading([]))
      .changed(each.a, reading([mark(1)]))
    expect(each.end([])).toHaveLength(1)
  })
  it('is violated when a store that missed the removal still has the entry at the end', () => {
    const each = new KvHistory(noResurrection)
    each.b.entries.set('k', reading([mark(1)]))
    each.changed(each.a, gone)
    expect(each.end()).toMatchObject([{ node: 'b' }])
  })
  it('holds after the whole key was purged', () => {
    const each = new KvHistory(noResurrection)
    each.changed(each.a, gone).changed(each.a, reading([mark(3)]))
    each.law.purged?.(each.a, 'k')
    expect(each.changed(each.a, reading([mark(1)])).end([])).toEqual([])
  })
  it('holds after the tombstone has expired', () => {
    const each = new KvHistory(noResurrection)
    each.changed(each.a, gone).at(KEPT_MS + 10)
    expect(each.changed(each.a, reading([mark(1)])).end([])).toEqual([])
  })
})

describe('no-key-resurrection', () => {
  const deletedAtMs = 1_000_000
  const deleted = reading([], { deletedAtMs })
  const [old, late] = [reading([mark(deletedAtMs)]), reading([mark(deletedAtMs + 1)])]
  it('holds when a deleted key stays deleted until it is purged', () => {
    const each = new KvHistory(noKeyResurrection)
    each.changed(each.a, deleted).looked(each.a)
    each.a.entries.delete('k')
    expect(each.at(KEPT_MS).looked(each.a).end()).toEqual([])
  })
  it('is violated when the old value reappears, the key is purged too early, or another store keeps the old value', () => {
    const again = new KvHistory(noKeyResurrection)
    again.changed(again.a, deleted).changed(again.a, old)
    expect(again.end([])).toHaveLength(1)
    const forgotten = new KvHistory(noKeyResurrection)
    forgotten.changed(forgotten.a, deleted)
    forgotten.a.entries.delete('k')
    expect(forgotten.looked(forgotten.a).end([])).toHaveLength(1)
    const elsewhere = new KvHistory(noKeyResurrection)
    elsewhere.b.entries.set('k', old)
    elsewhere.changed(elsewhere.a, deleted)
    expect(elsewhere.end()).toMatchObject([{ node: 'b' }])
  })
  it('holds when a key is written again, except for a key of dskit', () => {
    const each = new KvHistory(noKeyResurrection)
    expect(each.changed(each.a, deleted).changed(each.a, late).looked(each.a).end()).toEqual([])
    const sticky = new KvHistory(noKeyResurrection, { stickyKeys: new Set(['k']) })
    expect(sticky.changed(sticky.a, deleted).changed(sticky.a, late).end([])).toHaveLength(1)
  })
})

describe('confirmed-updates', () => {
  it('holds when all stores have the confirmed change, or a later one', () => {
    const each = new KvHistory(confirmedUpdates).everywhere(reading([mark(1)])).confirmed([mark(1)])
    expect(each.end()).toEqual([])
    const later = new KvHistory(confirmedUpdates).everywhere(reading([mark(2)])).confirmed([mark(1)])
    expect(later.end()).toEqual([])
    const gone = new KvHistory(confirmedUpdates)
    gone.confirmed([mark(1)]).edited(gone.c, { marks: [], removals: [removal(1)] }, true)
    expect(gone.end()).toEqual([])
    const over = new KvHistory(confirmedUpdates).confirmed([{ ...mark(1), expiresAtMs: 1_000_100 }])
    expect(over.at(100).end()).toEqual([])
  })
  it('is violated when a change is missing although a store that had it is still running', () => {
    const lost = new KvHistory(confirmedUpdates).confirmed([mark(1)])
    expect(lost.end([lost.b])).toHaveLength(1)
    const after = new KvHistory(confirmedUpdates)
    after
      .changed(after.c, reading([], { deletedAtMs: 1 }))
      .confirmed([mark(1)])
      .confirmed([mark(2)])
    expect(after.end([after.a])).toMatchObject([{ what: expect.stringContaining('x of 2') }])
    const older = new KvHistory(confirmedUpdates).everywhere(reading([mark(1)])).confirmed([mark(2)])
    expect(older.end()).toHaveLength(3)
  })
  it('is not checked if all stores that had the change have stopped', () => {
    const each = new KvHistory(confirmedUpdates).confirmed([mark(1)])
    each.law.end?.([each.c])
    expect(each.law).toMatchObject({ evaluations: 0, violations: [] })
  })
})

describe('honest-proof', () => {
  it('holds when the other store has the confirmed change', () => {
    expect(
      new KvHistory(honestProof)
        .everywhere(reading([mark(1)]))
        .confirmed([mark(1)])
        .end(),
    ).toEqual([])
  })
  it('holds for a deletion when the other store never had the key, or has purged it', () => {
    const none = new KvHistory(honestProof).confirmed([], { isDeletion: true })
    expect(none.end()).toEqual([])
    const late = new KvHistory(honestProof).at(20)
    expect(
      late
        .changed(late.b, reading([mark(1)]))
        .confirmed([], { isDeletion: true })
        .end(),
    ).toEqual([])
  })
  it('is violated when the other store lacks the change, or still has a removed entry', () => {
    expect(new KvHistory(honestProof).confirmed([mark(1)]).end()).toMatchObject([{ node: 'b' }])
    const still = new KvHistory(honestProof).everywhere(reading([mark(1)]))
    expect(still.confirmed([], { removals: [removal(1)] }).end()).toMatchObject([{ node: 'b' }])
    const alive = new KvHistory(honestProof)
    alive.changed(alive.b, reading([mark(1)]))
    expect(alive.confirmed([], { isDeletion: true, deletedAtMs: 1 }).end()).toMatchObject([{ node: 'b' }])
    const later = new KvHistory(honestProof)
    later.changed(later.b, reading([mark(2)]))
    expect(later.confirmed([], { isDeletion: true, deletedAtMs: 1 }).end()).toEqual([])
  })
  it('is violated when too few stores have the change', () => {
    const few = new KvHistory(honestProof).everywhere(reading([mark(1)]))
    expect(few.confirmed([mark(1)], { fraction: 1 }).end()).toMatchObject([{ node: 'a' }])
  })
})

describe('exact-counters', () => {
  const tallies = (added: number, value = added) =>
    reading([mark(added, 'a/0')], { tallies: new Map([['a/0', { added, subtracted: 0 }]]), value })
  const counted = (...all: number[]) => {
    const each = new KvHistory(exactCounters)
    for (const added of all) each.edited(each.a, { ...tallies(added), value: added }, false, ['a/0'])
    return each
  }
  it('holds when the value is the sum of all counts', () => {
    expect(counted(2, 5).everywhere(tallies(5)).end()).toEqual([])
  })
  it('holds when an unconfirmed increment is lost together with its store', () => {
    const each = counted(2, 5).everywhere(tallies(2))
    expect(each.end([each.b, each.c])).toEqual([])
  })
  it('is violated by a missing, lost or spurious increment, and by an incorrect sum', () => {
    expect(counted(2, 5).everywhere(tallies(2)).end()).toHaveLength(3)
    const lost = counted(2, 5).everywhere(tallies(2))
    lost.confirmed([mark(5, 'a/0')])
    expect(lost.end([lost.b])).toHaveLength(1)
    const strange = counted(2, 5).everywhere(tallies(4))
    expect(strange.end([strange.b])).toHaveLength(1)
    expect(counted(5).everywhere(tallies(5, 6)).end()).toHaveLength(3)
  })
})

describe('bounded-queues', () => {
  it('holds when at most one change is queued per entry name', () => {
    const each = new KvHistory(boundedQueues)
    each.a.waiting = { local: 6, relayed: 12, queuedBytes: 1000, inboxPairs: 72, inboxBytes: 1000 }
    expect(each.looked(each.a).end()).toEqual([])
  })
  it('is violated by too many queued changes or bytes, and by an overdue tombstone', () => {
    for (const more of [
      { local: 13 },
      { relayed: 13 },
      { queuedBytes: 1e9 },
      { inboxPairs: 73 },
      { inboxBytes: 1e9 },
    ]) {
      const each = new KvHistory(boundedQueues)
      each.a.waiting = { ...each.a.waiting, ...more }
      expect(each.looked(each.a).end(), JSON.stringify(more)).toHaveLength(1)
    }
    const old = new KvHistory(boundedQueues).at(KEPT_MS + 10)
    expect(old.changed(old.a, reading([], { removals: [removal(1)] })).end()).toHaveLength(1)
  })
})

describe('line-order', () => {
  it('holds when a later write replaces an entry, and is violated when an earlier one does', () => {
    const each = new KvHistory(lineOrder)
    each.changed(each.a, reading([mark(1)])).changed(each.a, reading([mark(2)]))
    expect(each.end()).toEqual([])
    expect(each.changed(each.a, reading([mark(1)])).end()).toHaveLength(1)
  })
  it('holds when a removed entry disappears, and is violated when any other entry does', () => {
    const removed = new KvHistory(lineOrder)
    removed.edited(removed.b, { marks: [], removals: [removal(1)] }, true)
    expect(
      removed
        .changed(removed.a, reading([mark(1)]))
        .changed(removed.a, reading([]))
        .end(),
    ).toEqual([])
    const lost = new KvHistory(lineOrder)
    expect(
      lost
        .changed(lost.a, reading([mark(1)]))
        .changed(lost.a, reading([]))
        .end(),
    ).toHaveLength(1)
  })
})

describe('version-order', () => {
  it('holds when versions increase by one or restart', () => {
    const each = new KvHistory(versionOrder)
    for (const version of [1, 2, 4, 4, 1]) each.changed(each.a, reading([], { version }))
    expect(each.end()).toEqual([])
  })
  it('is violated by a repeated or skipped version', () => {
    for (const wrong of [2, 4]) {
      const each = new KvHistory(versionOrder)
      for (const version of [1, 2, wrong]) each.changed(each.a, reading([], { version }))
      expect(each.end()).toHaveLength(1)
    }
  })
})

describe('kv-news-queued', () => {
  const news = (origin: 'local' | 'remote', lane: 'local' | 'relayed' | undefined, version = 1, names = ['x']) => {
    const each = new KvHistory(newsQueued)
    if (lane) each.law.queued?.({ store: each.a, key: 'k', version, class: lane, names })
    return each.changed(each.a, reading([mark(1)]), { origin }).end()
  }
  it('holds when local and remote changes are queued', () => {
    expect(news('local', 'local')).toEqual([])
    expect(news('remote', 'relayed')).toEqual([])
  })
  it('is violated when the queued change is missing, or has an older version, another queue class or other entry names', () => {
    expect(news('remote', undefined)).toHaveLength(1)
    expect(news('remote', 'relayed', 0)).toHaveLength(1)
    expect(news('remote', 'local')).toHaveLength(1)
    expect(news('local', 'relayed')).toHaveLength(1)
    expect(news('local', 'local', 1, ['x', 'y'])).toHaveLength(1)
  })
})

describe('edit-scope', () => {
  const ofSet = { marks: [], removals: [removal(4, 'x', 'b')] }
  it('holds when an edit changes only the entries that it names', () => {
    const each = new KvHistory(editScope)
    each.edited(each.a, { marks: [mark(1)], removals: [] })
    each.edited(each.a, { marks: [], removals: [removal(1)] }, true)
    each.edited(each.a, ofSet, true, ['x'], { marks: [mark(4, 'x', 'b')], removals: [] })
    expect(each.end()).toEqual([])
  })
  it('is violated when a removal from a set also removes an addition that it has not observed', () => {
    const each = new KvHistory(editScope)
    each.edited(each.a, ofSet, true, ['x'], { marks: [mark(3, 'x', 'b')], removals: [] })
    expect(each.end()).toHaveLength(1)
  })
  it('is violated when another entry is removed, or when a write becomes a removal', () => {
    const other = new KvHistory(editScope)
    other.edited(other.a, { marks: [mark(1)], removals: [removal(1, 'y')] })
    expect(other.end()).toHaveLength(1)
    const removedInstead = new KvHistory(editScope)
    removedInstead.edited(removedInstead.a, { ...nothing, removals: [removal(1)] })
    expect(removedInstead.end()).toHaveLength(1)
  })
})
