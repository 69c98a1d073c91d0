// Goal: a join costs the cluster one state transfer, and loses nothing. Method: whole nodes on virtual time.
import { createNode, register } from '@hearsay/node'
import { Cluster, upTo } from '@hearsay/test-kit/simulation/cluster.ts'
import { Simulation } from '@hearsay/test-kit/simulation/simulation.ts'
import { expect, it } from 'vitest'

const KEYS = 3000

it('a new member queues none of the fetched store for gossip', async () => {
  const cluster = new Cluster()
  const seed = await cluster.start('seed')
  await cluster.finish(
    Promise.all(upTo(KEYS).map((at) => seed.node.kv.update(`${at}`, register, (state) => state.set('x'.repeat(100))))),
  )
  const { kv } = (await cluster.start('joiner', seed)).node
  await cluster.finish(kv.idle())
  expect(kv.keys().length).toBeGreaterThanOrEqual(KEYS)
  // "Anti-entropy" in docs/contributing/wire-formats.md: the state that a first join fetches is not gossiped.
  expect(kv.metrics().messagesInBroadcastQueue.gossip).toBe(0)
})

it('the keys of a joining member survive if it and its seed leave immediately after the join', async () => {
  const { world, hosts } = new Simulation(1, 20)
  const start = (name: string, index: number, join: string[] = []) => {
    const { options } = hosts.add(`127.0.0.${index}:41000`).spawn()
    return world.finish(createNode({ ...options, name, join, logger: false }))
  }
  const seed = await start('a', 1)
  const survivor = await start('b', 2, [seed.address])
  const joiner = await start('c', 3)
  await world.advance(5000)
  for (const at of upTo(500))
    await world.finish(joiner.kv.update(`k${at}`, register, (state) => state.set('x'.repeat(60))))
  await world.advance(10_000)
  await world.finish(joiner.join([seed.address]))
  await world.advance(0)
  await world.finish(Promise.all([joiner.leave(), seed.leave()]))
  await world.advance(1000)
  expect(survivor.kv.keys()).toHaveLength(500)
})
