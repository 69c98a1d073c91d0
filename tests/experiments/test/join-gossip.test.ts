// Goal: a join costs the cluster one state transfer. Method: whole nodes on virtual time.
import { register } from '@hearsay/node'
import { expect, it } from 'vitest'
import { Cluster, upTo } from './topic-cluster.ts'

const KEYS = 3000

it('a new member does not queue the whole store for gossip', async () => {
  const cluster = new Cluster()
  const seed = await cluster.start('seed')
  await cluster.finish(
    Promise.all(upTo(KEYS).map((at) => seed.node.kv.update(`${at}`, register, (state) => state.set('x'.repeat(100))))),
  )
  const { kv } = (await cluster.start('joiner', seed)).node
  await cluster.finish(kv.idle())
  expect(kv.keys().length).toBeGreaterThanOrEqual(KEYS)
  expect(kv.metrics().messagesInBroadcastQueue.gossip).toBeLessThan(KEYS / 3)
})
