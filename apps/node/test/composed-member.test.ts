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
  return { ring, deaths }
}

const working = (ring: Ring): string[] => ring.working().map(({ id }) => id)

it("a standalone Ring and a node's ring both exclude a crashed member by the time its fail event is emitted", async () => {
  const network = memoryNetwork()
  const node = await start({ name: 'node', transport: network })
  await node.ring('workers').join()
  const survivor = await startMember('survivor', network, [node.address])
  const victim = await startMember('victim', network, [node.address])
  const { ring } = await joinRing(survivor, 'one')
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

it('watchDeaths called after the memberlist has joined maps instances to the existing members', async () => {
  const network = memoryNetwork()
  const first = await startMember('first', network)
  await joinRing(first, 'one')
  const { ring, deaths } = await joinRing(await startMember('second', network, [first.memberlist.address]), 'two')
  expect(ring.instances().map(deaths.memberOf)).toEqual(['first', 'second'])
})

it("watchDeaths called after the memberlist has joined marks an instance of the member's previous process as dead", async () => {
  const member = await startMember('member', memoryNetwork())
  const earlier = await joinRing(member, 'earlier')
  const entry = member.store.get('workers', ringDesc)!
  await earlier.ring.close()
  earlier.deaths.close()

  const store = new KvStore({ types: [ringDesc] })
  onTestFinished(() => store.close())
  await store.mergeIn('workers', ringDesc, entry)
  const deaths = watchDeaths({ memberlist: member.memberlist, store })
  onTestFinished(deaths.close)
  const reader = new Ring({ key: 'workers', store, deaths, instance: { id: 'reader', address: 'reader:80' } })
  expect(working(reader)).toEqual(['earlier'])
  await soon(() => expect(working(reader)).toEqual([]))
})

it('watchDeaths rejects a second watch of one memberlist until the first is closed', async () => {
  const member = await startMember('member', memoryNetwork())
  const first = watchDeaths(member)
  expect(() => watchDeaths(member)).toThrow(/already watched. Call watchDeaths\(\) once/)
  first.close()
  watchDeaths(member).close()
})

it('watchDeaths and Ring reject components passed as the wrong option', async () => {
  const { memberlist, store } = await startMember('member', memoryNetwork())
  expect(() => watchDeaths({ memberlist: store, store: memberlist } as never)).toThrow(
    'memberlist: must be a Memberlist; store: must be a KvStore',
  )
  const instance = { id: 'one', address: 'one:80' }
  expect(() => new Ring({ key: 'workers', store, instance, deaths: memberlist as never })).toThrow(
    'deaths: must be the result of watchDeaths()',
  )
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
  await soon(() => expect(messaging.isConnected(node.name)).toBe(true))
  for (const value of [1, 2, 3]) {
    await node.kv.update('key', register, (state) => state.set(value))
    await soon(() => expect(store.get('key', register)?.value).toBe(value))
  }
})

it('a memberlist rejects a store that is passed in place of its delegate', () => {
  const memberlist = new Memberlist({ name: 'one', transport: memoryNetwork() })
  expect(() => memberlist.use(new KvStore() as never)).toThrow(/Pass store\.delegate\(\)/)
})

it.each([
  { isUsed: false, startsFirst: true, codes: ['HEARSAY_STORE_NOT_REPLICATED'] },
  { isUsed: false, startsFirst: false, codes: ['HEARSAY_STORE_NOT_REPLICATED'] },
  { isUsed: true, startsFirst: true, codes: [] },
  { isUsed: true, startsFirst: false, codes: [] },
])('watchDeaths warns once if the store is not replicated: %j', async ({ isUsed, startsFirst, codes }) => {
  const network = memoryNetwork()
  const seed = await startMember('seed', network)
  const store = new KvStore({ logger: false })
  const memberlist = new Memberlist({ name: 'one', transport: network, tuning, logger: false })
  onTestFinished(() => memberlist.close())
  if (isUsed) memberlist.use(store.delegate())
  if (startsFirst) await memberlist.start()
  const warned: unknown[] = []
  const logger = { warn: (_: string, fields?: { code?: unknown }) => void warned.push(fields?.code) }
  const deaths = watchDeaths({ memberlist, store, logger })
  onTestFinished(() => deaths.close())
  if (!startsFirst) await memberlist.start()
  await memberlist.join([seed.memberlist.address])
  expect(warned).toEqual(codes)
})

it('node.ring accepts `instance` like the Ring constructor', async () => {
  const node = await start({ name: 'node', transport: memoryNetwork() })
  const instance = { id: 'mine', address: '10.0.0.9:80', zone: 'east' }
  const ring = node.ring('workers', { instance })
  await ring.join()
  expect(ring.instances()).toMatchObject([instance])
})
