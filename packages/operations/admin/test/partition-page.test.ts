// Tests the Mimir-compatible partition ring page and its forms.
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
      tokens: [1, 11],
    },
    expect.objectContaining({ id: 2, state: 1, owner_ids: [] }),
    expect.objectContaining({ id: 7, corrupted: true, state: 0, owner_ids: ['lost'], tokens: null }),
  ])
  const text = await (await call('/rings/parts')).text()
  for (const part of ['Make Inactive', 'Make Active', 'Corrupt']) expect(text).toContain(part)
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
  const { call } = await withPartitions()
  const entry = { state: 'PartitionActive', stateTimestamp: 1_700_000_000 }
  const partitions = { 3: { ...entry, tokenScheme: 1 }, 4: { ...entry, tokenScheme: 9 } }
  await call('/api/v1/kv/parts', { method: 'PUT', body: { partitions } })
  const text = await (await call('/rings/parts')).text()
  const counts = Array.from(text.matchAll(/<td data-label="Tokens" class="number">([^<]*)/g), ([, count]) => count)
  expect(counts).toEqual(['2', '2', '512 (derived)', 'unknown (scheme 9)', '0'])
})
