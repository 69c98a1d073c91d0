// Goal: a call is handled after its sender's earlier writes, whatever route they take, and costs nothing extra without
// them. Method: whole nodes on virtual time, whose handlers read the store.
import { KvStore, replicate } from '@hearsay/kv'
import { Memberlist } from '@hearsay/membership'
import { Messaging } from '@hearsay/messaging'
import { defineKey, type NodeOptions, register } from '@hearsay/node'
import { Cluster, type Member, upTo } from '@hearsay/test-kit/simulation/cluster.ts'
import { CALLS, OrderProbes, WRITES } from '@hearsay/test-kit/simulation/write-order.ts'
import { describe, expect, it } from 'vitest'

const key = (name: string | number) => defineKey<string>(`key/${name}`)
const set = ({ node }: Member, name: string | number, value: string) => node.kv.key(key(name)).set(value)
const bytesSent = ({ node }: Member): number => node.metrics().messaging!.bytesSent

async function start(options: NodeOptions = {}) {
  const cluster = new Cluster()
  const a = await cluster.start('a', undefined, options)
  const b = await cluster.start('b', a, options)
  const c = await cluster.start('c', a, options)
  const serve = ({ node }: Member) => {
    node.handle<string | number>('length', (name) => node.kv.key(key(name)).get()?.length ?? -1)
    node.handle('count', () => node.kv.keys().length)
  }
  for (const member of [a, b, c]) serve(member)
  await cluster.wait(3000)
  const ask = (name: string, body?: unknown) => cluster.finish(a.node.request('b', name, body))
  return { cluster, a, b, c, ask, serve }
}

describe.each(['direct', 'gossip'] as const)('with %s replication', (replication) => {
  it('every kind of call follows every kind of write', async () => {
    const { cluster, a, b, c } = await start({ replication })
    const probes = new OrderProbes(cluster)
    for (const { node } of [a, b, c]) await probes.serve(node)
    for (const write of WRITES)
      for (const call of CALLS) await cluster.finish(probes.probe(a.node, b.node, write, call))
    await cluster.wait(100)
    // A broadcast has two readers, and a topic message three.
    expect([probes.stale, probes.readCount]).toEqual([[], WRITES.length * (CALLS.length + 3)])
  })

  it('100 requests and 100 topic messages each read the value that was set before them', async () => {
    const { cluster, a, b, ask } = await start({ replication })
    const lengths: unknown[] = []
    await cluster.finish(b.node.topic('changed').subscribe(() => lengths.push(b.node.kv.key(key('k')).get()?.length)))
    for (const index of upTo(100)) {
      await set(a, 'k', 'x'.repeat(2 * index))
      lengths.push(await ask('length', 'k'))
      await set(a, 'k', 'x'.repeat(2 * index + 1))
      void a.node.topic('changed').publish(null)
      await cluster.until(() => lengths.length === 2 * index + 2, 1000)
    }
    expect(lengths).toEqual(upTo(200))
  })

  it.each([32_700, 100_000, 3_000_000])('a request follows a value of %i bytes', async (size) => {
    const { a, ask } = await start({ replication })
    void set(a, 'large', 'x'.repeat(size))
    expect(await ask('length', 'large')).toBe(size)
  })

  it.each([1000, 6000])('a request follows a burst of %i keys', async (count) => {
    const { a, ask } = await start({ replication })
    for (const index of upTo(count)) void set(a, index, 'value')
    expect(await ask('count')).toBe(count)
  })

  it('calls keep their order while members write large values and call each other', async () => {
    const { cluster, a, b } = await start({ replication })
    const heard: Record<string, unknown[]> = { a: [], b: [] }
    const calls: Promise<unknown>[] = []
    for (const [from, { node }] of [
      [a, b],
      [b, a],
    ] as const) {
      node.handle<number>('step', (step) => heard[node.name]!.push([step, !!node.kv.key(key(node.name + step)).get()]))
      for (const step of upTo(12)) {
        void set(from, node.name + step, 'x'.repeat(step % 3 === 0 ? 50_000 : 1))
        calls.push(from.node[step % 2 ? 'request' : 'notify'](node.name, 'step', step))
      }
    }
    await cluster.finish(Promise.all(calls))
    const expected = upTo(12).map((step) => [step, true])
    expect(heard).toEqual({ a: expected, b: expected })
  })

  it.each([3500, 12_000, 45_000])('a message that is retained for %i ms follows writes and deletions', async (ms) => {
    const { cluster, a, b, c } = await start({ replication })
    await cluster.finish(set(a, 'old', 'value').then(() => a.node.request('b', 'count')))
    let seen: unknown
    b.node.on('message', () => (seen = ['old', 'new'].map((name) => b.node.kv.key(key(name)).get()?.length)))
    cluster.isolate(b, [a, c])
    // Replication needs longer for a large value than the message does.
    void set(a, 'new', 'x'.repeat(3_000_000))
    void a.node.kv.delete(key('old').name)
    void a.node.broadcast(1)
    await cluster.wait(ms)
    cluster.network.heal()
    await cluster.until(() => seen !== undefined, 60_000)
    expect(seen).toEqual([undefined, 3_000_000])
  })
})

