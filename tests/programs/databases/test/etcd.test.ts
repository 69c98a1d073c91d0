// Goal: leases work in a real etcd through an `etcd3` client, even when the server restarts, rejects requests or sends
// no change events.
import { setTimeout as sleep } from 'node:timers/promises'
import * as lease from '@hearsay/lease'
import { createLeases, etcdLeases, type LeaseState } from '@hearsay/lease'
import { leaseStoreTests } from '@hearsay/lease/test-kit'
import { HOST } from '@hearsay/test-kit/processes/programs.ts'
import { startNetwork } from '@hearsay/test-kit/servers/cut-network.ts'
import { startEtcd } from '@hearsay/test-kit/servers/etcd.ts'
import * as cockatiel from 'cockatiel'
import { Etcd3, type IOptions } from 'etcd3'
import { afterAll, describe, expect, it, onTestFinished } from 'vitest'
import { crowd } from '../src/crowd.ts'
import { runSample } from '../src/readme.ts'

const server = await startEtcd()
const hosts = `http://${HOST}:${server.port}`
const clients: Etcd3[] = []
const open = (options = {}): Etcd3 => {
  const client = new Etcd3({ hosts, ...options })
  clients.push(client)
  return client
}
const client = open()
const request = { holder: 'a', durationMs: 10_000, signal: new AbortController().signal }
afterAll(async () => {
  for (const client of clients) client.close()
  await server.stop()
})

describe.concurrent('the etcd lease store with an etcd3 client', () => {
  for (const { name, run } of leaseStoreTests({ open: () => etcdLeases(client) })) it(name, run)
})

it('the README sample for etcd3 runs', async () => {
  process.env.ETCD_HOSTS = hosts
  const { revision } = (await client.kv.range({ key: Buffer.from('x') })).header
  class Client extends Etcd3 {
    constructor(options: IOptions) {
      super(options)
      clients.push(this)
    }
  }
  await runSample('etcd with the etcd3 package', { '@hearsay/lease': lease, cockatiel, etcd3: { Etcd3: Client } })
  expect(Number((await client.kv.range({ key: Buffer.from('x') })).header.revision)).toBeGreaterThan(Number(revision))
})

it('sends few requests while many members wait, and hands over a released lease immediately', async () => {
  const count = async () => {
    const metrics = await (await fetch(`${hosts}/metrics`)).text()
    const counters = metrics.matchAll(/^grpc_server_msg_received_total\{.*\} (\d+)$/gm)
    return [...counters].reduce((sum, [, value]) => sum + Number(value), 0)
  }
  const durationMs = 6000
  const { requestsPerSecond, handOverMs } = await crowd(() => etcdLeases(client), count, {
    durationMs,
    observeMs: 7000,
  })
  expect(requestsPerSecond).toBeLessThanOrEqual(2)
  expect(handOverMs).toBeLessThan(durationMs / 10)
})

/** Creates a store that records each request before sending it, and can drop the response. */
const noting = (calls: string[], loses: (call: string) => boolean = () => false) => {
  const noted = <Service extends object>(service: Service): Service =>
    new Proxy(service, {
      get: (target, name) => async (request: object, options: object) => {
        const call = String(name)
        calls.push(call)
        const answer = await (target as Record<string, (...given: object[]) => object>)[call]!(request, options)
        if (loses(call)) throw new Error('the answer was lost')
        return answer
      },
    })
  const { prefix, kv, leaseClient, watchClient } = open()
  return etcdLeases({ prefix, watchClient, kv: noted(kv), leaseClient: noted(leaseClient) })
}

it('needs one request to release a lease, and two for the next holder to acquire it', async () => {
  const calls: string[] = []
  const [one, two] = [1, 2].map(() => createLeases({ store: noting(calls), durationMs: 60_000 }))
  const held = await one!.hold('counted')
  const next = two!.hold('counted')
  await expect.poll(() => calls).toHaveLength(6)
  await sleep(300)
  calls.length = 0
  await Promise.all([held.release(), next])
  expect(calls).toEqual(['leaseRevoke', 'leaseGrant', 'txn'])
  await two!.close()
})

it('renews the lease when an acquisition is retried after its response was lost', async () => {
  const losing = new Set<string>()
  const store = noting([], (call) => losing.delete(call))
  const asked = { ...request, lease: 'lost', durationMs: 60_000 }
  const lasts = async () => (await etcdLeases(client).read(asked)).expiresInMs
  await store.read(asked)
  losing.add('txn')
  await expect(store.acquire(asked)).rejects.toThrow('the answer was lost')
  await sleep(4000)
  const before = await lasts()
  expect((await store.acquire(asked)).holder).toBe('a')
  expect(await lasts()).toBeGreaterThan(before + 1000)
  await store.release(asked)
  expect((await etcdLeases(client).read(asked)).holder).toBeUndefined()
})

