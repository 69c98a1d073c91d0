// Goal: a seed that is down for a while costs no data, no needless wait, and no more dials than configured.
// Method: whole nodes with default names on virtual time.
import { counter, createNode, type HearsayNode, type NodeOptions, register } from '@hearsay/node'
import { Cluster, upTo } from '@hearsay/test-kit/simulation/cluster.ts'
import { codeLogger } from '@hearsay/test-kit/simulation/loggers.ts'
import { runUntil } from '@hearsay/test-kit/simulation/time.ts'
import { describe, expect, it, vi } from 'vitest'
import { namesIn, Scene, seeds } from '../go/dskit-scene.ts'

const [SEED, OTHER, MOVED] = ['10.0.0.1:7946', '10.0.0.2:7946', '10.0.0.3:7946']
const FOREIGN = '10.0.0.4:7946'
const viewsOf = (node: HearsayNode) => node.kv.get('views', counter)?.value

class Service extends Cluster {
  readonly warnings: string[] = []

  async replica(address: string, options: NodeOptions = {}) {
    const process = this.hosts.at(address).spawn()
    const dial = vi.spyOn(process.options.transport, 'dial')
    const logger = codeLogger(this.warnings)
    return {
      dial,
      process,
      node: await this.finish(createNode({ join: [SEED], logger, ...process.options, ...options })),
    }
  }

  async countView(node: HearsayNode): Promise<void> {
    await this.finish(node.kv.update('views', counter, (count) => count.add(1)))
  }

  /** Returns the replica that remains of a pair after the seed has left. */
  async survivor(options?: NodeOptions) {
    const seed = await this.replica(SEED, options)
    const other = await this.replica(OTHER, options)
    await this.countView(other.node)
    await this.wait(5000)
    await this.finish(seed.node.leave())
    return other
  }

  async timeLeave(node: HearsayNode): Promise<number> {
    const sinceMs = this.world.now
    await this.finish(node.leave())
    return this.world.now - sinceMs
  }
}

describe('a member that leaves alone', () => {
  it.each<NodeOptions>([{}, { replication: 'gossip' }, { rejoinIntervalMs: 0 }])(
    'hands its store to a seed that has just restarted, with %j',
    async (options) => {
      const service = new Service()
      const { node } = await service.survivor(options)
      const restarted = await service.replica(SEED, options)
      await service.timeLeave(node)
      expect([viewsOf(restarted.node), service.warnings]).toEqual([1, []])
    },
  )

  it('finds a seed whose name has just moved to another address', async () => {
    const service = new Service()
    const join = ['seed.internal:7946']
    service.world.names.set('seed.internal', ['10.0.0.1'])
    const { node } = await service.survivor({ join })
    service.world.names.set('seed.internal', ['10.0.0.3'])
    const restarted = await service.replica(MOVED, { join })
    await service.timeLeave(node)
    expect(viewsOf(restarted.node)).toBe(1)
  })

  it.each([
    ['refuses connections', 50],
    ['has vanished', 1050],
  ])('ends a full stop quietly if the host of its seed %s, within %i ms', async (host, limitMs) => {
    const service = new Service()
    const { node } = await service.survivor()
    await service.wait(1000)
    if (host === 'has vanished') service.network.cut(OTHER, SEED, 'both')
    expect(await service.timeLeave(node)).toBeLessThan(limitMs)
    expect(service.warnings).toEqual([])
  })

  it('does not wait for a vanished seed while another seed is alive', async () => {
    const service = new Service()
    await service.replica(MOVED)
    const { node } = await service.survivor({ join: [SEED, MOVED] })
    service.network.cut(OTHER, SEED, 'both')
    await service.wait(5000)
    expect(await service.timeLeave(node)).toBeLessThan(1000)
  })

  it('does not try its seed again if it never had a peer, and has no writes', async () => {
    const service = new Service()
    const { node, dial } = await service.replica(OTHER)
    await service.finish(node.publish('load', 1))
    expect(await service.timeLeave(node)).toBeLessThan(50)
    expect(dial).toHaveBeenCalledOnce()
  })

  it('does not merge two dskit clusters at its seeds', async () => {
    const scene = new Scene()
    const old = await scene.server('old', seeds[0]!, [])
    const { node } = await scene.ours(1, {
      allowForeignCodecs: true,
      joinRetry: { minBackoffMs: 60_000, maxBackoffMs: 60_000 },
    })
    await scene.finish(node.kv.update('views', counter, (count) => count.add(1)))
    await scene.finish(old.memberlist.leave().then(() => old.memberlist.close()))
    const [a, b] = [await scene.server('a', seeds[1]!, []), await scene.server('b', seeds[2]!, [])]
    await scene.finish(node.leave())
    expect([a, b].filter(({ memberlist }) => memberlist.member(node.name)).length).toBe(1)
    await scene.wait(60_000)
    expect([a.memberlist.member('b'), b.memberlist.member('a')]).toEqual([undefined, undefined])
    expect([namesIn(a).includes('b'), namesIn(b).includes('a')]).toEqual([false, false])
  })
})

