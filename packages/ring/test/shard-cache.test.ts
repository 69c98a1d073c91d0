import { expect, it } from 'vitest'
import { MAX_SHARD_CACHE_BYTES, ShardCache } from '../src/lookup/shard-cache.ts'

it('the shard cache keeps the last eight shards of a tenant', () => {
  const cache = new ShardCache<string>(() => 1)
  for (let size = 1; size <= 9; size++) cache.get('tenant', size, 0, () => 'cached')
  expect([9, 2, 1].map((size) => cache.get('tenant', size, 0, () => 'new'))).toEqual(['cached', 'cached', 'new'])
})

it('the shard cache evicts an idle tenant when others fill its memory, and keeps a busy one', () => {
  const cache = new ShardCache<number>(() => MAX_SHARD_CACHE_BYTES / 4096)
  const drawnAt = (tenant: string, step: number) => cache.get(tenant, 1, 0, () => step)
  for (let step = 0; step < 4096; step++) for (const tenant of ['busy', `tenant-${step}`]) drawnAt(tenant, step)
  expect(['busy', 'tenant-3000', 'tenant-0'].map((tenant) => drawnAt(tenant, -1))).toEqual([0, 3000, -1])
})
