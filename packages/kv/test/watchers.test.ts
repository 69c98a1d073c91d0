import { describe, expect, it, vi } from 'vitest'
import { register } from '../src/index.ts'
import { encodePair } from '../src/replica/codec.ts'
import { joinChanges } from '../src/replica/pending-changes.ts'
import type { KvChange } from '../src/store/subscribers.ts'
import { MAX_UNREAD_PURGED_KEYS, Subscribers } from '../src/store/subscribers.ts'
import { asUnixMs } from '../src/types/system.ts'
import { contents, GONE, mapType, stateOf, stickyType } from './machine-peer.ts'
import { StorePeer } from './store-peer.ts'

const set = (peer: StorePeer, key: string, name: string, value: unknown) =>
  peer.store.update(key, mapType, (state) => state.set(name, value))

const seenIn = (result: IteratorResult<KvChange>): { [name: string]: unknown } => contents(result.value?.value)

/** Returns the promise's result if it has already settled, otherwise 'waiting'. */
async function pending<T>(promise: Promise<T>): Promise<T | 'waiting'> {
  return Promise.race([promise, new Promise<'waiting'>((resolve) => setImmediate(() => resolve('waiting')))])
}

describe('watching a key', () => {
  it('starts with the next change, and a slow reader gets the latest value once', async () => {
    const peer = new StorePeer()
    await set(peer, 'k', 'a', 0)
    const watch = peer.store.watch('k')
    const first = watch.next()
    expect(await pending(first)).toBe('waiting')
    await set(peer, 'k', 'a', 1)
    expect(seenIn(await first)).toEqual({ a: 1 })

    for (const value of [2, 3, 4]) await set(peer, 'k', 'a', value)
    await set(peer, 'k', 'b', 5)
    const second = await watch.next()
    expect(seenIn(second)).toEqual({ a: 4, b: 5 })
    expect(contents(second.value?.change)).toEqual({ a: 4, b: 5 })
    expect(second.value).toMatchObject({
      key: 'k',
      codecId: mapType.codecId,
      version: 6,
      deleted: false,
      origin: 'local',
    })
    expect(await pending(watch.next())).toBe('waiting')
  })

  it('reports only that key, with the origin of each change', async () => {
    const peer = new StorePeer()
    const watch = peer.store.watch('k')
    await set(peer, 'k2', 'a', 0)
    await set(peer, 'k/2', 'a', 0)
    await peer.receive(
      encodePair({
        key: 'k',
        value: mapType.encode(stateOf({ a: 1 })),
        codecId: mapType.codecId,
        deleted: false,
        updateTimeMs: asUnixMs(0),
      }),
    )
    expect((await watch.next()).value).toMatchObject({ key: 'k', origin: 'remote' })
    expect(await pending(watch.next())).toBe('waiting')
  })

  it('includes removed entries in the change, but not in the value', async () => {
    const peer = new StorePeer()
    await set(peer, 'k', 'a', 1)
    await set(peer, 'k', 'b', 2)
    const watch = peer.store.watch('k')
    await peer.store.update('k', mapType, (state) => state.delete('a'))
    const { value } = await watch.next()
    expect(contents(value?.value)).toEqual({ b: 2 })
    expect(contents(value?.change)).toEqual({ a: GONE })
  })

  it('reports a deletion with tombstones, and the next write', async () => {
    const peer = new StorePeer()
    await set(peer, 'k', 'a', 1)
    const watch = peer.store.watch('k')
    await peer.store.delete('k')
    const deletion = await watch.next()
    expect(deletion.value).toMatchObject({ deleted: true })
    expect([contents(deletion.value?.value), contents(deletion.value?.change)]).toEqual([{}, { a: GONE }])
    await set(peer, 'k', 'b', 2)
    const { value } = await watch.next()
    expect(value).toMatchObject({ deleted: false })
    expect([contents(value?.value), contents(value?.change)]).toEqual([{ b: 2 }, { b: 2 }])
  })

  it('reports the deletion of a dskit value with the value, and does not report the purge', async () => {
    const sticky = { ...stickyType, codecId: 'as in dskit' }
    const peer = new StorePeer({ obsoleteEntriesTimeoutMs: 1000, types: [sticky] })
    await peer.store.update('k', sticky, (map) => map.set('a', 1))
    const watch = peer.store.watch('k')
    await peer.store.delete('k')
    const { value } = await watch.next()
    expect(value).toMatchObject({ deleted: true })
    expect(contents(value?.value)).toEqual({ a: 1 })
    await peer.system.advance(3000)
    expect(peer.store.get('k')).toBeUndefined()
    expect(await pending(watch.next())).toBe('waiting')
  })

  it('reports a deletion whose key was purged in the meantime', async () => {
    const peer = new StorePeer({ obsoleteEntriesTimeoutMs: 1000 })
    await set(peer, 'k', 'a', 1)
    const watch = peer.store.watch('k')
    await peer.store.delete('k')
    await peer.system.advance(3000)
    expect((await watch.next()).value).toMatchObject({ key: 'k', deleted: true, value: { size: 0 } })
  })
})

