// Goal: a member that is composed from the individual packages has the features and the guarantees of a node.
// Method: composed members beside whole nodes, on virtual time.
import { createAdmin, registerMetrics } from '@hearsay/admin'
import { SeedJoiner } from '@hearsay/discovery'
import { defineKey, KvStore, replicate } from '@hearsay/kv'
import { Memberlist } from '@hearsay/membership'
import * as messagingExports from '@hearsay/messaging'
import { defineRequest, defineTopic, Messaging } from '@hearsay/messaging'
import { shardedState } from '@hearsay/sharding'
import { createAdapter, Emitter } from '@hearsay/socket.io-adapter'
import { Cluster, upTo } from '@hearsay/test-kit/simulation/cluster.ts'
import { type Composed, composed, startComposed } from '@hearsay/test-kit/simulation/composed.ts'
import { Server } from 'socket.io'
import { describe, expect, it, onTestFinished, vi } from 'vitest'

const limit = defineKey<number>('limit')

async function pair() {
  const cluster = new Cluster()
  const { node } = await cluster.start('node')
  const member = await startComposed(cluster, 'composed', [node.address], { tags: { zone: 'a' } })
  return { cluster, node, member, ...member }
}

function bare(cluster: Cluster, name = 'bare') {
  const { options } = cluster.hosts.named(name).spawn()
  return { memberlist: new Memberlist({ name, ...options }), system: options.system }
}

describe('Messaging', () => {
  it('exports no encoder, so that a program that encodes its bodies fails at its import', () => {
    expect(Object.keys(messagingExports).sort()).toEqual([
      'Messaging',
      'MessagingError',
      'defineRequest',
      'defineStream',
      'defineTopic',
    ])
  })

  it('exchanges typed requests, topics, presence, tags and published values with a node', async () => {
    const { cluster, node, messaging, replication, warnings } = await pair()
    const double = defineRequest<number, number>('double')
    const news = defineTopic<{ text: string }>('news')
    const heard: unknown[] = []
    messaging.rpc(double).handle((value) => 2 * value)
    await cluster.finish(messaging.topic(news).subscribe((body) => void heard.push(body)))
    messaging.presence('room').track('user', { isTyping: true })
    await replication.publish('load', 0.5)
    await cluster.finish(node.topic(news).publish({ text: 'hello' }))
    expect(await cluster.finish(node.rpc(double).request('composed', 21))).toBe(42)
    await cluster.wait(1000)
    expect(heard).toEqual([{ text: 'hello' }])
    expect(node.presence('room').list().get('user')).toEqual([{ member: 'composed', meta: { isTyping: true } }])
    expect(node.member('composed')?.tags).toEqual({ zone: 'a' })
    expect([...node.published('load')]).toEqual([['composed', 0.5]])
    expect(warnings).toEqual([])
  })

  it('raises a gap for a broadcast that was discarded during a long partition', async () => {
    const { cluster, node, memberlist, messaging } = await pair()
    const gaps: string[] = []
    messaging.on('gap', ({ member }) => gaps.push(member))
    cluster.network.cut(node.address, memberlist.address, 'both')
    void node.broadcast('lost')
    await cluster.wait(90_000)
    cluster.network.heal()
    await cluster.until(() => gaps.length > 0, 120_000)
    expect(gaps[0]).toBe('node')
  })

  it('rejects a second Messaging for one memberlist', () => {
    expect(() => new Messaging(composed(new Cluster(), 'a').memberlist)).toThrow('already has a Messaging')
  })
})

