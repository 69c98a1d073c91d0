// Empty keys disappear from listings immediately and from memory after the retention time, and do not reappear.
import { describe, expect, it } from 'vitest'
import { decodeFullState, decodeSnapshot } from '../src/replica/codec.ts'
import { MAX_RESERVED_KEYS, PUBLISHED_PREFIX } from '../src/replica/reserves.ts'
import { KvStore } from '../src/store/kv-store.ts'
import type { KvChange } from '../src/store/subscribers.ts'
import type { KvStoreOptions } from '../src/types/options.ts'
import { asUnixMs } from '../src/types/system.ts'
import type { AnyValueType } from '../src/types/value-type.ts'
import type { WriteOptions } from '../src/values/common.ts'
import { counter } from '../src/values/counter.ts'
import { lastWriterMap } from '../src/values/last-writer-map.ts'
import { orSet } from '../src/values/or-set.ts'
import { register } from '../src/values/register.ts'
import { stickyType } from './machine-peer.ts'
import { VirtualSystem } from './virtual-system.ts'

const RETENTION_MS = 5 * 60_000
const ttl = { ttlMs: 2000 }

class JumpingSystem extends VirtualSystem {
  jumpedMs = 0

  override wallNow() {
    return asUnixMs(super.wallNow() + this.jumpedMs)
  }
}

/** A stand-in for a ring, which the store recognizes by its codec id. */
const ringLike = { ...stickyType, codecId: 'ringDesc' }

function cluster() {
  const system = new JumpingSystem()
  const rejected: string[] = []
  const start = (options: KvStoreOptions = {}) =>
    new KvStore({ system, versionBase: 0, types: [ringLike], ...options }).on('rejected', ({ key }) =>
      rejected.push(key),
    )
  const receive = async (to: KvStore, state: Uint8Array) => {
    to.delegate().mergeRemoteState(state, false, { from: 'x', channel: 'stream' })
    await system.settle()
  }
  return { system, rejected, start, receive, tell: (from: KvStore, to: KvStore) => receive(to, stateOf(from)) }
}

const stateOf = (store: KvStore): Uint8Array => store.delegate().localState(false)

/** Returns the traces of keys in a store's metrics, full state and snapshot. */
const held = (store: KvStore) => ({
  keys: store.metrics().storeCount,
  tombstones: store.metrics().valueTombstones.size,
  sent: decodeFullState(stateOf(store)).pairs.map(({ key }) => key),
  saved: decodeSnapshot(store.snapshot()).pairs.map(({ key }) => key),
})
const nothing = { keys: 0, tombstones: 0, sent: [], saved: [] }
/** A removal, unlike an expiry, leaves a record in the deletion log. */
const onlyTheLog = { ...nothing, sent: ['hearsay/deletions'], saved: ['hearsay/deletions'] }

interface Kind {
  readonly type: AnyValueType
  write(store: KvStore, options?: WriteOptions, key?: string): Promise<unknown>
  empty(store: KvStore): Promise<unknown>
}

const kinds = {
  register: {
    type: register,
    write: (store, options, key = 'k') => store.update(key, register, (state) => state.set('x', options)),
    empty: (store) => store.update('k', register, (state) => state.clear()),
  },
  map: {
    type: lastWriterMap,
    write: (store, options, key = 'k') => store.update(key, lastWriterMap, (state) => state.set('x', 1, options)),
    empty: (store) => store.update('k', lastWriterMap, (state) => state.delete('x')),
  },
  set: {
    type: orSet,
    write: (store, options, key = 'k') => store.update(key, orSet, (state) => state.add('x', options)),
    empty: (store) => store.update('k', orSet, (state) => state.delete('x')),
  },
  counter: {
    type: counter,
    write: (store, options, key = 'k') => store.update(key, counter, (state) => state.add(1, options)),
    empty: (store) => store.update('k', counter, (state) => state.clear()),
  },
} satisfies Record<string, Kind>

