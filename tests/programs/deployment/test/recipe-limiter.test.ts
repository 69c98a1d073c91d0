// Goal: clients cannot make the rate limiter of docs/recipes.md grow beyond its bound, or forget whom it has blocked.
// Method: nodes in one process, and ten times as many clients as the limiter remembers.
import { createNode, type HearsayNode, memoryNetwork } from '@hearsay/node'
import { expect, it, onTestFinished } from 'vitest'
import { WINDOW_MS } from '../src/recipe-cluster.ts'
import { clusterLimiter } from '../src/recipe-limiter.ts'

const MAX_CLIENTS = 256
const clients = (prefix: string, length: number): string[] => Array.from({ length }, (_, index) => `${prefix}-${index}`)

it('stays within maxClients in a flood, adds no key to the store, and keeps its counts through a deploy', async () => {
  const transport = memoryNetwork()
  async function start(seed?: HearsayNode) {
    const node = await createNode({ transport, join: seed ? [seed.address] : [] })
    onTestFinished(() => node.close())
    const limiter = await clusterLimiter(node, 'api', WINDOW_MS, MAX_CLIENTS)
    async function hit(keys: readonly string[]): Promise<number[]> {
      const totals: number[] = []
      for (const key of keys) totals.push((await limiter.increment(key)).totalHits)
      return totals
    }
    return { node, hit }
  }
  const old = await start()
  const [busy, flood] = [clients('busy', 20), clients('flood', 10 * MAX_CLIENTS)]
  for (let round = 0; round < 5; round++) await old.hit(busy)
  const keys = old.node.kv.keys()
  await old.hit(flood)
  expect(old.node.kv.keys()).toEqual(keys)

  const fresh = await start(old.node)
  await old.node.leave()
  expect(await fresh.hit(busy)).toEqual(busy.map(() => 6))
  // The latest clients come first, before the others displace them.
  const remembered = (await fresh.hit(flood.toReversed())).filter((total) => total === 2)
  expect(remembered.length).toBeGreaterThan(MAX_CLIENTS / 2)
  expect(remembered.length).toBeLessThanOrEqual(MAX_CLIENTS - busy.length)
})
