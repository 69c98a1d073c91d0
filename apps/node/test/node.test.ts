// Goal: a node does what its README and its doc comments say.
// Method: whole nodes on a memory network, with real timers. The tests wait for a state, never for a time.
import { lastWriterMap } from '@hearsay/kv'
import { memoryNetwork } from '@hearsay/transport'
import { describe, expect, it } from 'vitest'
import { createNode } from '../src/create-node.ts'
import { NodeError } from '../src/errors.ts'
import type { HearsayNode } from '../src/node.ts'
import type { NodeOptions } from '../src/options.ts'
import { cluster, failure, soon, start, statuses } from './nodes.ts'

describe('a cluster', () => {
  it('of three nodes with one seed converges on the full member list', async () => {
    const made = await cluster('a', 'b', 'c')
    for (const node of made) await soon(() => expect(statuses(node)).toEqual({ a: 'alive', b: 'alive', c: 'alive' }))
    expect(made.map(({ joined }) => joined)).toEqual([true, true, true])
  })

  it('accepts a crashed member at another address within seconds', async () => {
    const network = memoryNetwork()
    const a = await start({ name: 'a', transport: network })
    const b = await start({ name: 'b', transport: network, join: [a.address] })
    await b.close()
    await soon(() => expect(statuses(a)).toEqual({ a: 'alive', b: 'dead' }))
    // The dead member is not reaped within the timeout of `soon`.
    const back = await start({ name: 'b', transport: network, join: [a.address] })
    expect(back.address).not.toBe(b.address)
    await soon(() => expect(a.members().find(({ name }) => name === 'b')).toMatchObject({ status: 'alive' }))
  }, 45_000)

  it('replicates a stored value and a later update', async () => {
    const [a, b, c] = await cluster('a', 'b', 'c')
    const flags = lastWriterMap<number>()
    for (const limit of [1, 2]) {
      await a!.kv.update('flags', flags, (state) => state.set('limit', limit))
      for (const node of [b!, c!]) await soon(() => expect(node.kv.get('flags', flags)?.get('limit')).toBe(limit))
    }
  })

  it("gives a new node the seed's values as soon as the join completes", async () => {
    const network = memoryNetwork()
    const a = await start({ name: 'a', transport: network })
    const flags = lastWriterMap<boolean>()
    await a.kv.update('flags', flags, (state) => state.set('on', true))
    const b = await start({ name: 'b', transport: network, join: [a.address] })
    expect(b.kv.get('flags', flags)?.get('on')).toBe(true)
  })

  it('agrees on key owners in a ring, and finds no owner after the last instance has left', async () => {
    const [a, b] = await cluster('a', 'b')
    await a!.ring('workers').join({ tokens: 64 })
    await b!.ring('workers').join({ tokens: 64 })
    const owners = (node: HearsayNode) =>
      Array.from({ length: 500 }, (_, job) => node.ring('workers').owner(`job-${job}`)?.instance.id)
    await soon(() => {
      expect(new Set(owners(a!))).toEqual(new Set(['a', 'b']))
      expect(owners(b!)).toEqual(owners(a!))
    })
    expect(a!.rings()).toEqual(['workers'])
    await b!.leave()
    await soon(() => expect(new Set(owners(a!))).toEqual(new Set(['a'])))
    expect(statuses(a!)).toMatchObject({ b: 'left' })
  })

  it('calls listeners for messages and members until they are removed', async () => {
    const network = memoryNetwork()
    const a = await start({ name: 'a', transport: network })
    const joined: string[] = []
    const heard: string[] = []
    const onMessage = ({ payload }: { payload: Uint8Array }) => void heard.push(new TextDecoder().decode(payload))
    a.on('member', ({ type, member }) => void (type === 'join' && joined.push(member.name)))
    a.on('message', () => {
      throw new Error('a listener of somebody else')
    })
    a.on('message', onMessage)
    const b = await start({ name: 'b', transport: network, join: [a.address] })
    await b.send('a', new TextEncoder().encode('one'))
    await soon(() => expect(heard).toEqual(['one']))
    a.off('message', onMessage)
    await b.send('a', new TextEncoder().encode('two'))
    await b.kv.update('k', lastWriterMap<number>(), (state) => state.set('x', 1))
    await soon(() => expect(a.kv.entries()).toHaveLength(1))
    expect(heard).toEqual(['one'])
    expect(joined).toContain('b')
  })

  it('does not call message listeners for store gossip', async () => {
    const [a, b] = await cluster('a', 'b')
    const heard: unknown[] = []
    b!.on('message', (message) => void heard.push(message))
    await a!.kv.update('k', lastWriterMap<number>(), (state) => state.set('x', 1))
    await soon(() => expect(b!.kv.entries()).toHaveLength(1))
    expect(heard).toEqual([])
  })
})

