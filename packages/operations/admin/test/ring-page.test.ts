// Tests the dskit-compatible ring page, the ring metrics and forgetting instances, with a real store and ring.
import { ringDesc } from '@hearsay/ring'
import { describe, expect, it } from 'vitest'
import { halves, nowSeconds, problemType, setUp } from './fake-node.ts'

const entry = (fields: object) => ({
  addr: '10.0.0.1:9095',
  timestamp: nowSeconds(),
  state: 'ACTIVE',
  tokens: [1, 2],
  zone: 'a',
  registered_timestamp: 1_700_000_000,
  ...fields,
})
async function withRing() {
  const all = setUp()
  const silent = entry({ timestamp: 1_700_000_060, tokens: [], registered_timestamp: 0, versions: { 1: 2 } })
  const reading = entry({ read_only: true, read_only_updated_timestamp: 1_700_000_030, tokens: [3] })
  const body = { ingesters: { silent, alive: entry({}), reading } }
  const put = await all.call('/api/v1/kv/collectors%2Fring?codec=ringDesc', { method: 'PUT', body })
  expect(put.status).toBeLessThan(300)
  const ids = async () =>
    all.node
      .ring('collectors/ring')
      .instances()
      .map(({ id }) => id)
  return { ...all, ids }
}

describe('the page of a ring', () => {
  it('is available as dskit JSON', async () => {
    const { call } = await withRing()
    const answer = await call('/rings/collectors%2Fring', { headers: { accept: 'text/html, application/json' } })
    const { shards, now } = (await answer.json()) as { shards: Record<string, unknown>[]; now: string }
    expect(Math.abs(Date.parse(now) - Date.now())).toBeLessThan(60_000)
    expect(shards.map(({ id }) => id)).toEqual(['alive', 'reading', 'silent'])
    expect(shards[0]).toMatchObject({
      state: 'ACTIVE',
      address: '10.0.0.1:9095',
      registered_timestamp: '2023-11-14T22:13:20Z',
      read_only: false,
      read_only_updated_timestamp: '0001-01-01T00:00:00Z',
      zone: 'a',
      tokens: [1, 2],
    })
    expect(shards[0]).not.toHaveProperty('versions')
    expect(shards[1]).toMatchObject({ read_only: true, read_only_updated_timestamp: '2023-11-14T22:13:50Z' })
    expect(shards[2]).toMatchObject({
      state: 'UNHEALTHY',
      timestamp: '2023-11-14T22:14:20Z',
      registered_timestamp: '0001-01-01T00:00:00Z',
      tokens: null,
      versions: { 1: 2 },
    })
  })

  it('refuses to forget a healthy instance when the force checkbox is not ticked', async () => {
    const { call, ids } = await withRing()
    const page = await (await call('/rings/collectors%2Fring')).text()
    expect(page).toContain('<input type="hidden" name="force" value="false"><button name="forget" value="alive"')
    const posted = await call('/rings/collectors%2Fring', { method: 'POST', body: 'force=false&forget=alive' })
    expect([posted.status, await problemType(posted)]).toEqual([409, 'instance-healthy'])
    expect(await ids()).toContain('alive')
  })

  it.each([
    ['the form with its box ticked', 'force=false&forget=alive&force=true'],
    ['a script that sends no force', 'forget=alive'],
  ])('removes a healthy instance for %s, and answers 302', async (_, body) => {
    const { call, ids } = await withRing()
    const posted = await call('/rings/collectors%2Fring', { method: 'POST', body })
    expect([posted.status, posted.headers.get('location')]).toEqual([302, '#'])
    expect(await ids()).toEqual(['reading', 'silent'])
    const again = await call('/rings/collectors%2Fring', { method: 'POST', body: 'forget=alive' })
    expect([again.status, await ids()]).toEqual([302, ['reading', 'silent']])
  })
})

