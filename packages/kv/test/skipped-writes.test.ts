// Writes, saved values and notifications that look redundant must not be dropped without proof.
import { inspect } from 'node:util'
import { describe, expect, it } from 'vitest'
import { defineKey, type KvChange, type KvStore, lastWriterMap, register } from '../src/index.ts'
import { decodeSnapshot, encodePair, encodeSnapshot } from '../src/replica/codec.ts'
import { growOnlySet } from './grow-only-set.ts'
import { Stores } from './stores.ts'

type Flags = ReturnType<typeof lastWriterMap.empty>

const MINUTE_MS = 60_000
const anySchema = { '~standard': { version: 1, vendor: 'test', validate: (value: unknown) => ({ value }) } } as const

function warnings() {
  const codes: unknown[] = []
  return { codes, logger: { warn: (_: string, fields?: Record<string, unknown>) => void codes.push(fields?.code) } }
}

function changesOf(...stores: KvStore[]) {
  const changes: KvChange[] = []
  for (const store of stores) store.on('change', (change) => changes.push(change))
  return changes
}

describe('setting the value that is already stored', () => {
  const writes = {
    register: (store, value) => store.update('k', register, (state) => state.set(value)),
    'typed key with a schema': (store, value) => store.key(defineKey('k', { value: anySchema })).set(value),
    'typed key': (store, value) => store.key(defineKey<string>('k')).set(value),
    map: (store, value) => store.update('k', lastWriterMap, (map) => map.set('flag', value).set('other', 1)),
    'map that is edited before an await': (store, value) =>
      store.update('k', lastWriterMap, async (map) =>
        map
          .set('pending', 1)
          .set('flag', await value)
          .delete('pending'),
      ),
    'update that prints its argument': (store, value) =>
      store.update('k', lastWriterMap, (map) => (inspect(map) ? map.set('flag', value) : map)),
    'update that reads the value': (store, value) =>
      store.update('k', register, (state) => (state.value === 'other' ? state : state.set(value))),
    cas: (store, value) => store.cas('k', register, (state) => (state ?? register.empty()).set(value)),
    'async update': (store, value) => store.update('k', register, async (state) => state.set(await value)),
  } satisfies Record<string, (store: KvStore, value: string) => Promise<{ changed: boolean }>>
  const read = (store: KvStore) => Object(store.get('k')).value ?? store.get('k', lastWriterMap)!.get('flag')

  async function pair(write: (store: KvStore, value: string) => Promise<unknown>) {
    const stores = new Stores()
    const [a, b] = [stores.start('a'), stores.start('b')]
    await write(a, 'off')
    await stores.exchange(a, b)
    await stores.system.advance(1000)
    return { stores, a, b }
  }

  it.each(Object.entries(writes))('wins against an earlier write from a partition: %s', async (_, write) => {
    const { stores, a, b } = await pair(write)
    await write(b, 'on')
    await stores.system.advance(10_000)
    await write(a, 'off')
    const changes = changesOf(b)
    await stores.exchange(stores.restart(a, 'a2'), b, a)
    expect([read(a), read(b), changes.length]).toEqual(['off', 'off', 1])
  })

  it.each(Object.entries(writes))('is reported as no change on any member: %s', async (_, write) => {
    const { stores, a, b } = await pair(write)
    const changes = changesOf(a, b)
    expect(await write(a, 'off')).toEqual({ changed: false, version: 1, attempts: 1, change: undefined })
    await stores.exchange(a, b)
    expect([changes, b.entry('k')!.version]).toEqual([[], 1])
  })

  it('wins for a derived type with its own merge', async () => {
    const merge: typeof lastWriterMap.merge = (...args) => lastWriterMap.merge(...args)
    const type = { ...lastWriterMap, codecId: 'derived', merge }
    const stores = new Stores()
    const [a, b] = [stores.start('a', { types: [type] }), stores.start('b', { types: [type] })]
    for (const [store, value] of [
      [a, 'off'],
      [b, 'on'],
      [a, 'off'],
    ] as const) {
      await store.update('k', type, (map) => map.set('flag', value))
      await stores.system.advance(1000)
    }
    await stores.exchange(a, b)
    expect(b.get('k', type)!.get('flag')).toBe('off')
  })

  it('is left out of the change of an update that also changes another entry', async () => {
    const { stores, a, b } = await pair(writes.map)
    const changes = changesOf(a, b)
    await a.update('k', lastWriterMap, (map) => map.set('flag', 'off').set('other', 2))
    await stores.exchange(a, b)
    expect(changes.map(({ change }) => lastWriterMap.names(change as never))).toEqual([['other'], ['other']])
    expect(b.get('k', lastWriterMap)!.written.get('flag')).toMatchObject({
      writer: 'a',
      timestampMs: stores.system.wallNow(),
    })
  })

  it('is not written by a later call if its result was discarded or its update failed', async () => {
    const { stores, a, b } = await pair(writes.register)
    await writes.register(b, 'on')
    await stores.system.advance(1000)
    const saved = a.get('k', register)!
    await a.update('k', register, (state) => state)
    await expect(a.update('k', register, (state) => state.set('off').set(Symbol() as never))).rejects.toThrow()
    await a.mergeIn('k', register, saved)
    await stores.exchange(a, b)
    expect(read(a)).toBe('on')
  })

  it.each<[string, (store: KvStore) => Promise<unknown>]>([
    ['a typed update', (store) => store.key(defineKey<string>('k')).update((value) => value ?? 'default')],
    [
      'a typed update with a schema',
      (store) => store.key(defineKey('k', { value: anySchema })).update((value) => value),
    ],
    [
      'a typed update with a default parameter',
      (store) => store.key(defineKey<string>('k')).update((value = 'default') => value),
    ],
    [
      'an update that read it after setting it',
      (store) => store.update('k', register, (state) => (state.set('off').value === 'on' ? state.clear() : state)),
    ],
  ])('does not undo a concurrent write in %s', async (_, keep) => {
    const { stores, a, b } = await pair(writes.register)
    await writes.register(b, 'on')
    await stores.system.advance(1000)
    await keep(a)
    await stores.exchange(a, b)
    expect(read(a)).toBe('on')
  })

  describe.each<[string, (map: Flags, gate: Promise<void>, edit: (map: Flags) => Flags) => Promise<Flags>]>([
    ['before it waits', (map, gate, edit) => Promise.all([edit(map), gate]).then(([edited]) => edited)],
    ['in a then callback', (map, gate, edit) => gate.then(() => edit(map))],
    ['after an await', async (map, gate, edit) => edit(await gate.then(() => map))],
  ])('by an update function %s', (_, run) => {
    it.each<[string, (store: KvStore, gate: Promise<void>) => unknown]>([
      ['reads it', read],
      [
        'reads it in an overlapping update',
        (store, gate) => store.update('k', lastWriterMap, (map) => (map.get('flag') ? gate.then(() => map) : map)),
      ],
    ])('depends only on that function while another request %s', async (_, interfere) => {
      for (const [edit, winner] of [
        [(map: Flags) => map.set('flag', 'off'), 'off'],
        [(map: Flags) => map.set('flag', map.get('flag')!), 'off'],
        [(map: Flags) => map, 'on'],
      ] as const) {
        const { stores, a, b } = await pair(writes.map)
        await writes.map(b, 'on')
        await stores.system.advance(1000)
        const gate = Promise.resolve()
        await Promise.all([a.update('k', lastWriterMap, (map) => run(map, gate, edit)), interfere(a, gate)])
        await stores.exchange(a, b)
        expect(read(b)).toBe(winner)
      }
    })
  })

  it('is written although the function triggers a listener that reads it', async () => {
    const { stores, a, b } = await pair(writes.register)
    await writes.register(b, 'on')
    await stores.system.advance(1000)
    a.on('change', () => read(a))
    await a.update('k', register, async (state) => {
      for (const step of [1, 2]) await a.update('audit', register, (audit) => audit.set(step))
      return state.set('off')
    })
    await stores.exchange(a, b)
    expect(read(b)).toBe('off')
  })

  it('is written by an async update while another one is in flight', async () => {
    const { stores, a, b } = await pair(writes.map)
    await writes.map(b, 'on')
    await stores.system.advance(1000)
    await Promise.all([
      a.update('k', lastWriterMap, async (map) => map.set('flag', await 'off')),
      a.update('k', lastWriterMap, async (map) => (await map).delete('none')),
    ])
    await stores.exchange(a, b)
    expect(read(b)).toBe('off')
  })

  it('is not written by a declined edit, or by another update while its own is failing', async () => {
    const { stores, a, b } = await pair(writes.map)
    await writes.map(b, 'on')
    await stores.system.advance(1000)
    await a.update('k', lastWriterMap, (map) => (map.set('flag', 'off').set('n', 1).size > 9 ? map.delete('n') : map))
    const failing = a.update('k', lastWriterMap, async (map) => {
      await map.set('flag', 'off')
      throw new Error('declined')
    })
    await Promise.allSettled([failing, a.update('k', lastWriterMap, (map) => map.set('other', 2))])
    await stores.exchange(a, b)
    expect(read(a)).toBe('on')
  })

  it('does not move the timestamp ahead of the clock when it is repeated', async () => {
    const { stores, a } = await pair(writes.register)
    for (let count = 0; count < 100; count++) await writes.register(a, 'off')
    expect(a.get('k', register)!.written!.timestampMs).toBe(stores.system.wallNow())
  })

  it('still notifies every member if the edit starts from the empty value', async () => {
    const { stores, a, b } = await pair(writes.register)
    const changes = changesOf(a, b)
    await a.mergeIn('k', register, register.empty().set('off'))
    await stores.exchange(a, b)
    expect(changes).toHaveLength(2)
  })

  it('keeps the identity of the value', async () => {
    const stores = new Stores()
    const key = stores.start('a').key(defineKey<object>('k'))
    const { value } = await key.set({ on: true })
    await stores.system.advance(1000)
    await key.set({ on: true })
    expect(key.get()).toBe(value)
  })
})

