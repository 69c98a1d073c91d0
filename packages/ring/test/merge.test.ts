// Tests ring merging with individual cases, then checks the merge laws over random rings.

import { runs } from '@hearsay/vitest-config/runs'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { encodeInstance, encodeRing, encodeRingMessage } from '../src/instances/encode.ts'
import { InstanceState } from '../src/instances/instance-desc.ts'
import {
  compareEntries,
  dropTombstones,
  mergeRings,
  replaceRing,
  ringDesc,
} from '../src/instances/merge-and-tombstones.ts'
import { RingDesc } from '../src/instances/ring-desc.ts'
import { RingView } from '../src/lookup/ring-view.ts'
import { anyEntry, anyRing, at, decodeRingMessage, I, NOW, plain, ring } from './rings.ts'

const R = ring({ a: I(10, 'ACTIVE', [1]) })
const merge = (state: RingDesc, incoming: RingDesc) => mergeRings(state, incoming, at(20))

describe('merging rings', () => {
  it('a newer entry replaces an older one entirely, and is reported as the change', () => {
    const { state, change } = merge(R, ring({ a: I(11, 'LEAVING', [1]) }))
    expect(state.get('a')).toMatchObject({ timestamp: 11, state: InstanceState.LEAVING })
    expect(change?.names()).toEqual(['a'])
  })

  it('the change is the incoming ring itself if all its entries win, and otherwise only the winning entries', () => {
    const both = ring({ a: I(11, 'ACTIVE', [1]), z: I(1, 'ACTIVE', [9]) })
    expect(merge(R, both).change).toBe(both)
    const stale = ring({ a: I(9, 'ACTIVE', [1]), z: I(1, 'ACTIVE', [9]) })
    expect(merge(R, stale).change?.names()).toEqual(['z'])
  })

  it('an entry with timestamp 0 is dropped from a message before the change is forwarded', () => {
    // The message has entry z, plus an entry v whose fields are all zero.
    const message = Buffer.concat([
      encodeRingMessage(ring({ z: I(1, 'ACTIVE', [9]) })),
      Buffer.from('0a050a01761200', 'hex'),
    ])
    const incoming = decodeRingMessage(message)
    expect(incoming.names()).toEqual(['z'])
    const { change } = merge(R, incoming)
    expect(change).not.toBe(incoming)
    expect(change?.names()).toEqual(['z'])
  })

  it('entries are merged whole, so fields that the winner lacks are dropped', () => {
    const rich = ring({ a: I(10, 'ACTIVE', [1], { zone: 'z', registeredTimestamp: 3, readOnly: true, id: 'a' }) })
    const { state } = merge(rich, ring({ a: I(11, 'ACTIVE', [1]) }))
    expect(state.get('a')).toMatchObject({ zone: '', registeredTimestamp: 0, readOnly: false, id: '' })
  })

  it('an older entry is ignored', () => {
    expect(merge(R, ring({ a: I(9, 'LEAVING') }))).toEqual({ state: R, change: undefined })
  })

  it('LEFT wins a timestamp tie in either merge order, and has no tokens', () => {
    const left = ring({ a: I(10, 'LEFT', [1, 2]) })
    const { state, change } = merge(R, left)
    expect(plain(state)).toEqual(plain(ring({ a: I(10, 'LEFT') })))
    expect(plain(change!)).toEqual(plain(state))
    expect(plain(merge(left, R).state)).toEqual(plain(state))
  })

  it('a tombstone wins unless the entry has a later timestamp', () => {
    const left = ring({ a: I(10, 'LEFT') })
    expect(merge(left, R).change).toBeUndefined()
    expect(merge(left, ring({ a: I(11, 'ACTIVE', [1]) })).state.get('a')).toMatchObject({ timestamp: 11, state: 0 })
  })

  it('two tombstones with the same timestamp cause no change', () => {
    const left = ring({ a: I(10, 'LEFT') })
    expect(merge(left, ring({ a: I(10, 'LEFT', [5]) })).change).toBeUndefined()
  })

  it.each([0, -1, -(2n ** 62n)])(
    'an entry with timestamp %s is rejected even if the ring has no entry with that name',
    (timestamp) => {
      expect(merge(RingDesc.empty, ring({ a: I(timestamp, 'ACTIVE', [1]) })).change).toBeUndefined()
    },
  )

  it('a tombstone dated 0 is accepted, an earlier one is not', () => {
    expect(merge(RingDesc.empty, ring({ a: I(0, 'LEFT') })).state.get('a')?.isTombstone).toBe(true)
    expect(merge(RingDesc.empty, ring({ a: I(-1, 'LEFT') })).change).toBeUndefined()
  })

  it('tokens are sorted, without duplicates', () => {
    const { state } = merge(RingDesc.empty, ring({ a: I(5, 'ACTIVE', [40, 30, 40, 50]) }))
    expect([...state.get('a')!.tokens]).toEqual([30, 40, 50])
  })

  it('timestamps are compared with full 64-bit precision', () => {
    const far = ring({ a: I(2n ** 62n + 1n) })
    expect(merge(ring({ a: I(2n ** 62n) }), far).state.get('a')?.timestamp).toBe(2n ** 62n + 1n)
    expect(merge(far, ring({ a: I(2n ** 62n) })).change).toBeUndefined()
  })

  it('a newer entry with equal tokens reuses the existing token array', () => {
    const { state } = merge(R, ring({ a: I(11, 'ACTIVE', [1]) }))
    expect(state.get('a')!.tokens).toBe(R.get('a')!.tokens)
  })

  it('a token listed by two instances stays in both entries, because readers resolve the conflict', () => {
    const { state, change } = merge(R, ring({ b: I(10, 'ACTIVE', [1, 2]) }))
    expect([...state.get('b')!.tokens]).toEqual([1, 2])
    expect([...change!.get('b')!.tokens]).toEqual([1, 2])
  })

  it('a timestamp tie goes to the larger encoding on every node, whereas dskit keeps its local entry', () => {
    const active = ring({ a: I(10, 'ACTIVE', [1]) })
    const leaving = ring({ a: I(10, 'LEAVING', [1]) })
    // The encodings are 10 0a 18 01 32 01 01 and 10 0a 32 01 01. The second is larger, because 0x32 exceeds 0x18.
    for (const [x, y] of [
      [active, leaving],
      [leaving, active],
    ] as const)
      expect(merge(x, y).state.get('a')!.state).toBe(InstanceState.ACTIVE)
  })
})

