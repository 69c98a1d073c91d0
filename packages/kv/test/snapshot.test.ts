// A corrupt snapshot is rejected, a recent one is merged, and a stale one does not resurrect removed data.
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { decodeSnapshot, encodePair, encodeSnapshot } from '../src/replica/codec.ts'
import { KvStore } from '../src/store/kv-store.ts'
import type { KvError } from '../src/types/errors.ts'
import { MAX_CLOCK_SKEW_MS } from '../src/types/system.ts'
import type { AnyValueType } from '../src/types/value-type.ts'
import { lastWriterMap } from '../src/values/last-writer-map.ts'
import { orSet } from '../src/values/or-set.ts'
import { register } from '../src/values/register.ts'
import { VirtualSystem } from './virtual-system.ts'

const TOMBSTONES_MS = 60_000
const GRACE_MS = 5000
const options = {
  leftIngestersTimeoutMs: TOMBSTONES_MS,
  obsoleteEntriesTimeoutMs: 2 * TOMBSTONES_MS,
  hintGraceMs: GRACE_MS,
}

function stores(types: readonly AnyValueType[] = []) {
  const system = new VirtualSystem()
  const make = (more: object = {}) => new KvStore({ system, types, ...options, ...more })
  const tell = async (from: KvStore, to: KvStore) => {
    to.delegate().mergeRemoteState(from.delegate().localState(false), false, { from: 'x', channel: 'stream' })
    await system.settle()
  }
  return { system, make, tell }
}

const set = (store: KvStore, name: string, key = 'k') => store.update(key, lastWriterMap, (map) => map.set(name, 1))
const names = (store: KvStore, key = 'k') => [...(store.get(key, lastWriterMap) ?? [])].map(([name]) => name)