describe('an old snapshot of a custom type', () => {
  const types = [growOnlySet]

  it.each([false, true])('is merged with the value of a peer, unless it was deleted (%s)', async (isDeleted) => {
    const stores = new Stores()
    const { codes, logger } = warnings()
    const [a, b] = [stores.start('a', { types }), stores.start('b', { types })]
    await a.mergeIn('k', growOnlySet, ['a'])
    await b.mergeIn('k', growOnlySet, ['b'])
    if (isDeleted) await b.delete('k')
    const snapshot = b.snapshot()
    await stores.system.advance(6 * MINUTE_MS)
    const back = stores.start('b2', { types, logger })
    back.restore(snapshot)
    await stores.exchange(a, back)
    expect(a.entry('k')).toMatchObject({ deleted: false, state: isDeleted ? ['a'] : ['a', 'b'] })
    expect(codes).toEqual(isDeleted ? [] : ['HEARSAY_DELETIONS_UNKNOWN'])
  })

  /** Writes the deleted key again after its purge, and then joins a store that has restored `snapshot`. */
  async function returnAfterRewrite(stores: Stores, a: KvStore, snapshot: Uint8Array) {
    await stores.system.advance(11 * MINUTE_MS)
    await a.mergeIn('k', growOnlySet, ['new'])
    const back = stores.start('b', { types })
    back.restore(snapshot)
    back.delegate().mergeRemoteState(a.delegate().localState(true), true, { from: 'a', channel: 'stream' })
    await stores.system.advance(1000)
    return back
  }

  it('is withheld if its key was deleted before the save, unknown to its member', async () => {
    const stores = new Stores()
    const [a, b] = [stores.start('a', { types }), stores.start('b', { types })]
    await a.mergeIn('k', growOnlySet, ['old'])
    await stores.exchange(a, b)
    await a.delete('k')
    await stores.system.advance(10_000)
    const snapshot = b.snapshot()
    const back = await returnAfterRewrite(stores, a, snapshot)
    expect([back.get('k'), back.withheld().map(({ value }) => value)]).toEqual([['new'], [['old']]])
  })

  /** Returns stores for snapshots from before and after a deletion, six minutes later. */
  async function aroundDeletion() {
    const stores = new Stores()
    const { codes, logger } = warnings()
    const store = stores.start('a', { types })
    await store.mergeIn('k', growOnlySet, ['old'])
    const snapshots = [store.snapshot()]
    await stores.system.advance(1000)
    await store.delete('k')
    snapshots.push(store.snapshot())
    await stores.system.advance(6 * MINUTE_MS)
    const [before, after] = snapshots.map((snapshot) => {
      const back = stores.start('back', { types, logger })
      back.restore(snapshot)
      return back
    })
    return { stores, codes, before: before!, after: after! }
  }

  it('does not delete a value that was written after the purge of its deletion', async () => {
    const { stores, after } = await aroundDeletion()
    const peer = stores.start('peer', { types })
    await peer.mergeIn('k', growOnlySet, ['new'])
    after.useHints()
    await stores.exchange(after, peer)
    expect(peer.entry('k')).toMatchObject({ deleted: false, state: ['new'] })
  })

  it.each([false, true])('deletes the value of an earlier snapshot, unless it has changed (%s)', async (hasChanged) => {
    const { stores, codes, before, after } = await aroundDeletion()
    before.useHints()
    if (hasChanged) await before.mergeIn('k', growOnlySet, ['new'])
    await stores.exchange(before, after)
    expect([before.entry('k')!.deleted, codes]).toEqual([!hasChanged, hasChanged ? ['HEARSAY_DELETIONS_UNKNOWN'] : []])
  })

  it('deletes the value of a snapshot from the same millisecond', async () => {
    const stores = new Stores()
    const start = () => stores.start('a', { types })
    const [store, before, after] = [start(), start(), start()]
    await store.mergeIn('k', growOnlySet, ['old'])
    const snapshot = store.snapshot()
    await store.delete('k')
    const deleted = store.snapshot()
    await stores.system.advance(6 * MINUTE_MS)
    before.restore(snapshot)
    before.useHints()
    after.restore(deleted)
    await stores.send(before, after)
    expect(after.entry('k')!.deleted).toBe(true)
  })

  it('logs a deletion from a snapshot without a log, so that another member withholds the deleted value', async () => {
    const { stores, before, after } = await aroundDeletion()
    const { pairs, takenAt } = decodeSnapshot(after.snapshot())
    const [upgraded, peer] = [stores.start('upgraded', { types }), stores.start('peer', { types })]
    upgraded.restore(encodeSnapshot(pairs.filter((pair) => !pair.deletionLog).map(encodePair), takenAt))
    await peer.mergeIn('k', growOnlySet, ['new'])
    await stores.send(peer, upgraded)
    before.delegate().mergeRemoteState(upgraded.delegate().localState(true), true, { from: 'a', channel: 'stream' })
    await stores.system.advance(1000)
    expect([before.get('k'), before.withheld().map(({ value }) => value)]).toEqual([['new'], [['old']]])
  })

  it('is dropped in favor of the value of a peer if its entries are heartbeats', async () => {
    const heartbeats = { ...growOnlySet, codecId: 'replicaDesc' }
    const stores = new Stores()
    const start = () => stores.start('a', { types: [heartbeats] })
    const [store, peer, back] = [start(), start(), start()]
    await store.mergeIn('k', heartbeats, ['old'])
    const snapshot = store.snapshot()
    await stores.system.advance(6 * MINUTE_MS)
    await peer.mergeIn('k', heartbeats, ['new'])
    back.restore(snapshot)
    await stores.send(peer, back)
    expect([back.get('k'), back.hints(), back.withheld()]).toEqual([['new'], [], []])
  })

  it.each([
    [1, []],
    [20, ['HEARSAY_DELETIONS_UNKNOWN']],
  ])('is merged with a snapshot that is %i minutes older and has more, and warns of %j', async (minutes, expected) => {
    const stores = new Stores()
    const { codes, logger } = warnings()
    const start = (name: string) => stores.start(name, { types })
    const [a, b, first, second] = [start('a'), start('b'), start('a'), stores.start('b', { types, logger })]
    await a.mergeIn('k', growOnlySet, ['a'])
    const earlier = a.snapshot()
    await stores.system.advance(minutes * MINUTE_MS)
    await b.mergeIn('k', growOnlySet, ['b'])
    const later = b.snapshot()
    await stores.system.advance(6 * MINUTE_MS)
    first.restore(earlier)
    first.useHints()
    second.restore(later)
    await stores.send(first, second)
    expect([second.get('k'), codes]).toEqual([['a', 'b'], expected])
  })

  it('does not delete a later write if its type is declared late', async () => {
    const { stores, after } = await aroundDeletion()
    const peer = stores.start('peer', { types })
    await peer.mergeIn('k', growOnlySet, ['new'])
    const late = stores.restart(after, 'late')
    late.useHints()
    late.declare(growOnlySet)
    await stores.exchange(late, peer)
    expect(peer.entry('k')).toMatchObject({ deleted: false, state: ['new'] })
  })

  it('is readable at once if it was fresh at the start, and its type is declared late', async () => {
    const stores = new Stores()
    const store = stores.start('a', { types })
    await store.mergeIn('k', growOnlySet, ['saved'])
    const late = stores.restart(store, 'a')
    late.peerStarted(stores.system.wallNow() - 60 * MINUTE_MS)
    await stores.system.advance(6 * MINUTE_MS)
    late.declare(growOnlySet)
    expect(late.get('k')).toEqual(['saved'])
  })

  it('is readable if it was written after a deletion, and its type is declared late', async () => {
    const stores = new Stores()
    const store = stores.start('a', { types })
    await store.mergeIn('k', growOnlySet, ['old'])
    await store.delete('k')
    await stores.system.advance(11 * MINUTE_MS)
    await store.mergeIn('k', growOnlySet, ['new'])
    const late = stores.restart(store, 'a')
    await stores.system.advance(6 * MINUTE_MS)
    late.declare(growOnlySet)
    expect([late.get('k'), late.withheld()]).toEqual([['new'], []])
  })

  it('is reported by a member that ran for long after it was saved', async () => {
    const stores = new Stores()
    const { codes, logger } = warnings()
    const store = stores.start('a', { types })
    await store.mergeIn('k', growOnlySet, ['old'])
    const stale = store.snapshot()
    await store.delete('k')
    await stores.system.advance(20 * MINUTE_MS)
    const [first, second] = [stores.start('b', { types }), stores.start('a', { types, logger })]
    first.restore(stale)
    first.useHints()
    second.restore(store.snapshot())
    await stores.exchange(first, second)
    expect(codes).toEqual(['HEARSAY_DELETIONS_UNKNOWN'])
  })

  it.each([1000, 6 * MINUTE_MS])('is reported only if a peer has run for long (%i ms)', async (uptimeMs) => {
    const { stores, codes, before } = await aroundDeletion()
    before.useHints()
    before.peerStarted(stores.system.wallNow() - uptimeMs)
    expect(codes).toEqual(uptimeMs > 1000 ? ['HEARSAY_DELETIONS_UNKNOWN'] : [])
  })

  it('is withheld if its key was deleted after the save, although the deletion has been purged', async () => {
    const stores = new Stores()
    const a = stores.start('a', { types })
    await a.mergeIn('k', growOnlySet, ['old'])
    const snapshot = a.snapshot()
    await stores.system.advance(1000)
    await a.delete('k')
    const back = await returnAfterRewrite(stores, a, snapshot)
    expect([back.get('k'), back.withheld().map(({ value }) => value)]).toEqual([['new'], [['old']]])
  })

  it('is merged if it was written after a deletion by a clock that was ahead', async () => {
    const stores = new Stores()
    const { system } = stores
    let aheadMs = 30 * MINUTE_MS
    const wallNow = () => system.wallNow() + aheadMs
    const skewed = new Proxy(system, {
      get: (_, name) => (name === 'wallNow' ? wallNow : Reflect.get(system, name)?.bind(system)),
    })
    const a = stores.start('a', { types, system: skewed })
    await a.mergeIn('k', growOnlySet, ['old'])
    await a.delete('k')
    await system.advance(11 * MINUTE_MS)
    aheadMs = 0
    await a.mergeIn('k', growOnlySet, ['new'])
    const snapshot = a.snapshot()
    await system.advance(6 * MINUTE_MS)
    const back = stores.start('b', { types })
    back.restore(snapshot)
    back.useHints()
    expect(back.get('k')).toEqual(['new'])
  })

  describe('with removable entries', () => {
    const { removals: _, ...unlogged } = lastWriterMap
    const names = (store: KvStore) => unlogged.names(store.get('k', unlogged)!).toSorted()

    /** Both members have `x`, and are down for six minutes. The one that stops last has edited the value. */
    async function restarted(last: 'a' | 'b', edit: (map: ReturnType<typeof unlogged.empty>) => typeof map) {
      const stores = new Stores()
      const { codes, logger } = warnings()
      const start = (snapshot?: Uint8Array) => {
        const store = stores.start('m', { types: [unlogged], logger })
        if (snapshot) store.restore(snapshot)
        return store
      }
      const store = start()
      await store.update('k', unlogged, (map) => map.set('base', 1).set('x', 1))
      const earlier = store.snapshot()
      await stores.system.advance(1000)
      await store.update('k', unlogged, edit)
      const later = store.snapshot()
      await stores.system.advance(6 * MINUTE_MS)
      const a = start(last === 'a' ? later : earlier)
      a.useHints()
      return { stores, codes, start, earlier, a, b: start(last === 'b' ? later : earlier) }
    }

    it('is merged if the peer has just restored an earlier snapshot', async () => {
      const { stores, codes, a, b } = await restarted('b', (map) => map.set('y', 1))
      await stores.exchange(a, b)
      expect([names(a), codes]).toEqual([['base', 'x', 'y'], ['HEARSAY_DELETIONS_UNKNOWN']])
    })

    it('is merged if the peer has merged two earlier snapshots', async () => {
      const { stores, start, a, b, earlier } = await restarted('b', (map) => map.set('y', 1))
      const third = start(earlier)
      await stores.exchange(a, third)
      await stores.exchange(third, b)
      expect(names(third)).toEqual(['base', 'x', 'y'])
    })

    it('keeps a removal that only the later snapshot has', async () => {
      const { stores, a, b } = await restarted('b', (map) => map.delete('x'))
      for (let round = 0; round < 2; round++) {
        await stores.exchange(a, b)
        await stores.system.advance(20_000)
      }
      expect([names(a), names(b)]).toEqual([['base'], ['base']])
    })

    it('revives nothing that the peer removed before its own stop', async () => {
      const { stores, a, b } = await restarted('a', (map) => map.delete('x'))
      await stores.exchange(a, b)
      expect([names(a), names(b)]).toEqual([['base'], ['base']])
    })

    it('is withheld, also after a restart, if the peer has run for longer than its tombstones last', async () => {
      const { stores, codes, start, a, b } = await restarted('b', (map) => map.set('y', 1))
      const snapshot = b.snapshot()
      await a.update('k', unlogged, (map) => map.delete('x'))
      await stores.system.advance(11 * MINUTE_MS)
      const late = start(snapshot)
      await stores.exchange(a, late)
      const next = start(late.snapshot())
      next.useHints()
      expect([names(a), names(next), codes]).toEqual([['base'], ['base'], ['HEARSAY_SAVED_VALUE_WITHHELD']])
      expect(next.withheld().map(({ value }) => unlogged.names(value as never))).toEqual([['base', 'x', 'y']])
      expect(next.hints()).toEqual([])
      const saved = next.snapshot()
      await next.delete('k')
      expect(next.withheld()).toEqual([])
      await stores.system.advance(31 * 24 * 60 * MINUTE_MS)
      expect(start(saved).withheld()).toMatchObject([{ value: { size: 3 } }])
    })
  })

  it('survives a start without the type beside a newer value of the same key', async () => {
    const stores = new Stores()
    const first = stores.start('a', { types })
    await first.mergeIn('k', growOnlySet, ['old'])
    const broken = { ...growOnlySet, decode: () => JSON.parse('') }
    const second = stores.start('b', { types: [broken] })
    second.restore(first.snapshot())
    await second.mergeIn('k', broken, ['new'])
    const last = stores.restart(stores.restart(second, 'c'), 'd')
    last.declare(growOnlySet)
    expect(last.get('k')).toEqual(['new', 'old'])
  })
})

