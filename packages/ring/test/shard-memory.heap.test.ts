// The tables that a cached shard builds on first use stay within the limits, however many tenants there are.
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { expect, it } from 'vitest'
import { InstanceDesc } from '../src/instances/instance-desc.ts'
import { RingDesc } from '../src/instances/ring-desc.ts'
import { RingView } from '../src/lookup/ring-view.ts'
import { MAX_SHARD_CACHE_BYTES } from '../src/lookup/shard-cache.ts'
import { MAX_SUBRING_TABLE_BYTES } from '../src/lookup/topology.ts'
import { PartitionState, partition } from '../src/partitions/partition-ring-desc.ts'
import { PartitionRingView, PartitionView } from '../src/partitions/partition-ring-view.ts'

setFlagsFromString('--expose-gc')
const collectGarbage = runInNewContext('gc') as () => void

const MIB = 1024 * 1024

/** Multiplying by an odd number spreads the tokens, and keeps them unique. */
const tokensOf = (index: number, length: number): Uint32Array =>
  Uint32Array.from({ length }, (_, at) => Math.imul(index * length + at + 1, 0x9e3779b1)).sort()

function viewOf(size: number, tokenCount: number): RingView {
  const entries = Array.from({ length: size }, (_, index): [string, InstanceDesc] => [
    `instance-${index}`,
    new InstanceDesc({ timestamp: 1000, tokens: tokensOf(index, tokenCount) }),
  ])
  return new RingView(RingDesc.of(entries), 1_000_000, { replicationFactor: 1 })
}

function bufferBytes(): number {
  // The second collection waits until the buffers of the first are freed.
  collectGarbage()
  collectGarbage()
  return process.memoryUsage().arrayBuffers
}

function retainedBy(tenants: number, use: (tenant: string) => unknown): number {
  const before = bufferBytes()
  for (let tenant = 0; tenant < tenants; tenant++) use(`tenant-${tenant}`)
  const bytes = bufferBytes() - before
  // This keeps the view alive during the measurement.
  use('last')
  return bytes
}

it.each<[string, (shard: RingView) => unknown, number]>([
  ['owner', (shard) => shard.owner('key'), MIB],
  ['tokenCount', (shard) => shard.tokenCount, MIB],
  ['ownership', (shard) => shard.ownership(), MAX_SUBRING_TABLE_BYTES + MIB],
  ['tokenRanges', (shard) => shard.tokenRanges(shard.instances[0]!.id), MAX_SUBRING_TABLE_BYTES + MIB],
  ['a lookup in a shard of the shard', (shard) => shard.shard('part', 10).get('key'), MAX_SUBRING_TABLE_BYTES + MIB],
])('shards keep a bounded amount of memory after %s', (_, use, limit) => {
  const view = viewOf(40, 512)
  expect(retainedBy(300, (tenant) => use(view.shard(tenant, 30)))).toBeLessThan(limit)
})

it.each(['get', 'owner'] as const)('shards with few tokens do not each keep an index for %s', (lookup) => {
  const view = viewOf(40, 1)
  expect(retainedBy(3000, (tenant) => view.shard(tenant, 1)[lookup]('key'))).toBeLessThan(40 * MIB)
})

it('a partition ring evicts a shard before the tokens and owners of later ones exceed the limit', () => {
  const partitions = Array.from({ length: 4 }, (_, id) => {
    const entry = partition({ id, state: PartitionState.Active, tokens: tokensOf(id, 4096) })
    return new PartitionView(entry, [])
  })
  const view = new PartitionRingView(partitions)
  const first = view.shard('first', 1)
  expect(view.shard('first', 1)).toBe(first)
  for (let tenant = 0; tenant < MAX_SHARD_CACHE_BYTES / (4096 * 8); tenant++) view.shard(`tenant-${tenant}`, 1)
  expect(view.shard('first', 1) === first).toBe(false)
})

it.each([1, 7, 39])('a shard of %i has the owners and the token count of a ring of its instances', (size) => {
  const shard = viewOf(40, 8).shard('tenant', size)
  const entries = shard.instances.map(({ id, tokens }): [string, InstanceDesc] => [
    id,
    new InstanceDesc({ timestamp: 1000, tokens }),
  ])
  const alone = new RingView(RingDesc.of(entries), 1_000_000)
  const keys = [0, 2 ** 32 - 1, ...shard.instances.flatMap(({ tokens }) => [...tokens])]
  const ownersIn = (view: RingView) =>
    keys.map((token) => view.owner({ token })).map((owner) => [owner?.token, owner?.instance.id])
  expect([shard.tokenCount, ownersIn(shard)]).toEqual([alone.tokenCount, ownersIn(alone)])
})
