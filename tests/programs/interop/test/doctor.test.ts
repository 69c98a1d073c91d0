// Goal: `hearsay doctor` reports each fault in a cluster of Go members and nothing in a healthy one, and
// `hearsay forget` repairs a ring. Method: real dskit processes are put into each state. dskit is the reference where
// it has a result of its own, such as for quorum.

import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { type AddressInfo, connect, createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createAdmin } from '@hearsay/admin'
import type { Finding } from '@hearsay/admin/internal'
import { openingRing } from '@hearsay/admin/page/ring-choice.ts'
import { verdict } from '@hearsay/admin/page/verdict.ts'
import type { OverviewJson } from '@hearsay/admin/src/overview/overview.ts'
import { createNode, type HearsayNode, type NodeOptions } from '@hearsay/node'
import { type DskitFlags, DskitPeer } from '@hearsay/test-kit/go/dskit-peer.ts'
import { waitFor } from '@hearsay/test-kit/processes/wait-for.ts'
import { afterAll, describe, type TestContext, test } from 'vitest'
import { SerfAgent } from '../src/agents/serf-agent.ts'
import { hearsay } from '../src/hearsay-command.ts'
import { closingOnDispose } from '../src/our-node.ts'

const RING = 'collectors/ring'
const scratch = mkdtempSync(join(tmpdir(), 'hearsay-doctor-'))
afterAll(() => rmSync(scratch, { recursive: true }))

let files = 0
function configFile(text: string): string {
  const path = join(scratch, `${files++}.yaml`)
  writeFileSync(path, text)
  return path
}

interface Report {
  readonly status: number
  readonly codes: readonly string[]
  readonly members: readonly { readonly name: string }[]
  readonly findings: readonly (Finding & { readonly commands: readonly string[] })[]
  readonly notes: readonly Finding[]
}

/** The long timeout is for busy machines. No member of these tests hangs. */
async function doctor(...argv: string[]): Promise<Report> {
  const { status, out, err } = await hearsay('doctor', '--json', '--timeout=30s', ...argv)
  if (out === '') throw new Error(err)
  const report = JSON.parse(out) as Report
  return { ...report, status, codes: report.findings.map(({ code }) => code) }
}

async function start({ onTestFinished }: TestContext, name: string, flags: DskitFlags = {}): Promise<DskitPeer> {
  const peer = await DskitPeer.start(name, flags)
  onTestFinished(() => peer.kill())
  return peer
}

/** Members that all know each other. */
async function cluster<const Names extends readonly string[]>(
  context: TestContext,
  names: Names,
  flags: DskitFlags = {},
): Promise<{ [Index in keyof Names]: DskitPeer }> {
  const peers = await Promise.all(names.map((name) => start(context, name, flags)))
  await synchronize(peers)
  return peers as { [Index in keyof Names]: DskitPeer }
}

/** Each member exchanges its state with the first until all have the same members and entries. */
async function synchronize(peers: readonly DskitPeer[]): Promise<void> {
  await waitFor('all members agree', async () => {
    for (const peer of peers.slice(1)) await peer.join(peers[0]!.address)
    const states = await Promise.all(
      peers.map(async (peer) => {
        const entries = Object.entries((await peer.ring(RING)) ?? {}).map(([id, { state }]) => `${id} ${state}`)
        return JSON.stringify([await peer.metric('cluster_members_count'), entries.sort()])
      }),
    )
    return new Set(states).size === 1
  })
}

type Entry = NonNullable<Parameters<DskitPeer['register']>[3]> & { readonly tokens?: readonly number[] }

/** Entries whose tokens follow each other in the given order, each with a port of its own. */
async function register(peer: DskitPeer, entries: Readonly<Record<string, Entry>>, key = RING): Promise<void> {
  for (const [index, [id, { tokens = [(index + 1) * 1000], ...entry }]] of Object.entries(entries).entries())
    await peer.register(key, id, tokens, { addr: `127.0.0.1:${9000 + index}`, ...entry })
}

