// Goal: a member that is composed from Memberlist, KvStore and Ring handles failures like a node. Method: both kinds
// share a ring on a memory network. Heartbeats time out after a minute, so only membership can move keys within a test.
import { KvStore, register } from '@hearsay/kv'
import { Memberlist } from '@hearsay/membership'
import { Messaging } from '@hearsay/messaging'
import { Ring, ringDesc, watchDeaths } from '@hearsay/ring'
import { type MemoryNetwork, memoryNetwork } from '@hearsay/transport'
import { expect, it, onTestFinished } from 'vitest'
import { soon, start, tuning } from './nodes.ts'

async function startMember(name: string, network: MemoryNetwork, seeds: readonly string[] = []) {
  const store = new KvStore({ types: [ringDesc], logger: false })
  const memberlist = new Memberlist({ name, transport: network, tuning, logger: false }).use(store.delegate())
  onTestFinished(async () => {
    store.close()
    await memberlist.close()
  })
  await memberlist.start()
  await memberlist.join(seeds)
  await store.idle()
  return { memberlist, store }
}

/**
 * Joins the ring with an id and address unrelated to the member's name. `watchDeaths` is called after the memberlist
 * has joined.
 */
async function joinRing({ memberlist, store }: Awaited<ReturnType<typeof startMember>>, id: string) {
  const deaths = watchDeaths({ memberlist, store })
  const ring = new Ring({ key: 'workers', store, deaths, instance: { id, address: `${id}.internal:80` } })
  onTestFinished(async () => {
    await ring.close()
    deaths.close()
  })
  await ring.join()
  return ring
}

const working = (ring: Ring): string[] => ring.working().map(({ id }) => id)

it("a standalone Ring and a node's ring both exclude a crashed member by the time its fail event is emitted", async () => {
  const network = memoryNetwork()
  const node = await start({ name: 'node', transport: network })
  await node.ring('workers').join()
  const survivor = await startMember('survivor', network, [node.address])
  const victim = await startMember('victim', network, [node.address])
  const ring = await joinRing(survivor, 'one')
  await joinRing(victim, 'two')
  const rings = [ring, node.ring('workers')]
  await soon(() => expect(rings.map(working)).toEqual(rings.map(() => ['node', 'one', 'two'])))

  const atDeath: string[][] = []
  survivor.memberlist.on('member', ({ type }) => void (type === 'fail' && atDeath.push(working(ring))))
  node.on('member', ({ type }) => void (type === 'fail' && atDeath.push(working(node.ring('workers')))))
  await victim.memberlist.close()
  await soon(() => expect(atDeath).toHaveLength(2))
  expect(atDeath).toEqual(rings.map(() => ['node', 'one']))
})

it('a node gossips store changes to a member built from Memberlist, KvStore and Messaging, whose store does not use connections', async () => {
  const options = { transport: memoryNetwork(), tuning: { ...tuning, pushPull: { intervalMs: 0 } } }
  const node = await start(options)
  const store = new KvStore()
  const memberlist = new Memberlist({ ...options, name: 'composed' }).use(store.delegate())
  const messaging = new Messaging(memberlist)
  onTestFinished(async () => {
    for (const part of [messaging, store, memberlist]) await part.close()
  })
  await memberlist.start()
  await memberlist.join([node.address])
  await soon(() => expect(messaging.metrics().openConnections).toBe(1))
  for (const value of [1, 2, 3]) {
    await node.kv.update('key', register, (state) => state.set(value))
    await soon(() => expect(store.get('key', register)?.value).toBe(value))
  }
})

it('a memberlist rejects a store that is passed in place of its delegate', () => {
  const memberlist = new Memberlist({ name: 'one', transport: memoryNetwork() })
  expect(() => memberlist.use(new KvStore() as never)).toThrow(/Pass store\.delegate\(\)/)
})

it('node.ring accepts `instance` like the Ring constructor', async () => {
  const node = await start({ name: 'node', transport: memoryNetwork() })
  const instance = { id: 'mine', address: '10.0.0.9:80', zone: 'east' }
  const ring = node.ring('workers', { instance })
  await ring.join()
  expect(ring.instances()).toMatchObject([instance])
})
