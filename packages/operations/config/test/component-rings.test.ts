// Tests that the rings of Mimir, Loki and Tempo get the settings that their components use. Expected values come from
// their sources.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import { parseConfig } from '../src/index.ts'

const scratch = mkdtempSync(join(tmpdir(), 'hearsayd-rings-'))
afterAll(() => rmSync(scratch, { recursive: true, force: true }))

const config = (content: string, ...flags: string[]) => {
  const path = join(scratch, 'x.yaml')
  writeFileSync(path, content)
  const request = parseConfig([`-config.file=${path}`, ...flags])
  if (request.kind !== 'run') throw new Error(JSON.stringify(request))
  return request.config
}

describe('rings of other components', () => {
  const rings = (content: string, ...flags: string[]) => config(content, ...flags).rings
  /** Returns the replication factor of each ring, by key. */
  const replicas = (content: string) =>
    Object.fromEntries(rings(content, '-profile=mimir').map(({ key, replicationFactor }) => [key, replicationFactor]))

  it('are read with the options and the prefix of their blocks', () => {
    const mimir = [
      'ingester: {ring: {heartbeat_timeout: 10m, replication_factor: 2, zone_awareness_enabled: true, excluded_zones: "a,b"}}',
      'store_gateway: {sharding_ring: {heartbeat_timeout: 0, kvstore: {prefix: multi-zone/}}}',
      'compactor: {sharding_ring: {heartbeat_timeout: often, wait_stability_min_duration: 1m}}',
      'ingest_limits: {lifecycler: {ring: {heartbeat_timeout: 2m}}}',
    ]
    expect(rings(mimir.join('\n'))).toEqual([
      {
        key: 'collectors/ring',
        heartbeatTimeoutMs: 600_000,
        replicationFactor: 2,
        zoneAwareness: true,
        excludedZones: ['a', 'b'],
      },
      { key: 'multi-zone/store-gateway', heartbeatTimeoutMs: Number.POSITIVE_INFINITY },
      { key: 'collectors/compactor', replicationFactor: 1 },
      { key: 'collectors/ingest-limits', heartbeatTimeoutMs: 120_000 },
    ])
  })

  it('use a replication factor of 1 where the component fixes it, even if the file omits them', () => {
    const names = [
      'compactor',
      'distributor',
      'querier',
      'query-scheduler',
      'overrides-exporter',
      'usage-tracker-instances',
    ]
    const one = Object.fromEntries([...names.map((name) => `collectors/${name}`), 'rulers/ring'].map((key) => [key, 1]))
    expect(replicas('')).toMatchObject(one)
    expect(replicas('querier: {ring: {heartbeat_timeout: 2m}}\nruler: {ring: {num_tokens: 1}}')).toMatchObject(one)
    expect(rings('')).toEqual([])
  })

  it('use the ring keys of Loki, and its common replication factor where Loki applies it', () => {
    const ofLoki = 'common: {replication_factor: 2}\nruler: {ring: {heartbeat_timeout: 2m}}\n'
    expect(replicas(ofLoki)).toMatchObject({
      'collectors/ring': 2,
      'collectors/index-gateway': 2,
      'collectors/compactor': 1,
      'collectors/distributor': 1,
      'collectors/scheduler': 2,
      'rulers/rulers': 1,
    })
    expect(replicas(`${ofLoki}index_gateway: {ring: {replication_factor: 4}}`)).toMatchObject({
      'collectors/index-gateway': 4,
    })
    // With a common ring block, all rings use its prefix, including the ruler ring.
    const shared = replicas('common: {replication_factor: 2, ring: {kvstore: {store: memberlist}}}')
    expect(shared).toMatchObject({ 'collectors/ring': 2, 'collectors/rulers': 1 })
    expect(replicas('common: {ring: {kvstore: {prefix: loki/}}}')).toMatchObject({
      'loki/rulers': 1,
      'loki/scheduler': 2,
    })
  })

  it('inherit the options of the Loki common block unless their own block overrides them', () => {
    const loki = rings(
      'common: {replication_factor: 1, ring: {heartbeat_timeout: 5m}}\ncompactor: {compactor_ring: {heartbeat_timeout: 2m}}\n',
    )
    expect(loki).toContainEqual({ key: 'collectors/ring', replicationFactor: 1, heartbeatTimeoutMs: 300_000 })
    expect(loki).toContainEqual({ key: 'collectors/compactor', replicationFactor: 1, heartbeatTimeoutMs: 120_000 })
  })
})

describe('the list of settings without effect', () => {
  it.each([
    ['ingest_storage: {enabled: true}\nlimits: {ingestion_tenant_shard_size: 3}', []],
    [
      'ingest_storage: {enabled: true, kafka: {topic: a}, migration: {distributor_send_to_ingesters_enabled: true, b: 1}}',
      ['ingest_storage.kafka', 'ingest_storage.migration.b'],
    ],
    ['distributor: {ingester_writes_enabled: false}\nlimits: {ingestion_rate: 1}', ['limits']],
    // This file does not belong to Mimir, Loki or Tempo, so lookups ignore its `limits` block.
    ['limits: {ingestion_tenant_shard_size: 3}', ['limits']],
  ])('omits the settings that ring lookups use, for %j', (content, ignored) => {
    expect(config(content, '-profile=mimir').ignored).toEqual(ignored)
  })
})