const stale = { heartbeatAge: 600 }
const seat = (index: number) => ({ zone: `zone-${index}`, port: 9000 + index, tokens: 16 })

/** A lifecycler's changes within one second reach the ring only with its next heartbeat. */
async function runIngesters(peers: readonly DskitPeer[]): Promise<void> {
  await Promise.all(
    peers.map(async (peer, index) => {
      await peer.takePart(RING, `ingester-${index}`, seat(index))
      await waitFor('it is ACTIVE', async () => (await peer.ring(RING))?.[`ingester-${index}`]?.state === 'ACTIVE')
    }),
  )
  await synchronize(peers)
}

/** A member that detects no failures. */
async function passiveNode(seed: DskitPeer, options: NodeOptions = {}): Promise<HearsayNode> {
  const rarely = { intervalMs: 3_600_000 }
  await register(seed, { a: {} })
  const tuning = { probe: rarely, gossip: rarely, pushPull: rarely }
  const node = await createNode({
    name: 'ts-1',
    profile: 'mimir',
    bindAddress: '127.0.0.1',
    bindPort: 0,
    join: [seed.address],
    tuning,
    logger: false,
    ...options,
  }).then(closingOnDispose)
  await waitFor('it has the ring', () => node.rings().includes(RING))
  return node
}

const portOf = ({ address }: DskitPeer): number => Number(address.split(':')[1])

/** The first byte of a connection that carries a packet in dskit's transport. */
const PACKET_TYPE = 1

/** A member whose advertised port passes probes and gossip, but not the streams that `doctor` uses. */
async function firewalled(context: TestContext, name: string): Promise<DskitPeer> {
  const firewall = createServer((socket) => {
    socket.on('error', () => socket.destroy())
    socket.once('data', (first: Buffer) => {
      if (first[0] !== PACKET_TYPE) return void socket.destroy()
      socket.pause().unshift(first)
      socket.pipe(connect(port, '127.0.0.2')).on('error', () => socket.destroy())
    })
  })
  await once(firewall.listen(0, '127.0.0.1'), 'listening')
  context.onTestFinished(() => void firewall.close())
  const { port } = firewall.address() as AddressInfo
  return start(context, name, {
    'bind-addr': '127.0.0.2',
    'bind-port': port,
    'advertise-addr': '127.0.0.1',
    'advertise-port': port,
  })
}

