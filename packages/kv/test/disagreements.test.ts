// Anti-entropy backs off from a value that a store rejects, fetches it once the cause has ended, and does not mistake
// expiry under different clocks for a disagreement.

import { recorded } from '@hearsay/test-kit/simulation/seeds.ts'
import { describe, expect, it } from 'vitest'
import type { KvStore } from '../src/store/kv-store.ts'
import type { KvStoreOptions } from '../src/types/options.ts'
import { asUnixMs, type KvSystem } from '../src/types/system.ts'
import { counter } from '../src/values/counter.ts'
import { lastWriterMap } from '../src/values/last-writer-map.ts'
import { orSet } from '../src/values/or-set.ts'
import { register } from '../src/values/register.ts'
import { mapType, stickyType } from './machine-peer.ts'
import { cluster, PeerNetwork } from './peer-network.ts'

const MINUTE = 60_000

const set = (store: KvStore, key: string, value: unknown = 1, ttlMs?: number) =>
  store.update(key, register, (state) => state.set(value as string, { ttlMs }))

/** Two stores. The clock of the second is `aheadMs` ahead. */
function pair(aheadMs = 0, options: KvStoreOptions = {}, second: KvStoreOptions = {}, seed = 1) {
  const network = new PeerNetwork()
  const { system } = network
  system.reseed(seed)
  const fast: KvSystem = {
    now: () => system.now(),
    wallNow: () => asUnixMs(system.wallNow() + aheadMs),
    arm: (delayMs, run) => system.arm(delayMs, run),
    afterIo: (run) => system.afterIo(run),
    random: system.random,
  }
  const [a, b] = [network.add('a', options), network.add('b', { ...options, ...second, system: fast })]
  return { network, system, a, b, counts: () => [a, b].map((store) => store.metrics().disagreements) }
}

/** Waits until a key has been purged, and returns one minute later. */
async function minuteAfterPurge({ system }: PeerNetwork, store: KvStore, key: string): Promise<void> {
  while (store.entry(key)) await system.advance(1000)
  await system.advance(MINUTE)
}

describe('a rejected value', () => {
  const small = { maxKeys: 3, obsoleteEntriesTimeoutMs: 20_000 }

  it.each([2, 6])('arrives within a minute of there being a free key, among %i stores', async (count) => {
    const { network, stores, system } = cluster(count, small)
    const [a, b] = stores as [KvStore, KvStore]
    for (const key of ['one', 'two']) await set(a, key)
    await system.advance(5000)
    await Promise.all([set(a, 'of a'), set(b, 'of b')])
    await system.advance(15 * MINUTE)
    expect(a.keys()).not.toContain('of b')
    await a.delete('one')
    await minuteAfterPurge(network, a, 'one')
    for (const store of stores) expect(store.keys().toSorted()).toEqual(['of a', 'of b', 'two'])
  })

  it('is not resent to a store that stays full, which fetches only as many as fit', async () => {
    const { network, system, a, b, counts } = pair(0, { obsoleteEntriesTimeoutMs: 20_000 }, { maxKeys: 3 })
    for (let i = 0; i < 100; i++) await set(a, `k${i}`)
    await system.advance(10 * MINUTE)
    const sentCount = a.metrics().repairedPairs
    await system.advance(20 * MINUTE)
    expect(a.metrics().repairedPairs).toBe(sentCount)
    expect(counts()).toEqual([97, 97])
    await b.delete('k0')
    await minuteAfterPurge(network, b, 'k0')
    expect(b.keys()).toHaveLength(3)
    expect(a.metrics().repairedPairs - sentCount).toBeLessThan(5)
  })

  // With the recorded seed, the value is not resent by chance, so the store must ask past the other keys.
  it.each([
    ['any', 1],
    ['a recorded', recorded(1, 2)],
  ])('is not held up by rejected keys that no longer exist, with %s seed', async (_, seed) => {
    const { network, system, a, b } = pair(0, { obsoleteEntriesTimeoutMs: 20_000 }, { maxKeys: 1 }, seed)
    for (const key of ['first', 'wanted']) await set(a, key)
    await system.advance(5 * MINUTE)
    for (let i = 0; i < 1000; i++) await set(a, `brief ${i}`, 1, 5000)
    await system.advance(5 * MINUTE)
    await a.delete('first')
    await minuteAfterPurge(network, b, 'first')
    expect(b.keys()).toEqual(['wanted'])
  })

  it('arrives within a minute of its timestamp becoming plausible', async () => {
    const { system, a, b } = pair(70 * MINUTE)
    await set(b, 'key')
    await system.advance(9 * MINUTE)
    expect(a.keys()).toEqual([])
    await system.advance(2 * MINUTE)
    expect(a.keys()).toEqual(['key'])
  })

  it('arrives within a minute of its type being declared, if only one of many members has the type', async () => {
    const { stores, system } = cluster(20)
    const type = { ...mapType, codecId: 'late' }
    await system.advance(MINUTE)
    stores[0]!.declare(type)
    await stores[0]!.update('key', type, (map) => map.set('x', 1))
    await system.advance(5 * MINUTE)
    stores[9]!.declare(type)
    await system.advance(MINUTE)
    expect(stores[9]!.keys()).toEqual(['key'])
  })

  it('arrives within a minute of the expiry of a value of another type', async () => {
    const { system, a, b } = pair()
    await Promise.all([set(a, 'key', 1, 10 * MINUTE), b.update('key', counter, (count) => count.add(2))])
    await system.advance(11 * MINUTE)
    expect(a.get('key', counter)?.value).toBe(2)
  })
})

