// Goal: a member that restarts at a new address gets the writes that are made while its peers still check the old one.
// Method: whole nodes on virtual time. Periodic push/pulls are rare, so that they cannot hide a missed write.
import { type NodeOptions, register } from '@hearsay/node'
import { Cluster, upTo } from '@hearsay/test-kit/simulation/cluster.ts'
import { describe, expect, it } from 'vitest'

/** Enough writes, 100 ms apart, to outlast the checks of the old address. */
const WRITE_COUNTS = { lan: 15, wan: 75 }

async function moveDuringWrites(end: 'leave' | 'crash', replication: 'gossip' | 'direct', profile: 'lan' | 'wan') {
  const options: NodeOptions = { profile, replication, tuning: { pushPull: { intervalMs: 1e9 } } }
  const cluster = new Cluster()
  const seed = await cluster.start('seed', undefined, options)
  const { node } = await cluster.start('moving', seed, options)
  await cluster.wait(10_000)
  if (end === 'leave') await cluster.finish(node.leave())
  cluster.crash('moving')
  cluster.hosts.move('moving')

  const starting = cluster.spawn('moving', seed, options)
  const keys = upTo(WRITE_COUNTS[profile]).map((index) => `key ${index}`)
  for (const key of keys) {
    await seed.node.kv.update(key, register, (value) => value.set(true))
    await cluster.wait(100)
  }
  const { kv } = (await cluster.finish(starting)).node
  return { cluster, kv, keys }
}

describe.each([
  { replication: 'gossip', maxTransfers: 2 },
  { replication: 'direct', maxTransfers: 1 },
] as const)('under $replication replication, a member that moves', ({ replication, maxTransfers }) => {
  it.each([
    ['leave', 'lan'],
    ['crash', 'lan'],
    ['leave', 'wan'],
    ['crash', 'wan'],
  ] as const)('after a %s misses no write with the %s profile', async (end, profile) => {
    const { cluster, kv, keys } = await moveDuringWrites(end, replication, profile)
    await cluster.wait(3000)
    expect(new Set(kv.keys())).toEqual(new Set(keys))
  })

  it(`after a leave receives at most ${maxTransfers} whole stores`, async () => {
    const { cluster, kv } = await moveDuringWrites('leave', replication, 'lan')
    await cluster.wait(30_000)
    expect(kv.metrics().statePushes).toBeLessThanOrEqual(maxTransfers)
  })
})
