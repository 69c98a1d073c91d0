// Goal: the store does not grow with the age of the cluster. Method: a rate limiter and a ban list on whole nodes,
// whose stores are compared after the first rolling deploy and after many more.
import { counter, lastWriterMap, orSet, register } from '@hearsay/node'
import { Cluster, type Member, upTo } from '@hearsay/test-kit/simulation/cluster.ts'
import { expect, it } from 'vitest'

const DEPLOYS = 20
/** Tombstones are kept for five to ten minutes. */
const RETENTION_MS = 11 * 60_000

/** All ids have one length, so that the sizes of values can be compared exactly. */
const idOf = (number: number): string => String(number).padStart(4, '0')

/** Bans one address in a map, in a set and as a key, lifts the previous ban, and counts a request of a new client. */
async function work({ node: { kv } }: Member, number: number): Promise<void> {
  const [address, lifted] = [idOf(number), idOf(number - 1)]
  await kv.update('bans', lastWriterMap, (all) => all.set(address, 'abuse').delete(lifted))
  await kv.update('blocked', orSet, (all) => all.add(address).delete(lifted))
  await kv.update(`ban/${address}`, register, (reason) => reason.set('abuse'))
  await kv.delete(`ban/${lifted}`)
  await kv.update(`hits/${address}`, counter, (hits) => hits.add(1, { ttlMs: 2000 }))
}

/** What a store holds, including tombstones. Random tokens vary the size of a ring, so its entries are counted. */
function footprint({ node }: Member) {
  const sizes = [...node.kv.entries(), ...node.kv.tombstones()].map(({ key }) => {
    const { codecId, type, state, sizeBytes } = node.kv.entry(key)!
    return codecId === 'ringDesc' ? type.names(state).length : sizeBytes
  })
  return { keyCount: node.metrics().kv.storeCount, sizes, memberCount: node.members().length }
}

it.each([
  { names: 'new names', dataDir: undefined },
  { names: 'fixed names and a dataDir', dataDir: '/data' },
])('a store is as large after many deploys with $names as after the first', async ({ dataDir }) => {
  const cluster = new Cluster()
  const replicas: Member[] = []
  let startCount = 0

  async function deploy(): Promise<void> {
    for (const replica of upTo(3)) {
      const old = replicas.length === 3 ? replicas.shift() : undefined
      if (old) await cluster.finish(old.node.leave().then(old.process.crash))
      const member = await cluster.start(`m${idOf(dataDir ? replica : startCount)}`, replicas[0], { dataDir })
      replicas.push(member)
      await cluster.finish(member.node.ring('workers').join({ tokens: 32 }))
      await cluster.finish(member.node.publish('load', 1))
      await cluster.finish(work(member, ++startCount))
      await cluster.wait(20_000)
    }
  }

  async function settledFootprints() {
    await cluster.wait(2 * RETENTION_MS)
    for (const { node } of replicas) {
      const last = idOf(startCount)
      expect([...node.kv.get('bans', lastWriterMap)!]).toEqual([[last, 'abuse']])
      expect([...node.kv.get('blocked', orSet)!]).toEqual([last])
      expect([...node.kv.keys('ban/'), ...node.kv.keys('hits/')]).toEqual([`ban/${last}`])
    }
    return replicas.map(footprint)
  }

  await deploy()
  const first = await settledFootprints()
  for (const _ of upTo(DEPLOYS)) await deploy()
  expect(await settledFootprints()).toEqual(first)
})
