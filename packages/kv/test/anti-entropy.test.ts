// Anti-entropy repairs the differences between stores, and causes almost no traffic when they agree.
import { describe, expect, it } from 'vitest'
import { counter } from '../src/values/counter.ts'
import { lastWriterMap } from '../src/values/last-writer-map.ts'
import { orSet } from '../src/values/or-set.ts'
import { register } from '../src/values/register.ts'
import { HOUR, idleBytes, join } from './anti-entropy-fixtures.ts'
import { mapType, stickyType } from './machine-peer.ts'
import { cluster, PeerNetwork } from './peer-network.ts'

describe('anti-entropy', () => {
  it('finds no difference between stores that differ only in the order of parts or in purged tombstones', async () => {
    const network = new PeerNetwork()
    const options = { leftIngestersTimeoutMs: 1000, obsoleteEntriesTimeoutMs: 1000 }
    const [a, b] = [network.add('a', options), network.add('b', options)]
    network.cut('a', 'b')
    for (const store of [a, b]) {
      const name = store === a ? 'a' : 'b'
      await store.update('map', lastWriterMap, (map) => map.set(name, 1).set(`${name}2`, 1))
      await store.update('set', orSet, (set) => set.add('both').add(name))
      await store.update('count', counter, (count) => count.add(1))
      await store.update('gone', register, (state) => state.set(name))
    }
    network.heal()
    await network.system.advance(20_000)
    expect([...a.get('map', lastWriterMap)!.entries()].sort()).toEqual(
      [...b.get('map', lastWriterMap)!.entries()].sort(),
    )
    for (const store of [a, b]) expect(store.get('count', counter)?.value).toBe(2)
    await a.update('map', lastWriterMap, (map) => map.delete('a'))
    await a.update('set', orSet, (set) => set.delete('both'))
    await a.delete('gone')
    await network.system.advance(20_000)
    // Member c never receives the tombstones that have been purged.
    const c = network.add('c', options)
    await join(b, c, network)
    await network.system.advance(20_000)
    const repaired = () => [a, b, c].map((store) => store.metrics().repairedPairs)
    const before = repaired()
    expect(await idleBytes(network, HOUR)).toBeLessThan(100_000)
    expect(repaired()).toEqual(before)
    expect([a, b, c].map((store) => store.metrics().disagreements)).toEqual([0, 0, 0])
  })

  it('repairs lost deletions and removals without resurrecting data', async () => {
    const network = new PeerNetwork()
    const types = [{ ...stickyType, codecId: 'sticky' }]
    const stores = ['a', 'b', 'c'].map((name) => network.add(name, { types }))
    const [a, b] = stores as [(typeof stores)[0], (typeof stores)[0]]
    await a.update('dated', mapType, (map) => map.set('x', 1))
    await a.update('sticky', types[0]!, (map) => map.set('x', 1))
    await a.update('part', mapType, (map) => map.set('x', 1).set('y', 1))
    await network.system.advance(10_000)
    network.cut('b', 'a')
    network.cut('b', 'c')
    await b.delete('dated')
    await b.delete('sticky')
    await b.update('part', mapType, (map) => map.delete('x'))
    await network.system.advance(10_000)
    network.heal()
    await network.system.advance(60_000)
    for (const store of stores) {
      expect(store.get('dated')).toBeUndefined()
      expect(store.entry('sticky')?.deleted).toBe(true)
      expect([...store.get('part', mapType)!.entries()]).toEqual([['y', 1]])
    }
  })

  it('soon repairs a recently changed key whose change was lost', async () => {
    const { network, stores, system } = cluster(2)
    await system.advance(60_000)
    const other = new PeerNetwork().add('other')
    await other.update('k', lastWriterMap, (map) => map.set('outside', 1))
    await stores[0]!.update('k', lastWriterMap, (map) => map.set('inside', 1))
    await system.advance(100)
    await join(other, stores[0]!, network)
    await system.advance(6000)
    expect(stores[1]!.get('k', lastWriterMap)?.has('outside')).toBe(true)
  })

  it('spreads data that only one member has merged to all members', async () => {
    const { network, stores, system } = cluster(30)
    await system.advance(60_000)
    const other = new PeerNetwork().add('other')
    await other.update('k', register, (state) => state.set('from outside'))
    await join(other, stores[7]!, network)
    await system.advance(60_000)
    for (const store of stores) expect(store.get('k', register)?.value).toBe('from outside')
  })
})