describe.each(Object.entries<Kind>(kinds))('a %s', (name, { type, write, empty }) => {
  const reads = (store: KvStore) => [store.keys(), store.entries(), store.get('k', type), store.entry('k')]
  const absent = [[], [], undefined, undefined]

  it('disappears from reads when it expires, and from memory after the retention time, on every member', async () => {
    const { system, start, tell } = cluster()
    const [a, b, late] = [start(), start(), start()]
    const changes: KvChange[] = []
    await write(a, ttl)
    await tell(a, b)
    b.on('change', (change) => changes.push(change))
    await system.advance(1999)
    expect(b.keys()).toEqual(['k'])
    await system.advance(1)
    await tell(a, late)
    for (const store of [a, b, late]) expect(reads(store)).toEqual(absent)
    await system.advance(RETENTION_MS)
    expect(held(a).keys).toBe(1)
    await system.advance(1)
    for (const store of [a, b, late]) expect(held(store)).toEqual(nothing)
    expect(changes).toMatchObject([{ key: 'k', origin: 'expiry' }])
    expect(system.armedTimers).toBe(0)
  })

  it('is not recreated by a member that never purges, by a stale state or by a snapshot', async () => {
    const { system, start, tell, receive } = cluster()
    const [a, keeper] = [start(), start({ leftIngestersTimeoutMs: 0, obsoleteEntriesTimeoutMs: 0 })]
    await write(a, ttl)
    await tell(a, keeper)
    const [state, snapshot] = [stateOf(a), a.snapshot()]
    await system.advance(2001 + RETENTION_MS)
    expect(held(keeper).keys).toBe(1)
    await tell(keeper, a)
    await receive(a, state)
    a.restore(snapshot)
    a.useHints()
    expect(held(a)).toEqual(nothing)
  })

  it('is purged after an edit has emptied it, and reads as empty until then', async () => {
    const { system, start, tell } = cluster()
    const [a, b] = [start(), start()]
    await write(a)
    await tell(a, b)
    await empty(a)
    await tell(a, b)
    for (const store of [a, b]) expect([store.keys(), type.names(store.get('k', type))]).toEqual([[], []])
    // A removal in the same millisecond as the write gets a timestamp ahead of the clock, so it needs a second sweep.
    await system.advance(RETENTION_MS + 1001)
    for (const store of [a, b]) expect(held(store)).toEqual(onlyTheLog)
  })

  it('disappears from key listings when it expires after being deleted and written again', async () => {
    const { system, start } = cluster()
    const a = start()
    await write(a)
    await a.delete('k')
    await system.advance(10)
    await write(a, ttl)
    await system.advance(2000)
    expect(reads(a)).toEqual(absent)
    await system.advance(2 * RETENTION_MS)
    expect(held(a)).toEqual(onlyTheLog)
  })

  it('keeps a concurrent write without a TTL when it expires', async () => {
    const { system, start, tell } = cluster()
    const [a, b] = [start(), start()]
    await write(a, ttl)
    await system.advance(10)
    await write(b)
    const written = type.toJson(b.get('k', type))
    for (const waitMs of [2000, RETENTION_MS]) {
      await system.advance(waitMs)
      await tell(a, b)
    }
    await tell(b, a)
    for (const store of [a, b]) expect(type.toJson(store.get('k', type))).toEqual(written)
  })

  it('can be written with another type as soon as it has expired, whatever old copies arrive', async () => {
    const { system, start, tell, receive, rejected } = cluster()
    const [a, b] = [start(), start()]
    const other: Kind = name === 'set' ? kinds.map : kinds.set
    await write(a, ttl)
    await tell(a, b)
    const old = stateOf(a)
    await system.advance(2000)
    await other.write(a)
    await tell(b, a)
    await tell(a, b)
    await receive(b, old)
    for (const store of [a, b]) expect(store.entries()).toMatchObject([{ codecId: other.type.codecId }])
    expect(rejected).toEqual([])
  })

  it('expires as soon as the wall clock jumps past its deadline, and watchers are notified within a second', async () => {
    const { system, start } = cluster()
    const a = start()
    await write(a, { ttlMs: 600_000 })
    const changes = a.watch('k')
    system.jumpedMs = 3_600_000
    expect(reads(a)).toEqual(absent)
    await system.advance(1000)
    expect(stateOf(a).length).toBeLessThan(40)
    expect((await changes.next()).value).toMatchObject({ origin: 'expiry' })
    await system.advance(RETENTION_MS + 1)
    expect(held(a)).toEqual(nothing)
  })
})

describe('an edit', () => {
  it('does not see entries that expired because the wall clock jumped', async () => {
    const { system, start } = cluster()
    const a = start()
    await a.update('k', counter, (count) => count.add(5, { ttlMs: 600_000 }))
    system.jumpedMs = 3_600_000
    await a.update('k', counter, (count) => count.add(count.value + 1))
    expect(a.get('k', counter)?.value).toBe(1)
  })
})

