// Goal: `hearsay doctor` finds nothing in the deployments that Grafana ships, and names the cause of each fault first.
// Every other command, page and route that shows health agrees with it. Method: real dskit processes hold the rings of
// each deployment, dskit decides which writes fail, and an HTTP server stands in for the servers' `/config` pages.

import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { createAdmin } from '@hearsay/admin'
import type { Finding } from '@hearsay/admin/internal'
import type { OverviewJson } from '@hearsay/admin/src/overview/overview.ts'
import { connectionOf } from '@hearsay/cli/src/connection.ts'
import { parseConfig } from '@hearsay/config'
import { type Daemon, runDaemon } from '@hearsay/daemon'
import { createNode } from '@hearsay/node'
import { operations, ringDesc } from '@hearsay/ring'
import { type DskitFlags, DskitPeer } from '@hearsay/test-kit/go/dskit-peer.ts'
import { fetchApi } from '@hearsay/test-kit/processes/http-api.ts'
import { waitFor } from '@hearsay/test-kit/processes/wait-for.ts'
import { afterAll, beforeAll, describe, type TestContext, test } from 'vitest'
import { type Component, type Deployment, deployments } from '../src/grafana-deployments.ts'
import { type DirectReports, daemonReports, directReports, replicasOf } from '../src/health-reports.ts'
import { hearsay } from '../src/hearsay-command.ts'
import { type OracleSet, RingOracle } from '../src/ring-oracle.ts'

const scratch = mkdtempSync(join(tmpdir(), 'hearsay-deployments-'))
/** Its runtime file exists only on the server. The secondary store is this HTTP server, so it cannot be read. */
const multiPage = (): object => ({
  runtime_config: { file: join(scratch, 'only-on-server.yaml') },
  ingester: {
    ring: {
      kvstore: {
        store: 'multi',
        multi: { primary: 'memberlist', secondary: 'etcd' },
        etcd: { endpoints: [new URL(urlOf('/')).host] },
      },
    },
  },
})
const pages = createServer(({ url = '' }, response) => {
  const deployment = deployments[Number(url.split('/')[1])]
  // Tempo names the page in its first line.
  const heading = deployment?.name.startsWith('Tempo') ? 'GET /status/config\n---\n' : ''
  if (deployment) response.end(heading + JSON.stringify(deployment.page))
  else if (url === '/multi') response.end(JSON.stringify(multiPage()))
  else if (url === '/large') response.end('#'.repeat(5 * 1024 * 1024))
  else if (url === '/slow') response.write('#')
  else if (url === '/html') response.setHeader('content-type', 'text/html').end('<p>')
  else if (url === '/moved') response.writeHead(302, { location: '/0/config' }).end()
  else response.writeHead(404).end()
})
beforeAll(() => once(pages.listen(0, '127.0.0.1'), 'listening'))
afterAll(() => {
  pages.close().closeAllConnections()
  rmSync(scratch, { recursive: true })
})
let oracle: RingOracle
beforeAll(async () => {
  oracle = await RingOracle.start()
})
afterAll(() => oracle.kill())

const urlOf = (path: string): string => `http://127.0.0.1:${(pages.address() as AddressInfo).port}${path}`
const pageOf = (deployment: Deployment): string => `--config=${urlOf(`/${deployments.indexOf(deployment)}/config`)}`
let fileCount = 0
function saved(content: object): string {
  const path = join(scratch, `${fileCount++}.yaml`)
  writeFileSync(path, JSON.stringify(content))
  return path
}
const fileOf = ({ file }: Deployment): string => `--config=${saved(file)}`
const named = (name: string): Deployment => deployments.find((each) => each.name.startsWith(name))!

interface Report {
  readonly status: number
  readonly codes: readonly string[]
  readonly findings: readonly Finding[]
  readonly notes: readonly Finding[]
  readonly rings: readonly { readonly key: string; readonly assumed: readonly string[] }[]
}

async function doctor(...argv: string[]): Promise<Report> {
  const { status, out, err } = await hearsay('doctor', '--json', '--timeout=30s', '--transport=tcp', ...argv)
  if (out === '') throw new Error(err)
  const report = JSON.parse(out) as Report
  return { ...report, status, codes: report.findings.map(({ code }) => code) }
}