describe('watching a prefix', () => {
  it('keeps a change of every key in the store, and fails loudly once too many are of purged keys', async () => {
    const machine = { size: 10, entry: () => undefined, read: () => undefined }
    const subscribers = new Subscribers(machine as never, { wallNow: () => 0 as never })
    const [read, unread] = [subscribers.watch('ha/', true), subscribers.watch('ha/', true)]
    const change = (key: string): void => {
      const note = { key, type: register, change: undefined, version: 1, deleted: true, origin: 'remote' } as const
      subscribers.note({ kind: 'notify', note })
      subscribers.flush()
    }
    const capacity = machine.size + MAX_UNREAD_PURGED_KEYS
    for (let i = 0; i < capacity; i++) change(`ha/${i}`)
    expect((await read.next()).value?.key).toBe('ha/0')
    change('ha/last')
    await expect(unread.next()).rejects.toMatchObject({ code: 'WATCH_OVERFLOW' })
    expect((await read.next()).value?.key).toBe('ha/1')
    expect([subscribers.watcherCount, subscribers.dropped]).toEqual([1, new Map([['ha/', capacity + 1]])])
  })

  it('misses no key of a full state', async () => {
    const [from, to] = [new StorePeer(), new StorePeer()]
    for (let i = 0; i < 1000; i++) await set(from, `k/${i}`, 'a', i)
    const watch = to.store.watch('k/')
    to.delegate.mergeRemoteState(from.delegate.localState(false), false, { from: 'peer', channel: 'stream' })
    await to.system.settle()
    const keys = new Set<string>()
    for (let i = 0; i < 1000; i++) keys.add((await watch.next()).value!.key)
    expect(keys.size).toBe(1000)
    // The long timeout allows for the writes, which take seconds on a busy machine.
  }, 30_000)

  it("yields one change per key, in the order of each key's first change", async () => {
    const peer = new StorePeer()
    const watch = peer.store.watch('')
    for (const [key, value] of [
      ['x', 1],
      ['y', 1],
      ['x', 2],
      ['y', 2],
    ] as const)
      await set(peer, key, 'a', value)
    const results = [await watch.next(), await watch.next()]
    expect(results.map((result) => [result.value?.key, seenIn(result)])).toEqual([
      ['x', { a: 2 }],
      ['y', { a: 2 }],
    ])
    expect(await pending(watch.next())).toBe('waiting')
  })

  it('works for a name without a trailing slash', async () => {
    const peer = new StorePeer()
    const watch = peer.store.watch('flags', { prefix: true })
    await set(peer, 'flags-2', 'a', 1)
    expect((await watch.next()).value?.key).toBe('flags-2')
  })
})

describe('a notify interval', () => {
  it('delivers changes once per interval', async () => {
    const peer = new StorePeer({ notifyIntervalMs: 100 })
    const watch = peer.store.watch('k')
    const result = watch.next()
    for (const value of [1, 2, 3]) await set(peer, 'k', `name-${value}`, value)
    expect(peer.store.metrics().pendingKeyNotifications).toBe(1)
    await peer.system.advance(99)
    expect(await pending(result)).toBe('waiting')
    await peer.system.advance(1)
    expect(contents((await result).value?.change)).toEqual({ 'name-1': 1, 'name-2': 2, 'name-3': 3 })
    expect(peer.store.metrics().pendingKeyNotifications).toBe(0)
    expect(peer.system.armedTimers).toBe(0)
  })
})

