// Goal: a node with `allowedCidrs` ignores members in other networks, and counts what it drops.
// Method: real sockets on loopback, with and without 127.0.0.0/8 among the networks.
import { afterEach, describe, expect, it } from 'vitest'
import { createNode } from '../src/create-node.ts'
import type { HearsayNode } from '../src/node.ts'
import type { NodeOptions } from '../src/options.ts'

const nodes: HearsayNode[] = []
const start = async (name: string, options: NodeOptions): Promise<HearsayNode> => {
  const node = await createNode({
    name,
    bindAddress: '127.0.0.1',
    bindPort: 0,
    joinTimeoutMs: 2000,
    logger: false,
    ...options,
  })
  nodes.push(node)
  return node
}
afterEach(() => Promise.all(nodes.splice(0).map((node) => node.close())))
const names = (node: HearsayNode): string[] => node.members().map(({ name }) => name)

describe.each(['udp', 'tcp'] as const)('allowedCidrs over %s', (transport) => {
  it('accepts members in the allowed networks', async () => {
    const a = await start('a', { transport, allowedCidrs: ['192.0.2.0/24', '127.0.0.0/8'] })
    const b = await start('b', { transport, join: [a.address], requireJoin: true })
    expect(names(b)).toContain('a')
    expect(a.metrics().transport.drops).toEqual({})
  })

  it('drops traffic from other networks without reading it', async () => {
    const a = await start('a', { transport, allowedCidrs: ['192.0.2.0/24'] })
    const b = await start('b', { transport, join: [a.address] })
    expect(b.joined).toBe(false)
    expect(names(a)).toEqual(['a'])
    expect(a.metrics().transport.drops['not-allowed']).toBeGreaterThan(0)
    expect(a.metrics().membership.messagesIn).toEqual({})
  })
})
