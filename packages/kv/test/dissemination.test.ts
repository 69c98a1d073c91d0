// Over direct connections, a change reaches every member promptly and exactly once.
import { describe, expect, it } from 'vitest'
import { lastWriterMap } from '../src/values/last-writer-map.ts'
import { register } from '../src/values/register.ts'
import { gossiped, lacking, packet, pairsMessages, write } from './dissemination-fixtures.ts'
import { mapType } from './machine-peer.ts'
import { cluster, PeerNetwork, settledCluster, watched } from './peer-network.ts'

describe('a change sent over direct connections', () => {
  it('costs as much for many entries in one update as for many updates of one entry each', async () => {
    const { network, stores, system } = cluster(3)
    await system.advance(100)
    const names = Array.from({ length: 500 }, (_, index) => `entry ${index}`)
    const cost = async (write: () => Promise<unknown>) => {
      const merged = () => stores[1]!.metrics().broadcastOutcomes.stored ?? 0
      const before = { bytes: network.bytes(), merged: merged() }
      await write()
      await system.advance(50)
      return { bytes: network.bytes() - before.bytes, merged: merged() - before.merged }
    }
    const one = await cost(() =>
      stores[0]!.update('one', lastWriterMap, (map) => names.reduce((next, name) => next.set(name, 1), map)),
    )
    const many = await cost(async () => {
      for (const name of names) await stores[0]!.update('many', lastWriterMap, (map) => map.set(name, 1))
    })
    for (const store of stores) expect([...store.get('many', lastWriterMap)!].length).toBe(500)
    expect(one.merged).toBe(1)
    expect(many.merged).toBeLessThan(10)
    expect(many.bytes).toBeLessThan(1.2 * one.bytes)
  })

  it('is also gossiped while any member has no connections', async () => {
    const { network, stores, system } = cluster(2)
    network.plain.add('go')
    network.add('go')
    await system.advance(600)
    await stores[0]!.update('k', register, (state) => state.set(1))
    await system.advance(20)
    expect(stores[1]!.get('k', register)?.value).toBe(1)
    // Each receiver gossips the change too, as members without connections do.
    for (const name of ['m0', 'm1']) expect(network.members.get(name)!.queue.map(({ key }) => key)).toEqual(['k'])
  })

  it('is routed through another member when a link fails, and only the first change falls back to gossip and a packet', async () => {
    const { network, system } = await settledCluster(4)
    network.cut('m0', 'm3')
    await write(network, 'm0', 'first')
    await system.advance(10)
    expect(gossiped(network, 'm0')).toEqual(['first'])
    expect(network.packets).toEqual([{ from: 'm0', to: 'm3', payload: network.members.get('m0')!.queue[0]!.payload }])
    expect(lacking(network, 'first')).toEqual([])
    await write(network, 'm0', 'second')
    await system.advance(10)
    expect(lacking(network, 'second')).toEqual([])
    expect(gossiped(network, 'm0')).toEqual(['first'])
    network.heal()
    await system.advance(10_000)
    network.passed.length = 0
    await write(network, 'm0', 'third')
    await system.advance(10)
    expect(pairsMessages(network).map(({ from, to }) => `${from} ${to}`)).toEqual(['m0 m1', 'm0 m2', 'm0 m3'])
  })

  it.each([
    [500, 0],
    [10_000, 20],
  ])(
    'is routed around a stalled link if its batch is large, and a stall of %i ms causes %i changes to be gossiped',
    async (stallMs, count) => {
      const { network, system } = await settledCluster(3)
      network.delayMs.set('m0 m2', stallMs)
      for (let i = 0; i < 20; i++) void write(network, 'm0', `k${i}`)
      await system.advance(200)
      expect([lacking(network, 'k19'), gossiped(network, 'm0')]).toEqual([[], []])
      await system.advance(3000)
      expect([gossiped(network, 'm0').length, network.packets]).toEqual([count, []])
    },
  )

  it('is not gossiped over a link that is merely slow, once its round-trip time is known', async () => {
    const { network, system } = await settledCluster(3)
    network.delayMs.set('m2', 300)
    for (let i = 0; i < 30; i++) {
      await write(network, 'm0', `k${i}`)
      await system.advance(500)
    }
    expect(lacking(network, 'k29')).toEqual([])
    expect(gossiped(network, 'm0').length).toBeLessThan(6)
  })

  it('is retransmitted once if it also arrives by gossip', async () => {
    const { network, stores, system } = await settledCluster(3)
    // The indirect delivery through m1 is still in flight when the gossip arrives.
    network.cut('m0', 'm2')
    network.delayMs.set('m1 m2', 50)
    await write(network, 'm0', 'k')
    await system.advance(10)
    expect([lacking(network, 'k'), gossiped(network, 'm1')]).toEqual([['m2'], []])
    for (let time = 0; time < 3; time++) {
      stores[1]!.delegate().onMessage(network.members.get('m0')!.queue[0]!.payload, packet)
      await system.advance(10)
      expect(gossiped(network, 'm1')).toEqual(['k'])
    }
  })

  it('is forwarded from successor to successor if one member received it by gossip', async () => {
    const { network, stores, system } = await settledCluster(5)
    network.plain.add('go')
    network.add('go')
    await system.advance(600)
    await write(network, 'go', 'k')
    stores[2]!.delegate().onMessage(network.members.get('go')!.queue[0]!.payload, packet)
    await system.advance(50)
    expect(lacking(network, 'k')).toEqual([])
    expect(network.packets).toEqual([])
  })

  it('falls back to a packet immediately if the relay is not allowed to send its type', async () => {
    const network = new PeerNetwork()
    for (const name of ['a', 'b', 'c', 'd']) network.add(name, name === 'b' ? { maySend: () => false } : {})
    network.cut('a', 'c')
    await network.system.advance(600)
    await write(network, 'a', 'k')
    await network.system.advance(10)
    expect(pairsMessages(network).filter(({ from, payload }) => from === 'b' && payload.length > 20)).toEqual([])
    expect(network.packets.map(({ from, to }) => `${from} ${to}`)).toEqual(['a c'])
  })

  it('reaches a member that joined just after the write, without anti-entropy', async () => {
    const { network, system } = await settledCluster(3)
    await write(network, 'm0', 'k')
    await system.advance(100)
    network.add('m1a')
    await system.advance(50)
    expect(lacking(network, 'k')).toEqual([])
  })

  it("reaches every member even if the host does not provide the local member's name", async () => {
    const network = new PeerNetwork()
    network.hasNames = false
    for (let index = 0; index < 40; index++) network.add(`m${index}`)
    await network.system.advance(100)
    await write(network, 'm7', 'k')
    await network.system.advance(10)
    expect(lacking(network, 'k')).toEqual([])
  })

  it('is neither sent nor relayed by a member that may not send its type', async () => {
    const network = new PeerNetwork()
    const maySend = (codecId: string) => codecId !== register.codecId
    const [a, b, c] = [network.add('a', { maySend }), network.add('b', { maySend }), network.add('c')]
    await a.update('k', register, (state) => state.set(1))
    await a.update('map', lastWriterMap, (map) => map.set('a', 1))
    await network.system.advance(60_000)
    for (const store of [b, c]) expect(store.keys()).toEqual(['map'])
    await c.update('k', register, (state) => state.set(2))
    await network.system.advance(60_000)
    expect(a.get('k', register)?.value).toBe(2)
    expect(
      network.passed.filter(({ from, payload }) => from !== 'c' && Buffer.from(payload).includes('register')),
    ).toEqual([])
  })
})