describe('pending notifications', () => {
  it('are not delayed by further changes', async () => {
    const peer = new StorePeer({ notifyIntervalMs: 100 })
    const result = peer.store.watch('k').next()
    await set(peer, 'k', 'a', 1)
    await peer.system.advance(99)
    await set(peer, 'k', 'a', 2)
    await peer.system.advance(1)
    expect(seenIn(await result)).toEqual({ a: 2 })
  })

  it('are not merged when the key was purged and has another type now', () => {
    const other = { ...mapType, codecId: 'other' }
    const note = (type: typeof mapType, change: unknown) =>
      ({ key: 'k', type, change, version: 1, deleted: false, origin: 'local' }) as const
    const newer = note(other, stateOf({ b: 2 }))
    expect(joinChanges(note(mapType, stateOf({ a: 1 })), newer, asUnixMs(0))).toBe(newer)
  })

  it('are replaced by the newer one when the type cannot merge them', () => {
    const broken = {
      ...mapType,
      merge: () => {
        throw new Error('no')
      },
    }
    const note = (change: unknown) =>
      ({ key: 'k', type: broken, change, version: 1, deleted: false, origin: 'local' }) as const
    const newer = note(stateOf({ b: 2 }))
    expect(joinChanges(note(stateOf({ a: 1 })), newer, asUnixMs(0))).toBe(newer)
  })
})

describe('a watch ends', () => {
  it('when its signal aborts, when return is called, and when the store closes', async () => {
    const peer = new StorePeer()
    const aborting = new AbortController()
    const bySignal = peer.store.watch('k', { signal: aborting.signal })
    const byReturn = peer.store.watch('k')
    const byStore = peer.store.watch('k')
    const waiting = [bySignal, byReturn, byStore].map((watch) => watch.next())
    expect(peer.store.metrics().watchers).toBe(3)
    aborting.abort()
    await byReturn.return?.()
    peer.store.close()
    for (const result of waiting) expect(await result).toEqual({ done: true, value: undefined })
    expect(peer.store.metrics().watchers).toBe(0)
    expect(await bySignal.next()).toEqual({ done: true, value: undefined })
    expect(() => peer.store.watch('k')).toThrowError(expect.objectContaining({ code: 'STOPPED' }))
  })

  it('when a loop over it ends', async () => {
    const peer = new StorePeer()
    const watch = peer.store.watch('k')
    await set(peer, 'k', 'a', 1)
    for await (const change of watch) {
      expect(change.key).toBe('k')
      break
    }
    expect(peer.store.metrics().watchers).toBe(0)
  })

  it('immediately if its signal is already aborted', async () => {
    const peer = new StorePeer()
    expect(await peer.store.watch('k', { signal: AbortSignal.abort() }).next()).toMatchObject({ done: true })
  })
})

describe('a listener', () => {
  it('receives every change in order, including changes made by listeners', async () => {
    const peer = new StorePeer()
    const heard: string[] = []
    peer.store.on('change', (change) => {
      if (change.key === 'k' && change.version === 1) void set(peer, 'echo', 'a', 1)
    })
    peer.store.on('change', (change) => heard.push(`${change.key}@${change.version}`))
    await set(peer, 'k', 'a', 1)
    await set(peer, 'k', 'a', 2)
    expect(heard).toEqual(['k@1', 'echo@1', 'k@2'])
  })

  it('can throw without affecting the store, and the error becomes a process warning', async () => {
    const peer = new StorePeer()
    const watch = peer.store.watch('k')
    using emitWarning = vi.spyOn(process, 'emitWarning').mockImplementation(() => {})
    peer.store.on('change', () => {
      throw new Error('mine')
    })
    await set(peer, 'k', 'a', 1)
    await set(peer, 'k', 'a', 2)
    expect(emitWarning.mock.calls).toMatchObject([
      [expect.stringContaining('mine'), { code: 'HEARSAY_STORE_LISTENER_FAILED' }],
    ])
    expect(seenIn(await watch.next())).toEqual({ a: 2 })
  })

  it('is not called after off', async () => {
    const peer = new StorePeer()
    const heard: string[] = []
    const listener = (change: KvChange) => heard.push(change.key)
    peer.store.on('change', listener)
    peer.store.off('change', listener)
    await set(peer, 'k', 'a', 1)
    expect(heard).toEqual([])
  })
})
