// Goal: `hearsay lookup` agrees with the distributors of Loki and Mimir for every instance state and ring setting, or
// says why it cannot. Method: hearsayd runs with the servers' file, and dskit makes the distributors' calls: Loki gets
// a key's replicas from the ring, and Mimir from the tenant's shuffle shard, both without extending writes.

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { LookupJson } from '@hearsay/admin/internal'
import { parseConfig } from '@hearsay/config'
import { runDaemon } from '@hearsay/daemon'
import { operations, ringDesc } from '@hearsay/ring'
import { DskitPeer } from '@hearsay/test-kit/go/dskit-peer.ts'
import { waitFor } from '@hearsay/test-kit/processes/wait-for.ts'
import { afterAll, beforeAll, type TestContext, test } from 'vitest'
import { hearsay } from '../src/hearsay-command.ts'
import { type OracleRingOptions, type OracleSet, RingOracle, type RingQuestion } from '../src/ring-oracle.ts'

const RING = 'collectors/ring'
const TENANT = 'team-a'
const scratch = mkdtempSync(join(tmpdir(), 'hearsay-lookup-'))
let oracle: RingOracle
beforeAll(async () => {
  oracle = await RingOracle.start()
})
afterAll(async () => {
  await oracle.kill()
  rmSync(scratch, { recursive: true })
})

/**
 * Twelve ingesters in three zones: one in each other state, one read-only, one silent for 20 minutes, and one for 5.
 */
function ingesters() {
  const nowS = Math.floor(Date.now() / 1000)
  const special: readonly object[] = [
    { state: 'LEAVING' },
    { state: 'JOINING' },
    { state: 'PENDING' },
    { read_only: true, read_only_updated_timestamp: nowS - 60 },
    { timestamp: nowS - 1200 },
    { timestamp: nowS - 300 },
  ]
  const entries = Array.from({ length: 12 }, (_, index) => {
    const tokens = Array.from({ length: 8 }, (_, at) => Math.imul(index * 8 + at + 1, 0x85ebca6b) >>> 0)
    // Dated ahead, so that the entries stay healthy without a lifecycler.
    const entry = {
      addr: `127.0.0.1:${9000 + index}`,
      zone: `zone-${index % 3}`,
      state: 'ACTIVE',
      timestamp: nowS + 540,
    }
    return [`ingester-${index}`, { ...entry, tokens: tokens.sort((a, b) => a - b), ...special[index] }]
  })
  return ringDesc.fromJson({ ingesters: Object.fromEntries(entries) })
}

let files = 0
async function daemonWith({ onTestFinished }: TestContext, file: object, ...flags: string[]) {
  const path = join(scratch, `${files++}.yaml`)
  writeFileSync(path, JSON.stringify(file))
  const local = ['-memberlist.bind-addr=127.0.0.1', '-memberlist.bind-port=0', '-server.http-listen-port=0']
  const request = parseConfig(['-profile=mimir', `-config.file=${path}`, ...local, ...flags])
  if (request.kind !== 'run') throw new Error(JSON.stringify(request))
  const daemon = await runDaemon(request.config, { stdout() {}, stderr() {} })
  onTestFinished(() => daemon.stop())
  return daemon
}

const loki = (ring: object) => ({ schema_config: { configs: [] }, common: { ring } })
const mimir = (ring: object, more: object = {}) => ({ ingester: { ring }, ...more })
const zoned = { zone_awareness_enabled: true }
const aware = { zoneAwareness: true }

type Row = [string, 'loki' | 'mimir', file: object, Partial<OracleRingOptions> & { size?: number }, argv?: string[]]

