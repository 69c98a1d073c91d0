import { setTimeout as sleep } from 'node:timers/promises'
import * as lease from '@hearsay/lease'
import { createLeases, type LeaseState, redisLeases } from '@hearsay/lease'
import { leaseStoreTests } from '@hearsay/lease/test-kit'
import { freePort } from '@hearsay/test-kit/processes/free-port.mjs'
import { HOST } from '@hearsay/test-kit/processes/programs.ts'
import { startRedis, untilItGivesLeases } from '@hearsay/test-kit/servers/redis.ts'
import { Cluster, Redis } from 'ioredis'
import { createClient, createCluster } from 'redis'
import { createClient as createClient4, createCluster as createCluster4 } from 'redis-4'
import { createClient as createClient5, createCluster as createCluster5 } from 'redis-5'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import { keepsHolderWhileClockIsSet } from '../src/clock.ts'
import { crowd } from '../src/crowd.ts'
import { runSample, sectionOf } from '../src/readme.ts'

const shortestMs = 100
// The default, 10,000 above the server's port, can be the ephemeral port of another connection.
const busPort = String(await freePort())
const [server, cluster, forgetful] = await Promise.all([
  startRedis(),
  startRedis('--cluster-enabled', 'yes', '--cluster-port', busPort, '--cluster-announce-ip', HOST),
  startRedis(),
])
const url = `redis://${HOST}:${server.port}`
const clusterUrl = `redis://${HOST}:${cluster.port}`
const admin = new Redis(url)
const request = { holder: 'a', durationMs: 3000, signal: new AbortController().signal }

beforeAll(async () => {
  const node = new Redis(clusterUrl)
  await node.cluster('ADDSLOTS', ...Array.from({ length: 16_384 }, (_, slot) => slot))
  node.disconnect()
  await untilItGivesLeases(30 * shortestMs)
})
afterAll(async () => {
  admin.disconnect()
  await Promise.all([server.stop(), cluster.stop(), forgetful.stop()])
})

const clients = {
  ioredis: () => new Redis(url),
  'redis 4': () => createClient4({ url }).connect(),
  'redis 5': () => createClient5({ url }).connect(),
  'redis 6': () => createClient({ url }).connect(),
  'ioredis, in a cluster': async () => {
    const client = new Cluster([clusterUrl])
    await client.ping()
    return client
  },
  'redis 4, in a cluster': async () => {
    const client = createCluster4({ rootNodes: [{ url: clusterUrl }] })
    await client.connect()
    return client
  },
  'redis 5, in a cluster': () => createCluster5({ rootNodes: [{ url: clusterUrl }] }).connect(),
  'redis 6, in a cluster': () => createCluster({ rootNodes: [{ url: clusterUrl }] }).connect(),
}

for (const [name, connect] of Object.entries(clients))
  describe(name, () => {
    let client: Awaited<ReturnType<typeof connect>>
    beforeAll(async () => {
      client = await connect()
    })
    afterAll(() => void client.disconnect())
    for (const { name, run } of leaseStoreTests({ open: () => redisLeases(client), shortestMs }))
      it.concurrent(name, run)
  })