describe('timestamps in the far future', () => {
  const now = at(1000)
  const plausible = I(1000 + 3600, 'ACTIVE')
  const implausible = I(1000 + 3601, 'ACTIVE')

  it('are accepted up to exactly an hour ahead', () => {
    expect(mergeRings(ring({ a: I(900) }), ring({ a: plausible }), now).change).toBeDefined()
    expect(mergeRings(ring({ a: I(900) }), ring({ a: implausible }), now).change).toBeUndefined()
    expect(mergeRings(ring({ a: implausible }), ring({ a: I(900) }), now).state.get('a')!.timestamp).toBe(900)
  })

  it('are compared with each other, and accepted if there is no other entry', () => {
    const later = ring({ a: I(9000) })
    expect(mergeRings(ring({ a: implausible }), later, now).state).not.toBe(later)
    expect(mergeRings(ring({ a: implausible }), later, now).state.get('a')!.timestamp).toBe(9000)
    expect(mergeRings(RingDesc.empty, later, now).change).toBeDefined()
  })

  it('do not resurrect a removed entry when it is received again', () => {
    const wedged = ring({ a: I(2_000_000_000, 'ACTIVE', [1]) })
    const { state } = replaceRing(wedged, RingDesc.empty, now)
    expect(state.get('a')).toMatchObject({ state: InstanceState.LEFT, timestamp: 1000 })
    expect(mergeRings(state, wedged, now).change).toBeUndefined()
  })
})

