// Goal: the etcd client and the lease store work with the authentication and TLS of a real etcd, and say what is wrong
// when they cannot.
import { readFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { inspect } from 'node:util'
import { createEtcdClient, type EtcdClientOptions, type EtcdTlsOptions } from '@hearsay/etcd'
import { createLeases, etcdLeases } from '@hearsay/lease'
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
import { createCertificates, enableAuth, PASSWORD, tokenFlags } from '@hearsay/test-kit/servers/etcd-security.ts'
import { Etcd3, type IOptions } from 'etcd3'
import { describe, it, type TestContext } from 'vitest'
import { watchLog } from '../src/etcd-watch-log.ts'

const KEY = 'hearsay/leases/k'
const service = { username: 'service', password: PASSWORD }
const pathOf = createCertificates('etcd.test', 'service')
const pem = (file: string): Buffer => readFileSync(pathOf(file))

for (const version of etcdVersions) etcdProgram(version)

async function setUp(version: EtcdVersion, flags: Parameters<typeof startEtcd>[1], { onTestFinished }: TestContext) {
  const server = await startEtcd(version, { ...NO_FSYNC, ...flags })
  onTestFinished(() => server.stop('SIGKILL'))
  const endpoints = [`${HOST}:${server.port}`]
  const closedAfterwards = <Client extends { close(): unknown }>(client: Client): Client => {
    onTestFinished(async () => void (await client.close()))
    return client
  }
  const open = (options: Partial<EtcdClientOptions> = {}) =>
    closedAfterwards(createEtcdClient({ endpoints, ...options }))
  const etcd3 = (options: Partial<IOptions> = {}) => closedAfterwards(new Etcd3({ hosts: endpoints, ...options }))
  const addUser = (name: string) =>
    etcd3({ auth: { username: 'root', password: PASSWORD } })
      .user(name)
      .create(PASSWORD)
  return { server, endpoints, open, etcd3, addUser, closedAfterwards }
}

describe.concurrent.each(etcdVersions)('etcd %s', (version) => {
  it.for(['endpoints', 'etcd3'])('keeps a lease via %s after its JWT is invalidated', async (kind, context) => {
    const { expect } = context
    const { endpoints, etcd3, addUser, closedAfterwards } = await setUp(version, tokenFlags('JWT', 600), context)
    await enableAuth(etcd3())
    const open = () => (kind === 'etcd3' ? etcdLeases(etcd3({ auth: service })) : etcdLeases({ endpoints, ...service }))
    const [store, other] = [open(), open()]
    const [one, two] = [store, other].map((store) =>
      closedAfterwards(createLeases({ store, durationMs: 4000, logger: false })),
    )
    const held = await one!.hold('job')
    const next = two!.hold('job')
    next.catch(() => {})
    await addUser('unrelated')
    await sleep(4500)
    expect(held.signal.reason ?? held.isHeld).toBe(true)
    await addUser('another')
    const record = { lease: 'job', signal: context.signal }
    expect(await store.swapRecord!({ ...record, expected: undefined, value: 'tick' })).toBe('tick')
    await held.release()
    expect((await next).fence).toBeGreaterThan(held.fence)
    expect(await other.readRecord!(record)).toBe('tick')
  })

  it.for(['simple', 'JWT'] as const)(
    'replaces a %s token that expired or predates a restart',
    async (kind, context) => {
      const { expect } = context
      const { server, open, etcd3, addUser } = await setUp(version, tokenFlags(kind, 2), context)
      await enableAuth(etcd3())
      const network = await startNetwork(server.port)
      context.onTestFinished(() => network.close())
      const client = open(service)
      const log = watchLog(open({ ...service, endpoints: [urlOf(network)] }), { key: KEY })
      await expect.poll(() => metricOf(server, 'etcd_debugging_mvcc_watcher_total')).toBe(1)
      await client.put(KEY, 'first')
      await sleep(3500)
      // The watch has to resume with its expired token.
      network.fail('closed')
      network.heal()
      await client.put(KEY, 'expired')
      await expect.poll(() => log).toHaveLength(3)
      await addUser('unrelated')
      await client.put(KEY, 'outdated')
      await server.stop('SIGKILL')
      await server.start()
      await client.put(KEY, 'restarted', { timeoutMs: 30_000 })
      const puts = ['first', 'expired', 'outdated', 'restarted'].map((value) => `put ${KEY}=${value}`)
      // On a busy machine the restart can take long enough to be reported.
      const changes = () => log.filter((line) => line !== 'UNAVAILABLE' && line !== 'recovered')
      await expect.poll(changes).toEqual(['snapshot []', ...puts])
    },
  )

  it('logs in once authentication is enabled, and reports missing credentials or permissions', async (context) => {
    const { expect } = context
    const { endpoints, open, etcd3 } = await setUp(version, tokenFlags('simple', 600), context)
    const client = open(service)
    await client.put(KEY, 'before')
    await enableAuth(etcd3())
    await client.put(KEY, 'after')
    expect((await client.range({ key: KEY })).entries).toMatchObject([{ version: 2 }])

    await expect(client.put('elsewhere', 'v')).rejects.toMatchObject({ code: 'PERMISSION_DENIED' })
    const denied = watchLog(client, { key: 'elsewhere' })
    await expect.poll(() => denied).toEqual(['threw PERMISSION_DENIED'])
    await expect(open().range({ key: KEY })).rejects.toMatchObject({
      code: 'AUTH_FAILED',
      message: expect.stringContaining('Pass `username` and `password`'),
    })
    const wrong = { username: 'service', password: 'wrong-horse' }
    const store = etcdLeases({ endpoints, ...wrong })
    const errors = [
      await open(wrong)
        .range({ key: KEY })
        .catch((error) => error),
      await createLeases({ store })
        .run('job', () => 1)
        .catch((error) => error),
    ]
    expect(errors).toMatchObject([{ code: 'AUTH_FAILED' }, { code: 'STORE_UNUSABLE' }])
    expect(inspect([errors, client, store], { depth: null, showHidden: true })).not.toContain('horse')
    const outside = createLeases({ store: etcdLeases({ endpoints, ...service, prefix: 'elsewhere/' }) })
    await expect(outside.run('job', () => 1)).rejects.toMatchObject({ code: 'STORE_UNUSABLE' })
  })

  it('uses TLS, with the common name of the client certificate as the user', async (context) => {
    const { expect } = context
    const flags = {
      'cert-file': pathOf('etcd.test.crt'),
      'key-file': pathOf('etcd.test.key'),
      'trusted-ca-file': pathOf('ca.crt'),
      'client-cert-auth': true,
      'enable-grpc-gateway': false,
      'bcrypt-cost': 4,
    }
    const { server, endpoints, open, etcd3, closedAfterwards } = await setUp(version, flags, context)
    const tls = { ca: pem('ca.crt'), cert: pem('service.crt'), key: pem('service.key'), serverName: 'etcd.test' }
    const client = open({ tls })
    await client.put('elsewhere', 'v', { timeoutMs: 30_000 })
    await enableAuth(
      etcd3({
        credentials: { rootCertificate: tls.ca, certChain: tls.cert, privateKey: tls.key },
        grpcOptions: { 'grpc.ssl_target_name_override': tls.serverName },
      }),
    )
    await expect(client.put('elsewhere', 'v')).rejects.toMatchObject({ code: 'PERMISSION_DENIED' })
    const [one, two] = [1, 2].map(() => closedAfterwards(createLeases({ store: etcdLeases({ endpoints, tls }) })))
    const held = await one!.hold('job')
    const next = two!.hold('job')
    const log = watchLog(client, { key: KEY })
    // Long enough for etcd to close the connection, if it objected to the heartbeats of a watch.
    await sleep(5000)
    await client.put(KEY, 'v')
    await expect.poll(() => log).toEqual(['snapshot []', `put ${KEY}=v`])
    await held.release()
    expect((await next).fence).toBeGreaterThan(held.fence)

    const mistakes: readonly [EtcdTlsOptions, RegExp][] = [
      [{ ca: undefined }, /unable to verify/],
      [{ serverName: undefined }, /does not match certificate's altnames/],
      [{ serverName: 'other.test' }, /does not match certificate's altnames/],
      [{ cert: undefined, key: undefined }, /alert (bad certificate|certificate required)/],
    ]
    for (const [mistake, reason] of mistakes)
      await expect(open({ tls: { ...tls, ...mistake } }).range({ key: KEY })).rejects.toMatchObject({
        code: 'TLS_FAILED',
        message: expect.stringMatching(reason),
      })
    await expect(createLeases({ store: etcdLeases({ endpoints, tls: {} }) }).hold('job')).rejects.toMatchObject({
      code: 'STORE_UNUSABLE',
    })
    await expect(open({ endpoints: [urlOf(server)], timeoutMs: 500 }).range({ key: KEY })).rejects.toMatchObject({
      code: 'UNAVAILABLE',
      message: expect.stringContaining('whether they expect TLS'),
    })
  })
})