describe('the start', () => {
  const starts = {
    'start({ join })': ({ memberlist }: Composed, join: string[]) => memberlist.start({ join }),
    'start() and join()': ({ memberlist }: Composed, join: string[]) =>
      memberlist.start().then(() => memberlist.join(join)),
    'start({ join: SeedJoiner })': ({ memberlist, process }: Composed, join: string[]) =>
      memberlist.start({ join: new SeedJoiner(memberlist, { join: [() => join], system: process.options.system }) }),
  }

  it.each(Object.entries(starts))('after %s, a member has the store, and all others know it', async (_, start) => {
    const cluster = new Cluster()
    const first = await startComposed(cluster, 'm0', [])
    const join = [first.memberlist.address]
    const others = [first]
    for (const index of upTo(7)) others.push(await startComposed(cluster, `m${index + 1}`, join))
    await first.store.key(limit).set(5)
    for (const { messaging } of others) messaging.handle('name', () => 'ok')
    const member = composed(cluster, 'new')
    const heard: unknown[] = []
    member.messaging.on('message', ({ data }) => heard.push(data))
    const calls = start(member, join).then(() => {
      expect(member.store.key(limit).get()).toBe(5)
      return Promise.all(
        others.flatMap(({ memberlist: { name }, messaging }) => [
          messaging.broadcast(name),
          member.messaging.request(name, 'name'),
        ]),
      )
    })
    await cluster.finish(calls)
    await cluster.wait(10)
    expect(heard.toSorted()).toEqual(others.map(({ memberlist }) => memberlist.name))
  })

  it('holds a request that arrives during start({ join }) for a handler that is added after it', async () => {
    const cluster = new Cluster()
    const { node } = await cluster.start('node')
    const { memberlist, messaging } = composed(cluster, 'new')
    const answer = new Promise((resolve) => node.once('member', () => resolve(node.request('new', 'name'))))
    const started = memberlist.start({ join: [node.address] }).then(() => messaging.handle('name', () => 'new'))
    expect((await cluster.finish(Promise.all([answer, started])))[0]).toBe('new')
  })

  it('follows the joiner that it is given, which another one cannot stop', async () => {
    const cluster = new Cluster()
    const { node } = await cluster.start('node')
    const { memberlist } = composed(cluster, 'a')
    const join = new SeedJoiner(memberlist, { join: [node.address], requireJoin: true })
    const other = new SeedJoiner(memberlist, { join: [() => []] })
    const starting = memberlist.start({ join })
    await cluster.until(() => join.status()[0] !== undefined && other.status().length === 0, 1000)
    other.stop()
    await cluster.finish(starting)
    expect(join.status()).toEqual([{ seed: node.address, outcome: 'joined' }])
  })

  it('closes all parts if a required join fails', async () => {
    const cluster = new Cluster()
    const { memberlist, messaging, process } = composed(cluster, 'a')
    const { system } = process.options
    const join = new SeedJoiner(memberlist, {
      join: [cluster.hosts.add().address],
      requireJoin: true,
      system,
      logger: false,
    })
    await expect(cluster.finish(memberlist.start({ join }))).rejects.toMatchObject({ code: 'JOIN_FAILED' })
    expect(messaging.isClosed).toBe(true)
  })

  it.each([[{ seeds: ['10.0.0.1'] }], [{ join: '10.0.0.1' }], [['10.0.0.1']]])(
    'rejects start(%j), and can still be started',
    async (options) => {
      const cluster = new Cluster()
      const { memberlist } = composed(cluster, 'a')
      await expect(memberlist.start(options as never)).rejects.toMatchObject({ code: 'INVALID_ARGUMENT' })
      await cluster.finish(memberlist.start({ join: [] }))
    },
  )

  it('gives members without a name different ones', async () => {
    const cluster = new Cluster()
    const a = await startComposed(cluster, 'a', [], { name: undefined })
    const b = await startComposed(cluster, 'b', [a.memberlist.address], { name: undefined })
    expect(b.memberlist.name).toMatch(/-[0-9a-f]{8}$/)
    expect(a.memberlist.members()).toHaveLength(2)
  })
})