test.concurrent.for<Row>([
  ['zone awareness left out', 'loki', loki({}), {}],
  ['zone awareness false', 'loki', loki({ zone_awareness_enabled: false }), {}],
  ['zone awareness true', 'loki', loki(zoned), aware],
  ['two replicas', 'loki', { common: { replication_factor: 2 } }, { replicationFactor: 2 }],
  ['a long timeout', 'loki', loki({ heartbeat_timeout: '10m' }), { heartbeatTimeoutMs: 600_000 }],
  ['an excluded zone', 'loki', loki({ ...zoned, excluded_zones: 'zone-1' }), { ...aware, excludedZones: ['zone-1'] }],
  ['zone awareness left out', 'mimir', mimir({}), {}],
  ['zone awareness true', 'mimir', mimir(zoned), aware],
  [
    'a shard size in the file',
    'mimir',
    mimir(zoned, { limits: { ingestion_tenant_shard_size: 9 } }),
    { ...aware, size: 9 },
  ],
  [
    'every setting as an option',
    'mimir',
    mimir(zoned),
    { replicationFactor: 5, heartbeatTimeoutMs: 600_000, size: 8 },
    ['--zone-aware=false', '--rf=5', '--heartbeat-timeout=10m', '--shard-size=8'],
  ],
])(
  'with %s, lookup selects the same instances as the %s distributor',
  async ([, hash, file, settings, argv = []], context) => {
    const { expect } = context
    const { node, ready } = await daemonWith(context, file)
    const ring = ingesters()
    await node.kv.mergeIn(RING, ringDesc, ring)
    const labels = await oracle.labelTokens(
      TENANT,
      Array.from({ length: 24 }, (_, index) => ({ pod: `${index * 7919}-web` })),
    )
    const gets = labels.map(
      (each): RingQuestion => ({
        ask: 'get',
        key: each[hash],
        operation: operations['write-no-extend'],
        replicationFactor: 0,
      }),
    )
    const { size = 0, ...options } = settings
    const defaults = {
      replicationFactor: 3,
      zoneAwareness: false,
      heartbeatTimeoutMs: 60_000,
      excludedZones: [],
      ignoreUnhealthy: false,
    }
    const shard: RingQuestion = { ask: 'shard', identifier: TENANT, size, lookbackMs: 0, nowMs: 0, within: gets }
    const answers = await oracle.askRing(ring, { ...defaults, ...options }, hash === 'mimir' ? [shard] : gets)
    const theirs = (answers.flat() as OracleSet[]).map(({ instances, maxErrors, error }) =>
      error ? 'fails' : { instances, maxErrors },
    )
    const ours = []
    for (const { text } of labels) {
      const query = [`--hash=${hash}`, `--tenant=${TENANT}`, `--labels=${text}`, ...argv]
      const { out, err } = await hearsay('lookup', RING, '--json', `--http=${ready.http}`, ...query)
      const found = out === '' ? undefined : (JSON.parse(out) as LookupJson)
      ours.push(
        found
          ? { instances: found.replicas.map(({ id }) => id), maxErrors: found.maxErrors }
          : /replicas/.test(err)
            ? 'fails'
            : err,
      )
    }
    expect(ours).toEqual(theirs)
    expect(theirs.some((each) => each !== 'fails')).toBe(true)
  },
)

test.concurrent('lookup lists its assumed settings, and explains why it has no result under ingest storage', async (context) => {
  const { expect } = context
  await using go = await DskitPeer.start('ingester-0')
  for (const index of [0, 1, 2])
    await go.register(RING, `ingester-${index}`, [index], { zone: `zone-${index}`, heartbeatAge: 100 })
  const [silent, enabled] = await Promise.all(
    [mimir({}), mimir({}, { ingest_storage: { enabled: true } })].map((file) =>
      daemonWith(context, file, `-memberlist.join=${go.address}`),
    ),
  )
  await waitFor('both have the ring', () => [silent!, enabled!].every(({ node }) => node.rings().includes(RING)))
  const lookup = (url: string) => hearsay('lookup', RING, `--http=${url}`, '--hash=mimir', '--tenant=a', '--labels=up')
  expect((await lookup(silent!.ready.http)).out).toMatch(
    /assumed: rf=3\nassumed: zone-aware=false\nassumed: heartbeat-timeout=1\d\ds\nassumed: shard-size=0/,
  )
  const refusal = { status: 1, out: '', err: expect.stringContaining('uses ingest storage') }
  expect(await lookup(enabled!.ready.http)).toMatchObject(refusal)
  await go.editPartitions('collectors/ingester-partitions', { partition: 0, state: 'Active' })
  await go.join(silent!.node.address)
  await waitFor('it has the partition ring', () => silent!.node.kv.entry('collectors/ingester-partitions'))
  expect(await lookup(silent!.ready.http)).toMatchObject(refusal)
})
