// Goal: with default options, members reconnect through their seed after it leaves or crashes.
// Method: nodes on loopback sockets, all with one node as their seed, which stops and restarts. How long that takes
// depends on the machine's load, so the simulations check it.

import { freePort } from '@hearsay/test-kit/processes/free-port.mjs'
import { hasLoopbackRange } from '@hearsay/transport/test/host-network.ts'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { createNode } from '../src/create-node.ts'
import type { HearsayNode } from '../src/node.ts'
import type { NodeOptions } from '../src/options.ts'

const nodes: HearsayNode[] = []
afterEach(async () => {
  await Promise.all(nodes.splice(0).map((node) => node.close()))
})

async function start(options: NodeOptions): Promise<HearsayNode> {
  const node = await createNode({ bindAddress: '127.0.0.1', ...options })
  nodes.push(node)
  return node
}

const alive = (node: HearsayNode): string =>
  node
    .members()
    .flatMap(({ name, status }) => (status === 'alive' ? [name] : []))
    .sort()
    .join(' ')

/** Waits until every node lists exactly these members. */
const together = (all: readonly HearsayNode[], names: string): Promise<void> =>
  vi.waitFor(() => expect(all.map(alive)).toEqual(all.map(() => names)), { timeout: 20_000, interval: 20 })

describe('a seed that restarts', () => {
  it.each([
    ['leave', 'lan'],
    ['leave', 'mimir'],
    ['close', 'lan'],
  ] as const)('rejoins the cluster after %s(), under the profile %s', async (end, profile) => {
    const bindPort = await freePort()
    const first = await start({ profile, name: 'a', bindPort })
    const join = [first.address]
    const others = [
      await start({ profile, name: 'b', bindPort: 0, join }),
      await start({ profile, name: 'c', bindPort: 0, join }),
    ]
    await together([first, ...others], 'a b c')
    await first[end]()
    const again = await start({ profile, name: 'a', bindPort, join })
    await together([again, ...others], 'a b c')
  })
})

describe('a seed without a port', () => {
  it.skipIf(!hasLoopbackRange)('defaults to the port that the node itself listens on', async () => {
    const bindPort = await freePort(['127.0.0.1', '127.0.0.2'])
    await start({ name: 'a', bindAddress: '127.0.0.2', bindPort })
    const second = await start({ name: 'b', bindPort, join: ['127.0.0.2'], requireJoin: true })
    expect(alive(second)).toBe('a b')
  })
})