async function start({ onTestFinished }: TestContext, name: string, flags: DskitFlags = {}): Promise<DskitPeer> {
  const peer = await DskitPeer.start(name, flags)
  onTestFinished(() => peer.kill())
  return peer
}

type Entry = NonNullable<Parameters<DskitPeer['register']>[3]>
/** Changes to the entries of the ingesters, by their index. */
type Changes = Readonly<Record<number, Entry>>

/** Heartbeats are spread over the period, from its end to its start. */
async function register(peer: DskitPeer, component: Component, changes: Changes = {}): Promise<void> {
  const { key, name, zones, heartbeatPeriodS, hasTokens = true, port } = component
  for (const [index, zone] of zones.entries())
    await peer.register(key, `${name}-${index}`, hasTokens ? [(index + 1) * 1000] : [], {
      addr: `127.0.0.1:${port ?? 9000 + index}`,
      zone,
      heartbeatAge: Math.floor((heartbeatPeriodS * (zones.length - index)) / (zones.length + 1)),
      ...changes[index],
    })
}

/** Writes the rings of a deployment into the first of `memberCount` members, which are named after the ingesters. */
async function deploy(
  context: TestContext,
  deployment: Deployment,
  changes: Changes = {},
  memberCount = 1,
): Promise<DskitPeer> {
  const { ingesters, others, partitionRing } = deployment
  const names = Array.from({ length: memberCount }, (_, index) => `${ingesters.name}-${index}-0123abcd`)
  const peers = await Promise.all(names.map((name) => start(context, name)))
  const first = peers[0]!
  await register(first, ingesters, changes)
  // These instances have no members, so their heartbeats must stay within the default timeout during a test.
  for (const other of others) await register(first, { ...other, heartbeatPeriodS: 0 })
  for (const index of partitionRing ? ingesters.zones.keys() : []) {
    const partition = Math.floor(index / 2)
    if (index % 2 === 0) await first.editPartitions(partitionRing!, { partition, state: 'Active' })
    await first.editPartitions(partitionRing!, { partition, owner: `${ingesters.name}-${index}` })
  }
  await waitFor('all members know each other', async () => {
    for (const peer of peers.slice(1)) await peer.join(first.address)
    const counts = await Promise.all(peers.map((peer) => peer.metric('cluster_members_count')))
    return counts.every((count) => count === memberCount)
  })
  return first
}

/** The configuration that hearsay is given. */
type Source = 'none' | 'file' | 'page'

async function daemonBeside(
  context: TestContext,
  go: DskitPeer,
  deployment: Deployment,
  source: Source,
): Promise<Daemon> {
  const file = source === 'none' ? [] : [`-config.file=${saved(deployment[source])}`]
  const local = ['-memberlist.bind-addr=127.0.0.1', '-memberlist.bind-port=0', '-server.http-listen-port=0']
  const request = parseConfig(['-profile=mimir', `-memberlist.join=${go.address}`, ...local, ...file])
  if (request.kind !== 'run') throw new Error(JSON.stringify(request))
  const daemon = await runDaemon(request.config, { stdout() {}, stderr() {} })
  context.onTestFinished(() => daemon.node.close().then(daemon.stop))
  await waitFor('it has all rings', () => daemon.node.rings().length === 1 + deployment.others.length)
  return daemon
}

/** Returns the replicas to which dskit writes each token with the servers' settings, or `undefined` where it fails. */
async function dskitReplicas(
  { node }: Daemon,
  { ingesters, replicas = 3, heartbeatTimeoutS }: Deployment,
  tokens: readonly number[],
): Promise<(readonly string[] | undefined)[]> {
  const answers = await oracle.askRing(
    node.kv.get(ingesters.key, ringDesc)!,
    {
      replicationFactor: replicas,
      zoneAwareness: ingesters.zones[0] !== '',
      heartbeatTimeoutMs: heartbeatTimeoutS * 1000,
      excludedZones: [],
      ignoreUnhealthy: false,
    },
    tokens.map((key) => ({ ask: 'get', key, operation: operations['write-no-extend'], replicationFactor: 0 })),
  )
  return (answers as OracleSet[]).map(({ instances, error }) => (error ? undefined : instances))
}

