// Goal: with default options, members reconnect through their seed after it leaves or crashes.
// Method: nodes on loopback sockets, all with one node as their seed, which stops and restarts.
import { afterEach, describe, expect, it, vi } from 'vitest'
import { hasLoopbackRange } from '../../../packages/transport/test/host-network.ts'
import { freePort } from '../../../scripts/free-port.mjs'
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

const SOON_MS = 5000

/** Waits until every node lists exactly these members, and fails on timeout. */
const together = (all: readonly HearsayNode[], names: string, what: string, timeout = SOON_MS): Promise<void> =>
  vi.waitFor(() => expect(all.map(alive), what).toEqual(all.map(() => names)), { timeout, interval: 20 })

describe('a seed that restarts', () => {
  it('rejoins the cluster within 5 s after it left, under every profile', async () => {
    const restart = async (profile: NonNullable<NodeOptions['profile']>): Promise<void> => {
      const bindPort = await freePort()
      const first = await start({ profile, name: 'a', bindPort })
      const join = [first.address]
      const others = [
        await start({ profile, name: 'b', bindPort: 0, join }),
        await start({ profile, name: 'c', bindPort: 0, join }),
      ]
      await together([first, ...others], 'a b c', `${profile}, at the start`, 20_000)
      await first.leave()
      const again = await start({ profile, name: 'a', bindPort, join })
      await together([again, ...others], 'a b c', `${profile}, after the restart`)
    }
    const profiles = ['lan', 'wan', 'local', 'mimir', 'serf', 'alertmanager'] as const
    await Promise.all(profiles.map(restart))
  })
})

describe('a seed that crashes and restarts before the failure is detected', () => {
  it('rejoins the cluster when the other members next ping it', async () => {
    const bindPort = await freePort()
    const first = await start({ name: 'a', bindPort })
    const join = [first.address]
    const others = [await start({ name: 'b', bindPort: 0, join }), await start({ name: 'c', bindPort: 0, join })]
    await together([first, ...others], 'a b c', 'at the start', 20_000)
    // Wait until the other members have drained their gossip queues and send only pings.
    await new Promise((resolve) => setTimeout(resolve, 2000))
    await first.close()
    const again = await start({ name: 'a', bindPort, join })
    await together([again, ...others], 'a b c', 'after the restart')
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
