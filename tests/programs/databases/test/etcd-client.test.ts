// Goal: `@hearsay/etcd` speaks the protocol of a real etcd. Method: what it writes is read with `etcd3`, an independent
// client, and the reverse.
import { once } from 'node:events'
import { type AddressInfo, connect, createServer } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { createEtcdClient, type EtcdClientOptions } from '@hearsay/etcd'
import { freePort } from '@hearsay/test-kit/processes/free-port.mjs'
import { HOST } from '@hearsay/test-kit/processes/programs.ts'
import { startNetwork } from '@hearsay/test-kit/servers/cut-network.ts'
import {
  type EtcdVersion,
  etcdProgram,
  etcdVersions,
  metricOf,
  NO_FSYNC,
  startEtcd,
  urlOf,
} from '@hearsay/test-kit/servers/etcd.ts'
import { Etcd3 } from 'etcd3'
import { describe, it, type TestContext } from 'vitest'
import { pairOf, watchLog } from '../src/etcd-watch-log.ts'

for (const version of etcdVersions) etcdProgram(version)

/** `client` reaches the server through `network`, and `etcd3` directly. */
async function setUp(version: EtcdVersion, { onTestFinished }: TestContext, flags = {}) {
  const server = await startEtcd(version, { ...NO_FSYNC, ...flags })
  const network = await startNetwork(server.port)
  const etcd3 = new Etcd3({ hosts: urlOf(server) })
  const open = (options: Partial<EtcdClientOptions> = {}) => {
    const client = createEtcdClient({ endpoints: [urlOf(network)], ...options })
    onTestFinished(() => client.close())
    return client
  }
  onTestFinished(async () => {
    etcd3.close()
    network.close()
    await server.stop('SIGKILL')
  })
  const client = open()
  // etcd accepts connections before it has created its files, which can take seconds on a busy disk.
  await client.range({ key: 'ready' }, { timeoutMs: 60_000 })
  const watchers = () => metricOf(server, 'etcd_debugging_mvcc_watcher_total')
  return { server, network, etcd3, open, client, watchers }
}