describe('/metrics', () => {
  it('exports ring, own-instance and partition ring metrics under the names that dskit uses', async () => {
    const { call, node } = await withRing()
    await node.ring('collectors/ring').join({ tokens: 8, lifecycler: 'classic' })
    const partition = (id: number, state: string) => ({ [id]: { id, state, stateTimestamp: 5, tokens: [id] } })
    await call('/api/v1/kv/parts?codec=partitionRingDesc', {
      method: 'PUT',
      body: { partitions: { ...partition(1, 'PartitionActive'), ...partition(2, 'PartitionPending') }, owners: {} },
    })
    const lines = (await (await call('/metrics')).text()).split('\n')
    for (const line of [
      'ring_zone_members{name="collectors/ring",zone="a",state="ACTIVE"} 2',
      'ring_zone_members{name="collectors/ring",zone="a",state="Unhealthy"} 1',
      'ring_member_heartbeats_total{name="collectors/ring"} 2',
      'member_consul_heartbeats_total{name="collectors/ring"} 2',
      'ring_member_tokens_owned{name="collectors/ring"} 8',
      'ring_member_tokens_to_own{name="collectors/ring"} 8',
      'lifecycler_read_only{name="collectors/ring"} 0',
      'partition_ring_partitions{name="parts",state="Active"} 1',
      'partition_ring_partitions{name="parts",state="Pending"} 1',
      'partition_ring_partitions{name="parts",state="Inactive"} 0',
    ])
      expect(lines, line).toContain(line)
  })

  it('exports KV request metrics under the names that dskit uses', async () => {
    const { call, node } = await withRing()
    await node.kv.cas('collectors/ring', ringDesc, () => undefined)
    await expect(node.kv.delete('')).rejects.toThrow()
    const lines = (await (await call('/metrics')).text()).split('\n')
    const labels = 'type="memberlist",role="primary"'
    for (const line of [
      `kv_request_duration_seconds_count{${labels},operation="Delete",status_code="500"} 1`,
      `kv_request_duration_seconds_bucket{${labels},operation="Delete",status_code="500",le="+Inf"} 1`,
      'dns_lookups_total 40',
      'dns_failures_total 41',
      'dns_provider_results{addr="dns+members:7946"} 42',
    ])
      expect(lines, line).toContain(line)
    expect(lines.join('\n')).toMatch(/kv_request_duration_seconds_count\{.*"CAS",status_code="200"\} [1-9]/)
  })

  it('exports shutdown duration and partition reconciliation metrics', async () => {
    const { call, node } = await withRing()
    const lines = async () => (await (await call('/metrics')).text()).split('\n')
    expect((await lines()).filter((line) => /^(shutdown_|partition_ring_lifecycler)/.test(line))).toEqual([])
    const ring = node.ring('collectors/ring')
    await ring.join({ onLeaving: () => Promise.reject(new Error('nobody wants it')), onFlush: () => {} })
    await ring.leave()
    const owner = node.partitionRing('parts').own({ partition: 1, instanceId: 'node-1' })
    await owner.joined
    while (owner.metrics.reconciles === 0) await new Promise((resolve) => setImmediate(resolve))
    const found = await lines()
    for (const line of [
      'shutdown_duration_seconds_bucket{name="collectors/ring",op="transfer",status="fail",le="10"} 1',
      'shutdown_duration_seconds_bucket{name="collectors/ring",op="flush",status="success",le="1280"} 1',
      'shutdown_duration_seconds_bucket{name="collectors/ring",op="flush",status="success",le="+Inf"} 1',
      'shutdown_duration_seconds_count{name="collectors/ring",op="flush",status="success"} 1',
      'partition_ring_lifecycler_reconciles_total{name="parts",type="owned-partition"} 1',
      'partition_ring_lifecycler_reconciles_total{name="parts",type="other-partitions"} 1',
      'partition_ring_lifecycler_reconciles_failed_total{name="parts",type="owned-partition"} 0',
      'partition_ring_lifecycler_reconciles_failed_total{name="parts",type="other-partitions"} 0',
    ])
      expect(found, line).toContain(line)
    owner.close()
  })
})

describe('POST /api/v1/rings/{key}/forget', () => {
  it('removes unhealthy instances only', async () => {
    const { call, ids } = await withRing()
    const forget = (body: unknown, key = 'collectors%2Fring') =>
      call(`/api/v1/rings/${key}/forget`, { method: 'POST', body })
    expect((await forget({ instance: 'silent' })).status).toBe(204)
    expect(await ids()).toEqual(['alive', 'reading'])
    for (const [body, status, type, key] of [
      [{ instance: 'alive' }, 409, 'instance-healthy', undefined],
      [{ instance: 'silent' }, 404, 'instance-unknown', undefined],
      [{ instance: 'silent' }, 404, 'ring-unknown', 'none'],
      [{ instance: 7 }, 400, 'request-invalid', undefined],
      [{}, 400, 'request-invalid', undefined],
    ] as const) {
      const refused = await forget(body, key)
      expect([refused.status, await problemType(refused)]).toEqual([status, type])
    }
    expect(await ids()).toEqual(['alive', 'reading'])
  })
})

it('a refused request of a browser gets a page with the reason as text, except in the API', async () => {
  const { call } = setUp()
  await call('/api/v1/kv/ring?codec=ringDesc', { method: 'PUT', body: halves() })
  const accept = 'text/html,*/*;q=0.8'
  for (const [path, body, status, reason] of [
    ['/rings/ring', 'forget=i-1&force=false', 409, 'i-1 has a recent heartbeat'],
    ['/rings/%3Cb%3E', 'forget=i-1', 404, '&#60;b&#62;'],
    ['/rings/none', 'forget=i-1', 404, 'there is no ring'],
    ['/memberlist', '', 400, 'deleteMessages'],
  ] as const) {
    const response = await call(path, { method: 'POST', body, headers: { accept } })
    expect([response.status, response.headers.get('content-type')]).toEqual([status, 'text/html; charset=utf-8'])
    expect(await response.text()).toContain(reason)
  }
  const api = await call('/api/v1/rings/none', { headers: { accept } })
  expect(api.headers.get('content-type')).toBe('application/problem+json')
})
