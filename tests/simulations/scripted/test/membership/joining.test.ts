// Goal: a node counts as joined exactly when it has reached another member through a seed, and replicas behind a load
// balancer end in one cluster. Method: whole nodes on virtual time.
import { createAdmin } from '@hearsay/admin'
import { createNode, type HearsayNode, type NodeOptions } from '@hearsay/node'
import { LoadBalancer, World } from '@hearsay/simulator'
import { upTo } from '@hearsay/test-kit/simulation/cluster.ts'
import { Hosts } from '@hearsay/test-kit/simulation/hosts.ts'
import { codeLogger } from '@hearsay/test-kit/simulation/loggers.ts'
import { varied } from '@hearsay/test-kit/simulation/seeds.ts'
import { advance, finish } from '@hearsay/test-kit/simulation/time.ts'
import { describe, expect, it } from 'vitest'

const BALANCER = '10.0.1.1:7946'
const addressOf = (index: number): string => `10.0.0.${index + 1}:7946`
const aliveCount = (node: HearsayNode): number => node.members().filter(({ status }) => status === 'alive').length

function service(seed = 1) {
  const world = new World({ seed: varied(seed) })
  const random = world.random('service')
  const hosts = new Hosts(world, { delayMs: () => 0.2 + random() })
  const { network } = hosts
  const backends: string[] = []
  const warnings: string[] = []
  const logger = codeLogger(warnings)
  const spawn = (index: number, options: NodeOptions = {}): Promise<HearsayNode> => {
    backends.push(addressOf(index))
    const process = hosts.add(addressOf(index)).spawn()
    return createNode({ name: `n${index}`, logger, ...process.options, ...options })
  }
  return {
    world,
    network,
    warnings,
    spawn,
    start: (index: number, options?: NodeOptions) => finish(world, 'the start', spawn(index, options)),
    wait: (ms: number) => advance(world, ms),
    balance: (pick: (client: string) => string | undefined) => new LoadBalancer(network, BALANCER, pick),
    anyBackend: () => backends[Math.floor(random() * backends.length)],
    /** Advances time until the condition holds, and fails if that takes longer than `limitMs`. */
    async until(condition: () => boolean, limitMs: number): Promise<void> {
      for (const endMs = world.now + limitMs; !condition() && world.now < endMs;) await advance(world, 20)
      expect(condition()).toBe(true)
    },
  }
}

async function readyStatus(node: HearsayNode): Promise<number> {
  const admin = createAdmin(node, { authorize: () => true, readyRequiresJoin: true })
  const { status } = await admin.fetch(new Request('http://localhost/ready'))
  await admin.close()
  return status
}

