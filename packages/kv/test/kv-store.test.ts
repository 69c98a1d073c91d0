// Tests what a store receives and sends through its delegate.
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { encodeFullState, encodePair } from '../src/replica/codec.ts'
import { Entry } from '../src/replica/entry.ts'
import { KvStore } from '../src/store/kv-store.ts'
import type { KvRejection } from '../src/store/subscribers.ts'
import { asUnixMs } from '../src/types/system.ts'
import { lastWriterMap } from '../src/values/last-writer-map.ts'
import { register } from '../src/values/register.ts'
import { contents, mapType, START, stateOf } from './machine-peer.ts'
import { codeOf, StorePeer } from './store-peer.ts'

const source = { from: 'peer', channel: 'packet' } as const

const broadcast = (key: string, state = stateOf({ a: 1 }), codecId = mapType.codecId): Uint8Array =>
  encodePair({ key, value: mapType.encode(state), codecId, deleted: false, updateTimeMs: asUnixMs(0) })

describe('a received pair', () => {
  it("is dropped and counted when its key's queue is full, while other keys are merged", async () => {
    const peer = new StorePeer({ inboxPairsPerKey: 3 })
    for (let i = 0; i < 5; i++) peer.delegate.onMessage(broadcast('k', stateOf({ [`name-${i}`]: 1 })), source)
    peer.delegate.onMessage(broadcast('other'), source)
    expect(peer.store.metrics()).toMatchObject({ inboxPairs: 4, receivedBroadcastsDropped: 2, receivedBroadcasts: 6 })
    await peer.system.settle()
    expect(Object.keys(contents(peer.store.get('k')))).toEqual(['name-0', 'name-1', 'name-2'])
    expect(contents(peer.store.get('other'))).toEqual({ a: 'v' })
    expect(peer.store.metrics()).toMatchObject({ inboxPairs: 0, inboxBytes: 0 })
  })

  it('is merged in time slices, round-robin across keys', () => {
    const peer = new StorePeer({ mergeSliceMs: 4 })
    for (const key of ['x', 'x', 'x', 'y', 'z'])
      peer.delegate.onMessage(
        broadcast(key, stateOf({ [`name-${Math.trunc(peer.store.metrics().inboxPairs)}`]: 1 })),
        source,
      )
    const merged: string[] = []
    peer.store.on('change', (change) => merged.push(change.key))
    peer.system.costPerClockReadMs = 1
    const rounds: number[] = []
    while (peer.store.metrics().inboxPairs > 0) {
      peer.system.io()
      rounds.push(merged.length)
    }
    expect(merged).toEqual(['x', 'y', 'z', 'x', 'x'])
    expect(rounds.length).toBeGreaterThan(1)
  })

  it('is merged in longer slices, up to a limit, while other work slows the event loop', () => {
    const mergedPerTurn = (otherWorkMs: number) => {
      const peer = new StorePeer({ mergeSliceMs: 4 })
      for (let at = 0; at < 1000; at++) peer.delegate.onMessage(broadcast(`k${at}`), source)
      // Makes each pair cost time, since the store reads the clock only once per batch.
      peer.store.on('change', () => peer.system.now())
      const looks = { other: otherWorkMs, own: 0.1 }
      for (let turn = 0; turn < 3; turn++) {
        peer.system.costPerClockReadMs = looks.other
        peer.system.now()
        peer.system.costPerClockReadMs = looks.own
        peer.system.io()
      }
      return peer.store.keys().length / 3
    }
    expect(mergedPerTurn(200)).toBeGreaterThan(5 * mergedPerTurn(1))
    expect(mergedPerTurn(60_000)).toBe(mergedPerTurn(200))
  })

  it('is copied, so that the caller can reuse its buffer', async () => {
    const peer = new StorePeer()
    const payload = broadcast('k')
    const state = encodeFullState([broadcast('from-state')])
    peer.delegate.onMessage(payload, source)
    peer.delegate.mergeRemoteState(state, false, source)
    payload.fill(0xff)
    state.fill(0xff)
    await peer.system.settle()
    expect(peer.store.keys().sort()).toEqual(['from-state', 'k'])
    expect(contents(peer.store.get('k'))).toEqual({ a: 'v' })
  })

  it('is counted by the reason for which it is dropped', async () => {
    const peer = new StorePeer()
    const rejected: KvRejection[] = []
    peer.store.on('rejected', (rejection) => rejected.push(rejection))
    await peer.receive(Uint8Array.of(8, 1))
    await peer.receive(broadcast(''))
    await peer.receive(broadcast('k', stateOf({ a: 1 }), 'unknown'))
    await peer.receive(
      encodePair({
        key: 'bad',
        value: Uint8Array.of(0xc1),
        codecId: mapType.codecId,
        deleted: false,
        updateTimeMs: asUnixMs(0),
      }),
    )
    const metrics = peer.store.metrics()
    expect(metrics).toMatchObject({ receivedBroadcasts: 4, receivedBroadcastsInvalid: 3, storeCount: 0 })
    expect(metrics.broadcastOutcomes).toEqual({ 'unknown-codec': 1, 'decode-failed': 1 })
    expect(rejected.splice(0).map(({ key, outcome }) => [key, outcome])).toEqual([
      ['', 'malformed'],
      ['', 'empty-key'],
      ['k', 'unknown-codec'],
      ['bad', 'decode-failed'],
    ])

    const whole = encodeFullState([broadcast('one'), broadcast(''), broadcast('two'), broadcast('three')])
    peer.delegate.mergeRemoteState(whole.subarray(0, whole.length - 1), true, source)
    await peer.system.settle()
    expect(peer.store.keys()).toEqual(['one', 'two'])
    expect(rejected.map(({ outcome, cause }) => [outcome, String(cause)])).toEqual([
      ['malformed', expect.stringMatching(/byte \d+ of \d+: truncated pair: expected \d+ bytes, but \d+ remain/)],
      ['empty-key', 'undefined'],
    ])
    expect(peer.store.metrics()).toMatchObject({
      statePushes: 1,
      statePushesMalformed: 1,
      statePairsSkipped: 1,
      statePairOutcomes: { stored: 2 },
    })
    expect(peer.queued.map((item) => item.class)).toEqual(['relayed', 'relayed'])
  })

  it('has been merged when idle resolves', async () => {
    const peer = new StorePeer()
    peer.delegate.mergeRemoteState(encodeFullState([broadcast('k')]), true, source)
    let isIdle = false
    const idle = peer.store.idle().then(() => {
      isIdle = true
    })
    await Promise.resolve()
    expect(isIdle).toBe(false)
    await peer.system.settle()
    await idle
    expect(peer.store.keys()).toEqual(['k'])
    await peer.store.idle()
  })

  it('has been merged when idle resolves, even if more pairs keep arriving', async () => {
    const peer = new StorePeer({ mergeSliceMs: 4 })
    peer.system.costPerClockReadMs = 1
    const keys = Array.from({ length: 600 }, (_, at) => `k${at}`)
    peer.delegate.mergeRemoteState(encodeFullState(keys.map((key) => broadcast(key))), true, source)
    let isIdle = false
    void peer.store.idle().then(() => {
      isIdle = true
    })
    for (let at = 0; !isIdle; at++) {
      expect(at).toBeLessThan(5000)
      for (const more of ['a', 'b', 'c', 'd', 'e']) peer.delegate.onMessage(broadcast(`${more}${at}`), source)
      peer.system.io()
      await Promise.resolve()
    }
    expect(peer.store.metrics().inboxPairs).toBeGreaterThan(0)
    expect(peer.store.keys('k')).toEqual(keys.toSorted())
  })

  it('is not decoded if it equals the stored value', async () => {
    let decoded = 0
    const type = {
      ...mapType,
      decode: (bytes: Uint8Array) => {
        decoded++
        return mapType.decode(bytes)
      },
    }
    const peer = new StorePeer({ types: [type] })
    const state = encodeFullState([broadcast('k'), broadcast('l')])
    for (let round = 0; round < 3; round++) {
      peer.delegate.mergeRemoteState(state, false, source)
      await peer.system.settle()
      expect(peer.delegate.localState(false)).toEqual(state)
    }
    expect(decoded).toBe(2)
    expect(peer.store.metrics().statePairOutcomes).toEqual({ stored: 2, unchanged: 4 })
  })
})