it('a value whose repairs were lost arrives within a minute of the link being stable', async () => {
  const { network, system, a, b } = pair()
  network.cut('a', 'b')
  await set(a, 'key')
  await system.advance(10_000)
  network.heal()
  network.drops = ({ payload }) => Buffer.from(payload).includes('key')
  await system.advance(10 * MINUTE)
  expect(b.keys()).toEqual([])
  network.drops = () => false
  await system.advance(MINUTE)
  expect(b.keys()).toEqual(['key'])
})

describe.each([4, 25, 55])('with clocks %i minutes apart', (minutes) => {
  it('values that have expired on only one member are no disagreement', async () => {
    const { system, a, b, counts } = pair(minutes * MINUTE)
    const ttl = { ttlMs: (minutes - 0.1) * MINUTE }
    await b.update('set', orSet, (held) => held.add('x'))
    await a.update('set', orSet, (held) => held.add('x', ttl))
    await a.update('map', lastWriterMap, (map) => map.set('x', 1, ttl).set('y', 1))
    await a.update('count', counter, (count) => count.add(1, ttl))
    await set(a, 'register', 1, ttl.ttlMs)
    for (let minute = 0; minute < minutes + 12; minute++) {
      await system.advance(MINUTE)
      expect(counts()).toEqual([0, 0])
    }
  })

  it('a deleted key that only one member has purged is no disagreement', async () => {
    const type = { ...stickyType, codecId: 'sticky' }
    const { system, a, b, counts } = pair(minutes * MINUTE, { types: [type], obsoleteEntriesTimeoutMs: 20_000 })
    await a.update('key', type, (map) => map.set('x', 1))
    await system.advance(MINUTE)
    await b.delete('key')
    await system.advance(3 * MINUTE)
    expect([a, b].map((store) => store.entry('key')?.deleted)).toEqual([true, undefined])
    expect(counts()).toEqual([0, 0])
  })

  it('expiring values of two types converge, and are no disagreement', async () => {
    const { system, a, b, counts } = pair(minutes * MINUTE)
    const ttlMs = 120 * MINUTE
    await Promise.all([set(a, 'key', 1, ttlMs), b.update('key', counter, (count) => count.add(1, { ttlMs }))])
    await system.advance(5 * MINUTE)
    expect([counts(), a.get('key', counter)?.value]).toEqual([[0, 0], 1])
  })
})