describe('a slow watcher', () => {
  it('receives the expiry of a key that has since been purged', async () => {
    const { system, start } = cluster()
    const a = start()
    await kinds.counter.write(a, ttl)
    const changes = a.watch('k')
    await system.advance(2001 + RETENTION_MS)
    expect(held(a)).toEqual(nothing)
    const read = changes.next()
    a.close()
    expect((await read).value).toMatchObject({ key: 'k', origin: 'expiry', value: { value: 0 } })
  })
})

describe('tombstones in a value that is never written again', () => {
  it.each([
    ['are dropped, without a new version', lastWriterMap, 1],
    ['stay in a type with the rules of dskit', ringLike, 2],
  ] as const)('%s', async (_, type, partCount) => {
    const { system, start } = cluster()
    const a = start()
    await a.update('k', type as typeof ringLike, (map) => map.set('stays', 1).set('removed', 2))
    await a.update('k', type as typeof ringLike, (map) => map.delete('removed'))
    await system.advance(RETENTION_MS + 1001)
    const { state, version } = a.entry('k')!
    expect([type.names(state as never).length, version]).toEqual([partCount, 2])
    expect(system.armedTimers).toBe(0)
  })
})

describe('a full store', () => {
  const ring = (store: KvStore, name = 'a') => store.update('ring', ringLike, (map) => map.set(name, 'x'.repeat(500)))
  const publish = (store: KvStore, key = 'load') => kinds.map.write(store, {}, PUBLISHED_PREFIX + key)
  const limits = [
    ['keys', { maxKeys: 20 }],
    ['bytes', { maxStateBytes: 8000 }],
  ] as const

  /** Writes new keys until one is refused. */
  async function fill(
    store: KvStore,
    prefix: string,
    options?: WriteOptions,
  ): Promise<{ count: number; error: unknown }> {
    for (let count = 0; ; count++)
      try {
        await kinds.counter.write(store, options, `${prefix}${String(count).padStart(4, '0')}`)
      } catch (error) {
        return { count, error }
      }
  }

  it.each(limits)(
    'at its limit of %s accepts rings and published state, including from peers, and includes them in every full state',
    async (_, limit) => {
      const { start, tell, rejected } = cluster()
      const [a, b] = [start(limit), start(limit)]
      const { error } = await fill(a, 'a/')
      expect(error).toMatchObject({ code: 'STORE_FULL', message: expect.stringContaining('with ttlMs') })
      await fill(b, 'a/')
      await ring(a)
      await ring(a, 'b')
      await publish(a)
      expect(await kinds.counter.write(a, {}, 'a/0000')).toMatchObject({ changed: true })
      const reserved = ['ring', `${PUBLISHED_PREFIX}load`]
      for (let round = 0; round < 3; round++) {
        const state = stateOf(a)
        expect(state.length).toBeLessThanOrEqual(8000)
        expect(decodeFullState(state).pairs.map(({ key }) => key)).toEqual(expect.arrayContaining(reserved))
      }
      await tell(a, b)
      expect(b.keys()).toEqual(expect.arrayContaining(reserved))
      expect(rejected).toEqual([])
    },
  )

  it.each(limits)('at its limit of %s caps published state, so that rings can still be written', async (_, limit) => {
    const store = cluster().start(limit)
    const { count, error } = await fill(store, PUBLISHED_PREFIX)
    expect(error).toMatchObject({ code: 'STORE_FULL' })
    expect(count).toBeLessThanOrEqual(MAX_RESERVED_KEYS)
    expect(await ring(store)).toMatchObject({ changed: true })
  })

  it.each(limits)(
    'at its limit of %s evicts expired keys to admit new ones, including keys from peers',
    async (_, limit) => {
      const { system, start, tell, rejected } = cluster()
      const [a, b] = [start(limit), start(limit)]
      const counts: number[] = []
      for (const round of [1, 2, 3]) {
        counts.push((await fill(a, `${round}/`, ttl)).count)
        await tell(b, a)
        await tell(a, b)
        expect(b.keys()).toEqual(a.keys())
        await system.advance(2000)
      }
      expect(counts).toEqual([counts[0], counts[0], counts[0]])
      expect(rejected).toEqual([])
    },
  )

  it('keeps the tombstone of a removal for the whole retention time', async () => {
    const { system, start } = cluster()
    const a = start({ maxKeys: 1 })
    await a.update('k', lastWriterMap, (map) => map.set('revoked', 1).set('expires', 2, ttl))
    await a.update('k', lastWriterMap, (map) => map.delete('revoked'))
    await system.advance(2000)
    expect(await fill(a, 'new/')).toMatchObject({ count: 0 })
    await system.advance(RETENTION_MS + 1)
    expect(await fill(a, 'new/')).toMatchObject({ count: 1 })
  })
})