describe('the state of a store', () => {
  it('is sent completely in a push/pull', async () => {
    const [x, y] = [new StorePeer(), new StorePeer()]
    await x.store.update('k', mapType, (state) => state.set('a', 1))
    const state = x.delegate.localState(false)
    y.delegate.mergeRemoteState(state, false, source)
    await y.system.settle()
    expect(contents(y.store.get('k'))).toEqual({ a: 1 })
    expect(x.store.metrics()).toMatchObject({ statePulls: 1, statePullsBytes: state.length })
    expect(y.store.metrics()).toMatchObject({ statePushes: 1, statePushesBytes: state.length })
  })

  it('has its queued changes counted in the metrics, and flushed() resolves when the local ones are sent', async () => {
    const peer = new StorePeer()
    expect(await peer.store.flushed()).toBe(true)
    await peer.store.update('k', mapType, (state) => state.set('a', 1))
    await peer.receive(broadcast('r'))
    const [local, relayed] = peer.queued
    expect(peer.store.metrics()).toMatchObject({
      broadcasts: { local: 1, relayed: 1 },
      messagesInBroadcastQueue: { local: 1, gossip: 1 },
      messagesInBroadcastQueueBytes: local!.payload.length + relayed!.payload.length,
    })
    expect(await peer.store.flushed(AbortSignal.abort())).toBe(false)
    const flushed = peer.store.flushed()
    local!.onFinished('transmitted')
    local!.onFinished('transmitted')
    expect(await flushed).toBe(true)
    relayed!.onFinished('pruned')
    expect(peer.store.metrics()).toMatchObject({
      messagesInBroadcastQueue: { local: 0, gossip: 0 },
      messagesInBroadcastQueueBytes: 0,
      messagesToBroadcastDropped: 1,
    })
  })

  it('is requested from two peers by push/pull when a type is declared after startup', () => {
    const peer = new StorePeer()
    expect(peer.pushPullRequests).toEqual([])
    peer.store.declare({ ...mapType, codecId: 'late' })
    peer.store.declare({ ...mapType, codecId: 'late' })
    expect(peer.pushPullRequests).toEqual([2])
  })
})