describe('whenPropagated', () => {
  it('resolves as soon as all members have merged the change, and not before', async () => {
    const { stores, system } = await settledCluster(4)
    for (let i = 0; i < 300; i++) void stores[0]!.update(`other${i}`, register, (state) => state.set(i))
    const { change } = await stores[0]!.update('k', lastWriterMap, (map) => map.set('a', 1))
    // Each clock read advances the time, so that merging takes many slices.
    system.costPerClockReadMs = 0.05
    const has = () => stores.map((store) => store.get('k', lastWriterMap)?.get('a'))
    const wait = watched(stores[0]!.whenPropagated('k', { change }).then((reached) => ({ reached, has: has() })))
    await system.advance(200)
    expect(wait.value).toEqual({ reached: { proven: ['m1', 'm2', 'm3'], unproven: [] }, has: [1, 1, 1, 1] })
  })

  it('does not send a change a second time when called right after the write', async () => {
    const { network, stores, system } = cluster(3)
    await system.advance(100)
    network.passed.length = 0
    const waits = Array.from({ length: 500 }, async (_, i) => {
      const { change } = await stores[0]!.update(`k${i}`, register, (state) => state.set(i))
      return stores[0]!.whenPropagated(`k${i}`, { change })
    })
    const all = watched(Promise.all(waits))
    await system.advance(50)
    expect(all.value).toHaveLength(500)
    const bytes = network.bytes()
    expect(network.passed.length).toBeLessThan(20)
    // The limit allows for 500 changes to each of two members. Sending each change again would double the traffic.
    expect(bytes).toBeLessThan(2 * 500 * 100)
  })

  it('does not count a member that cannot decode the type, and retries after a lost message', async () => {
    const network = new PeerNetwork()
    const own = { ...mapType, codecId: 'own' }
    const [a, b] = [network.add('a', { types: [own] }), network.add('b', { types: [own] })]
    network.add('c')
    await a.update('k', own, (map) => map.set('a', 1))
    const wait = watched(a.whenPropagated('k'))
    const share = watched(a.whenPropagated('k', { fraction: 0.5 }))
    await network.system.advance(60_000)
    expect(share.value).toEqual({ proven: ['b'], unproven: ['c'] })
    expect(wait).toEqual({})

    network.cut('a', 'b')
    await a.update('k', own, (map) => map.set('b', 2))
    const later = watched(a.whenPropagated('k', { fraction: 0.5 }))
    await network.system.advance(1000)
    expect(later).toEqual({})
    network.heal()
    await network.system.advance(20_000)
    expect(later.value?.proven).toEqual(['b'])
    expect(b.get('k', own)?.get('b')).toBe(2)
  })

  it('does not count a relay that forwards a newer value without having merged it', async () => {
    const network = new PeerNetwork()
    const own = { ...mapType, codecId: 'own' }
    const [a, , c] = [network.add('a', { types: [own] }), network.add('b'), network.add('c', { types: [own] })]
    await network.system.advance(1000)
    await a.update('k', own, (map) => map.set('entry', 1))
    const wait = watched(a.whenPropagated('k'))
    await network.system.advance(2000)
    network.cut('a', 'c')
    await c.update('k', own, (map) => map.set('entry', 2))
    await network.system.advance(2000)
    expect(a.get('k', own)?.get('entry')).toBe(2)
    expect(wait).toEqual({})
  })

  it('does not count a receipt that was meant for an earlier process of this member', async () => {
    const { network, stores, system } = await settledCluster(2)
    network.delayMs.set('m1 m0', 50)
    await write(network, 'm0', 'earlier')
    watched(stores[0]!.whenPropagated('earlier'))
    await system.advance(10)
    stores[0]!.close()
    const restarted = network.add('m0')
    network.delayMs.set('m0 m1', 70)
    await write(network, 'm0', 'k')
    const wait = watched(restarted.whenPropagated('k').then(() => stores[1]!.keys()))
    await system.advance(1000)
    expect(wait.value).toContain('k')
  })

  it('confirms the propagation of a deletion', async () => {
    const { stores, system } = cluster(3)
    await stores[0]!.update('k', register, (state) => state.set(1))
    await system.advance(50)
    await stores[0]!.delete('k')
    const wait = watched(stores[0]!.whenPropagated('k'))
    await system.advance(50)
    expect(wait.value?.proven).toEqual(['m1', 'm2'])
    for (const store of stores) expect(store.get('k')).toBeUndefined()
  })
})

describe('flushed', () => {
  it('waits until every member has the changes so far, or its signal aborts', async () => {
    const { network, stores, system } = await settledCluster(3)
    network.delayMs.set('m2', 200)
    await stores[0]!.update('k', register, (state) => state.set(1))
    const given = new AbortController()
    const [all, some] = [watched(stores[0]!.flushed()), watched(stores[0]!.flushed(given.signal))]
    await system.advance(100)
    expect(all).toEqual({})
    given.abort()
    await system.settle()
    expect(some.value).toBe(false)
    // The acknowledgement is overdue, so the change was gossiped, too.
    for (const { onFinished } of network.members.get('m0')!.queue) onFinished('transmitted')
    for (let i = 0; i < 10; i++) {
      await stores[0]!.update('later', register, (state) => state.set(i))
      await system.advance(20)
    }
    expect(all.value).toBe(true)
    expect(stores[2]!.get('k', register)?.value).toBe(1)
  })
})