describe('a snapshot', () => {
  it('contains the whole store, and is merged immediately after a restart without sending anything', async () => {
    const { system, make } = stores()
    const a = make()
    await set(a, 'x')
    await a.update('s', orSet, (s) => s.add('eu').add('us'))
    await a.update('s', orSet, (s) => s.delete('us'))
    await a.update('gone', register, (r) => r.set(1))
    await a.delete('gone')
    const bytes = a.snapshot()
    await system.advance(TOMBSTONES_MS)
    const b = make()
    const sent: unknown[] = []
    b.delegate().attach({ broadcast: (item) => sent.push(item), memberCount: () => 2 })
    const seen: string[] = []
    b.on('change', ({ key, origin }) => seen.push(`${key} ${origin}`))
    b.restore(bytes)
    expect(names(b)).toEqual(['x'])
    expect([...b.get('s', orSet)!]).toEqual(['eu'])
    expect(b.entry('gone')).toMatchObject({ deleted: true })
    expect(seen).toEqual(['k snapshot', 's snapshot', 'gone snapshot'])
    expect(sent).toEqual([])
    expect(b.hints()).toEqual([])
    expect(b.metrics().snapshotOutcomes).toEqual({ stored: 3 })
    // The deletion is still known: a member that missed it does not bring the key back.
    await system.advance(2 * TOMBSTONES_MS)
    expect(b.keys()).toEqual(['k', 's'])
  })

  it('is merged with values received before the restore', async () => {
    const { make, tell } = stores()
    const [a, b, c] = [make(), make(), make()]
    await set(a, 'mine')
    await set(b, 'theirs')
    await tell(b, c)
    c.restore(a.snapshot())
    expect(names(c).sort()).toEqual(['mine', 'theirs'])
  })

  it('also restores values whose types are declared later', async () => {
    const { make } = stores()
    const other = { ...lastWriterMap<number>(), codecId: 'app' }
    const a = make({ types: [other] })
    await a.update('k', other, (map) => map.set('x', 1))
    const b = make()
    b.restore(a.snapshot())
    expect(b.keys()).toEqual([])
    b.declare(other)
    expect(b.get('k', other)!.get('x')).toBe(1)
  })

  it('preserves values of undeclared types unchanged', async () => {
    const { make } = stores()
    const other = { ...lastWriterMap<number>(), codecId: 'app' }
    const a = make({ types: [other] })
    await a.update('k', other, (map) => map.set('x', 1))
    const b = make()
    b.restore(a.snapshot())
    await set(b, 'y', 'more')
    const c = make()
    c.restore(b.snapshot())
    await set(c, 'z', 'more')
    const d = make({ types: [other] })
    d.restore(c.snapshot())
    expect(d.get('k', other)!.get('x')).toBe(1)
    expect(names(d, 'more')).toEqual(['y', 'z'])
  })

  it('keeps a value that its type cannot decode, and one whose key now has another type', async () => {
    const { make } = stores()
    const app = { ...lastWriterMap<number>(), codecId: 'app' }
    const broken = {
      ...app,
      decode: () => {
        throw new Error('a mistake of this release')
      },
    }
    const a = make({ types: [app] })
    await a.update('k', app, (map) => map.set('x', 1))
    await a.update('taken', app, (map) => map.set('x', 2))
    const b = make({ types: [broken] })
    b.restore(a.snapshot())
    await set(b, 'y', 'taken')
    const c = make({ types: [app] })
    c.restore(b.snapshot())
    expect(c.get('k', app)!.get('x')).toBe(1)
    expect(names(c, 'taken')).toEqual(['y'])
    await c.delete('taken')
    const d = make({ types: [app] })
    d.restore(c.snapshot())
    expect(d.get('k', app)!.get('x')).toBe(1)
  })

  it('is rejected entirely if it is corrupt', async () => {
    const { make } = stores()
    const a = make()
    await set(a, 'x')
    const whole = a.snapshot()
    const code = (bytes: Uint8Array) => {
      const store = make()
      try {
        store.restore(bytes)
        return 'none'
      } catch (error) {
        expect(store.keys()).toEqual([])
        return (error as KvError).code
      }
    }
    expect(code(whole)).toBe('none')
    for (let cut = 0; cut < whole.length; cut++) expect(code(whole.subarray(0, cut))).toBe('SNAPSHOT_DAMAGED')
    await fc.assert(
      fc.property(fc.nat(whole.length - 1), fc.integer({ min: 1, max: 255 }), (at, flip) => {
        const bytes = whole.slice()
        bytes[at]! ^= flip
        expect(code(bytes)).toBe('SNAPSHOT_DAMAGED')
      }),
    )
    expect(code(new Uint8Array([...whole, 0]))).toBe('SNAPSHOT_DAMAGED')
    const [noise] = await fc.sample(fc.uint8Array({ minLength: 100, maxLength: 100 }), { numRuns: 1 })
    expect(code(noise!)).toBe('SNAPSHOT_DAMAGED')
  })

  it('is merged except for pairs that cannot be decoded', () => {
    const { make } = stores()
    const pair = (key: string, codecId: string) =>
      encodePair({ key, value: Uint8Array.of(0xc1), codecId, deleted: false, updateTimeMs: 0 as never })
    const store = make()
    const good = lastWriterMap.merge(lastWriterMap.empty(), lastWriterMap.empty().set('x', 1), Date.now() as never)
    const whole = encodePair({
      key: 'k',
      value: lastWriterMap.encode(good.state),
      codecId: lastWriterMap.codecId,
      deleted: false,
      updateTimeMs: 0 as never,
    })
    store.restore(
      encodeSnapshot([pair('bad', lastWriterMap.codecId), whole], (Date.now() + MAX_CLOCK_SKEW_MS) as never),
    )
    expect(store.keys()).toEqual(['k'])
    expect(store.metrics().snapshotOutcomes).toEqual({ 'decode-failed': 1, stored: 1 })
    expect(decodeSnapshot(encodeSnapshot([], 5 as never))).toEqual({ takenAt: 5, pairs: [] })
  })
})