it('a request over a relay follows a write', async () => {
  const { cluster, a, b, ask } = await start()
  cluster.isolate(b, [a])
  await cluster.finish(a.node.request('b', 'count').catch(() => {}))
  await cluster.wait(5000)
  for (const size of [1, 100_000]) {
    void set(a, 'relayed', 'x'.repeat(size))
    expect(await ask('length', 'relayed')).toBe(size)
  }
})

it('a request follows the writes that the previous process of its receiver had', async () => {
  const { cluster, a, c, ask, serve } = await start({ replication: 'gossip' })
  cluster.isolate(c, [a])
  void set(a, 'early', 'value')
  await ask('count')
  cluster.crash('b')
  serve(await cluster.start('b', c, { replication: 'gossip' }))
  expect(await ask('length', 'early')).toBe(5)
})

it('a request from a change listener follows that change', async () => {
  const { cluster, a } = await start()
  const answer = new Promise((resolve) => a.node.kv.on('change', () => resolve(a.node.request('b', 'length', 'new'))))
  void set(a, 'new', 'value')
  expect(await cluster.finish(answer)).toBe(5)
})

it.each([1, 100_000])('a vanished member does not delay a request after a write of %i bytes', async (size) => {
  const { cluster, a, b, c, ask } = await start()
  cluster.isolate(c, [a, b])
  const startedAt = cluster.world.now
  void set(a, 'key', 'x'.repeat(size))
  expect(await ask('length', 'key')).toBe(size)
  // Three round trips of at most 2.4 ms, and the transfer.
  expect(cluster.world.now - startedAt).toBeLessThan(20)
})

it.each([1, 100_000])('a write of %i bytes that the receiver rejects blocks no call', async (size) => {
  const { cluster, a, ask } = await start()
  const unknown = { ...register, codecId: 'unknown' }
  a.node.kv.declare(unknown)
  await cluster.finish(a.node.kv.update('rejected', unknown, (held) => held.set('x'.repeat(size))))
  void set(a, 'next', 'value')
  expect([await ask('length', 'next'), await ask('count')]).toEqual([5, 1])
})

it('replicated writes are not sent again, and add nothing to the calls after the first', async () => {
  const { cluster, a, ask } = await start()
  const cost = async (): Promise<number> => {
    const before = bytesSent(a)
    await ask('count')
    await cluster.wait(10)
    return bytesSent(a) - before
  }
  // The least of several excludes background traffic.
  const usual = async () => Math.min(await cost(), await cost(), await cost())
  const before = await usual()
  for (const index of upTo(1000)) void set(a, index, 'x'.repeat(1000))
  await cluster.wait(10_000)
  expect(await cost()).toBeLessThan(10_000)
  expect(await usual()).toBe(before)
})

it('a request between composed members follows a write', async () => {
  const cluster = new Cluster()
  const compose = async (name: string, seeds: string[]) => {
    const { options } = cluster.hosts.named(name).spawn()
    const memberlist = new Memberlist({ name, logger: false, ...options })
    const messaging = new Messaging(memberlist, { system: options.system })
    const store = new KvStore({ system: options.system })
    replicate(store, { memberlist, messaging })
    messaging.handle('read', () => store.key(key('composed')).get())
    await cluster.finish(memberlist.start())
    if (seeds.length > 0) await cluster.finish(memberlist.join(seeds))
    return { memberlist, messaging, store }
  }
  const { messaging, store } = await compose('b', [(await compose('a', [])).memberlist.address])
  await cluster.wait(3000)
  await store.key(key('composed')).set('value')
  expect(await cluster.finish(messaging.request('a', 'read', null))).toBe('value')
})
