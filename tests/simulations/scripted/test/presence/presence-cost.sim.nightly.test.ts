// Goal: a login costs under 1 kB for each receiver at any size, and churn takes no memory. Method: whole nodes on
// virtual time.
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import type { HearsayNode, PresenceHandle } from '@hearsay/node'
import { ByteCounter } from '@hearsay/test-kit/simulation/byte-counter.ts'
import { Cluster } from '@hearsay/test-kit/simulation/cluster.ts'
import { nightlyOnly, runs } from '@hearsay/vitest-config/runs'
import { expect, it } from 'vitest'

const RECEIVERS = 2
const user = (index: number) => ({ key: `user-${100_000 + index}`, meta: { name: `User ${index}`, status: 'online' } })

/**
 * Gives the owner `size` users, and returns a function that adds one and a function that counts those that a member
 * sees.
 */
type Method = (owner: HearsayNode, size: number) => { login(index: number): void; count(node: HearsayNode): number }

const presence: Method = (owner, size) => {
  const login = (index: number) => void owner.presence('online').track(user(index).key, user(index).meta)
  for (let index = 0; index < size; index++) login(index)
  return { login, count: (node) => node.presence('online').size }
}

const publish: Method = (owner, size) => {
  const users = Array.from({ length: size }, (_, index) => user(index))
  void owner.publish('online', users)
  return {
    login: (index) => void owner.publish('online', [...users, user(index)]).then(() => users.push(user(index))),
    count: (node) => node.published<unknown[]>('online').get(owner.name)?.length ?? 0,
  }
}

/** All traffic of the cluster, probes and repair included, during one login a second. */
async function bytesPerLogin(method: Method, size: number, logins: number): Promise<number> {
  const cluster = new Cluster()
  const sidecar = new ByteCounter()
  const owner = await cluster.start('owner', undefined, { sidecar })
  const receivers = []
  for (let index = 0; index < RECEIVERS; index++)
    receivers.push(await cluster.start(`receiver-${index}`, owner, { sidecar }))
  const { login, count } = method(owner.node, size)
  await cluster.wait(10_000)
  const before = sidecar.sentBytes
  for (let index = 0; index < logins; index++) {
    login(size + index)
    await cluster.wait(1000)
  }
  expect(receivers.map(({ node }) => count(node))).toEqual(Array(RECEIVERS).fill(size + logins))
  return Math.round((sidecar.sentBytes - before) / logins / RECEIVERS)
}

it.each([100, 10_000, ...nightlyOnly(100_000)])(
  'sends under 1 kB for each login and receiver with %i entries',
  async (size) => {
    const tracked = await bytesPerLogin(presence, size, 120)
    const published = await bytesPerLogin(publish, size, 3)
    console.log(`${size} entries, bytes per login and receiver: presence ${tracked}, publish ${published}`)
    expect(tracked).toBeLessThan(1000)
    expect(published).toBeGreaterThan(tracked)
  },
  200_000,
)

it('retains no memory after a long churn of names, entries and watchers', async () => {
  setFlagsFromString('--expose-gc')
  const collect = runInNewContext('gc') as () => void
  const cluster = new Cluster()
  const a = await cluster.start('a')
  const b = await cluster.start('b', a)
  // Neither watcher reads a second diff.
  const unread = [a, b].map(({ node }) => node.presence('lobby').watch())
  for (const diffs of unread) await diffs.next()
  let count = 0
  let handles: PresenceHandle[] = []
  const heapAfter = async (rounds: number): Promise<number> => {
    for (let round = 0; round < rounds; round++) {
      for (const handle of handles) handle.untrack()
      const names = Array.from({ length: 200 }, () => `room-${count++}`)
      handles = names.flatMap((name) => [a.node.presence(name).track('ann'), a.node.presence('lobby').track(name)])
      const watchers = names.map((name) => b.node.presence(name).watch())
      await cluster.wait(3600)
      expect(b.node.presence(names[0]!).size).toBe(1)
      for (const watcher of watchers) await watcher.return?.()
    }
    // Finalizers run in a later turn of the real event loop.
    for (let pass = 0; pass < 3; pass++) {
      collect()
      await new Promise((resolve) => setTimeout(resolve, 10))
    }
    return process.memoryUsage().heapUsed
  }
  const before = await heapAfter(100)
  // In full, this is an hour with 200,000 names.
  expect((await heapAfter(runs(1000, 250))) - before).toBeLessThan(3_000_000)
  for (const diffs of unread) expect((await diffs.next()).value.joins).toHaveLength(200)
}, 200_000)