/** Returns the report of `doctor` for each source, after checking that everything else agrees with it. */
async function agreedReports(
  context: TestContext,
  go: DskitPeer,
  deployment: Deployment,
  sources: readonly Source[],
): Promise<readonly DirectReports[]> {
  const { expect } = context
  const page = deployments.includes(deployment) ? pageOf(deployment) : `--config=${saved(deployment.page)}`
  const options = { none: [], file: [fileOf(deployment)], page: [page] }
  // The surveys come first, because a joining daemon makes the members' views differ.
  const reports = await Promise.all(sources.map((source) => directReports(go.address, ...options[source])))
  for (const [index, source] of sources.entries()) {
    const { findings, notes, unhealthy } = reports[index]!
    for (const { ring, instances } of findings)
      if (instances) expect(unhealthy[ring!], source).toEqual(instances.map(({ id }) => id))
    const faultyRings = [...findings, ...notes].map(({ ring }) => ring)
    expect(
      Object.keys(unhealthy).filter((key) => unhealthy[key]!.length > 0 && !faultyRings.includes(key)),
      source,
    ).toEqual([])

    const daemon = await daemonBeside(context, go, deployment, source)
    const counts = Object.fromEntries(Object.entries(unhealthy).map(([key, ids]) => [key, ids.length]))
    expect(await daemonReports(daemon.ready.http), source).toEqual({
      findings: findings.map(({ code, severity, ring, summary, remedy }) => ({
        code,
        severity,
        ring,
        summary,
        remedy,
      })),
      unhealthy: { page: unhealthy, ring: unhealthy, api: unhealthy, dskitPage: unhealthy },
      unhealthyCounts: { api: counts, metrics: counts },
    })
    for (const { key } of deployment.others) expect(await replicasOf(daemon.ready.http, key, 0), key).toBeDefined()
    if (deployment.replicas === undefined) continue

    const { key, zones } = deployment.ingesters
    const tokens = zones.map((_, at) => at * 1000)
    const replicas = await Promise.all(tokens.map((token) => replicasOf(daemon.ready.http, key, token)))
    const isInDoubt = [...findings, ...notes].some(
      ({ code }) => code === 'REPLICAS_TOO_FEW' || code === 'QUORUM_UNCERTAIN',
    )
    expect(replicas.includes(undefined), source).toBe(
      isInDoubt || findings.some(({ quorum }) => quorum?.writes === false),
    )
    // Only the configuration reveals a replication factor of 1.
    if (source !== 'none' || deployment.replicas === 3)
      expect(replicas, source).toEqual(await dskitReplicas(daemon, deployment, tokens))
  }
  return reports
}

/** Each fault returns its changes, or nothing where the deployment cannot have it. */
const faults: readonly (readonly [fault: string, code: string, (deployment: Deployment) => Changes | false])[] = [
  ['a crashed ingester', 'INSTANCES_UNHEALTHY', (each) => each.replicas !== 1 && oneCrashed(each)],
  ['a crash of the only replica', 'QUORUM_LOST', (each) => each.replicas === 1 && oneCrashed(each)],
  ['two crashed replicas', 'QUORUM_LOST', (each) => each.replicas === 3 && twoCrashed(each)],
  ['two crashed owners', 'PARTITION_UNAVAILABLE', (each) => each.partitionRing !== undefined && twoCrashed(each)],
  [
    'a clock ahead by twice the timeout',
    'CLOCK_AHEAD',
    (each) => each.ingesters.zones.length > 1 && { 0: { heartbeatAge: -2 * each.heartbeatTimeoutS } },
  ],
  [
    'a shared address',
    'ADDRESS_SHARED',
    (each) => each.ingesters.zones.length > 1 && { 1: { addr: '127.0.0.1:9000' } },
  ],
]

const oneCrashed = ({ heartbeatTimeoutS }: Deployment): Changes => ({ 0: { heartbeatAge: heartbeatTimeoutS + 30 } })

function twoCrashed({ heartbeatTimeoutS }: Deployment): Changes {
  return { 0: { heartbeatAge: heartbeatTimeoutS + 30 }, 1: { heartbeatAge: heartbeatTimeoutS + 30 } }
}