describe('a deleted key of a type without writtenAfter', () => {
  const types = [growOnlySet]

  /** `early` deletes the key. Returns four minutes later, when `late` has just received the deletion. */
  async function deleted() {
    const stores = new Stores()
    const { codes, logger } = warnings()
    const start = (name: string) => stores.start(name, { types, logger })
    const [early, late, cutOff] = [start('early'), start('late'), start('cut off')]
    await late.mergeIn('k', growOnlySet, ['old'])
    await stores.exchange(early, late, cutOff)
    await early.delete('k')
    await stores.system.advance(4 * MINUTE_MS)
    await stores.exchange(early, late)
    return { stores, codes, start, early, late, cutOff }
  }

  it.each(['deleter', 'peer', 'joiner'] as const)('can be recreated after five minutes by a %s', async (who) => {
    const { stores, codes, start, early, late } = await deleted()
    const writer = { deleter: early, peer: late, joiner: start('joiner') }[who]
    await stores.exchange(late, writer)
    await stores.system.advance(MINUTE_MS - 1)
    expect([early, late].map((store) => store.tombstones().length)).toEqual([1, 1])
    await stores.system.advance(1)
    expect([early.tombstones(), late.tombstones()]).toEqual([[], []])
    await writer.mergeIn('k', growOnlySet, ['new'])
    await stores.exchange(early, late, writer)
    await stores.system.advance(10 * MINUTE_MS)
    expect([early.get('k'), late.get('k')]).toEqual([['new'], ['new']])
    await late.delete('k')
    await stores.exchange(writer, late)
    expect([writer.entry('k')!.deleted, codes]).toEqual([true, []])
  })

  it('stays recreated when a member that was down during the purge restores the deletion', async () => {
    const { stores, start, early, late } = await deleted()
    const snapshot = late.snapshot()
    await stores.system.advance(2 * MINUTE_MS)
    await early.mergeIn('k', growOnlySet, ['new'])
    const restarted = start('restarted')
    restarted.restore(snapshot)
    await stores.exchange(restarted, early)
    expect([early, restarted].map((store) => store.entry('k'))).toMatchObject(
      Array(2).fill({ deleted: false, state: ['new'] }),
    )
  })

  it.each([
    [29, false],
    [31, true],
    [340, false],
  ])('is recreated, and its deletion arrives %i s after the purge: removed is %s', async (seconds, isRemoved) => {
    const { stores, codes, early, late } = await deleted()
    const delayed = late.delegate().localState(false)
    await stores.system.advance(MINUTE_MS + seconds * 1000)
    await early.mergeIn('k', growOnlySet, ['new'])
    early.delegate().mergeRemoteState(delayed, false, { from: 'late', channel: 'stream' })
    await stores.system.advance(MINUTE_MS)
    expect([early.entry('k')!.deleted, codes]).toEqual([isRemoved, []])
  })

  it('is deleted by a deletion that is new to a member, however old it looks', async () => {
    const { stores, late, cutOff } = await deleted()
    const delayed = late.delegate().localState(false)
    await stores.system.advance(8 * MINUTE_MS)
    cutOff.delegate().mergeRemoteState(delayed, false, { from: 'late', channel: 'stream' })
    await stores.system.advance(1000)
    expect(cutOff.entry('k')!.deleted).toBe(true)
  })

  it('removes a concurrent write of a member that was cut off', async () => {
    const { stores, codes, early, late, cutOff } = await deleted()
    await cutOff.mergeIn('k', growOnlySet, ['new'])
    for (const peer of [early, late]) await stores.send(cutOff, peer)
    expect(codes).toEqual([])
    await stores.send(early, cutOff)
    expect([cutOff.entry('k')!.deleted, codes]).toEqual([true, []])
  })

  it('rejects the write of a member that has joined since', async () => {
    const { stores, start, late } = await deleted()
    const joiner = start('joiner')
    await stores.send(late, joiner)
    await expect(joiner.mergeIn('k', growOnlySet, ['new'])).rejects.toMatchObject({ code: 'KEY_DELETED' })
  })

  it('is empty for a typed key and its watcher', async () => {
    const key = new Stores().start('a').key(defineKey('k', { type: growOnlySet }))
    await key.update(() => ['old'])
    const values = key.watch()
    await values.next()
    await key.delete()
    expect([key.get(), (await values.next()).value]).toEqual([[], []])
  })
})

