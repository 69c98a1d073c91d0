// Tests direct connections with large clusters, values and bursts.

import { nightlyOnly } from '@hearsay/vitest-config/runs'
import { describe, expect, it } from 'vitest'
import { MAX_PAIR_BYTES } from '../src/connections/messages.ts'
import { lastWriterMap } from '../src/values/last-writer-map.ts'
import { register } from '../src/values/register.ts'
import { gossiped, lacking, pairsMessages, write } from './dissemination-fixtures.ts'
import { cluster, settledCluster, watched } from './peer-network.ts'

describe('a change sent over direct connections', () => {
  it('reaches every member in one hop, batched with others and without gossip', async () => {
    const { network, stores, system } = await settledCluster(4)
    await stores[0]!.update('k', register, (state) => state.set(0))
    await system.advance(3)
    for (const store of stores) expect(store.get('k', register)?.value).toBe(0)
    for (let i = 0; i < 1000; i++) await stores[0]!.update(`k${i}`, register, (state) => state.set(i))
    await system.advance(20)
    for (const store of stores) expect(store.keys()).toHaveLength(1001)
    expect(pairsMessages(network).length).toBeLessThan(20)
    for (const { queue } of network.members.values()) expect(queue).toEqual([])
  })

  it('is gossiped within 100 ms when a link stalls, and later changes are routed through another member', async () => {
    const { network, stores, system } = await settledCluster(4)
    network.delayMs.set('m0 m3', 3_600_000)
    await write(network, 'm0', 'first')
    await system.advance(50)
    expect(gossiped(network, 'm0')).toEqual([])
    await system.advance(50)
    expect(gossiped(network, 'm0')).toEqual(['first'])
    for (let i = 1; i < 700; i++) {
      await stores[0]!.update('k', register, (state) => state.set(i))
      await system.advance(100)
      expect(stores[3]!.get('k', register)?.value).toBe(i)
    }
    expect(gossiped(network, 'm0')).toEqual(['first'])
    expect(new Set(network.unreachable)).toEqual(new Set(['m0 m3']))
  })

  it('is sent again to a member that has just joined, unless it is from early in a burst', async () => {
    const { network, stores, system } = await settledCluster(2)
    for (let i = 0; i < 2000; i++) await stores[0]!.update(`k${i}`, register, (state) => state.set('v'.repeat(200)))
    await system.advance(50)
    const before = network.bytes()
    network.add('m2')
    await system.advance(20)
    expect(lacking(network, 'k1999')).toEqual([])
    expect(network.bytes() - before).toBeLessThan(2000 * 200)
    await system.advance(5000)
    expect(network.members.get('m2')!.store.keys()).toHaveLength(2000)
  })

  // A member's peers are its 32 neighbours, and those 32, 48, 64, 128, 192, 256, 512 and 768 places ahead.
  it.each([{ size: 100, peerCount: 35 }, ...nightlyOnly({ size: 1000, peerCount: 40 })])(
    'costs one message per member among $size members, none of which needs more than 48 connections',
    async ({ size, peerCount }) => {
      const { network, system } = cluster(size)
      const contacts = new Map([...network.members.keys()].map((name) => [name, new Set<string>()]))
      network.onPassing = ({ from, to }) => {
        contacts.get(from)!.add(to)
        contacts.get(to)!.add(from)
      }
      await system.advance(600)
      network.passed.length = 0
      await write(network, 'm5', 'k')
      await system.advance(10)
      expect(lacking(network, 'k')).toEqual([])
      expect(pairsMessages(network)).toHaveLength(size - 1)
      expect(pairsMessages(network).filter(({ from }) => from === 'm5')).toHaveLength(peerCount)
      expect(Math.max(...Array.from(contacts.values(), (names) => names.size))).toBeLessThanOrEqual(48)
    },
  )

  it('reaches the members assigned to a relay that acknowledges it but does not forward it', async () => {
    const { network, system } = await settledCluster(40)
    await write(network, 'm0', 'first')
    await system.advance(100)
    const relay = pairsMessages(network).find(({ from }) => from !== 'm0')!.from
    network.deaf.add(relay)
    await write(network, 'm0', 'second')
    await system.advance(200)
    expect(lacking(network, 'second')).toEqual([relay])
    await write(network, 'm0', 'third')
    await system.advance(10)
    expect(lacking(network, 'third')).toEqual([relay])
  })

  it('is queued within a limit for a slow member, delays no other member, and is later repaired by anti-entropy', async () => {
    const { network, stores, system } = cluster(3)
    await system.advance(100)
    network.delayMs.set('m2', 3000)
    const text = 'x'.repeat(40_000)
    for (let i = 0; i < 200; i++) {
      await stores[0]!.update(`k${i}`, register, (state) => state.set(`${i} ${text}`))
      if (i % 10 === 9) await system.advance(10)
    }
    await system.advance(50)
    expect(stores[1]!.keys()).toHaveLength(200)
    expect(stores[0]!.metrics().peerChangesForgotten).toBeGreaterThan(0)
    expect(stores[2]!.keys()).toHaveLength(0)
    network.delayMs.clear()
    await system.advance(30_000)
    expect(stores[2]!.keys()).toHaveLength(200)
  })
})

describe('whenPropagated', () => {
  it('exchanges states to confirm a value that has grown too large for a message', async () => {
    const { network, stores, system } = await settledCluster(2)
    network.deaf.add('m1')
    for (const name of ['a', 'b', 'c'])
      await stores[0]!.update('k', lastWriterMap, (map) => map.set(name, new Uint8Array((MAX_PAIR_BYTES / 3 + 1) >> 0)))
    watched(stores[0]!.whenPropagated('k'))
    await system.advance(1000)
    expect(network.asked).toContain('m0 m1')
  })

  it('includes members that get the change through a relay', async () => {
    const { network, stores, system } = await settledCluster(40)
    const { change } = await write(network, 'm0', 'k')
    const wait = watched(stores[0]!.whenPropagated('k', { change }))
    await system.advance(20)
    expect(wait.value?.proven).toHaveLength(39)
  })
})