it('leaks no etcd lease when an acquisition is refused', async () => {
  const store = etcdLeases(client)
  const ids = async () => (await client.leaseClient.leaseLeases()).leases.map(({ ID }) => ID)
  // Leases of earlier tests may expire meanwhile.
  const before = await ids()
  const added = async () => (await ids()).filter((id) => !before.includes(id))
  const holders = Array.from({ length: 20 }, (_, index) => `h${index}`)
  const states = await Promise.all(holders.map((holder) => store.acquire({ ...request, lease: 'refused', holder })))
  expect(new Set(states.map(({ holder }) => holder)).size).toBe(1)
  expect(await added()).toHaveLength(1)
  await store.release({ ...request, lease: 'refused', holder: states[0]!.holder! })
  expect(await added()).toEqual([])
})

it('reports the new holder to a former holder whose key was deleted', async () => {
  const store = etcdLeases(client)
  const { fence } = await store.acquire({ ...request, lease: 'deleted' })
  await client.delete().key('hearsay/leases/deleted')
  const next = await store.acquire({ ...request, lease: 'deleted', holder: 'b' })
  expect(next.fence).toBeGreaterThan(fence)
  expect(await store.renew({ ...request, lease: 'deleted', fence })).toMatchObject({ holder: 'b', fence: next.fence })
})

it('rejects with advice when the key holds something other than a lease', async () => {
  const store = etcdLeases(client)
  await client.put('hearsay/leases/text').value('x')
  await client.put('hearsay/leases/json').value('{"holder":"a","seconds":10}')
  for (const lease of ['text', 'json'])
    await expect(store.acquire({ ...request, lease })).rejects.toMatchObject({
      code: 'STORE_UNUSABLE',
      message: `etcd cannot keep the lease hearsay/leases/${lease} (the key holds something other than a lease): delete this key, or pass another \`prefix\``,
    })
})

it('rejects with advice when the client is closed, or has a password while authentication is disabled', async () => {
  const closed = new Etcd3({ hosts })
  closed.close()
  for (const [client, advice] of [
    [closed, 'call `leases.close()` before `client.close()`'],
    [open({ auth: { username: 'root', password: 'secret' } }), 'omit `auth`, or enable authentication in etcd'],
  ] as const)
    await expect(createLeases({ store: etcdLeases(client) }).run('advice', () => 1)).rejects.toMatchObject({
      code: 'STORE_UNUSABLE',
      message: expect.stringContaining(`: ${advice}`),
    })
})

it('lets exactly one of many concurrent compare-and-swaps succeed, and stores job records separately from leases', async () => {
  const store = etcdLeases(client, { prefix: 'recorded/' })
  const asked = { ...request, lease: 'job' }
  expect(await store.readRecord!(asked)).toBeUndefined()
  expect(await store.swapRecord!({ ...asked, expected: 'x', value: 'y' })).toBeUndefined()
  let expected: string | undefined
  for (const round of [1, 2]) {
    const values = Array.from({ length: 10 }, (_, index) => `${round}-${index}`)
    const results = await Promise.all(values.map((value) => store.swapRecord!({ ...asked, expected, value })))
    expected = await store.readRecord!(asked)
    expect(values).toContain(expected)
    expect(new Set(results)).toEqual(new Set([expected]))
  }
  for (const lease of ['job', 'records/job', '\xffrecords/job']) {
    expect((await store.acquire({ ...request, lease })).holder).toBe('a')
    await store.release({ ...request, lease })
  }
  expect(await store.readRecord!(asked)).toBe(expected)
  expect(await client.getAll().prefix('recorded/').count()).toBe(1)
})

it('isolates leases in different namespaces and prefixes', async () => {
  const stores = [etcdLeases(client), etcdLeases(client, { prefix: 'x/' }), etcdLeases(client.namespace('app/'))]
  for (const [index, store] of stores.entries())
    expect(await store.acquire({ ...request, lease: 'apart', holder: `h${index}` })).toMatchObject({
      holder: `h${index}`,
    })
  expect(await client.getAll().prefix('').keys()).toEqual(
    expect.arrayContaining(['hearsay/leases/apart', 'x/apart', 'app/hearsay/leases/apart']),
  )
})