describe.concurrent('hearsay doctor', () => {
  test('finds nothing in a healthy cluster or during a rolling restart, and changes nothing', async (context) => {
    const { expect } = context
    const flags = { 'cluster-label': 'prod', 'leave-timeout': '15s' }
    const peers = await cluster(context, ['ingester-0', 'ingester-1', 'ingester-2'], flags)
    await runIngesters(peers)
    const [first, second, third] = peers
    const ask = () => doctor(first.address, '--label=prod')
    const healthy = { status: 0, findings: [], notes: [] }
    expect(await ask()).toMatchObject({
      ...healthy,
      members: [0, 1, 2].map((index) => ({ name: `ingester-${index}` })),
    })
    for (const peer of peers) expect(await peer.metric('cluster_members_count')).toBe(3)
    expect(peers.flatMap((peer) => peer.complaints())).toEqual([])

    await third.giveUp()
    expect(await ask()).toMatchObject(healthy)
    await third.stop()
    await third.kill()
    expect(await ask()).toMatchObject({ ...healthy, members: { length: 2 } })
    const next = await start(context, 'ingester-2-0123abcd', flags)
    await next.join(second.address)
    expect(await ask()).toMatchObject(healthy)
    await next.takePart(RING, 'ingester-2', seat(2))
    expect(await ask()).toMatchObject({ ...healthy, members: { length: 3 } })
  })

  test('reports a crash, and the suggested command removes the instance from every member', async (context) => {
    const { expect } = context
    const peers = await cluster(context, ['ingester-0', 'ingester-1', 'ingester-2'])
    await runIngesters(peers)
    const [first, second, third] = peers
    const refused = await hearsay('forget', RING, 'ingester-2', first.address)
    expect(refused).toMatchObject({ status: 4, err: expect.stringContaining('has a recent heartbeat') })

    await third.kill()
    const config = configFile('ingester: { ring: { heartbeat_timeout: 8s } }')
    const report = await waitFor('the crash is noticed', async () => {
      const each = await doctor(first.address, `--config=${config}`)
      return (
        each.codes.join() === 'INSTANCES_UNHEALTHY,MEMBERS_DOWN' && each.findings[0]?.instances?.length === 1 && each
      )
    })
    expect(report).toMatchObject({
      status: 5,
      findings: [
        { ring: RING, instances: [{ id: 'ingester-2', liveMember: null }], quorum: { reads: true, writes: true } },
        { members: ['ingester-2'] },
      ],
    })
    const [, ...argv] = report.findings[0]!.commands[0]!.split(' ')
    expect(await hearsay(...argv)).toEqual({ status: 0, out: `ingester-2: removed from ${RING}\n`, err: '' })
    for (const peer of [first, second])
      expect(Object.keys((await peer.ring(RING))!)).toEqual(['ingester-0', 'ingester-1'])
    expect((await hearsay(...argv)).status).toBe(3)
  })

  test('reports a member that is unreachable only from this machine, and does not suggest forgetting its instance', async (context) => {
    const { expect } = context
    const [hidden, go] = await Promise.all([firewalled(context, 'go-1'), start(context, 'go-2')])
    await register(go, { 'go-1': stale }, 'collectors/compactor')
    await synchronize([go, hidden])
    await using node = await passiveNode(go)
    expect((await doctor(node.address)).findings).toMatchObject([
      { code: 'INSTANCES_UNHEALTHY', instances: [{ liveMember: 'go-1' }], commands: [] },
      { code: 'MEMBERS_UNREACHABLE', members: ['go-1'] },
    ])
    expect((await hearsay('forget', 'collectors/compactor', 'go-1', node.address)).status).toBe(4)
  })

  test('does not call a ring missing or empty if only hearsay members answer', async (context) => {
    const { expect } = context
    const go = await start(context, 'go-1')
    await using node = await passiveNode(go, {
      tuning: { probe: { intervalMs: 2000, timeoutMs: 1800 }, suspicion: { multiplier: 100 } },
    })
    await go.kill()
    await waitFor('the entry is withheld', () => node.kv.remembered(RING).length > 0)
    for (const report of await Promise.all([doctor(node.address), doctor(node.address, `--ring=${RING}`)]))
      expect(report).toMatchObject({ status: 5, codes: ['MEMBERS_DOWN', 'SURVEY_INCOMPLETE'] })
  })

  test('reports whether an unhealthy instance belongs to a live member, and forget respects that', async (context) => {
    const { expect } = context
    const go = await start(context, 'stuck-0123abcd')
    await register(
      go,
      {
        stuck: stale,
        gone: stale,
        restarting: { heartbeatAge: 90, state: 'LEAVING' },
        left: { ...stale, state: 'LEAVING' },
      },
      'collectors/compactor',
    )
    const { findings, notes } = await doctor(go.address)
    expect(findings).toMatchObject([
      {
        instances: [
          { id: 'gone', liveMember: null },
          { id: 'left', liveMember: null },
          { id: 'stuck', liveMember: 'stuck-0123abcd' },
        ],
        commands: ['gone', 'left'].map((id) => `hearsay forget collectors/compactor ${id} ${go.address}`),
      },
    ])
    expect(notes.map(({ code }) => code)).toEqual(['INSTANCES_RESTARTING', 'LABEL_NOT_SET'])
    const forget = ['forget', 'collectors/compactor', 'stuck', go.address]
    expect(await hearsay(...forget)).toMatchObject({ status: 4, err: expect.stringContaining('stuck-0123abcd') })
    expect((await hearsay(...forget, '--force')).status).toBe(0)
    expect(await go.ring('collectors/compactor')).not.toHaveProperty('stuck')
    expect(go.complaints()).toEqual([])
  })

  test.for<[string, Entry, Entry, { reads: boolean; writes: boolean }]>([
    ['one zone is unhealthy', stale, {}, { reads: true, writes: true }],
    ['two zones are unhealthy', stale, stale, { reads: false, writes: false }],
    ['one zone is unhealthy and one is leaving', stale, { state: 'LEAVING' }, { reads: true, writes: false }],
  ])('judges quorum as dskit does when %s', async ([, a, b, quorum], context) => {
    const { expect } = context
    const go = await start(context, 'go-1')
    await register(go, { a: { ...a, zone: 'a' }, b: { ...b, zone: 'b' }, c: { zone: 'c' } })
    await go.watch(RING)
    const works = (operation: 'read' | 'write-no-extend') =>
      go.pick([1], operation).then(
        () => true,
        () => false,
      )
    expect({ reads: await works('read'), writes: await works('write-no-extend') }).toEqual(quorum)
    const { codes, findings } = await doctor(go.address)
    expect(codes).toEqual([...(quorum.writes ? [] : ['QUORUM_LOST']), 'INSTANCES_UNHEALTHY'])
    expect(findings[0]!.quorum).toEqual(quorum)
  })

  test('finds the other side of a partition that the members have forgotten', async (context) => {
    const { expect } = context
    const near = await start(context, 'near')
    const far = await start(context, 'far', { 'bind-addr': '127.0.0.2', 'bind-port': portOf(near) })
    const entries = {
      near: { addr: '127.0.0.1:9095', registeredAt: 1000 },
      far: { addr: '127.0.0.2:9095', registeredAt: 1000 },
    }
    await register(near, { ...entries, far: { ...entries.far, ...stale } })
    await register(far, { ...entries, near: { ...entries.near, ...stale } })
    expect((await doctor(near.address)).findings).toMatchObject([
      { code: 'CLUSTER_PARTITIONED', details: ['1 member: far', '1 member: near'] },
      {
        code: 'VIEWS_DIFFER',
        ring: RING,
        details: ['far has stale heartbeats for near', 'near has stale heartbeats for far'],
      },
    ])
    expect((await hearsay('forget', RING, 'far', near.address)).status).toBe(4)
    for (const peer of [near, far]) expect(await peer.metric('cluster_members_count')).toBe(1)
  })

  test('distinguishes a member that restarted without joining from one that is down', async (context) => {
    const { expect } = context
    const [first, second] = await cluster(context, ['go-1', 'go-2-aaaaaaaa'], {
      'pullpush-interval': '0s',
      'retransmit-factor': 1,
    })
    // Each message is gossiped once. After this entry arrives, no membership gossip remains that would introduce the
    // new process.
    await register(first, { a: {} })
    await waitFor('the entry has arrived', () => second.ring(RING))
    await second.kill()
    await start(context, 'go-2-bbbbbbbb', { 'bind-port': portOf(second) })
    expect((await doctor(first.address)).codes).toEqual(['CLUSTER_PARTITIONED'])
  })

  test('reports nothing for Serf agents, whose state is not a KV store', async (context) => {
    const { expect } = context
    await using agent = await SerfAgent.start('serf-1')
    await agent.event('deploy', 'v1')
    expect(await doctor(agent.address)).toMatchObject({ status: 0, notes: [], members: [{ name: 'serf-1' }] })
  })

  test('excludes another cluster that has reused the host of a dead instance', async (context) => {
    const { expect } = context
    const ours = await start(context, 'ours')
    const other = await start(context, 'other', { 'bind-addr': '127.0.0.2', 'bind-port': portOf(ours) })
    await register(ours, { a: {}, b: {}, c: { addr: '127.0.0.2:9095', registeredAt: 1000, ...stale } })
    await register(other, { c: { addr: '127.0.0.2:9095' } })
    expect(await doctor(ours.address)).toMatchObject({ codes: ['INSTANCES_UNHEALTHY'], members: [{ name: 'ours' }] })
    expect((await hearsay('forget', RING, 'c', ours.address)).status).toBe(0)
    expect(await other.ring(RING)).toHaveProperty('c')
  })

  test('reports a member whose member list lacks another member', async (context) => {
    const { expect } = context
    const [near, far] = await Promise.all([
      start(context, 'go-1'),
      start(context, 'go-2', { 'bind-addr': '127.0.0.2' }),
    ])
    await synchronize([near, far])
    await using node = await passiveNode(near, { allowedCidrs: ['127.0.0.1/32'] })
    await waitFor('go-2 lists it', async () => (await far.metric('cluster_members_count')) === 3)
    expect((await doctor(node.address)).findings).toMatchObject([
      { code: 'VIEWS_DIFFER', details: ['ts-1 does not see go-2'] },
    ])
  })

  test.for<[string, Record<string, Entry>, string]>([
    [
      'ADDRESS_SHARED',
      { a: { addr: '127.0.0.1:9095' }, b: { addr: '127.0.0.1:9095' }, c: {} },
      '127.0.0.1:9095: a and b',
    ],
    ['CLOCK_AHEAD', { a: { heartbeatAge: -630 }, b: {}, c: {} }, 'a at 127.0.0.1:9000 is 10 min'],
    ['CLOCK_AHEAD', { a: {}, b: { heartbeatAge: -88_200 }, c: {} }, 'b at 127.0.0.1:9001 is 24 h'],
    ['ZONES_UNBALANCED', { a: { zone: 'x' }, b: { zone: 'x' }, c: { zone: 'y' }, d: { zone: 'z' } }, 'x: 2 instances'],
    ['RING_EMPTY', { a: { state: 'PENDING', tokens: [] } }, 'a is PENDING and has no tokens'],
  ])('reports %s (%#)', async ([code, entries, detail], context) => {
    const { expect } = context
    const go = await start(context, 'go-1')
    await register(go, entries)
    const { status, findings } = await doctor(go.address)
    expect({ status, findings }).toMatchObject({ status: 5, findings: [{ code, ring: RING }] })
    expect(findings[0]!.details[0]).toContain(detail)
  })

  test('does not report a zone as unbalanced while an unregistered instance restarts', async (context) => {
    const { expect } = context
    const go = await start(context, 'go-1')
    await register(go, { a: { zone: 'x' }, b: { zone: 'x' }, c: { zone: 'y' }, d: { zone: 'y' } })
    await go.unregister(RING, 'd')
    expect((await doctor(go.address)).codes).toEqual([])
  })

  test('reports a ring that is missing, or has another prefix', async (context) => {
    const { expect } = context
    const go = await start(context, 'go-1')
    await register(go, { a: {} }, 'collectors/distributor')
    expect((await doctor(go.address)).findings).toMatchObject([
      { code: 'RING_MISSING', summary: 'memberlist has no ingester ring' },
    ])
    await register(go, { a: {} }, 'loki/ring')
    expect((await doctor(go.address)).codes).toEqual([])
    const config = configFile('ingester: { ring: { kvstore: { store: memberlist } } }')
    for (const option of [`--ring=${RING}`, `--config=${config}`])
      expect((await doctor(go.address, option)).findings).toMatchObject([
        { code: 'RING_MISSING', ring: RING, details: ['there are collectors/distributor and loki/ring'] },
      ])
  })

  test('reports clusters that have merged', async (context) => {
    const { expect } = context
    const [prod, staging] = await Promise.all([start(context, 'go-1'), start(context, 'go-2')])
    const entry = (port: number, registeredAt: number): Entry => ({
      addr: `127.0.0.1:${port}`,
      tokens: [port],
      registeredAt,
    })
    await register(prod, { 'prod-ingester-0': entry(9000, 1000), 'prod-ingester-1': entry(9001, 1010) })
    await register(staging, { 'test-ingester-0': entry(9002, 5000), 'test-ingester-1': entry(9003, 5010) })
    await register(prod, { a: {} }, 'collectors/store-gateway')
    await register(staging, { a: {} }, 'collectors/index-gateway')
    expect((await doctor(prod.address)).codes).toEqual([])
    await synchronize([prod, staging])
    expect((await doctor(prod.address)).findings).toMatchObject([
      {
        code: 'CLUSTERS_MERGED',
        details: [expect.stringMatching(/Loki.*Mimir/), expect.stringMatching(/prod-ingester-N.*test-ingester-N/)],
      },
    ])
  })

  test('reports two merged clusters whose instances have the same ids', async (context) => {
    const { expect } = context
    const one = await start(context, 'ingester-0-aaaaaaaa')
    const other = await start(context, 'ingester-0-bbbbbbbb', { 'bind-addr': '127.0.0.2' })
    await register(one, { 'ingester-0': {} })
    await synchronize([one, other])
    expect((await doctor(one.address)).findings).toMatchObject([
      { code: 'CLUSTERS_MERGED', details: [expect.stringContaining('share the instance id ingester-0')] },
    ])
  })

  test('reports a member without the label, and a seed with another one', async (context) => {
    const { expect } = context
    const [labelled, bare, foreign] = await Promise.all([
      start(context, 'go-1', { 'cluster-label': 'prod' }),
      start(context, 'go-2'),
      start(context, 'go-3', { 'cluster-label': 'test' }),
    ])
    await register(labelled, { a: {} })
    const { findings } = await doctor(labelled.address, bare.address, foreign.address, '--label=prod')
    expect(findings).toMatchObject([
      { code: 'LABEL_MISSING', members: ['go-2'], consequences: [{ code: 'CLUSTER_PARTITIONED' }] },
      { code: 'SEEDS_UNREACHABLE', members: [foreign.address] },
    ])
    expect(await hearsay('doctor', labelled.address)).toMatchObject({
      status: 1,
      err: expect.stringContaining('--label'),
    })
  })
})

