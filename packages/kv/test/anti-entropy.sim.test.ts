// Tests anti-entropy with large stores and over long periods.
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { lastWriterMap } from '../src/values/last-writer-map.ts'
import { register } from '../src/values/register.ts'
import { HOUR, idleBytes } from './anti-entropy-fixtures.ts'
import { mapType } from './machine-peer.ts'
import { cluster, PeerNetwork } from './peer-network.ts'

describe('two stores with the same 10,000 keys', () => {
  it('exchange only a few bytes per second when idle, and repair a few differing keys with little traffic', async () => {
    const { network, stores, system } = cluster(2)
    for (let i = 0; i < 10_000; i++) await stores[0]!.update(`k${i}`, register, (state) => state.set(i))
    await system.advance(60_000)
    expect(stores[1]!.keys()).toHaveLength(10_000)
    expect((await idleBytes(network, HOUR)) / 3600).toBeLessThan(20)
    network.cut('m0', 'm1')
    for (let i = 0; i < 10; i++) {
      await stores[0]!.update(`k${7 * i}`, register, (state) => state.set('new'))
      await stores[1]!.update(`k${11 * i + 1000}`, register, (state) => state.set('new'))
    }
    await system.advance(1000)
    network.heal()
    expect(await idleBytes(network, 60_000)).toBeLessThan(30_000)
    for (const store of stores)
      for (let i = 0; i < 10; i++)
        expect([7 * i, 11 * i + 1000].map((at) => store.get(`k${at}`, register)?.value)).toEqual(['new', 'new'])
  })
})

describe('anti-entropy', () => {
  it('repairs the values of more types than fit in one comparison', async () => {
    const network = new PeerNetwork()
    const types = Array.from({ length: 600 }, (_, at) => ({ ...mapType, codecId: `type ${at}` }))
    const [a, b] = [network.add('a', { types }), network.add('b', { types })]
    await network.system.advance(10_000)
    network.cut('a', 'b')
    for (const type of types) await a.update(type.codecId, type, (map) => map.set('x', 1))
    await network.system.advance(600_000)
    network.heal()
    await network.system.advance(120_000)
    expect(b.keys()).toHaveLength(types.length)
  })

  it('stops retrying keys on which two stores cannot converge, and counts them as disagreements', async () => {
    const network = new PeerNetwork()
    const [odd, even] = [
      { ...mapType, codecId: 'ringDesc' },
      { ...mapType, codecId: 'partitionRingDesc' },
    ]
    const [a, b] = [network.add('a', { types: [odd, even] }), network.add('b', { types: [odd, even] })]
    // Create two disagreements: a type that one member lacks, and keys that hold two kinds of ring.
    const c = network.add('c')
    network.cut('a', 'b')
    const text = 'x'.repeat(1000)
    for (let i = 0; i < 100; i++) {
      await a.update(`only ${i}`, even, (map) => map.set(text, i))
      await a.update(`mixed ${i}`, even, (map) => map.set(text, i))
      await b.update(`mixed ${i}`, odd, (map) => map.set(text, i))
    }
    network.heal()
    await network.system.advance(600_000)
    expect((await idleBytes(network, HOUR)) / 3600).toBeLessThan(1000)
    expect(a.metrics().disagreements + b.metrics().disagreements).toBeGreaterThan(0)
    expect(b.keys()).toHaveLength(200)
    expect(c.undeclared().length).toBeLessThanOrEqual(200)
    for (let i = 0; i < 100; i++) await b.delete(`mixed ${i}`)
    await network.system.advance(600_000)
    expect([a, b, c].map((store) => store.metrics().disagreements)).toEqual([0, 0, 0])
  })

  it('repairs a large, constantly changing value without resending it repeatedly', async () => {
    // The value is sent after five postponed comparisons between two members, and peer selection is random, so use a
    // fixed seed.
    let state = 1
    const random = vi.spyOn(Math, 'random').mockImplementation(() => {
      state = (state * 48_271) % 2_147_483_647
      return state / 2_147_483_647
    })
    onTestFinished(() => random.mockRestore())
    const { network, stores, system } = cluster(3)
    const [a, b] = stores as [(typeof stores)[0], (typeof stores)[0]]
    const names = Array.from({ length: 1000 }, (_, index) => `entry ${index}`)
    await a.update('map', lastWriterMap, (map) => names.reduce((next, name) => next.set(name, 0), map))
    await system.advance(60_000)
    network.delayMs.set('m0 m1', 40)
    network.passed.length = 0
    const busy = async (rounds: number) => {
      for (let round = 1; round <= rounds; round++) {
        await a.update('map', lastWriterMap, (map) => map.set(names[round % 500]!, round))
        await system.advance(50)
      }
    }
    await busy(5000)
    const sizeBytes = a.entry('map')!.sizeBytes
    // Count the transfers of the large value during the four minutes.
    expect(network.passed.filter(({ payload }) => payload.length > sizeBytes / 2).length).toBeLessThan(5)
    network.cut('m0', 'm1')
    await a.update('map', lastWriterMap, (map) => map.delete('entry 900'))
    await system.advance(500)
    network.heal()
    await busy(100)
    expect(b.get('map', lastWriterMap)?.has('entry 900')).toBe(false)
  })

  it('continues until stores that differ in every key have converged', async () => {
    const { network, stores, system } = cluster(2)
    network.cut('m0', 'm1')
    for (let i = 0; i < 18_000; i++) {
      const store = stores[i % 2]!
      await store.update(`k${i}`, register, (state) => state.set(i))
    }
    await system.advance(10_000)
    network.heal()
    await system.advance(120_000)
    for (const store of stores) expect(store.keys()).toHaveLength(18_000)
    for (const { payload } of network.passed) expect(payload.length).toBeLessThan(300_000)
  })
})