describe('the admin handler', () => {
  function adminOf(memberlist: Memberlist) {
    const admin = createAdmin(memberlist, { authorize: () => true })
    onTestFinished(() => admin.close())
    return (path: string) => admin.fetch(new Request(`http://localhost${path}`))
  }

  it('serves the members, keys, rings and metrics of a composed member', async () => {
    const { cluster, memberlist, store, rings } = await pair()
    await store.key(limit).set(5)
    await cluster.finish(rings.get('workers').join())
    const get = adminOf(memberlist)
    const text = async (path: string) => (await get(path)).text()
    expect(await text('/api/v1/members')).toContain('"node"')
    expect(await text('/api/v1/kv')).toContain('"limit"')
    expect(await text('/api/v1/rings/workers')).toContain('"composed"')
    expect(await text('/metrics')).toMatch(/^memberlist_client_cluster_members_count 2$/m)
    for (const path of ['/', '/ready', '/memberlist']) expect([path, (await get(path)).status]).toEqual([path, 200])
  })

  it('is unavailable before the start, and serves a member that has only a store', async () => {
    const cluster = new Cluster()
    const { memberlist, system } = bare(cluster)
    replicate(new KvStore({ system }), { memberlist })
    const get = adminOf(memberlist)
    expect([(await get('/live')).status, (await get('/api/v1/members')).status]).toEqual([200, 503])
    await cluster.finish(memberlist.start({ join: [] }))
    for (const path of ['/', '/ready', '/metrics', '/api/v1/members', '/api/v1/rings'])
      expect([path, (await get(path)).status]).toEqual([path, 200])
  })

  it("adds a composed member's metrics to the application's registry", async () => {
    const { memberlist } = await pair()
    const metrics: { name: string; get(): Promise<{ values: unknown[] }> }[] = []
    registerMetrics({ registerMetric: (metric) => void metrics.push(metric) }, memberlist)
    const count = metrics.find(({ name }) => name === 'memberlist_client_cluster_members_count')!
    expect((await count.get()).values).toMatchObject([{ value: 2 }])
  })
})

describe('sharded state', () => {
  const options = { load: () => ({ count: 0 }), methods: { add: (state: { count: number }) => ++state.count } }

  it('is shared with a node, which takes over the keys when the composed member leaves', async () => {
    const { cluster, node, memberlist } = await pair()
    const [ofNode, ofMember] = await cluster.finish(
      Promise.all([shardedState(node, 'counts', options), shardedState(memberlist, 'counts', options)]),
    )
    const addToAll = (state: typeof ofNode) =>
      cluster.finish(Promise.all(upTo(30).map((key) => state.for(`${key}`).add())))
    await cluster.wait(5000)
    await addToAll(ofMember)
    expect(ofMember.metrics().keys).toBeGreaterThan(0)
    await cluster.finish(memberlist.leave())
    expect(new Set(await addToAll(ofNode))).toEqual(new Set([2]))
  })

  it('serves no call until the member has reached a seed, unless it is its own only seed', async () => {
    const cluster = new Cluster()
    const firstCall = async (name: string, seed: string) => {
      const { memberlist } = await startComposed(cluster, name, [cluster.hosts.named(seed).address])
      const state = await cluster.finish(shardedState(memberlist, 'counts', options))
      return cluster.finish(state.for('key').add()).catch(({ code }) => code)
    }
    expect([await firstCall('a', 'absent'), await firstCall('b', 'b')]).toEqual(['UNAVAILABLE', 1])
  })
})

it('the Socket.IO adapter of a composed member receives what a node emits', async () => {
  const { cluster, node, memberlist } = await pair()
  const io = new Server({ adapter: createAdapter(memberlist) })
  onTestFinished(() => io.of('/').adapter.close())
  const heard = vi.fn()
  io.on('hello', heard)
  await cluster.wait(1000)
  const emitter = new Emitter(node)
  await vi.waitFor(async () => {
    emitter.serverSideEmit('hello', 1)
    await cluster.wait(100)
    expect(heard).toHaveBeenCalledWith(1)
  })
})

it.each<[string, (memberlist: Memberlist) => unknown, string]>([
  ['createAdmin', (memberlist) => createAdmin(memberlist, { apiToken: 's3cret' }), 'replicate(store'],
  ['registerMetrics', (memberlist) => registerMetrics({ registerMetric() {} }, memberlist), 'replicate(store'],
  ['shardedState', (memberlist) => shardedState(memberlist, 'counts', { host: false }), 'new MemberRings('],
  ['createAdapter', (memberlist) => createAdapter(memberlist), 'new Messaging(memberlist)'],
])('%s names the part that a memberlist lacks', async (_, use, remedy) => {
  await expect(async () => use(bare(new Cluster()).memberlist)).rejects.toMatchObject({
    code: 'CONFIG_INVALID',
    message: expect.stringContaining(remedy),
  })
})