describe.concurrent.for(deployments)('$name', (deployment) => {
  test('has no finding when healthy: without a configuration, with the file and with the page', async (context) => {
    const go = await deploy(context, deployment, {}, deployment.ingesters.zones.length)
    for (const report of await agreedReports(context, go, deployment, ['none', 'file', 'page']))
      context.expect(report).toMatchObject({ status: 0, findings: [] })
  })

  test('has a finding while one ingester restarts only if it holds the only replica', async (context) => {
    const restarting = { 0: { state: 'LEAVING', heartbeatAge: 100 } }
    const go = await deploy(context, deployment, restarting, deployment.ingesters.zones.length)
    for (const { findings } of await agreedReports(context, go, deployment, ['none', 'page']))
      context.expect(findings[0]?.code).toBe(deployment.replicas === 1 ? 'QUORUM_LOST' : undefined)
  })

  test.for(faults.filter(([, , changesOf]) => changesOf(deployment)))(
    'with %s reports %s first',
    async ([, code, changesOf], context) => {
      const go = await deploy(context, deployment, changesOf(deployment) || {})
      const { status, findings } = (await agreedReports(context, go, deployment, ['page']))[0]!
      context.expect({ status, first: findings[0] }).toMatchObject({ status: 5, first: { code, severity: 'error' } })
    },
  )
})