describe('replacing a ring in a local edit', () => {
  const both = ring({
    a: I(10, 'ACTIVE', [1]),
    b: I(10, 'ACTIVE', [2], { zone: 'z', addr: 'b:1', registeredTimestamp: 4 }),
  })

  it('a missing entry becomes a tombstone dated now, keeping all fields except its tokens', () => {
    const next = ring({ a: I(12, 'ACTIVE', [1]) })
    const { state, change } = replaceRing(both, next, at(15.7))
    expect(state.get('b')).toMatchObject({
      state: InstanceState.LEFT,
      timestamp: 15,
      zone: 'z',
      addr: 'b:1',
      registeredTimestamp: 4,
    })
    expect(state.get('b')!.tokens).toHaveLength(0)
    expect(change!.names()).toEqual(['a', 'b'])
    expect(replaceRing(state, next, at(20)).change).toBeUndefined()
  })

  it('an omitted tombstone is left unchanged', () => {
    const state = ring({ a: I(10), b: I(9, 'LEFT') })
    expect(replaceRing(state, ring({ a: state.get('a')! }), at(20)).change).toBeUndefined()
  })

  it("with a slow clock the tombstone gets the entry's timestamp, so that peers accept it", () => {
    const { change } = replaceRing(both, RingDesc.empty, at(5))
    expect(change!.get('a')).toMatchObject({ timestamp: 10, state: InstanceState.LEFT })
    expect(merge(both, change!).state.get('a')!.isTombstone).toBe(true)
  })

  it('an unchanged entry produces no change', () => {
    expect(replaceRing(both, both, at(20))).toEqual({ state: both, change: undefined })
    const copy = ring({ a: both.get('a')!.with({}), b: both.get('b')!.with({}) })
    expect(replaceRing(both, copy, at(20)).change).toBeUndefined()
  })

  it('an edit that does not raise the timestamp cannot resurrect a removed entry', () => {
    const state = ring({ a: I(10, 'LEFT') })
    expect(replaceRing(state, ring({ a: I(10, 'ACTIVE', [1]) }), at(20)).change).toBeUndefined()
  })

  it('the resulting delta, merged into a replica of the old ring, gives the new ring', async () => {
    await fc.assert(
      fc.property(anyRing, anyRing, (old, next) => {
        const { state, change } = replaceRing(old, next, NOW)
        expect(plain(mergeRings(old, change ?? RingDesc.empty, NOW).state)).toEqual(plain(state))
      }),
    )
  })
})

describe('ring tombstones', () => {
  const two = ring({ a: I(100, 'LEFT'), b: I(200, 'LEFT'), c: I(50) })

  it('are dropped if they are strictly older than the limit', () => {
    const { state, removedCount, remainingCount } = dropTombstones(two, at(200))
    expect({ removedCount, remainingCount, names: state.names() }).toEqual({
      removedCount: 1,
      remainingCount: 1,
      names: ['b', 'c'],
    })
    expect(dropTombstones(two, at(200.001)).removedCount).toBe(2)
  })

  it('are all dropped when no age limit is given', () => {
    expect(dropTombstones(two, undefined)).toMatchObject({ removedCount: 2, remainingCount: 0 })
  })

  it('leave the ring object unchanged when none is dropped', () => {
    expect(dropTombstones(two, at(100)).state).toBe(two)
    expect(dropTombstones(R, undefined).state).toBe(R)
  })

  it('are counted correctly in any ring', async () => {
    await fc.assert(
      fc.property(anyRing, fc.constantFrom(undefined, at(0), at(1), NOW, at(150_000)), (any, limit) => {
        const { state, removedCount, remainingCount } = dropTombstones(any, limit)
        const isOld = (timestamp: number | bigint) => limit === undefined || Number(timestamp) * 1000 < limit
        const tombstones = [...any].filter(([, entry]) => entry.isTombstone)
        const old = tombstones.filter(([, entry]) => isOld(entry.timestamp))
        expect(removedCount).toBe(old.length)
        expect(remainingCount).toBe(tombstones.length - old.length)
        expect(state.size).toBe(any.size - old.length)
        expect(state.tombstoneCount).toBe(remainingCount)
      }),
    )
  })
})

