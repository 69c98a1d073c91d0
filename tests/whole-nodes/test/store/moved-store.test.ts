// Goal: a member that restarts at a new address gets the writes that are made while its peers still check the old one.
// Method: whole nodes on virtual time. Periodic push/pulls are rare, so that they cannot hide a missed write.
import { type NodeOptions, register } from '@hearsay/node'
import { describe, expect, it } from 'vitest'
import { Cluster, upTo } from '../../../kit/simulation/cluster.ts'

const KEYS = upTo(15).map((index) => `key ${index}`)

async function moveDuringWrites(end: 'leave' | 'crash', replication: 'gossip' | 'direct') {
  const options: NodeOptions = { replication, tuning: { pushPull: { intervalMs: 1e9 } } }
  const cluster = new Cluster()
  const seed = await cluster.start('seed', undefined, options)
  const { node } = await cluster.start('moving', seed, options)
  await cluster.wait(10_000)
  if (end === 'leave') await cluster.finish(node.leave())
  cluster.crash('moving')
  cluster.hosts.move('moving')

  const starting = cluster.spawn('moving', seed, options)
  for (const key of KEYS) {
    await seed.node.kv.update(key, register, (value) => value.set(true))
    await cluster.wait(100)
  }
  const { kv } = (await cluster.finish(starting)).node
  return { cluster, kv }
}

describe.each([
  { replication: 'gossip', maxTransfers: 2 },
  { replication: 'direct', maxTransfers: 1 },
] as const)('under $replication replication, a member that moves', ({ replication, maxTransfers }) => {
  it.each(['leave', 'crash'] as const)('after a %s misses no write', async (end) => {
    const { cluster, kv } = await moveDuringWrites(end, replication)
    await cluster.wait(3000)
    expect(new Set(kv.keys())).toEqual(new Set(KEYS))
  })

  it(`after a leave receives at most ${maxTransfers} whole stores`, async () => {
    const { cluster, kv } = await moveDuringWrites('leave', replication)
    await cluster.wait(30_000)
    expect(kv.metrics().statePushes).toBeLessThanOrEqual(maxTransfers)
  })
})