describe('the only seed, restarted under a new name,', () => {
  async function start(addresses: string[], options?: NodeOptions) {
    const service = new Service()
    const seed = await service.replica(SEED, options)
    const others: HearsayNode[] = []
    for (const address of addresses) others.push((await service.replica(address, options)).node)
    await service.countView(others[0]!)
    await service.wait(3000)
    const oldStatus = () => others[0]!.members().find(({ name }) => name === seed.node.name)?.status
    const untilSuspect = async () =>
      expect(await runUntil(service.world, () => oldStatus() === 'suspect', 9000)).toBe(true)
    return { service, seed, others, oldStatus, untilSuspect }
  }

  it('gets the store of two members that leave together', async () => {
    const { service, seed, others } = await start([OTHER, MOVED])
    await service.finish(seed.node.leave())
    await service.wait(100)
    const { node } = await service.replica(SEED)
    await service.finish(Promise.all(others.map((other) => other.leave())))
    expect(viewsOf(node)).toBe(1)
  })

  it('gets the store of a member that leaves while the old name is suspect', async () => {
    const { service, seed, others, untilSuspect } = await start([OTHER])
    seed.process.crash()
    await untilSuspect()
    await service.wait(100)
    const { node } = await service.replica(SEED)
    await service.timeLeave(others[0]!)
    expect(viewsOf(node)).toBe(1)
  })

  it('is found by a peer that dials the old name', async () => {
    const { service, seed, others, oldStatus } = await start([OTHER, MOVED])
    seed.process.crash()
    const { node } = await service.replica(SEED)
    await service.countView(others[0]!)
    await service.wait(500)
    expect(viewsOf(node)).toBe(2)
    expect(oldStatus()).toBeOneOf(['dead', undefined])
  })

  it('is found without connections while the old name is suspect', async () => {
    const { service, seed, untilSuspect } = await start([OTHER, MOVED], { replication: 'gossip' })
    seed.process.crash()
    await untilSuspect()
    await service.wait(100)
    const { node } = await service.replica(SEED, { replication: 'gossip' })
    await service.wait(2100)
    expect(viewsOf(node)).toBe(1)
  })

  it('is found promptly despite a long backoff', async () => {
    const service = new Service()
    await service.survivor({ joinRetry: { minBackoffMs: 60_000, maxBackoffMs: 60_000 } })
    const { node } = await service.replica(SEED)
    await service.wait(2100)
    expect(viewsOf(node)).toBe(1)
  })

  it.each(['leave', 'crash'])('is not confused with another cluster at its address after a %s', async (end) => {
    // Tests the retries alone. The next test covers periodic push/pulls.
    const { service, seed, others } = await start([OTHER, MOVED], { tuning: { pushPull: { intervalMs: 0 } } })
    const foreign = await service.replica(FOREIGN, { join: [] })
    await service.wait(90_000)
    if (end === 'leave') await service.finish(seed.node.leave())
    else seed.process.crash()
    await service.wait(1000)
    await service.replica(SEED, { join: [FOREIGN] })
    if (end === 'crash') await service.wait(15_000)
    await service.finish(Promise.all(others.map((other) => other.leave())))
    await service.wait(2000)
    expect([viewsOf(foreign.node), foreign.node.members().length]).toEqual([undefined, 2])
  })

  it.each([
    ['merges with another cluster that has the same label', 'ours', 1],
    ['stays apart from a cluster with another label', 'theirs', undefined],
  ])('%s if a push/pull reaches its address before the crash is noticed', async (_, label, views) => {
    const { service, seed } = await start([OTHER], { label: 'ours', tuning: { pushPull: { intervalMs: 100 } } })
    const foreign = await service.replica(FOREIGN, { label, join: [] })
    await service.wait(90_000)
    seed.process.crash()
    await service.replica(SEED, { label, join: [FOREIGN] })
    await service.wait(15_000)
    expect(viewsOf(foreign.node)).toBe(views)
  })
})

