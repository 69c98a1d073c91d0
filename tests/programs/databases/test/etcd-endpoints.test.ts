// Goal: leases in a real etcd through `etcdLeases({ endpoints })`.
import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import * as etcd from '@hearsay/etcd'
import * as lease from '@hearsay/lease'
import { createLeases, etcdLeases } from '@hearsay/lease'
import { leaseStoreTests } from '@hearsay/lease/test-kit'
import { freePort } from '@hearsay/test-kit/processes/free-port.mjs'
import { temporaryFolder } from '@hearsay/test-kit/processes/programs.ts'
import { etcdProgram, etcdVersions, NO_FSYNC, startEtcd, urlOf } from '@hearsay/test-kit/servers/etcd.ts'
import { build } from 'esbuild'
import { Etcd3 } from 'etcd3'
import { afterAll, describe, expect, it } from 'vitest'
import { crowd } from '../src/crowd.ts'
import { runSample } from '../src/readme.ts'

const { signal } = new AbortController()
for (const version of etcdVersions) etcdProgram(version)

describe.each(etcdVersions)('etcd %s', async (version) => {
  const server = await startEtcd(version, NO_FSYNC)
  const endpoints = [urlOf(server)]
  const etcd3 = new Etcd3({ hosts: endpoints })
  afterAll(async () => {
    etcd3.close()
    await server.stop('SIGKILL')
  })

  describe.concurrent('the etcd lease store', () => {
    for (const { name, run } of leaseStoreTests({ open: () => etcdLeases({ endpoints }) })) it(name, run)

    it('shares leases and records with a store on `etcd3`', async ({ expect }) => {
      const stores = [etcdLeases({ endpoints }), etcdLeases(etcd3)]
      const request = { lease: 'shared', durationMs: 30_000, signal }
      let expected: string | undefined
      for (const [first, second] of [stores, stores.toReversed()]) {
        const { fence } = await first!.acquire({ ...request, holder: 'a' })
        expect(await second!.acquire({ ...request, holder: 'b' })).toMatchObject({ holder: 'a', fence })
        const value = `tick-${fence}`
        expect(await first!.swapRecord!({ ...request, expected, value })).toBe(value)
        expect(await second!.swapRecord!({ ...request, expected, value: 'late' })).toBe(value)
        await first!.release({ ...request, holder: 'a' })
        expected = value
      }
    })

    it.for(['endpoints', 'etcd3'])(
      'stops reporting a holder that no longer renews, when connected through %s',
      async (kind, context) => {
        const { expect } = context
        const store = kind === 'etcd3' ? etcdLeases(etcd3) : etcdLeases({ endpoints })
        const lease = `killed-${kind}`
        const holders = createLeases({ store }).watch(lease, { signal: context.signal })
        const next = async () => (await holders.next()).value.holder
        expect(await next()).toBeUndefined()
        await etcdLeases({ endpoints }).acquire({ lease, holder: 'killed', durationMs: 2000, signal })
        const acquiredAt = performance.now()
        expect([await next(), await next()]).toEqual(['killed', undefined])
        expect(performance.now() - acquiredAt).toBeLessThan(4000)
        expect((await store.read({ lease, signal })).holder).toBeUndefined()
        await holders.return?.()
      },
    )
  })

  it('leaves only job records in etcd after leases end, and fencing tokens still increase', async () => {
    const store = etcdLeases({ endpoints, prefix: 'orders/' })
    const leases = createLeases({ store })
    const ids = async () => (await etcd3.leaseClient.leaseLeases()).leases.map(({ ID }) => ID)
    const before = await ids()
    await store.swapRecord!({ lease: 'order:0', expected: undefined, value: 'kept', signal })
    await store.acquire({ lease: 'abandoned', holder: 'killed', durationMs: 2000, signal })
    const fences: number[] = []
    for (let first = 0; first < 500; first += 50) {
      const names = Array.from({ length: 50 }, (_, index) => `order:${first + index}`)
      fences.push(...(await Promise.all(names.map((name) => leases.run(name, ({ fence }) => fence)))))
    }
    await expect.poll(async () => Object.values(await etcd3.getAll().prefix('orders/').strings())).toEqual(['kept'])
    await expect.poll(async () => (await ids()).filter((id) => !before.includes(id))).toEqual([])
    await etcd3.kv.compact({ revision: Math.max(...fences), physical: true })
    expect(await leases.run('order:0', ({ fence }) => fence)).toBeGreaterThan(Math.max(...fences))
  })
})

describe('the etcd lease store with an endpoint list', async () => {
  const server = await startEtcd()
  const endpoints = [urlOf(server)]
  process.env.ETCD_ENDPOINTS = endpoints.join()
  const revision = async () => (await etcd.createEtcdClient({ endpoints }).range({ key: 'x' })).revision
  afterAll(() => server.stop('SIGKILL'))

  it('works as the README shows', async () => {
    const before = await revision()
    await runSample('etcd', { '@hearsay/lease': lease })
    expect(await revision()).toBe(before + 2)
  })

  it('lets a script exit on its own, but not while it waits for a lease', async () => {
    const outfile = join(temporaryFolder(), 'script.mjs')
    const contents = `
      import { createLeases, etcdLeases } from '@hearsay/lease'
      const store = etcdLeases({ endpoints: process.env.ETCD_ENDPOINTS.split(',') })
      await store.acquire({ lease: 'script', holder: 'killed', durationMs: 2000, signal: new AbortController().signal })
      await createLeases({ store }).run('script', () => {})
      const doneAt = performance.now()
      process.on('exit', () => console.log(performance.now() - doneAt))`
    const stdin = { contents, resolveDir: fileURLToPath(new URL('..', import.meta.url)) }
    await build({ stdin, outfile, bundle: true, platform: 'node', format: 'esm', conditions: ['@hearsay/source'] })
    const { stdout } = await promisify(execFile)(process.execPath, [outfile])
    // The shortest timer that could hold the process is the heartbeat of a watch, at one second.
    expect(Number.parseFloat(stdout)).toBeLessThan(900)
  })

  it('reports each endpoint and its error when none responds', async () => {
    const nobody = urlOf({ port: await freePort() })
    const leases = createLeases({ store: etcdLeases({ endpoints: [nobody] }), logger: false })
    await expect(leases.hold('job', { waitMs: 0 })).rejects.toMatchObject({
      code: 'STORE_UNREACHABLE',
      message: expect.stringContaining(`${nobody}: connect ECONNREFUSED`),
    })
  })

  it('sends few requests while many members wait, and hands over a released lease immediately', async () => {
    const count = async () => {
      const metrics = await (await fetch(`${endpoints[0]}/metrics`)).text()
      const counters = metrics.matchAll(/^grpc_server_msg_received_total\{.*\} (\d+)$/gm)
      return [...counters].reduce((sum, [, value]) => sum + Number(value), 0)
    }
    const durationMs = 6000
    const result = await crowd(() => etcdLeases({ endpoints }), count, { durationMs, observeMs: 6000 })
    expect(result.requestsPerSecond).toBeLessThanOrEqual(2)
    expect(result.handOverMs).toBeLessThan(durationMs / 10)
  })
})