describe.concurrent('all commands, pages and routes', () => {
  test('raise no alarm between slow heartbeats when a flag sets the timeout', async (context) => {
    const { expect } = context
    const deployment = { ...named('Mimir, jsonnet'), others: [] }
    const late = { heartbeatAge: 100 }
    const go = await deploy(context, deployment, { 0: late, 1: late, 2: late }, 3)
    expect(await agreedReports(context, go, deployment, ['file'])).toMatchObject([
      { status: 0, unhealthy: { ring: [] } },
    ])
    const { node, ready } = await daemonBeside(context, go, deployment, 'file')
    // The ring caches this view, with its time, until the next heartbeat.
    node.ring('ring').view()
    await sleep(1100)
    expect((await daemonReports(ready.http)).findings).toEqual([])
    expect(await replicasOf(ready.http, 'ring', 0)).toHaveLength(3)
    expect((await hearsay('forget', 'ring', 'ingester-0', `--http=${ready.http}`)).status).toBe(4)
    expect((await hearsay('ring', 'ring', `--http=${ready.http}`)).out).toMatch(/^assumed: a heartbeat timeout of 1/m)
    for (const route of ['rings', 'overview'])
      expect(await (await fetchApi(`${ready.http}/api/v1/${route}`)).json()).toMatchObject({
        rings: [{ assumedHeartbeatTimeoutMs: expect.any(Number) }],
      })
  })

  test.for<[string, number, object]>([
    ['the period of the lifecycler', 100, { ingester: { lifecycler: { heartbeat_period: '5s' } } }],
    ['the period of the ring', 100, { ingester: { ring: { heartbeat_period: '15s' } } }],
    ['the common period', 100, { common: { ring: { heartbeat_period: '15s' } } }],
    ['any usual period', 500, {}],
  ])('report an outage if heartbeats are too old for %s', async ([, heartbeatAge, settings], context) => {
    const loki = named('Loki, Helm')
    const deployment = { ...loki, file: { ...loki.file, ...settings }, others: [] }
    const go = await deploy(context, deployment, { 0: { heartbeatAge }, 1: { heartbeatAge } }, 2)
    const reports = await agreedReports(context, go, deployment, ['file'])
    context.expect(reports).toMatchObject([{ findings: [{ code: 'QUORUM_LOST' }, { instances: { length: 2 } }] }])
  })

  test('report an outage if no ingester has a member or a recent heartbeat', async (context) => {
    const deployment = { ...named('Loki, Helm'), others: [] }
    const go = await start(context, 'distributor-0')
    await register(go, deployment.ingesters, Array(3).fill({ heartbeatAge: 100 }))
    const reports = await agreedReports(context, go, deployment, ['file'])
    context.expect(reports).toMatchObject([{ findings: [{ code: 'QUORUM_LOST' }, { instances: { length: 3 } }] }])
  })

  test('raise no alarm if the file sets a long period and a flag sets the timeout', async (context) => {
    const file = { ingester: { ring: { heartbeat_period: '4m', zone_awareness_enabled: true } } }
    const deployment = { ...named('Mimir, Helm'), file, others: [] }
    const go = await deploy(context, deployment, { 0: { heartbeatAge: 200 } })
    context.expect(await agreedReports(context, go, deployment, ['file'])).toMatchObject([{ status: 0 }])
  })

  test.for([0, 100])(
    'report an error %i s after an ingester with the only replica stops cleanly',
    async (heartbeatAge, context) => {
      const deployment = { ...named('Loki, single binary'), ingesters: named('Loki, Helm').ingesters }
      const go = await deploy(context, deployment, { 2: { state: 'LEAVING', heartbeatAge } })
      const unconfigured = await doctor(go.address)
      context.expect(JSON.stringify(unconfigured)).not.toContain('No action is needed')
      context.expect(unconfigured.notes[0]?.remedy).toContain('--replication-factor')
      for (const { status, findings } of await agreedReports(context, go, deployment, ['file', 'page']))
        context.expect([status, findings[0]]).toMatchObject([5, { code: 'QUORUM_LOST', severity: 'error' }])
    },
  )

  test.for(['collectors/', 'loki/'])(
    'only warn of a member down in rings under %s that need no quorum',
    async (prefix, context) => {
      const loki = named('Loki, Helm')
      const keys = ['compactor', 'future-component', 'index-gateway', 'ui'].map((name) => prefix + name)
      const others = keys.map((key) => ({ ...loki.ingesters, key, zones: [''] }))
      const deployment = { ...loki, ingesters: { ...loki.ingesters, key: `${prefix}ring` }, others }
      const go = await deploy(context, deployment)
      for (const key of keys) await go.register(key, 'gone', [5000], { heartbeatAge: 900 })
      for (const { findings } of await agreedReports(
        context,
        go,
        deployment,
        prefix === 'loki/' ? ['none'] : ['none', 'file'],
      ))
        context
          .expect(findings)
          .toMatchObject(keys.map((ring) => ({ code: 'INSTANCES_UNHEALTHY', severity: 'warning', ring })))
    },
  )

  test('report an error if all store-gateways of some blocks are down', async (context) => {
    const deployment = named('Mimir, Helm')
    const go = await deploy(context, deployment)
    for (const at of [5, 6, 7])
      await go.register('collectors/store-gateway', `gone-${at}`, [at * 1000], {
        addr: `127.0.0.1:900${at}`,
        heartbeatAge: 900,
      })
    const reports = await agreedReports(context, go, deployment, ['file'])
    context.expect(reports).toMatchObject([{ findings: [{ code: 'INSTANCES_UNHEALTHY', severity: 'error' }] }])
  })

  test('report a zone rollout as an error only if zone awareness is known to be off', async (context) => {
    const loki = named('Loki, Helm')
    const deployment = { ...loki, ingesters: { ...loki.ingesters, zones: Array<string>(6).fill('') } }
    const changes = Array.from('aabbcc', (zone) => ({ zone, state: zone === 'a' ? 'LEAVING' : 'ACTIVE' }))
    const go = await deploy(context, deployment, changes)
    context.expect((await doctor(go.address, fileOf(deployment), '--zone-aware=false')).codes).toEqual(['QUORUM_LOST'])
    const { status, findings } = (await agreedReports(context, go, deployment, ['file']))[0]!
    context.expect([status, findings]).toMatchObject([5, [{ code: 'QUORUM_UNCERTAIN', severity: 'warning' }]])
  })
})