describe('a joining node', () => {
  it('that is its own seed gets the store although its packets are dropped for 1.7 s', async () => {
    const service = new Service()
    await service.countView((await service.replica(SEED)).node)
    service.network.cut(OTHER, SEED, 'both')
    let isDropping = true
    service.world.schedule(1700, () => {
      isDropping = false
      service.network.heal()
    })
    const { options } = service.hosts.at(OTHER).spawn()
    const dial = options.transport.dial.bind(options.transport)
    // TCP repeats a SYN after 1 s and 3 s, which the memory network does not.
    vi.spyOn(options.transport, 'dial').mockImplementation(async (...args) => {
      for (let pauseMs = 1000; isDropping; pauseMs *= 2)
        await new Promise<void>((resolve) => options.system.arm(pauseMs, resolve))
      return dial(...args)
    })
    const node = await service.finish(createNode({ join: [SEED, OTHER], logger: false, ...options }))
    expect([node.joined, viewsOf(node)]).toEqual([true, 1])
  })

  it('gives no warning for a state that outlasts joinTimeoutMs, but arrives before the start ends', async () => {
    const service = new Service(1, 100)
    const seed = await service.replica(SEED)
    await service.finish(
      Promise.all(upTo(2000).map((at) => seed.node.kv.update(`k${at}`, register, (it) => it.set(at)))),
    )
    await service.wait(10_000)
    const { node } = await service.replica(OTHER, { joinTimeoutMs: 500 })
    expect([node.joined, node.kv.keys().length, service.warnings]).toEqual([true, 2000, []])
  })
})

describe('a stopped seed', () => {
  const joinRetry = { minBackoffMs: 60_000, maxBackoffMs: 60_000 }

  it.each<NodeOptions>([{}, { rejoinIntervalMs: 0 }, { tuning: { rejoin: { intervalMs: 0 } } }])(
    'is dialled once per backoff, and joined when it starts, with %j',
    async (options) => {
      const service = new Service()
      const { node, dial } = await service.replica(OTHER, { joinRetry, ...options })
      await service.wait(301_000)
      expect(dial.mock.calls.length).toBeOneOf([5, 6])
      await service.replica(SEED)
      await service.wait(73_000)
      expect(node.seeds()).toEqual([{ seed: SEED, outcome: 'joined' }])
    },
  )

  it('is dialled at pauses that grow to the backoff after it has left', async () => {
    const service = new Service()
    const { dial } = await service.survivor({ joinRetry })
    dial.mockClear()
    await service.wait(300_000)
    expect(dial.mock.calls.length).toBeOneOf([6, 7, 8])
  })

  it('is dialled at most every 1.6 s by default, and reported once', async () => {
    const service = new Service()
    const onJoinFailed = vi.fn()
    const { dial } = await service.replica(OTHER, { onJoinFailed })
    await service.wait(5000)
    for (const _ of upTo(80)) {
      dial.mockClear()
      await service.wait(1500)
      expect(dial.mock.calls.length).toBeLessThan(2)
    }
    expect(onJoinFailed).toHaveBeenCalledOnce()
    expect(service.warnings).toEqual(['HEARSAY_SEED_UNREACHABLE', 'HEARSAY_JOIN_FAILED'])
  })

  it('is reported with a new reason when it returns with another label', async () => {
    const service = new Service()
    const { node } = await service.replica(OTHER)
    await service.wait(30_000)
    await service.replica(SEED, { label: 'other' })
    await service.wait(15_000)
    expect(node.seeds()).toMatchObject([{ outcome: 'failed', reason: expect.stringContaining('label') }])
  })
})
