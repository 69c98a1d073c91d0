// Tests that `metricsOf` exports the ring and membership metrics that each product's mixin queries. The names come from
// Mimir at 00568ed (operations/mimir-mixin), Loki 3.7.6 and Tempo 3.0.3 (operations/tempo-mixin). Loki's mixin queries
// no ring metrics, so the test uses those that Loki itself exports.
import { expect, it } from 'vitest'
import type { MetricsProgram } from '../src/metrics/programs.ts'
import { halves, setUp } from './fake-node.ts'

const memberlist = ['client_cluster_members_count', 'client_cluster_node_health_score', 'client_kv_store_count']
const selected: Readonly<Record<MetricsProgram, readonly string[]>> = {
  mimir: [
    'cortex_build_info',
    'cortex_ring_members{name="ingester",state="Unhealthy"}',
    'cortex_ring_members{name="ruler",state="ACTIVE"}',
    'cortex_partition_ring_partitions{name="ingester-partitions",state="Active"}',
    'cortex_partition_ring_partitions{name="ingester-partitions",state="Inactive"}',
    'memberlist_client_cluster_members_count',
    'cortex_dns_lookups_total{name="memberlist"}',
    'cortex_dns_failures_total{name="memberlist"}',
  ],
  loki: [
    'loki_build_info',
    'loki_ring_members{name="ingester",state="Unhealthy"}',
    'loki_ring_members{name="distributor",state="ACTIVE"}',
    ...memberlist.map((name) => `loki_memberlist_${name}`),
  ],
  tempo: [
    'tempo_build_info',
    'tempo_ring_members{name="distributor",state="Unhealthy"}',
    'tempo_ring_members{name="live-store",state="Unhealthy"}',
    'tempo_ring_members{name="metrics-generator",state="Unhealthy"}',
    'tempo_partition_ring_partitions{name="livestore-partitions",state="Active"}',
    ...memberlist.map((name) => `tempo_memberlist_${name}`),
  ],
}
/** Keys under which these programs keep their rings. */
const rings = ['ring', 'distributor', 'live-store', 'metrics-generator'].map((name) => `collectors/${name}`)
const partitions = ['collectors/ingester-partitions', 'collectors/livestore-partitions']

async function metricsOf(program?: MetricsProgram): Promise<string[]> {
  const { call } = setUp(program && { metricsOf: program })
  const put = (key: string, codec: string, body: unknown) =>
    call(`/api/v1/kv/${encodeURIComponent(key)}?codec=${codec}`, { method: 'PUT', body })
  for (const key of [...rings, 'rulers/ring', 'ring']) await put(key, 'ringDesc', halves())
  const partition = { id: 1, state: 'PartitionActive', stateTimestamp: 1_700_000_000, tokens: [1] }
  for (const key of partitions) await put(key, 'partitionRingDesc', { partitions: { 1: partition }, owners: {} })
  const text = await (await call('/metrics')).text()
  return text.split('\n').filter((line) => line !== '' && !line.startsWith('#'))
}

it.each(Object.entries(selected) as [MetricsProgram, readonly string[]][])(
  'with metricsOf %s, a member exports the metrics that the mixin queries, in addition to the usual names',
  async (program, selectors) => {
    const lines = await metricsOf(program)
    for (const selector of selectors) {
      const [, name, labels = ''] = /^(\w+)(?:\{(.*)\})?$/.exec(selector)!
      const found = lines.filter(
        (line) => new RegExp(`^${name}[ {]`).test(line) && labels.split(',').every((label) => line.includes(label)),
      )
      expect(found, selector).toHaveLength(1)
    }
    expect(lines).toEqual(expect.arrayContaining((await metricsOf()).filter((line) => !/seconds|timestamp/.test(line))))
    const series = lines.map((line) => line.slice(0, line.lastIndexOf(' ')))
    expect(new Set(series).size).toBe(series.length)
  },
)