describe.concurrent('hearsay doctor', () => {
  const slow = { 0: { heartbeatAge: 110 }, 1: { heartbeatAge: 80 }, 2: { heartbeatAge: 0 } }

  test('lists the settings that it assumes for slow heartbeats, and accepts each as an option', async (context) => {
    const { expect } = context
    const { address } = await deploy(context, named('Mimir, Helm'), slow, 3)
    const assumed = async (...argv: string[]) =>
      (await doctor(address, ...argv)).rings.find(({ key }) => key === 'collectors/ring')?.assumed
    const { findings, notes } = await doctor(address)
    expect({ findings, note: notes[0]?.code }).toEqual({ findings: [], note: 'HEARTBEATS_SLOW' })
    const names = [expect.stringMatching(/^--heartbeat-timeout=1\d\ds$/), '--replication-factor=3', '--zone-aware=true']
    expect(await assumed()).toEqual(names)
    expect((await hearsay('doctor', address, '--timeout=30s')).out).toMatch(
      /^Assumed for collectors\/ring: --heartbeat/m,
    )
    expect(await assumed('--heartbeat-timeout=10m', '--replication-factor=3', '--zone-aware=true')).toEqual([])
    expect(await assumed(pageOf(named('Mimir, Helm')))).toEqual([])
    expect((await doctor(address, '--heartbeat-timeout=collectors/ring=1m')).codes[0]).toBe('QUORUM_LOST')
    expect((await doctor(address, '--replication-factor=7')).codes).toContain('QUORUM_LOST')
    expect((await doctor(address, '--zone-aware=typo=true')).codes).toEqual(['RING_MISSING'])
    expect(await hearsay('doctor', address, '--heartbeat-timeout=soon')).toMatchObject({ status: 2, out: '' })
  })

  test('detects a crashed ingester when heartbeats are slow, and a stuck ingester when they are fast', async (context) => {
    const { expect } = context
    const crashed = await deploy(context, named('Mimir, Helm'), { ...slow, 2: { heartbeatAge: 200 } }, 2)
    expect((await doctor(crashed.address)).findings).toMatchObject([
      { instances: [{ id: 'ingester-2', liveMember: null }] },
    ])
    const stuck = await deploy(context, named('Loki, Helm'), { 0: { heartbeatAge: 200 } })
    expect((await doctor(stuck.address)).findings).toMatchObject([{ instances: [{ id: 'ingester-0' }] }])
  })

  test("applies Tempo's defaults when its file or one of its rings identifies it", async (context) => {
    const { expect } = context
    const late = { 0: { heartbeatAge: 240 }, 1: { heartbeatAge: 900 } }
    const go = await deploy(context, named('Tempo, defaults'), late)
    const onlySecond = [{ code: 'QUORUM_LOST' }, { code: 'INSTANCES_UNHEALTHY', instances: [{ id: 'ingester-1' }] }]
    expect((await doctor(go.address)).findings).toMatchObject([{ code: 'QUORUM_LOST' }, { instances: { length: 2 } }])
    expect((await doctor(go.address, fileOf(named('Tempo, defaults')))).findings).toMatchObject(onlySecond)
    await go.register('collectors/metrics-generator', 'generator-0', [1])
    expect((await doctor(go.address)).findings).toMatchObject(onlySecond)
  })

  test('notes that one ingester is too few for the assumed replication factor', async (context) => {
    const { expect } = context
    const deployment = named('Loki, single binary')
    const go = await deploy(context, deployment)
    await go.watch('collectors/ring')
    await expect(go.pick([1], 'write-no-extend')).rejects.toThrow('at least 2 live replicas required')
    const notesOf = async (...argv: string[]) => {
      const { status, notes } = await doctor(go.address, ...argv)
      expect(status).toBe(0)
      return notes.filter(({ code }) => code === 'REPLICAS_TOO_FEW')
    }
    expect(await notesOf()).toMatchObject([
      { ring: 'collectors/ring', summary: expect.stringMatching(/fail unless .* lower replication factor/) },
    ])
    expect(await notesOf(fileOf(deployment))).toEqual([])
    await go.register('collectors/ring', 'ingester-1', [2000], { addr: '127.0.0.1:9001' })
    expect(await notesOf()).toEqual([])
  })

  test('reports lost quorum when zone-aware ingesters are all in one zone', async (context) => {
    const { expect } = context
    const deployment = named('Mimir, Helm')
    const go = await deploy(context, deployment, { 1: { zone: 'zone-a' }, 2: { zone: 'zone-a' } })
    await go.watch('collectors/ring')
    await expect(go.pick([1], 'write-no-extend')).rejects.toThrow('at least 2 live replicas required')
    expect((await doctor(go.address, pageOf(deployment))).findings).toMatchObject([
      { code: 'QUORUM_LOST', quorum: { writes: false }, remedy: expect.stringContaining('zones') },
      { code: 'ZONES_UNBALANCED' },
    ])
    expect((await doctor(go.address, pageOf(deployment), '--zone-aware=false')).codes).toEqual([])
    expect((await doctor(go.address, '--heartbeat-timeout=10m', '--replication-factor=3')).codes).toEqual([])
    await go.register('collectors/ring', 'ingester-3', [4000], { addr: '127.0.0.1:9003', zone: 'zone-b' })
    expect((await doctor(go.address, pageOf(deployment))).codes).toEqual(['ZONES_UNBALANCED'])
  })

  test("suspects this machine's clock when all heartbeats of live members are equally old", async (context) => {
    const { expect } = context
    const deployment = { ...named('Loki, Helm'), others: [] }
    const old = { heartbeatAge: 900 }
    const go = await deploy(context, deployment, { 0: old, 1: old, 2: old }, 3)
    const remedies = async () => (await doctor(go.address, '--heartbeat-timeout=10m')).findings.map((f) => f.remedy)
    const clock = expect.stringContaining('check the clock of this machine first')
    const suspected = await remedies()
    expect(suspected).toEqual([clock, clock])
    expect(suspected.join()).not.toMatch(/forg[eo]t|restart/i)
    // One fresh heartbeat, in any ring, shows that the clock is right.
    await go.register('collectors/distributor', 'distributor-0', [1])
    expect(await remedies()).toEqual([
      expect.stringContaining('restart these instances'),
      expect.stringContaining('check its log'),
    ])
  })

  test('uses the configured primary store if the runtime file is unreadable, and forget refuses', async (context) => {
    const { expect } = context
    const go = await deploy(context, named('Loki, Helm'), { 2: { heartbeatAge: 900 } })
    const argv = [go.address, `--config=${urlOf('/multi')}`]
    const { codes, notes } = await doctor(...argv)
    expect(codes).toEqual(['INSTANCES_UNHEALTHY'])
    expect(notes.find(({ code }) => code === 'PRIMARY_STORE_ASSUMED')).toMatchObject({
      summary: expect.stringContaining('memberlist'),
      details: [expect.stringContaining('only-on-server.yaml')],
    })
    const refusal = { status: 2, err: expect.stringMatching(/ENOENT.*local copy/) }
    expect(await hearsay('forget', 'collectors/ring', 'ingester-2', '--force', ...argv)).toMatchObject(refusal)
    expect(await hearsay('observe', ...argv)).toMatchObject(refusal)
    expect(await go.ring('collectors/ring')).toHaveProperty('ingester-2')
  })

  test('reports an active partition without owners, but not a pending or inactive one', async (context) => {
    const { expect } = context
    const deployment = named('Mimir, ingest storage')
    const go = await deploy(context, deployment)
    const key = deployment.partitionRing!
    await go.editPartitions(key, { partition: 2, state: 'Pending' })
    await go.editPartitions(key, { partition: 3, state: 'Inactive' })
    expect((await doctor(go.address, pageOf(deployment))).findings).toEqual([])
    await go.editPartitions(key, { partition: 4, state: 'Active' })
    expect((await doctor(go.address, pageOf(deployment))).findings).toMatchObject([
      { code: 'PARTITION_UNAVAILABLE', ring: key, details: ['partition 4: no owner'] },
    ])
  })

  test('reports ingest storage without a partition ring, or without an active partition', async (context) => {
    const { expect } = context
    const deployment = named('Mimir, ingest storage')
    const go = await start(context, 'ingester-0')
    await register(go, deployment.ingesters)
    expect((await doctor(go.address, pageOf(deployment))).codes).toEqual(['RING_MISSING'])
    await go.editPartitions(deployment.partitionRing!, { partition: 0, state: 'Pending' })
    expect((await doctor(go.address, pageOf(deployment))).codes).toEqual(['RING_EMPTY'])
  })

  test('reports a fast clock once for all rings, and only as a warning if the offset is within the heartbeat timeout', async (context) => {
    const { expect } = context
    const go = await start(context, 'loki-0')
    for (const key of ['collectors/distributor', 'collectors/ring', 'collectors/scheduler'])
      await register(go, { key, name: 'loki', zones: ['', '', ''], heartbeatPeriodS: 5 }, { 1: { heartbeatAge: -120 } })
    const finding = { code: 'CLOCK_AHEAD', ring: 'collectors/ring' }
    expect((await doctor(go.address)).findings).toMatchObject([{ ...finding, severity: 'error' }])
    expect((await doctor(go.address, '--heartbeat-timeout=10m')).findings).toMatchObject([
      { ...finding, severity: 'warning' },
    ])
  })

  test('reports a missing label first, and nests its consequences under it without duplicates', async (context) => {
    const { expect } = context
    const [labelled, bare] = await Promise.all([
      start(context, 'loki-0', { 'cluster-label': 'prod' }),
      start(context, 'loki-1'),
    ])
    for (const [index, peer] of [labelled, bare].entries())
      for (const key of ['collectors/distributor', 'collectors/ring'])
        await peer.register(key, `loki-${index}`, [index], { addr: `127.0.0.1:${9000 + index}`, registeredAt: 1000 })
    const argv = [labelled.address, bare.address, '--label=prod']
    expect((await doctor(...argv)).findings).toMatchObject([
      {
        code: 'LABEL_MISSING',
        members: ['loki-1'],
        consequences: [{ code: 'CLUSTER_PARTITIONED' }, { code: 'VIEWS_DIFFER' }],
      },
    ])
    expect((await hearsay('doctor', '--timeout=30s', ...argv)).out).not.toContain('Open the gossip port')
  })

  test.for([
    ['/large', '30s', 'is larger than'],
    ['/slow', '200ms', 'did not respond within 200 ms'],
    ['/html', '30s', 'is an HTML page'],
    ['/moved', '30s', 'responded with status 302'],
    ['/missing', '30s', 'responded with status 404'],
  ])('refuses the configuration page %s', async ([path, timeout, message], { expect }) => {
    expect(await hearsay('doctor', `--config=${urlOf(path!)}`, `--timeout=${timeout}`)).toMatchObject({
      status: 1,
      err: expect.stringContaining(message!),
    })
  })

  // Only the configuration is read, so that a regression cannot contact a Consul on this machine.
  test("ignores the default Consul that Loki's page lists for unconfigured blocks", async ({ expect }) => {
    const unused = { kvstore: { store: 'consul', consul: { host: 'localhost:8500' } } }
    const written = { ...named('Loki, Helm').page, common: { ring: unused } }
    const memberlist = { gossip_nodes: 3, leave_timeout: '20s', message_history_buffer_bytes: 0 }
    const storesOf = async (name: string, content: object) => {
      const path = join(scratch, name)
      writeFileSync(path, JSON.stringify(content))
      return (await connectionOf([], { config: path, timeout: '1s' })).config.kvstores?.map(({ store }) => store)
    }
    expect(await storesOf('page.yaml', { ...written, memberlist })).toEqual(['memberlist'])
    expect(await storesOf('written.yaml', written)).toEqual(['memberlist', 'consul'])
  })

  test('refuses a URL with credentials, and does not print them', async ({ expect }) => {
    const { status, err } = await hearsay('doctor', `--config=${urlOf('/0/config').replace('//', '//user:hunter2@')}`)
    expect({ status, isPrinted: err.includes('hunter2') }).toEqual({ status: 2, isPrinted: false })
  })
})

test.concurrent.for([
  ['slow heartbeats', 'Mimir, Helm', { 0: { heartbeatAge: 110 }, 1: { heartbeatAge: 80 } }, undefined],
  ['a restart under ingest storage', 'Mimir, ingest storage', { 0: { state: 'LEAVING' } }, undefined],
  [
    'a partition without a healthy owner',
    'Mimir, ingest storage',
    { 0: { state: 'LEAVING' }, 1: { state: 'JOINING' } },
    'PARTITION_UNAVAILABLE',
  ],
] as const)('the live page agrees with doctor about %s', async ([, name, changes, code], context) => {
  const deployment = named(name)
  const { address } = await deploy(context, deployment, changes, deployment.ingesters.zones.length)
  await using node = await createNode({ profile: 'mimir', bindAddress: '127.0.0.1', bindPort: 0, join: [address] })
  await waitFor('it has all rings', () => node.rings().length === 1 + deployment.others.length)
  const admin = createAdmin(node, { authorize: () => true })
  context.onTestFinished(() => admin.close())
  const response = await admin.fetch(new Request('http://127.0.0.1/api/v1/overview'))
  context.expect(((await response.json()) as OverviewJson).node.findings?.[0]?.code).toBe(code)
})