describe('a seed that is a load balancer', () => {
  const join = [BALANCER]

  it('fails requireJoin within joinTimeoutMs if every connection leads back to the node', async () => {
    const { world, start, balance } = service()
    await start(0)
    balance((client) => client)
    await expect(start(1, { join, requireJoin: true })).rejects.toMatchObject({
      code: 'JOIN_FAILED',
      message: expect.stringContaining(`${BALANCER} leads back to this member`),
    })
    expect(world.now).toBeLessThan(10_100)
  })

  it('lets the first replica start unjoined and without a warning, until the second one joins it', async () => {
    const { start, balance, wait, warnings } = service()
    balance(() => addressOf(0))
    const first = await start(0, { join })
    await wait(9000)
    expect([first.joined, await readyStatus(first)]).toEqual([false, 503])
    expect(first.seeds()).toMatchObject([{ outcome: 'failed' }])
    const second = await start(1, { join, requireJoin: true })
    expect([first.joined, second.joined]).toEqual([true, true])
    await wait(65_000)
    expect(warnings).toEqual([])
  })

  it('lets a single replica become ready after joinTimeoutMs', async () => {
    const { start, balance, wait } = service()
    balance((client) => client)
    const only = await start(0, { join })
    await wait(10_000)
    expect([only.joined, await readyStatus(only)]).toEqual([true, 200])
  })

  it('lets the first replica become ready although another seed is down', async () => {
    const { start, balance, wait } = service()
    balance((client) => client)
    const first = await start(0, { join: [BALANCER, addressOf(1)] })
    await wait(10_000)
    expect(first.joined).toBe(true)
  })

  it('keeps new replicas from joining only each other', async () => {
    const { world, start, spawn, balance, wait } = service()
    const old = await start(0)
    await wait(40_000)
    let connections = 0
    // The first few connections lead from one new replica to the other.
    balance((client) => addressOf(++connections > 6 ? 0 : client === addressOf(1) ? 2 : 1))
    await finish(world, 'the start', Promise.all([1, 2].map((index) => spawn(index, { join }))))
    expect(aliveCount(old)).toBe(3)
  })

  it('is joined within seconds once it stops sending the node back to itself', async () => {
    const { start, balance, wait, until } = service()
    await start(0)
    let backend = addressOf(1)
    balance(() => backend)
    const node = await start(1, { join })
    await wait(45_000)
    backend = addressOf(0)
    await until(() => aliveCount(node) === 2, 2500)
    expect(node.seeds()).toEqual([{ seed: BALANCER, outcome: 'joined' }])
  })

  it.each(upTo(8))('delivers the store before createNode resolves if it picks at random (seed %i)', async (seed) => {
    const { world, start, balance, anyBackend } = service(seed)
    const first = await start(0)
    await finish(world, 'a write', first.publish('flag', 'on'))
    balance(anyBackend)
    const second = await start(1, { join })
    expect([second.joined, second.published('flag').get('n0')]).toEqual([true, 'on'])
  })

  it.each([2, 4, 6].flatMap((count) => upTo(3).map((seed) => [count, seed])))(
    'brings %i replicas that start together and require a join into one cluster (seed %i)',
    async (count, seed) => {
      const { world, spawn, balance, anyBackend, until } = service(seed)
      balance(anyBackend)
      const starting = upTo(count).map((index) => spawn(index, { join, requireJoin: true }))
      const nodes = await finish(world, 'the start', Promise.all(starting))
      await until(() => nodes.every((node) => aliveCount(node) === count), 35_000)
    },
  )

  it('passes requireJoin if the second replica starts within joinTimeoutMs', async () => {
    const { world, spawn, start, balance, wait } = service()
    balance(() => addressOf(0))
    const first = spawn(0, { join, requireJoin: true })
    await wait(5000)
    await start(1, { join, requireJoin: true })
    expect(aliveCount(await finish(world, 'the start', first))).toBe(2)
  })

  it('reports another process with the same name as a conflict, not as the node itself', async () => {
    const { start, balance } = service()
    await start(0)
    balance(() => addressOf(0))
    await expect(start(1, { name: 'n0', join, requireJoin: true })).rejects.toMatchObject({ code: 'NAME_IN_USE' })
  })
})

describe('a seed whose name starts to resolve', () => {
  const join = ['seed.internal:7946']
  const delaysMs = [3000, 17_000, 41_000, 100_000]

  it.each(delaysMs)('makes the node ready as soon as it is in the cluster, after %i ms', async (delayMs) => {
    const { world, start, wait, until } = service()
    await start(0)
    const node = await start(1, { join })
    await wait(delayMs)
    expect(await readyStatus(node)).toBe(503)
    world.names.set('seed.internal', ['10.0.0.1'])
    await until(() => aliveCount(node) === 2, 6000)
    // The state can follow the member list in a second exchange: two round trips of at most 2.4 ms.
    await wait(5)
    expect(await readyStatus(node)).toBe(200)
    expect(node.seeds()).toEqual([{ seed: join[0], outcome: 'joined' }])
  })

  it.each(delaysMs)('makes both of two nodes ready, whichever joins the other, after %i ms', async (delayMs) => {
    const { world, start, wait, until } = service()
    const nodes = [await start(0, { join })]
    await wait(900)
    nodes.push(await start(1, { join }))
    await wait(delayMs)
    world.names.set('seed.internal', ['10.0.0.1'])
    await until(() => nodes.every((node) => aliveCount(node) === 2), 6000)
    await wait(20)
    expect(await Promise.all(nodes.map(readyStatus))).toEqual([200, 200])
  })

  it('makes the node ready when a retry joins it, even if another seed never answers', async () => {
    const { world, network, start, wait, until } = service()
    await start(0)
    network.cut(addressOf(1), addressOf(9))
    const node = await start(1, { join: [...join, addressOf(9)] })
    await wait(30_000)
    world.names.set('seed.internal', ['10.0.0.1'])
    await until(() => aliveCount(node) === 2, 6000)
    await wait(20)
    expect(await readyStatus(node)).toBe(200)
  })

  it('does not make a node ready whose name is in use', async () => {
    const { world, start, wait } = service()
    await start(0)
    await start(1, { join: [addressOf(0)] })
    const twin = await start(2, { name: 'n1', join })
    await wait(41_000)
    world.names.set('seed.internal', ['10.0.0.1'])
    await wait(20_000)
    expect([twin.joined, twin.seeds()[0]!.code]).toEqual([false, 'NAME_IN_USE'])
  })
})

it('a node whose seeds are down does not count as joined when another member joins it', async () => {
  const { start, wait } = service()
  const node = await start(0, { join: [addressOf(9)] })
  await start(1, { join: [node.address] })
  await wait(5000)
  expect([aliveCount(node), node.joined]).toEqual([2, false])
})