it('keeps a lease across an etcd restart, and receives change events afterwards', async () => {
  const [one, two] = [open(), open()].map((client) =>
    createLeases({ store: etcdLeases(client), durationMs: 20_000, logger: false }),
  )
  const held = await one!.hold('restart')
  const next = two!.hold('restart')
  await server.stop('SIGKILL')
  await server.start()
  const states: LeaseState[] = []
  const stop = new AbortController()
  const watching = etcdLeases(open()).watch!('restart', (state) => states.push(state), stop.signal)
  await expect.poll(() => states[0]?.fence).toBe(held.fence)
  stop.abort()
  await watching
  // The remaining time must increase, which shows that the lease is still being renewed.
  const lasts = async () => (await etcdLeases(client).read({ ...request, lease: 'restart' })).expiresInMs
  let last = await lasts()
  await expect
    .poll(async () => {
      const before = last
      last = await lasts()
      return last - before
    })
    .toBeGreaterThan(1000)
  expect(held.isHeld).toBe(true)
  await held.release()
  expect((await next).fence).toBeGreaterThan(held.fence)
  await Promise.all([one!.close(), two!.close()])
})

it('keeps a lease through a 1 s outage if the client retries immediately, and otherwise suggests faultHandling', async () => {
  // A restart of the server would lengthen the outage by seconds on a busy machine.
  const network = await startNetwork(server.port)
  onTestFinished(() => network.close())
  const [first, second] = [{ faultHandling: { host: () => cockatiel.noop } }, {}].map((options) => {
    const store = etcdLeases(open({ hosts: `http://${HOST}:${network.port}`, ...options }))
    return createLeases({ store, durationMs: 4000, logger: false })
  })
  const untilLost = ({ signal }: lease.HeldLease) => new Promise((resolve) => signal.addEventListener('abort', resolve))
  const held = await first!.hold('outage')
  const lost = second!.run('outage-2', untilLost)
  await sleep(800)
  network.fail('closed')
  await sleep(1000)
  network.heal()
  await expect(lost).rejects.toMatchObject({ code: 'LOST', message: expect.stringContaining('`faultHandling: {') })
  const isHeld = held.isHeld
  await held.release()
  expect(isHeld).toBe(true)
})

it('waits for an unreachable etcd, and rejects with STORE_UNREACHABLE after waitMs', async () => {
  const lone = createLeases({ store: etcdLeases(open()), durationMs: 1000, logger: false })
  server.signal('SIGSTOP')
  await expect(lone.hold('away', { waitMs: 300 })).rejects.toMatchObject({ code: 'STORE_UNREACHABLE' })
  server.signal('SIGCONT')
  await server.stop()
  await expect(lone.hold('away', { waitMs: 300 })).rejects.toMatchObject({ code: 'STORE_UNREACHABLE' })
  const waiting = lone.hold('away')
  await server.start()
  await (await waiting).release()
  await lone.close()
})

it('works for a user with read and write permission on its keys, and rejects others with STORE_UNUSABLE', async () => {
  const reader = client.role('reader')
  await reader.create()
  await reader.grant({ permission: 'Read', range: client.range({ prefix: 'hearsay/leases/' }) })
  const service = client.role('service')
  await service.create()
  await service.grant({ permission: 'Readwrite', range: client.range({ prefix: 'hearsay/leases/' }) })
  for (const [name, role] of [
    ['root', 'root'],
    ['reader', 'reader'],
    ['service', 'service'],
  ] as const) {
    const user = client.user(name)
    await user.create('secret')
    if (role === 'root') await client.role('root').create()
    await user.addRole(role)
  }
  await client.auth.authEnable()
  const storeOf = (username: string) => etcdLeases(open({ auth: { username, password: 'secret' } }))
  const lease = 'rights'
  const store = storeOf('service')
  const states: LeaseState[] = []
  const stop = new AbortController()
  const watching = store.watch!(lease, (state) => states.push(state), stop.signal)
  await expect.poll(() => states).toHaveLength(1)
  const { fence } = await store.acquire({ ...request, lease })
  expect(await store.renew({ ...request, lease, fence })).toMatchObject({ holder: 'a' })
  await store.release({ ...request, lease })
  await expect.poll(() => states.map(({ holder }) => holder)).toEqual([undefined, 'a', undefined])
  stop.abort()
  await watching
  for (const refused of [storeOf('reader'), storeOf('nobody'), etcdLeases(client)])
    await expect(refused.acquire({ ...request, lease })).rejects.toMatchObject({ code: 'STORE_UNUSABLE' })
})
