// Tests partition rings in the API and the overview, and the Mimir-compatible page with its forms.
import { expect, it } from 'vitest'
import { problemType, setUp } from './fake-node.ts'

async function withPartitions() {
  const all = setUp()
  const partition = (id: number, state: string) => ({
    [id]: { id, state, stateTimestamp: 1_700_000_000, tokens: [id, id + 10] },
  })
  const owner = (ownedPartition: number) => ({ ownedPartition, state: 'OwnerActive', updatedTimestamp: 5 })
  await all.call('/api/v1/kv/parts?codec=partitionRingDesc', {
    method: 'PUT',
    body: {
      partitions: { ...partition(2, 'PartitionPending'), ...partition(1, 'PartitionActive') },
      owners: { 'i-2': owner(1), 'i-1': owner(1), lost: owner(7) },
    },
  })
  const partitions = async () => {
    const answer = await all.call('/rings/parts', { headers: { accept: 'application/json' } })
    return ((await answer.json()) as { partitions: Record<string, unknown>[] }).partitions
  }
  const post = (body: string) => all.call('/rings/parts', { method: 'POST', body })
  return { ...all, partitions, post }
}

it('a partition ring is returned as dskit JSON, including missing partitions that still have owners', async () => {
  const { partitions, call } = await withPartitions()
  expect(await partitions()).toEqual([
    {
      id: 1,
      corrupted: false,
      state: 2,
      state_timestamp: '2023-11-14T22:13:20Z',
      state_change_locked: false,
      owner_ids: ['i-1', 'i-2'],
      token_scheme: 0,
      tokens: [1, 11],
    },
    expect.objectContaining({ id: 2, state: 1, owner_ids: [] }),
    expect.objectContaining({ id: 7, corrupted: true, state: 0, owner_ids: ['lost'], tokens: null }),
  ])
  const text = await (await call('/rings/parts')).text()
  for (const part of ['Make Inactive', 'Make Active', 'Missing']) expect(text).toContain(part)
})

it('the partition ring page changes and locks partition states', async () => {
  const { partitions, post } = await withPartitions()
  const answer = await post('action=change_state&partition_id=2&partition_state=PartitionActive')
  expect([answer.status, answer.headers.get('location')]).toEqual([302, '#'])
  expect((await post('action=change_state_and_lock&partition_id=1&partition_state=PartitionInactive')).status).toBe(302)
  expect(await partitions()).toMatchObject([{ id: 1, state: 3, state_change_locked: true }, { id: 2, state: 2 }, {}])
  for (const [body, type] of [
    ['action=change_state&partition_id=1&partition_state=PartitionActive', 'partition-refused'],
    ['action=change_state&partition_id=2&partition_state=PartitionPending', 'partition-refused'],
    ['action=change_state&partition_id=9&partition_state=PartitionActive', 'partition-refused'],
    ['action=change_state&partition_id=2&partition_state=Dancing', 'request-invalid'],
    ['action=change_state&partition_id=x&partition_state=PartitionActive', 'request-invalid'],
    ['action=dance&partition_id=2', 'request-invalid'],
  ] as const) {
    const refused = await post(body)
    expect([refused.status, await problemType(refused)], body).toEqual([400, type])
  }
  await post('action=state_change_lock&partition_id=1&locked=false')
  expect(await partitions()).toMatchObject([{ id: 1, state_change_locked: false }, {}, {}])
})

it('the partition ring page counts stored and derived tokens, and names an unknown scheme', async () => {
  const { call, partitions: read } = await withPartitions()
  const entry = { state: 'PartitionActive', stateTimestamp: 1_700_000_000 }
  const partitions = { 3: { ...entry, tokenScheme: 1 }, 4: { ...entry, tokenScheme: 9 } }
  await call('/api/v1/kv/parts', { method: 'PUT', body: { partitions } })
  const text = await (await call('/rings/parts')).text()
  const counts = Array.from(text.matchAll(/<td data-label="Tokens" class="number">([^<]*)/g), ([, count]) => count)
  expect(counts).toEqual(['2', '2', '512 (derived)', 'unknown (scheme 9)', '0'])
  expect((await read())[2]).toMatchObject({ id: 3, token_scheme: 1, tokens: expect.objectContaining({ length: 512 }) })
  expect(await (await call('/api/v1/overview')).json()).toMatchObject({ partitionRings: [{ key: 'parts', arcs: [] }] })
})

it('the API lists partition rings, and gives the keys of an Inactive partition to the next Active one', async () => {
  const { call } = setUp()
  const at = (quarter: number, state: string) => ({ state, stateTimestamp: 5, tokens: [quarter * 2 ** 30] })
  const partitions = { 0: at(0, 'Active'), 1: at(1, 'Active'), 2: at(2, 'Inactive'), 3: at(3, 'Active') }
  const owners = { 'i-1': { ownedPartition: 1, state: 'Active', updatedTimestamp: 5 } }
  await call('/api/v1/kv/parts?codec=partitionRingDesc', { method: 'PUT', body: { partitions, owners } })
  const get = async (path: string) => (await call(`/api/v1/${path}`)).json()
  const summary = { key: 'parts', states: { Active: 3, Inactive: 1 }, owners: 1 }
  expect(await get('rings')).toEqual({ rings: [], partitionRings: [{ ...summary, partitions: 4 }] })
  expect(await get('rings/parts')).toMatchObject({
    ...summary,
    partitions: [
      { id: 0, ownership: 0.25, owners: [] },
      { id: 1, ownership: 0.25, owners: ['i-1'], state: 'Active', stateTimestamp: 5, locked: false, tokens: 1 },
      { id: 2, ownership: 0, state: 'Inactive' },
      { id: 3, ownership: 0.5 },
    ],
  })
  const arcs = [1, 3, 0].map((index) => [index, index === 3 ? 360 : 180])
  expect(await get('overview')).toMatchObject({ rings: [], partitionRings: [{ key: 'parts', arcs }] })
})

it('a lookup in a partition ring is refused with an explanation', async () => {
  const { call } = await withPartitions()
  const answer = await call('/api/v1/rings/parts/lookup?key=a')
  expect([answer.status, await answer.text()]).toEqual([404, expect.stringContaining('is a partition ring')])
})

it('an edited copy switches the token scheme of a partition, and back', async () => {
  const { call, partitions } = await withPartitions()
  for (const edit of [
    { tokenScheme: 1, tokens: [] },
    { tokenScheme: 0, tokens: [1, 11] },
  ]) {
    const copy = (await (await call('/api/v1/kv/parts')).json()) as { partitions: Record<string, object> }
    Object.assign(copy.partitions[1]!, edit)
    expect((await call('/api/v1/kv/parts', { method: 'PUT', body: copy })).status).toBe(200)
    expect((await partitions())[0]).toMatchObject({ token_scheme: edit.tokenScheme })
  }
})