describe('Redis', () => {
  it('works as the README shows', async () => {
    process.env.REDIS_URL = url
    const opened: Redis[] = []
    class Client extends Redis {
      constructor(url: string) {
        super(url)
        opened.push(this)
      }
    }
    await runSample('Redis', { '@hearsay/lease': lease, ioredis: { Redis: Client } })
    expect(Number(await admin.hget('hearsay:lease:nightly-report', 'fence'))).toBeGreaterThan(0)
    for (const client of opened) client.disconnect()
  })

  it('sends few requests while many members wait, and hands over a released lease immediately', async () => {
    const count = async () => {
      const stats = await admin.info('commandstats')
      return Number(/cmdstat_eval:calls=(\d+)/.exec(stats)?.[1])
    }
    // All members share this process, so a stall of half this time would cost the holder its lease.
    const durationMs = 6000
    const { requestsPerSecond, handOverMs } = await crowd(() => redisLeases(admin), count, {
      durationMs,
      observeMs: 7000,
    })
    expect(requestsPerSecond).toBeLessThanOrEqual(1)
    expect(handOverMs).toBeLessThan(durationMs / 20)
  })

  it('reports a client that is not connected', async () => {
    for (const client of [createClient4({ url }), createClient5({ url }), createClient({ url })])
      await expect(createLeases({ store: redisLeases(client) }).run('closed', () => 1)).rejects.toMatchObject({
        code: 'STORE_UNUSABLE',
        message: expect.stringMatching(/\(The client is closed\): call its `connect\(\)` first$/),
      })
  })

  it('reports a closed client', async () => {
    const client = new Redis(url)
    await client.quit()
    await expect(createLeases({ store: redisLeases(client) }).run('closed', () => 1)).rejects.toMatchObject({
      code: 'STORE_UNUSABLE',
      message: expect.stringMatching(/: call `leases.close\(\)` before `client.quit\(\)`$/),
    })
  })

  it('reports an incorrect password', async () => {
    const client = new Redis(url, { username: 'default', password: 'wrong', lazyConnect: true })
    client.on('error', () => {})
    await admin.call('ACL', 'SETUSER', 'default', '>right')
    await expect(redisLeases(client).acquire({ ...request, lease: 'password' })).rejects.toMatchObject({
      code: 'STORE_UNUSABLE',
      message: expect.stringMatching(/: check the client's user name and password$/),
    })
    await admin.call('ACL', 'SETUSER', 'default', 'nopass')
    client.disconnect()
  })

  it('rejects with advice when the key holds something other than a lease', async () => {
    const store = redisLeases(admin)
    await admin.set('hearsay:lease:text', 'x')
    await admin.hset('hearsay:lease:hash', 'x', 1)
    for (const lease of ['text', 'hash'])
      await expect(store.acquire({ ...request, lease })).rejects.toMatchObject({
        code: 'STORE_UNUSABLE',
        message: expect.stringMatching(/^Redis cannot keep the lease hearsay:lease:\w+ \(.*\): delete what is stored/),
      })
    expect(await admin.hgetall('hearsay:lease:hash')).toEqual({ x: '1' })
  })

  it('needs only the permissions that the README lists, and names any that are missing', async () => {
    const rules = [
      'resetchannels',
      'on',
      '>secret',
      ...(/`(~hearsay.*)`/.exec(sectionOf('Redis'))?.[1]?.split(' ') ?? []),
    ]
    await admin.call('ACL', 'SETUSER', 'service', ...rules)
    await admin.call('ACL', 'SETUSER', 'silent', ...rules.filter((rule) => !rule.startsWith('&')))
    const [service, silent] = ['service', 'silent'].map((username) => new Redis(url, { username, password: 'secret' }))
    const lease = 'rights'
    const states: LeaseState[] = []
    const stop = new AbortController()
    const watching = redisLeases(service!).watch!(lease, (state) => states.push(state), stop.signal)
    await expect.poll(() => states).toHaveLength(1)
    expect(await redisLeases(service!).acquire({ ...request, lease })).toMatchObject({ holder: 'a' })
    await expect.poll(() => states).toHaveLength(2)
    stop.abort()
    await watching
    await expect(redisLeases(silent!).acquire({ ...request, lease: 'silent' })).rejects.toMatchObject({
      code: 'STORE_UNUSABLE',
      message: expect.stringContaining('grant its user'),
    })
    expect(await admin.exists('hearsay:lease:silent')).toBe(0)
    const stored = await admin.hgetall(`hearsay:lease:${lease}`)
    await expect(redisLeases(silent!).release({ ...request, lease })).rejects.toMatchObject({ code: 'STORE_UNUSABLE' })
    expect(await admin.hgetall(`hearsay:lease:${lease}`)).toEqual(stored)
    for (const client of [service, silent]) client!.disconnect()
  })

  it('does not notify watchers of a change that was rejected for lack of memory', async ({ onTestFinished }) => {
    const full = await startRedis('--maxmemory-policy', 'noeviction')
    const client = new Redis(`redis://${HOST}:${full.port}`, { enableReadyCheck: false })
    const stop = new AbortController()
    onTestFinished(async () => {
      stop.abort()
      client.disconnect()
      await full.stop()
    })
    const store = redisLeases(client)
    const own = { ...request, lease: 'full', durationMs: 1000 }
    // A server that has just started grants no lease for one duration.
    await vi.waitUntil(async () => (await store.acquire({ ...own, lease: 'started' })).holder === own.holder, 10_000)
    const holders: (string | undefined)[] = []
    void store.watch!(own.lease, ({ holder }) => holders.push(holder), stop.signal)
    await expect.poll(() => holders).toHaveLength(1)
    const whileFull = async (...calls: (() => Promise<unknown>)[]): Promise<void> => {
      await client.config('SET', 'maxmemory', '1')
      for (const call of calls) await expect(call()).rejects.toThrow('OOM')
      await client.config('SET', 'maxmemory', '0')
    }
    await whileFull(() => store.acquire({ ...own, holder: 'refused' }))
    const { fence } = await store.acquire(own)
    await whileFull(
      () => store.renew({ ...own, fence }),
      () => store.release(own),
    )
    await store.release(own)
    await store.acquire({ ...own, holder: 'last' })
    await expect.poll(() => holders.at(-1)).toBe('last')
    expect(holders).toEqual([undefined, 'a', undefined, 'last'])
  })

  it('isolates leases and change notifications by database and prefix', async () => {
    const others = [new Redis(url, { db: 1 }), new Redis(url, { keyPrefix: 'app:' })]
    const stores = [
      redisLeases(admin),
      ...others.map((client) => redisLeases(client)),
      redisLeases(admin, { prefix: 'x' }),
    ]
    const heard: (string | undefined)[][] = stores.map(() => [])
    const stop = new AbortController()
    const lease = 'apart'
    const watching = stores.map((store, index) =>
      store.watch!(lease, ({ holder }) => heard[index]!.push(holder), stop.signal),
    )
    await expect.poll(() => heard.flat()).toHaveLength(stores.length)
    for (const [index, store] of stores.entries())
      expect(await store.acquire({ ...request, lease, holder: `h${index}` })).toMatchObject({ holder: `h${index}` })
    await expect.poll(() => heard).toEqual(stores.map((_, index) => [undefined, `h${index}`]))
    stop.abort()
    await Promise.all(watching)
    for (const client of others) client.disconnect()
  })

  it('rejects a watch when its subscription is lost, and can watch again', async () => {
    for (const client of [admin, await createClient({ url }).connect()]) {
      const store = redisLeases(client)
      for (let round = 0; round < 2; round++) {
        const states: LeaseState[] = []
        const watching = store.watch!('cut', (state) => states.push(state), new AbortController().signal)
        await expect.poll(() => states).toHaveLength(1)
        await Promise.all([expect(watching).rejects.toThrow(), admin.client('KILL', 'TYPE', 'PUBSUB')])
      }
      if (client !== admin) client.disconnect()
    }
  })
})

describe('a Redis without persistence', () => {
  const client = new Redis(forgetful.port, HOST)
  client.on('error', () => {})
  const store = redisLeases(client)
  afterAll(() => client.disconnect())

  it('gets one extra connection while leases are watched, shared by all watches', async () => {
    const connections = async () =>
      String(await client.client('LIST'))
        .trim()
        .split('\n').length
    expect(await connections()).toBe(1)
    const stop = new AbortController()
    const watching = ['a', 'b'].map((lease) => store.watch!(lease, () => {}, stop.signal))
    await expect.poll(connections).toBe(2)
    stop.abort()
    await Promise.all(watching)
    await expect.poll(connections).toBe(1)
  })

  it('grants no lease to another holder after a restart, while the former holder may still rely on it', async () => {
    const lease = 'restart'
    const { fence } = await store.acquire({ ...request, lease })
    await forgetful.stop('SIGKILL')
    await forgetful.start()
    const durationMs = 60_000
    const refused = await store.acquire({ ...request, durationMs, lease, holder: 'b' })
    expect(refused).toMatchObject({ holder: 'a holder from before the start of Redis' })
    expect(refused.expiresInMs).toBeGreaterThan(durationMs - 2000)
    expect(await store.renew({ ...request, durationMs, lease, fence })).toMatchObject({ holder: 'a', fence })
    expect(await store.acquire({ ...request, lease, holder: 'b' })).toMatchObject({ holder: 'a', fence })
  })

  it('gives the lease to the holder with the greater fencing token after a loss of data', async () => {
    const lease = 'lost'
    await untilItGivesLeases(5000)
    const first = { ...request, lease, durationMs: 5000 }
    const { fence } = await store.acquire(first)
    await client.flushall()
    // The fence counts milliseconds.
    await sleep(2)
    const next = await store.acquire({ ...first, holder: 'b' })
    expect(next.holder).toBe('b')
    expect(next.fence).toBeGreaterThan(fence)
    expect(await store.renew({ ...first, fence })).toMatchObject({ holder: 'b', fence: next.fence })
    await client.flushall()
    await store.renew({ ...first, fence })
    expect(await store.renew({ ...first, holder: 'b', fence: next.fence })).toMatchObject({ holder: 'b' })
  })

  it('may grant a held lease to another holder after FLUSHDB, as the README warns', async () => {
    const [one, two] = [1, 2].map(() => createLeases({ store: redisLeases(client), durationMs: 3000 }))
    const [taken, untouched] = [await one!.hold('flushed'), await one!.hold('restored')]
    await client.flushdb()
    // The fence counts milliseconds.
    await sleep(2)
    const next = await two!.hold('flushed', { waitMs: 0 })
    expect(next.fence).toBeGreaterThan(taken.fence)
    await expect.poll(() => taken.signal.reason?.message).toMatch(/now holds it$/)
    await expect.poll(() => client.hget('hearsay:lease:restored', 'fence')).toBe(`${untouched.fence}`)
    expect(untouched.isHeld).toBe(true)
    await Promise.all([one!.close(), two!.close()])
  })

  it('delays acquisitions while it is unreachable, including at startup', async () => {
    await forgetful.stop()
    const late = new Redis(forgetful.port, HOST)
    late.on('error', () => {})
    const [here, there] = [client, late].map((client) =>
      createLeases({ store: redisLeases(client), durationMs: 1000, logger: false }),
    )
    await expect(there!.hold('away', { waitMs: 300 })).rejects.toMatchObject({ code: 'STORE_UNREACHABLE' })
    const waiting = there!.hold('away')
    await sleep(500)
    await forgetful.start()
    const held = await waiting
    // The paused server neither responds nor closes its connections.
    forgetful.signal('SIGSTOP')
    await expect(here!.hold('away', { waitMs: 300 })).rejects.toMatchObject({ code: 'STORE_UNREACHABLE' })
    await expect.poll(() => held.signal.aborted, { timeout: 1500 }).toBe(true)
    forgetful.signal('SIGCONT')
    await (await here!.hold('away')).release()
    await Promise.all([here!.close(), there!.close()])
    late.disconnect()
  })
})

it.concurrent('reports the wait for a Redis that has just started', async ({ onTestFinished }) => {
  const fresh = await startRedis()
  const client = new Redis(fresh.port, HOST)
  onTestFinished(async () => {
    client.disconnect()
    await fresh.stop()
  })
  const warnings: unknown[] = []
  const logger = { warn: (message: string, fields?: object) => void warnings.push({ message, ...fields }) }
  const leases = createLeases({ store: redisLeases(client), durationMs: 60_000, logger })
  await expect(leases.run('first', () => {}, { signal: AbortSignal.timeout(2000) })).rejects.toThrow()
  expect(warnings).toEqual([
    {
      code: 'HEARSAY_LEASE_STORE_STARTING',
      lease: 'first',
      message: expect.stringMatching(/^Redis has just started .* no lease for \d\d s/),
    },
  ])
})

describe.concurrent('the removal of unused names', () => {
  const durationMs = 1000
  const runAll = (leases: lease.Leases, count: number) =>
    Promise.all(Array.from({ length: count }, (_, index) => leases.run(`order:${index}`, ({ fence }) => fence)))

  it.for(Object.keys(clients) as (keyof typeof clients)[])('works with %s', async (name, { expect }) => {
    const client = await clients[name]()
    const prefix = `[${name}]*:`
    const open = () => redisLeases(client, { prefix, keepUnusedMs: 1000 })
    const server = new Redis(name.includes('cluster') ? clusterUrl : url)
    const keys = async () => (await server.keys('*')).filter((key) => key.startsWith(prefix)).sort()
    await server.hset(`${prefix}not-a-lease`, 'x', 1)
    // Only the scan can find the key of a process that crashed.
    await open().acquire({ ...request, durationMs, lease: 'crashed' })
    await sleep(durationMs + 100)
    const leases = createLeases({ store: open(), durationMs: 3000 })
    await runAll(leases, 5)
    await expect.poll(keys).toEqual([prefix, `${prefix}not-a-lease`])
    await leases.close()
    server.disconnect()
    await client.disconnect()
  })

  it('leaves one key after 2,000 leases with the documented ACL, and fencing tokens increase with the clock set back', async ({
    expect,
  }) => {
    const rules = /`(~hearsay.*)`/.exec(sectionOf('Redis'))![1]!.split(' ')
    await admin.call('ACL', 'SETUSER', 'orders', 'on', '>secret', ...rules)
    const client = new Redis(url, { username: 'orders', password: 'secret', keyPrefix: 'hearsay:lease:app:' })
    const leases = createLeases({ store: redisLeases(client, { prefix: 'x:', keepUnusedMs: 1000 }), durationMs: 3000 })
    const fences: number[] = []
    for (let index = 0; index < 2000; index++) fences.push(await leases.run(`order:${index}`, ({ fence }) => fence))
    await expect.poll(() => admin.keys('hearsay:lease:app:*')).toEqual(['hearsay:lease:app:x:'])
    const run = client.eval.bind(client) as (script: string, ...more: unknown[]) => Promise<unknown>
    const anHourBack = (script: string, ...more: unknown[]) =>
      run(script.replace("redis.call('TIME')", "{ redis.call('TIME')[1] - 3600, 0 }"), ...more)
    Object.assign(client, { eval: anHourBack })
    expect(await leases.run('order:1999', ({ fence }) => fence)).toBeGreaterThan(fences[1999]!)
    await leases.close()
    client.disconnect()
  })

  it('logs a warning if the ACL denies the cleanup, and leases still work', async ({ expect }) => {
    const rules = '~* &* +eval +time +hmget +exists +hset +info +publish +subscribe +unsubscribe'.split(' ')
    await admin.call('ACL', 'SETUSER', 'former', 'on', '>secret', ...rules)
    const client = new Redis(url, { username: 'former', password: 'secret' })
    const codes: unknown[] = []
    const logger = { warn: (_message: string, fields?: { code?: unknown }) => void codes.push(fields?.code) }
    const store = redisLeases(client, { prefix: 'former:', keepUnusedMs: 1000 })
    const leases = createLeases({ store, durationMs: 3000, logger })
    await runAll(leases, 2)
    await expect.poll(() => codes).toEqual(['HEARSAY_LEASE_CLEANUP_DENIED'])
    expect(await leases.runOnce('job', () => {}, { everyMs: 1000 })).toMatchObject({ ran: true })
    await leases.close()
    client.disconnect()
  })
})

it('keeps a single lease holder while the server clock jumps back and forward by hours', async () => {
  let hours = 0
  // Redis does not start with another clock, so its scripts read one.
  const client = new Redis(url)
  const run = client.eval.bind(client) as (script: string, ...more: unknown[]) => Promise<unknown>
  const shifted = (script: string, ...more: unknown[]) => {
    expect(script).toContain("redis.call('TIME')")
    return run(script.replace("redis.call('TIME')", `{ redis.call('TIME')[1] + ${3600 * hours}, 0 }`), ...more)
  }
  Object.assign(client, { eval: shifted })
  await keepsHolderWhileClockIsSet(
    () => redisLeases(client),
    (by) => {
      hours = by
    },
  )
  client.disconnect()
})