describe('reading a store', () => {
  it('returns its keys and their metadata', async () => {
    const peer = new StorePeer()
    await peer.store.update('flags/a', mapType, (state) => state.set('x', 1))
    await peer.system.advance(10)
    await peer.store.update('flags/b', register<string>(), (state) => state.set('on'))
    await peer.store.update('other', mapType, (state) => state.set('x', 1))
    await peer.store.delete('other')
    expect(peer.store.keys()).toEqual(['flags/a', 'flags/b'])
    expect(peer.store.keys('flags/')).toEqual(['flags/a', 'flags/b'])
    expect(peer.store.entries()).toMatchObject([
      {
        key: 'flags/a',
        codecId: 'hearsay.lastWriterMap',
        version: 1,
        deleted: false,
        deletedAt: undefined,
        updatedAt: START,
      },
      { key: 'flags/b', codecId: 'hearsay.register', version: 1, deleted: false, updatedAt: START + 10 },
    ])
    expect(peer.store.tombstones()).toMatchObject([{ key: 'other', version: 2, deleted: true, deletedAt: START + 10 }])
    const encoded = mapType.encode(peer.store.entry('flags/a')!.state as never)
    expect(peer.store.entry('flags/a')).toMatchObject({ sizeBytes: encoded.length, type: mapType })
    expect(peer.store.entry('nothing')).toBeUndefined()
    expect(peer.store.get('flags/b', register<string>())?.value).toBe('on')
  })
})