describe.concurrent.each(etcdVersions)('etcd %s', (version) => {
  it('reads, writes and deletes keys and prefixes', async (context) => {
    const { expect } = context
    const { client, etcd3 } = await setUp(version, context)
    const created = await etcd3.put('a/1').value('old')
    const bytes = Buffer.from(Array.from({ length: 1_000_000 }, (_, index) => index % 251))
    const { revision } = await client.put('a/1', bytes)
    expect((await etcd3.get('a/1').buffer())?.equals(bytes)).toBe(true)
    const [entry] = (await client.range({ key: 'a/1' })).entries
    expect(bytes.equals(entry!.value)).toBe(true)
    expect({ ...entry, key: 0, value: 0 }).toMatchObject({
      createRevision: Number(created.header.revision),
      modRevision: revision,
      version: 2,
      lease: 0n,
    })
    for (const key of ['a/', 'a/é', 'a0', 'a', Buffer.of(0x61, 0xff, 1), Buffer.of(0xff, 0xff)])
      await etcd3.put(key).value('')
    const prefixes = ['a/', 'a', '', Buffer.of(0x61, 0xff), Buffer.of(0xff), 'b']
    const ranges = await Promise.all(prefixes.map((prefix) => client.range({ prefix })))
    expect(ranges.map(({ entries }) => entries.length)).toEqual([3, 6, 7, 1, 1, 0])
    expect(await client.delete({ prefix: 'a/' })).toMatchObject({ deleted: 3 })
    expect(await client.delete({ key: 'a' })).toMatchObject({ deleted: 1 })
    expect(await etcd3.getAll().count()).toBe(3)
  })

  it('runs the branch of a transaction that the comparisons select', async (context) => {
    const { expect } = context
    const { client, etcd3 } = await setUp(version, context)
    await etcd3.put('other').value('x')
    await etcd3.put('k').value('1')
    await etcd3.put('k').value('2')
    const holds = async (target: object) =>
      (await client.txn({ compare: [{ key: 'k', ...target } as never], success: [] })).succeeded
    const right = [{ version: 2 }, { createRevision: 3 }, { modRevision: 4 }, { value: '2' }]
    const wrong = [{ version: 0 }, { createRevision: 4 }, { modRevision: 3 }, { value: '' }]
    expect(await Promise.all(right.map(holds))).toEqual([true, true, true, true])
    expect(await Promise.all(wrong.map(holds))).toEqual([false, false, false, false])
    const result = await client.txn({
      compare: [{ key: 'k', version: 0 }],
      success: [{ type: 'delete', key: 'k' }],
      failure: [
        { type: 'put', key: 'new', value: 'n' },
        { type: 'delete', prefix: 'oth' },
        { type: 'range', key: 'k' },
      ],
    })
    expect(result).toMatchObject({
      revision: 5,
      succeeded: false,
      results: [{ type: 'put' }, { type: 'delete', deleted: 1 }, { type: 'range', entries: [{ version: 2 }] }],
    })
    expect(await etcd3.getAll().strings()).toEqual({ k: '2', new: 'n' })
  })

  it('grants, renews and revokes leases', async (context) => {
    const { expect } = context
    const { client, etcd3 } = await setUp(version, context)
    const { id, ttlSeconds } = await client.grantLease(60)
    expect(ttlSeconds).toBe(60)
    await client.put('k', 'v', { lease: id })
    expect((await etcd3.get('k').exec()).kvs[0]?.lease).toBe(String(id))
    await expect.poll(() => client.leaseTimeToLive(id), { interval: 250 }).toBeLessThan(58)
    expect(await client.renewLease(id)).toBe(60)
    expect(Number((await etcd3.leaseClient.leaseTimeToLive({ ID: String(id) })).TTL)).toBeGreaterThanOrEqual(58)
    expect([await client.revokeLease(id), await client.revokeLease(id)]).toEqual([true, false])
    expect(await etcd3.get('k').string()).toBeNull()
    expect([await client.renewLease(id), await client.leaseTimeToLive(id)]).toEqual([undefined, undefined])
    await expect(client.put('k', 'v', { lease: id })).rejects.toMatchObject({ code: 'LEASE_NOT_FOUND' })
  })

  it('resumes a watch on a new connection when its connection goes silent', async (context) => {
    const { expect } = context
    const { client, etcd3, network, watchers } = await setUp(version, context)
    await etcd3.put('w/a').value('1')
    const log = watchLog(client, { prefix: 'w/' })
    await expect.poll(watchers).toBe(1)
    await etcd3.put('w/b').value('2')
    await expect.poll(() => log).toHaveLength(2)
    network.cut()
    await etcd3.put('x').value('unwatched')
    await etcd3.delete().key('w/a')
    await etcd3.put('w/b').value('3')
    await expect.poll(() => log).toEqual(['snapshot [w/a=1]', 'put w/b=2', 'delete w/a=', 'put w/b=3'])
  })

  it('keeps an idle watch open, and cancels it when the loop is left', async (context) => {
    const { expect } = context
    const { server, client, etcd3, watchers } = await setUp(version, context)
    const first = (async () => {
      for await (const update of client.watch({ key: 'k' }))
        if (update.type === 'changes') return update.changes.map(({ entry }) => pairOf(entry))
    })()
    // With PING frames as heartbeats, etcd would close the connection at the fourth.
    await sleep(6000)
    await etcd3.put('k').value('v')
    expect(await first).toEqual(['k=v'])
    await expect.poll(watchers).toBe(0)
    // Streams are counted instead of connections, because the client opens a spare connection if etcd stalls for a
    // second, as it does on a busy machine.
    expect(await metricOf(server, 'grpc_server_started_total.grpc_method="Watch"\\S+')).toBe(1)
  })

  it.for([0, 1])(
    'yields a snapshot when history is compacted %i revisions after a missed deletion',
    async (later, context) => {
      const { expect } = context
      const { client, etcd3, network, watchers } = await setUp(version, context)
      await etcd3.put('k').value('v')
      const log = watchLog(client, { key: 'k' })
      await expect.poll(watchers).toBe(1)
      network.fail('closed')
      let { header } = await etcd3.delete().key('k')
      if (later) header = (await etcd3.put('other').value('v')).header
      await etcd3.kv.compact({ revision: header.revision, physical: true })
      network.heal()
      await expect.poll(() => log).toEqual(['snapshot [k=v]', 'snapshot []'])
      await etcd3.put('k').value('again')
      await expect.poll(() => log.at(-1)).toMatch('k=again')
    },
  )

  it('reports a watch outage, and restarts the watch on a cluster with an older revision', async (context) => {
    const { expect } = context
    const { open, etcd3, network, watchers } = await setUp(version, context)
    const restored = await setUp(version, context)
    await etcd3.put('k').value('v')
    const log = watchLog(open({ timeoutMs: 2000 }), { key: 'k' })
    await expect.poll(watchers).toBe(1)
    network.fail('closed')
    await expect.poll(() => log).toEqual(['snapshot [k=v]', 'UNAVAILABLE'])
    network.heal()
    await expect.poll(() => log.slice(2)).toEqual(['recovered'])
    network.moveTo(restored.server.port)
    network.fail('closed')
    network.heal()
    await expect.poll(() => log.slice(3)).toEqual(['snapshot []'])
  })

  it.for(['silent', 'closed'] as const)(
    'retries a write on a %s connection only if retries are allowed',
    async (how, context) => {
      const { expect } = context
      const { server, network, open, etcd3 } = await setUp(version, context)
      const [careful, repeating] = [open(), open()]
      for (const client of [careful, repeating]) await client.range({ key: 'k' })
      network.cut()
      const outcomes = Promise.allSettled([
        careful.put('once', 'v', { timeoutMs: 3000 }),
        repeating.put('repeated', 'v', { repeatable: true }),
      ])
      // A round trip, during which both writes are sent.
      await metricOf(server, 'etcd_server_has_leader')
      if (how === 'closed') {
        network.fail('closed')
        network.heal()
      }
      expect(await outcomes).toMatchObject([{ reason: { code: 'OUTCOME_UNKNOWN' } }, { status: 'fulfilled' }])
      await careful.put('next', 'v')
      expect(await etcd3.getAll().keys()).toEqual(['next', 'repeated'])
    },
  )

  it('fails over even if each call is aborted early', async (context) => {
    const { expect } = context
    const { server, network, open } = await setUp(version, context)
    const second = await startNetwork(server.port)
    context.onTestFinished(() => second.close())
    // Keeps the second endpoint from answering first on a busy machine.
    second.fail('closed')
    const client = open({ endpoints: [urlOf(network), urlOf(second)] })
    const read = () => client.range({ key: 'k' }, { timeoutMs: 100 })
    await expect.poll(read).toMatchObject({ entries: [] })
    network.fail('silent')
    second.heal()
    await expect(read()).rejects.toMatchObject({ code: 'UNAVAILABLE' })
    await expect.poll(read).toMatchObject({ entries: [] })
  })

  it('does not treat a high-latency endpoint as failed on every call', async (context) => {
    const { expect } = context
    const { server, open } = await setUp(version, context)
    let connections = 0
    const distant = createServer((socket) => {
      connections++
      const upstream = connect(server.port, HOST).on('error', () => socket.destroy())
      socket.on('error', () => {}).on('close', () => upstream.destroy())
      socket.pipe(upstream).on('data', (chunk) => setTimeout(() => socket.write(chunk), 300))
    })
    await once(distant.listen(0, HOST), 'listening')
    context.onTestFinished(() => void distant.close())
    const url = urlOf(distant.address() as AddressInfo)
    const client = open({ endpoints: [url, url] })
    const calls = 10
    for (let count = 0; count < calls; count++) await client.range({ key: 'k' })
    // Each time the client suspects the member, it opens a connection to the other endpoint.
    expect(connections).toBeLessThan(calls / 2)
  })

  it('serves calls while the consumer of a watch stalls, and loses no change', async (context) => {
    const { expect } = context
    const { client, watchers } = await setUp(version, context)
    const updates = client.watch({ key: 'k' })
    await updates.next()
    const first = updates.next()
    await expect.poll(watchers).toBe(1)
    // Writes many times the size of the connection's flow control window.
    for (let count = 0; count < 20; count++) await client.put('k', Buffer.alloc(500_000))
    const versions: number[] = []
    for (let { value } = await first; value?.type === 'changes'; { value } = await updates.next())
      if (versions.push(...value.changes.map(({ entry }) => entry.version)) === 20) break
    expect(versions).toEqual(Array.from({ length: 20 }, (_, index) => index + 1))
  })

  it('reports each kind of rejection with an error code', async (context) => {
    const { expect } = context
    const { client, open } = await setUp(version, context)
    const full = await setUp(version, context, { 'quota-backend-bytes': 500_000 })
    for (const size of [1_700_000, 3_000_000])
      await expect(client.put('k', Buffer.alloc(size))).rejects.toMatchObject({ code: 'TOO_LARGE' })
    const put = { type: 'put', key: 'k', value: 'v' } as const
    await expect(client.txn({ compare: [], success: [put, put] })).rejects.toMatchObject({
      code: 'REJECTED',
      message: expect.stringContaining('duplicate key'),
    })
    await expect(full.client.put('k', Buffer.alloc(1_000_000))).rejects.toMatchObject({ code: 'NO_SPACE' })
    const nobody = urlOf({ port: await freePort() })
    await expect(open({ endpoints: [nobody], timeoutMs: 1000 }).put('k', 'v')).rejects.toMatchObject({
      code: 'UNAVAILABLE',
      message: expect.stringContaining(`${nobody}: connect ECONNREFUSED`),
    })
  })
})