describe('ring merge laws', () => {
  const join = (...rings: RingDesc[]): RingDesc => rings.reduce((state, next) => mergeRings(state, next, NOW).state)
  const bytes = (any: RingDesc): string => Buffer.from(encodeRing(any)).toString('hex')
  const owners = (any: RingDesc): unknown => {
    const live = [...any].filter(([, entry]) => !entry.isTombstone)
    const { tokens, owners } = new RingView(any, NOW).roster.topology
    return Array.from(tokens, (token, index) => [token, live[owners[index]!]![0]])
  }
  const alike = (x: RingDesc, y: RingDesc): void => {
    expect(bytes(x)).toBe(bytes(y))
    expect(owners(x)).toEqual(owners(y))
  }

  it('merging is commutative', async () => {
    await fc.assert(
      fc.property(anyRing, anyRing, (a, b) => {
        alike(join(a, b), join(b, a))
      }),
      { numRuns: runs(500) },
    )
  })

  it('merging is associative', async () => {
    await fc.assert(
      fc.property(anyRing, anyRing, anyRing, (a, b, c) => {
        alike(join(join(a, b), c), join(a, join(b, c)))
      }),
      { numRuns: runs(500) },
    )
  })

  it('merging is idempotent, and reports no change the second time', async () => {
    await fc.assert(
      fc.property(anyRing, anyRing, (a, b) => {
        const once = join(a, b)
        expect(mergeRings(once, b, NOW)).toEqual({ state: once, change: undefined })
        expect(mergeRings(a, a, NOW).change).toBeUndefined()
      }),
    )
  })

  it('the change lists the differing entries, and merging it into a replica of the old ring gives the new ring', async () => {
    await fc.assert(
      fc.property(anyRing, anyRing, (a, b) => {
        const { state, change } = mergeRings(a, b, NOW)
        alike(join(a, change ?? RingDesc.empty), state)
        const different = [...state].filter(
          ([name, entry]) =>
            a.get(name) === undefined || Buffer.compare(encodeInstance(a.get(name)!), encodeInstance(entry)) !== 0,
        )
        expect(change?.names() ?? []).toEqual(different.map(([name]) => name))
      }),
    )
  })

  it('merging never replaces an entry with one that ranks lower', async () => {
    await fc.assert(
      fc.property(anyRing, anyRing, (a, b) => {
        const { state } = mergeRings(a, b, NOW)
        for (const [name, entry] of a) expect(compareEntries(state.get(name)!, entry, NOW)).toBeGreaterThanOrEqual(0)
      }),
    )
  })

  it('the order of entries is total', async () => {
    await fc.assert(
      fc.property(anyEntry, anyEntry, anyEntry, (a, b, c) => {
        const [ab, ba] = [compareEntries(a, b, NOW), compareEntries(b, a, NOW)]
        expect(Math.sign(ab)).toBe(-Math.sign(ba) + 0)
        if (ab === 0) expect(encodeInstance(a)).toEqual(encodeInstance(b))
        if (ab >= 0 && compareEntries(b, c, NOW) >= 0) expect(compareEntries(a, c, NOW)).toBeGreaterThanOrEqual(0)
      }),
      { numRuns: runs(500) },
    )
  })

  it('the result matches dskit for inputs on which dskit satisfies the laws', async () => {
    // With one version per name and second, positive timestamps and no shared tokens, dskit's rule reduces to: a
    // strictly newer entry wins, and so does a removal from the same second.
    const tame = fc.array(fc.tuple(fc.constantFrom('a', 'b', 'c'), fc.integer({ min: 1, max: 4 })), { maxLength: 6 })
    const toRing = (versions: [string, number][]) =>
      ring(
        Object.fromEntries(
          versions.map(([name, timestamp]) => [
            name,
            I(timestamp, timestamp === 3 ? 'LEFT' : 'ACTIVE', [name.charCodeAt(0) * 10 + timestamp]),
          ]),
        ),
      )
    await fc.assert(
      fc.property(tame, tame, (x, y) => {
        const [a, b] = [toRing(x), toRing(y)]
        const expected = new Map([...a])
        const changed: string[] = []
        for (const [name, theirs] of b) {
          const ours = expected.get(name) ?? I(0)
          if (theirs.timestamp > ours.timestamp) {
            expected.set(name, theirs)
            changed.push(name)
          }
        }
        const { state, change } = mergeRings(a, b, at(5))
        expect(plain(state)).toEqual(plain(RingDesc.of(expected)))
        expect(change?.names() ?? []).toEqual(changed)
      }),
    )
  })
})

describe('the ringDesc value type', () => {
  it('has the codec id ringDesc, and lists its entry names', () => {
    expect(ringDesc.codecId).toBe('ringDesc')
    expect(ringDesc.names(ring({ b: I(1), a: I(1, 'LEFT') }))).toEqual(['a', 'b'])
    expect(ringDesc.empty().size).toBe(0)
  })
})
