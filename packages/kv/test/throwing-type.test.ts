// When a value type throws, its values are dropped and counted, and everything else works.
import { describe, expect, it } from 'vitest'
import { encodeFullState, encodePair } from '../src/replica/codec.ts'
import { asUnixMs } from '../src/types/system.ts'
import { orSet } from '../src/values/or-set.ts'
import { contents, mapType, stateOf } from './machine-peer.ts'
import { StorePeer } from './store-peer.ts'

const source = { from: 'peer', channel: 'stream' } as const
const fail = () => {
  throw new Error('a fault of the type')
}
const methods = ['decode', 'decodeInSteps', 'implausible', 'merge', 'names', 'dropTombstones', 'nextExpiry'] as const

describe('a type that throws', () => {
  it.each(methods)('drops only its own values when %s throws', async (method) => {
    const broken = { ...mapType, codecId: 'broken', [method]: fail }
    const peer = new StorePeer({ types: [mapType, broken] })
    const value = mapType.encode(stateOf({ a: ['x'.repeat(70_000), 1] }))
    const pair = (key: string, codecId: string) =>
      encodePair({ key, value, codecId, deleted: false, updateTimeMs: asUnixMs(0) })
    peer.delegate.mergeRemoteState(
      encodeFullState([pair('bad', 'broken'), pair('good', mapType.codecId)]),
      false,
      source,
    )
    await peer.system.settle()
    expect(Object.keys(contents(peer.store.get('good')))).toEqual(['a'])
    expect(peer.store.keys()).toEqual(['good'])
    expect(peer.store.metrics().inboxPairs).toBe(0)
  })

  // Sets up a type that throws during expiry or watcher delivery, where no caller can receive the error.
  async function withBroken(fault: object) {
    const broken = { ...orSet<string>(), codecId: 'broken', ...fault }
    const peer = new StorePeer({ types: [broken] })
    const failed: string[] = []
    peer.store.on('type-failed', ({ key, codecId, cause }) => failed.push(`${key} ${codecId} ${cause}`))
    const add = (key: string, type: typeof broken) =>
      peer.store.update(key, type, (set) => set.add('short-lived', { ttlMs: 1000 }))
    return { peer, broken, failed, add }
  }

  it('keeps its value when expire throws, while other values expire', async () => {
    const { peer, broken, failed, add } = await withBroken({ expire: fail })
    await add('bad', broken)
    await add('good', orSet<string>())
    await peer.system.advance(60_000)
    expect(peer.store.get('good', orSet<string>())).toBeUndefined()
    expect(peer.store.get('bad', broken)!.size).toBe(1)
    expect(failed).toEqual(['bad broken Error: a fault of the type'])
    expect(peer.store.metrics().typeErrors).toBe(1)
  })

  it.each(['written', 'restored'])(
    'keeps a %s value in snapshots once its successors cannot be encoded',
    async (how) => {
      const encode: typeof orSet.encode = (state) => (state.size > 1 ? fail() : orSet.encode(state))
      const [first, second, last] = await Promise.all([1, 2, 3].map(() => withBroken({ encode })))
      await first!.peer.store.update('key', first!.broken, (set) => set.add('saved'))
      second!.peer.store.restore(first!.peer.store.snapshot())
      const { peer, broken, failed } = how === 'written' ? first! : second!
      for (const element of ['a', 'b']) await peer.store.update('key', broken, (set) => set.add(element))
      last!.peer.store.restore(peer.store.snapshot())
      expect([...(last!.peer.store.get('key', last!.broken) ?? [])]).toEqual(['saved'])
      expect(failed).toEqual(['key broken Error: a fault of the type'])
    },
  )

  it('is skipped by watchers, which still get other values', async () => {
    const { dropTombstones } = orSet<string>()
    const { peer, broken, failed, add } = await withBroken({
      dropTombstones: (state: never, olderThan: never) =>
        olderThan === undefined ? fail() : dropTombstones(state, olderThan),
    })
    const seen: string[] = []
    peer.store.on('change', ({ key }) => seen.push(key))
    const watch = peer.store.watch('', {})
    const next = watch.next()
    await add('bad', broken)
    await add('good', orSet<string>())
    expect((await next).value?.key).toBe('good')
    expect(seen).toEqual(['good'])
    expect(failed).toHaveLength(2)
  })
})