describe('createNode', () => {
  it('without seeds starts a cluster of one', async () => {
    const a = await start({ name: 'a', transport: memoryNetwork() })
    expect(a.joined).toBe(true)
    expect(statuses(a)).toEqual({ a: 'alive' })
  })

  it('with a stopped seed succeeds, reports the reason, and joins the seed later', async () => {
    const network = memoryNetwork()
    const seed = '10.0.0.50:7946'
    const a = await start({ name: 'a', transport: network, join: [seed], rejoinIntervalMs: 20 })
    expect(a.joined).toBe(false)
    expect(a.seeds()).toEqual([{ seed, outcome: 'failed', reason: expect.stringContaining(seed) }])
    await start({ name: 'b', transport: network.transport(seed) })
    await soon(() => expect(statuses(a)).toEqual({ a: 'alive', b: 'alive' }))
    await soon(() => expect(a.joined).toBe(true))
  })

  it('with rejoinIntervalMs 0 tries seeds once', async () => {
    const network = memoryNetwork()
    const seed = '10.0.0.50:7946'
    const a = await start({ name: 'a', transport: network, join: [seed], rejoinIntervalMs: 0 })
    await start({ name: 'b', transport: network.transport(seed) })
    await new Promise((resolve) => setTimeout(resolve, 50))
    expect(statuses(a)).toEqual({ a: 'alive' })
  })

  it('with requireJoin rejects when no seed answers, with the outcome of each, and closes the port', async () => {
    const network = memoryNetwork()
    const transport = network.transport('10.0.0.1:7946')
    const error = await failure({ name: 'a', transport, join: ['10.0.0.50:7946'], requireJoin: true })
    expect(error).toMatchObject({ code: 'JOIN_FAILED', seeds: [{ seed: '10.0.0.50:7946', outcome: 'failed' }] })
    await start({ name: 'b', transport: network.transport('10.0.0.1:7946') })
  })

  it('with invalid options rejects with all problems by path', async () => {
    const error = await failure({
      name: '',
      label: 'x'.repeat(256),
      bindPort: 70_000,
      profile: 'moon',
      transport: 'carrier pigeon',
      tuning: { probe: { timeoutMs: -1 } },
      typo: true,
    } as unknown as NodeOptions)
    expect(error).toBeInstanceOf(NodeError)
    expect(error.code).toBe('CONFIG_INVALID')
    expect(error.problems.map(({ path }) => path).sort()).toEqual(
      ['bindPort', 'label', 'name', 'profile', 'transport', 'tuning.probe.timeoutMs', 'typo'].sort(),
    )
  })

  it('on a port in use rejects with an error that names it', async () => {
    const a = await start({ name: 'a', bindAddress: '127.0.0.1', bindPort: 0 })
    const port = Number(a.address.split(':')[1])
    const error = await failure({ name: 'b', bindAddress: '127.0.0.1', bindPort: port })
    expect(error.message).toContain(String(port))
    expect(error.code).toMatch(/ADDRESS|PORT|IN_USE|LISTEN/)
  })
})

describe('stopping a node', () => {
  it('marks it as left after leave, and as dead after close', async () => {
    const [a, b, c] = await cluster('a', 'b', 'c')
    await soon(() => expect(a!.members()).toHaveLength(3))
    await b!.leave()
    await soon(() => expect(statuses(a!).b).toBe('left'))
    await c!.close()
    await soon(() => expect(statuses(a!).c).toBe('dead'))
  })

  it('is idempotent', async () => {
    const [a] = await cluster('a')
    await Promise.all([a!.leave(), a!.leave(), a!.close()])
    await a!.close()
    await expect(a!.send('a', new Uint8Array(1))).rejects.toMatchObject({ code: 'CLOSED' })
  })

  it('frees the address', async () => {
    const network = memoryNetwork()
    const open = () => createNode({ name: 'a', transport: network.transport('10.0.0.1:7946') })
    for (let round = 0; round < 3; round++) {
      const node = await open()
      await expect(open()).rejects.toThrow('10.0.0.1:7946')
      await node.close()
    }
  })
})

it.each(['udp', 'tcp'] as const)(
  'two nodes on real sockets over %s join, share a value, and leave',
  async (transport) => {
    const own = { transport, bindAddress: '127.0.0.1', bindPort: 0, label: 'test' } as const
    const a = await start({ name: 'a', ...own })
    const b = await start({ name: 'b', ...own, join: [a.address] })
    const flags = lastWriterMap<string>()
    await b.kv.update('flags', flags, (state) => state.set('who', 'b'))
    await soon(() => expect(a.kv.get('flags', flags)?.get('who')).toBe('b'))
    await b.leave()
    await soon(() => expect(statuses(a)).toMatchObject({ b: 'left' }))
  },
)