test('the live page of a member that starts after a crash names the unhealthy ingester and opens on its ring', async (context) => {
  const { expect } = context
  const go = await start(context, 'go-1')
  await register(go, { 'compactor-0': {} }, 'collectors/compactor')
  await register(go, { 'ingester-0': {}, 'ingester-1': {}, 'ingester-2': stale })
  await using node = await createNode({ profile: 'mimir', bindAddress: '127.0.0.1', bindPort: 0, join: [go.address] })
  await waitFor('it has both rings', () => node.rings().length === 2)
  const admin = createAdmin(node, { authorize: () => true })
  context.onTestFinished(() => admin.close())
  const response = await admin.fetch(new Request('http://127.0.0.1/api/v1/overview'))
  const overview = (await response.json()) as OverviewJson
  const { summary } = (await doctor(go.address)).findings[0]!
  expect(summary).toBe(`ingester-2 is unhealthy in ${RING}`)
  expect(verdict(overview.node, overview.members)).toMatchObject({ tone: 'bad', headline: summary })
  expect(openingRing(overview.rings, overview.node.findings)?.key).toBe(RING)
})

test('hearsay observe --config judges heartbeats by the timeout of the file', async (context) => {
  const { expect } = context
  const go = await start(context, 'go-1')
  await register(go, { a: { heartbeatAge: 240 } })
  const isHealthy = async (...argv: string[]): Promise<boolean> =>
    JSON.parse((await hearsay('observe', '--json', go.address, ...argv)).out).rings[0].instances[0].healthy
  expect(await isHealthy()).toBe(false)
  expect(await isHealthy('--config', configFile('ingester: { ring: { heartbeat_timeout: 10m } }'))).toBe(true)
})
