// Goal: whenPropagated and leave() do not resolve for writes that end with their member, and are quiet if no other
// member is meant to have them. Method: whole nodes on virtual time.
import { createNode, type HearsayNode, type NodeOptions, register } from '@hearsay/node'
import { Simulation } from '@hearsay/test-kit/simulation/simulation.ts'
import { describe, expect, it } from 'vitest'

const LOSS = { code: 'WRITES_UNCONFIRMED' }

function setUp(common: NodeOptions = {}) {
  const simulation = new Simulation()
  const start = (options: NodeOptions = {}, host = simulation.hosts.add()) =>
    simulation.finish(createNode({ logger: false, ...common, ...options, ...host.spawn().options }))
  /** Returns a function that tells whether the write has been confirmed. */
  const write = async ({ kv }: HearsayNode): Promise<() => boolean> => {
    let isPropagated = false
    await simulation.finish(kv.update('key', register, (held) => held.set(1)))
    kv.whenPropagated('key').then(
      () => (isPropagated = true),
      () => {},
    )
    await simulation.wait(5000)
    return () => isPropagated
  }
  const leave = (node: HearsayNode) => simulation.finish(node.leave())
  return { simulation, start, write, leave }
}

describe.each(['direct', 'gossip'] as const)('with %s replication', (replication) => {
  it.each<[string, NodeOptions]>([
    ['an outdated seed', { join: ['10.0.9.9:7946'] }],
    ['a wrong label', { label: 'other' }],
    [
      'a wrong key and a spare seed',
      { encryptionKeys: [new Uint8Array(16)], join: ['10.0.0.1:7946', '10.0.9.9:7946'] },
    ],
    ['an unresolvable name', { join: ['dns+gone.internal:7946'] }],
    ['a provider that lists nobody', { join: [() => []] }],
  ])('a job with %s waits, and its leave closes and rejects', async (_, options) => {
    const { start, write, leave } = setUp({ replication })
    const seed = await start()
    const job = await start({ join: [seed.address], ...options })
    expect((await write(job))()).toBe(false)
    await expect(leave(job)).rejects.toMatchObject(LOSS)
    expect(job.kv.closing.aborted).toBe(true)
  })

  it.each(['waits', 'leaves'])('a job that %s reaches a seed that has started late', async (action) => {
    const { simulation, start, write, leave } = setUp({ replication })
    const host = simulation.hosts.add()
    const job = await start({ join: [host.address] })
    const isPropagated = await write(job)
    const seed = await start({}, host)
    await (action === 'waits' ? simulation.until(isPropagated, 60_000) : leave(job))
    await simulation.finish(seed.kv.idle())
    expect(seed.kv.keys()).toEqual(['key'])
  })

  it.each(['heals', 'lasts'])('a member that has declared its peer dead waits, while the cut %s', async (end) => {
    const { simulation, start, write, leave } = setUp({ replication })
    const seed = await start()
    const node = await start({ join: [seed.address] })
    simulation.hosts.network.cut(seed.address, node.address, 'both')
    await simulation.until(() => node.member(seed.name)?.status === 'dead', 120_000)
    const isPropagated = await write(node)
    expect(isPropagated()).toBe(false)
    await simulation.finish(node.kv.whenPropagated('key', { minMembers: 0 }))
    if (end === 'lasts') return expect(leave(node)).rejects.toMatchObject(LOSS)
    simulation.hosts.network.heal()
    await simulation.until(isPropagated, 120_000)
    expect(seed.kv.keys()).toEqual(['key'])
  })

  it.each(['no seeds', 'itself as a seed', 'a peer that has left'])('a member with %s is quiet', async (kind) => {
    const { simulation, start, write, leave } = setUp({ replication })
    const host = simulation.hosts.add()
    const peer = kind === 'a peer that has left' ? await start() : undefined
    const join = peer ? [peer.address] : kind === 'no seeds' ? [] : [host.address, '10.0.9.9:7946']
    const node = await start({ join }, host)
    if (peer) await leave(peer)
    expect((await write(node))()).toBe(true)
    await leave(node)
  })

  it('a member that never joined is quiet about its ring entry and published state', async () => {
    const { simulation, start, leave } = setUp({ replication })
    const node = await start({ join: ['10.0.9.9:7946'] })
    await simulation.finish(Promise.all([node.publish('load', 1), node.ring('workers').join()]))
    await expect(leave(node)).resolves.toBeUndefined()
  })

  it('a dataDir keeps the writes for the next start', async () => {
    const { simulation, start, write, leave } = setUp({ replication })
    const [seed, host] = [await start(), simulation.hosts.add()]
    const options = { name: 'job', dataDir: '/data' }
    const job = await start({ ...options, join: ['10.0.9.9:7946'] }, host)
    await write(job)
    await leave(job)
    await leave(await start({ ...options, join: [seed.address] }, host))
    expect(seed.kv.keys()).toEqual(['key'])
  })
})