describe('a snapshot older than the tombstone retention, of a type that the deletion log does not cover', () => {
  const { removals: _, ...unlogged } = lastWriterMap

  async function old() {
    const made = stores([unlogged])
    const [a, b] = [made.make(), made.make()]
    await set(a, 'stays')
    await set(a, 'goes')
    await made.tell(a, b)
    const bytes = a.snapshot()
    a.close()
    await b.update('k', lastWriterMap, (map) => map.delete('goes'))
    await made.system.advance(TOMBSTONES_MS + 1)
    // A merge that changes something drops the tombstone.
    await set(b, 'new')
    const back = made.make()
    back.restore(bytes)
    return { ...made, b, back, bytes }
  }

  it('is not merged on restore, and is listed by hints() instead', async () => {
    const { back, tell, make } = await old()
    expect(back.keys()).toEqual([])
    const [hint] = back.hints()
    expect(hint).toMatchObject({ key: 'k', codecId: 'hearsay.lastWriterMap', ageMs: TOMBSTONES_MS + 1 })
    expect([...(hint!.value as ReturnType<typeof lastWriterMap.empty>)].map(([name]) => name)).toEqual([
      'goes',
      'stays',
    ])
    const other = make()
    await tell(back, other)
    expect(other.keys()).toEqual([])
  })

  it('keeps its unmerged values, with their age, in the next snapshot', async () => {
    const { system, back, make } = await old()
    await set(back, 'x', 'other')
    const next = make()
    next.restore(back.snapshot())
    expect(next.keys()).toEqual(['other'])
    expect(next.hints()).toMatchObject([{ key: 'k', ageMs: TOMBSTONES_MS + 1 }])
    await system.advance(GRACE_MS)
    expect(names(next)).toEqual(['goes', 'stays'])
  })

  it('does not resurrect an entry whose tombstone a peer still has', async () => {
    const { system, b, back, tell } = await old()
    await tell(b, back)
    expect(back.hints()).toEqual([])
    await system.advance(GRACE_MS)
    expect(names(back)).toEqual(['new', 'stays'])
  })

  it('is withheld with a warning if it has an entry whose tombstone a peer may have purged', async () => {
    const { system, make, b, bytes, tell } = await old()
    await system.advance(2 * TOMBSTONES_MS)
    await b.update('k', lastWriterMap, (map) => map.set('new', 'again'))
    const warnings: unknown[] = []
    const back = make({ logger: { warn: (_: string, fields: unknown) => warnings.push(fields) } })
    back.restore(bytes)
    await tell(b, back)
    expect(names(back).sort()).toEqual(['new', 'stays'])
    expect(back.withheld()).toMatchObject([{ key: 'k' }])
    expect(warnings).toMatchObject([{ key: 'k', code: 'HEARSAY_SAVED_VALUE_WITHHELD' }])
  })

  it('is replaced by the value that a peer sends if it is a ring', async () => {
    const ring = { ...unlogged, codecId: 'ringDesc' }
    const { system, make, tell } = stores([ring])
    const [a, b, back] = [make(), make(), make()]
    await a.update('k', ring, (map) => map.set('former', 1))
    const bytes = a.snapshot()
    await system.advance(TOMBSTONES_MS + 1)
    await b.update('k', ring, (map) => map.set('current', 1))
    back.restore(bytes)
    await tell(b, back)
    await system.advance(GRACE_MS)
    expect([...back.get('k', ring)!]).toEqual([['current', 1]])
  })

  it('is merged if no peer has sent the key within the grace period', async () => {
    const { system, back } = await old()
    await system.advance(GRACE_MS - 1)
    expect(back.keys()).toEqual([])
    await system.advance(1)
    expect(names(back)).toEqual(['goes', 'stays'])
    expect(back.hints()).toEqual([])
  })

  it('is merged for a key that is written locally', async () => {
    const { back } = await old()
    await set(back, 'more')
    expect(names(back)).toEqual(['goes', 'more', 'stays'])
  })

  it('does not resurrect a key that is deleted locally first', async () => {
    const { system, back } = await old()
    expect(await back.delete('k')).toMatchObject({ changed: true })
    await system.advance(GRACE_MS)
    expect(back.entry('k')).toMatchObject({ deleted: true })
  })

  it('does not resurrect a key whose deletion a peer sends', async () => {
    const { system, b, back, tell } = await old()
    await b.delete('k')
    await tell(b, back)
    await system.advance(GRACE_MS)
    expect(back.entry('k')).toMatchObject({ deleted: true, deletedAt: b.entry('k')!.deletedAt })
  })
})
