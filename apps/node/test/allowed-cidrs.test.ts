// Goal: a node with `allowedCidrs` ignores members in other networks, and counts what it drops.
// Method: real sockets on loopback, with and without 127.0.0.0/8 among the networks.
import { once } from 'node:events'
import { type AddressInfo, createServer } from 'node:net'
import { hasLoopbackRange } from '@hearsay/transport/test/host-network.ts'
import { afterEach, describe, expect, it, onTestFinished, vi } from 'vitest'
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

function recording() {
  const warnings: unknown[] = []
  const warn = (_: string, fields?: unknown): void => void warnings.push(fields)
  return { warnings, logger: { debug() {}, info() {}, warn, error: warn } }
}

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

  it('names the cause of a refusal on both sides', async () => {
    const { logger, warnings } = recording()
    const a = await start('a', { transport, allowedCidrs: ['192.0.2.0/24'], logger })
    await expect(start('b', { transport, join: [a.address], requireJoin: true })).rejects.toThrow('allowed networks')
    expect(warnings).toEqual([{ code: 'HEARSAY_ADDRESS_NOT_ALLOWED', peer: expect.stringMatching(/^127\.0\.0\.1:/) }])
  })

  // Only Linux has all of 127.0.0.0/8. The route to each of its addresses has the source 127.0.0.1.
  describe.runIf(hasLoopbackRange)("that exclude the route's source address", () => {
    const allowedCidrs = ['127.0.1.0/24']

    it.each<[string, (ip: string) => NodeOptions]>([
      ['one address', (ip) => ({ bindAddress: ip })],
      ['an excluded address first', (ip) => ({ bindAddress: ['127.0.2.1', ip], advertiseAddress: ip })],
    ])('let members that are bound to %s join, probe and call each other', async (_, bound) => {
      const a = await start('a', { transport, allowedCidrs, ...bound('127.0.1.1') })
      const b = await start('b', {
        transport,
        allowedCidrs,
        ...bound('127.0.1.2'),
        join: [a.address],
        requireJoin: true,
      })
      b.handle('echo', (body) => body)
      expect(await a.request('b', 'echo', 1)).toBe(1)
      for (const node of [a, b])
        await vi.waitFor(() => expect(node.metrics().membership.messagesIn.ack).toBeGreaterThan(0), 4000)
      for (const node of [a, b]) expect(node.metrics().transport.drops['not-allowed']).toBeUndefined()
    })

    it('make a member name a peer that it omits from its list', async () => {
      const { logger, warnings } = recording()
      const a = await start('a', { transport, bindAddress: '127.0.1.1' })
      const outsider = await start('outsider', { transport, bindAddress: '127.0.2.1', join: [a.address] })
      const b = await start('b', { transport, allowedCidrs, bindAddress: '127.0.1.2', join: [a.address], logger })
      expect(names(b)).not.toContain('outsider')
      expect(warnings).toContainEqual({
        code: 'HEARSAY_ADDRESS_NOT_ALLOWED',
        peer: outsider.address,
        member: 'outsider',
      })
    })
  })

  it.runIf(hasLoopbackRange)("leaves a dial unbound if the route's source address is allowed", async () => {
    const sources = new Set<string | undefined>()
    const seed = createServer((socket) => sources.add(socket.remoteAddress) && socket.destroy())
    await once(seed.listen(0, '127.0.1.1'), 'listening')
    onTestFinished(() => void seed.close())
    const join = [`127.0.1.1:${(seed.address() as AddressInfo).port}`]
    await start('a', { transport, allowedCidrs: ['127.0.0.0/8'], bindAddress: '127.0.1.2', join })
    expect([...sources]).toEqual(['127.0.0.1'])
  })
})