it('keeps a saved value whose merge with that of a peer cannot be encoded, also with a fractional clock', async () => {
  const encode: typeof growOnlySet.encode = (state) => {
    if (state.length > 1) throw new Error('too long')
    return growOnlySet.encode(state)
  }
  const limited = { ...growOnlySet, encode }
  const stores = new Stores()
  const start = (name: string) => stores.start(name, { types: [limited] })
  const [first, peer] = [start('first'), start('peer')]
  await first.mergeIn('k', limited, ['a'])
  const snapshot = first.snapshot()
  await stores.system.advance(6 * MINUTE_MS + 0.5)
  await peer.mergeIn('k', limited, ['b'])
  const second = start('second')
  second.restore(snapshot)
  await stores.send(peer, second)
  const repaired = stores.start('repaired', { types: [growOnlySet] })
  repaired.restore(second.snapshot())
  await stores.system.advance(2 * MINUTE_MS)
  expect(repaired.get('k')).toEqual(['a', 'b'])
})

it('notifies of a removal by an old tombstone that arrives together with a new entry', async () => {
  const stores = new Stores()
  const [a, b] = [stores.start('a'), stores.start('b', { obsoleteEntriesTimeoutMs: 0 })]
  await b.update('k', lastWriterMap, (map) => map.set('old', 1))
  await stores.send(b, a)
  await b.update('k', lastWriterMap, (map) => map.delete('old').set('new', 1))
  await stores.system.advance(6 * MINUTE_MS)
  const changes = changesOf(a)
  await stores.send(b, a)
  expect(changes.flatMap(({ change }) => lastWriterMap.names(change as never)).sort()).toEqual(['new', 'old'])
})

it('get() points to key() when it is given a definition', () => {
  expect(() => new Stores().start('a').get(defineKey('k') as never)).toThrow(/kv\.key\(/)
})