describe('listing tombstones', () => {
  it('reads only the deleted keys, and sorts them', async () => {
    const { store } = new StorePeer({})
    for (let at = 0; at < 50; at++) await store.update(`k${at}`, mapType, (state) => state.set('a', 1))
    for (const key of ['k7', 'k30']) await store.delete(key)
    const reads = vi.spyOn(Entry.prototype, 'at')
    onTestFinished(() => reads.mockRestore())
    expect(store.tombstones().map(({ key }) => key)).toEqual(['k30', 'k7'])
    expect(reads).toHaveBeenCalledTimes(2)
  })
})

describe('closing a store', () => {
  it('cancels timers, discards queued input, and sends nothing afterwards', async () => {
    const peer = new StorePeer({ obsoleteEntriesTimeoutMs: 1000 })
    await peer.store.update('k', mapType, (state) => state.set('a', 1))
    await peer.store.delete('k')
    expect(peer.system.armedTimers).toBe(1)
    peer.delegate.onMessage(broadcast('late'), source)
    const idle = peer.store.idle()
    await peer.store[Symbol.asyncDispose]()
    peer.store.close()
    await idle
    peer.delegate.onMessage(broadcast('later'), source)
    peer.delegate.mergeRemoteState(encodeFullState([broadcast('later')]), false, source)
    await peer.system.advance(10_000)
    expect(peer.system.armedTimers).toBe(0)
    expect([peer.store.keys(), peer.store.tombstones()]).toMatchObject([[], [{ key: 'k' }]])
    expect(peer.delegate.localState(false)).toHaveLength(0)
  })
})

describe('a store without a host', () => {
  it('keeps edits, which reach peers by full state later', async () => {
    await using store = new KvStore()
    const map = lastWriterMap<number>()
    await store.update('k', map, (state) => state.set('a', 1))
    expect(store.get('k', map)?.get('a')).toBe(1)
    expect(store.delegate().localState(true).length).toBeGreaterThan(0)
  })
})

describe('a call from plain JavaScript with an invalid argument', () => {
  const { store } = new StorePeer()
  const set = (value: string) => () => stateOf({ [value]: 1 })

  it.each([
    ['no key', () => store.update(undefined as never, mapType, set('a')), 'KEY_EMPTY'],
    ['a number for a key', () => store.update(5 as never, mapType, set('a')), 'KEY_EMPTY'],
    ['a number for a key to delete', () => store.delete(5 as never), 'KEY_EMPTY'],
    ['no type', () => store.update('k', undefined as never, set('a')), 'CODEC_UNKNOWN'],
    ['a function that returns nothing', () => store.update('k', mapType, (() => {}) as never), 'VALUE_INVALID'],
    ['a value instead of a register', () => store.update('k', register, (() => 5) as never), 'VALUE_INVALID'],
    ['a map instead of a register', () => store.mergeIn('k', register, mapType.empty() as never), 'VALUE_INVALID'],
    [
      'an async function that returns nothing',
      () => store.update('k', mapType, (async () => {}) as never),
      'VALUE_INVALID',
    ],
  ])('is rejected with an error code: %s', async (_, act, code) => {
    expect(await codeOf(act())).toBe(code)
    expect(store.keys()).toEqual([])
  })

  it('does not write when an edit is aborted before its function returns', async () => {
    const calling = new AbortController()
    const editing = store.update(
      'k',
      mapType,
      async () => {
        calling.abort()
        return stateOf({ a: 1 })
      },
      { signal: calling.signal },
    )
    await expect(editing).rejects.toThrow(/abort/i)
    expect(store.keys()).toEqual([])
  })
})
