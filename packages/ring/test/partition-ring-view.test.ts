// Checks partition ring lookups against results recorded from dskit, and against a naive implementation for random
// rings.
import { asUnixMs } from '@hearsay/kv'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { InstanceDesc } from '../src/instances/instance-desc.ts'
import { RingDesc } from '../src/instances/ring-desc.ts'
import { rangesInclude } from '../src/lookup/key-ranges.ts'
import { operations } from '../src/lookup/operations.ts'
import { RingView } from '../src/lookup/ring-view.ts'
import { GoRandom, shardSeed } from '../src/lookup/shuffle-shards.ts'
import {
  type OwnerDesc,
  owner,
  type PartitionDesc,
  PartitionRingDesc,
  PartitionState,
  partition,
} from '../src/partitions/partition-ring-desc.ts'
import {
  multiPartitionReplicationSet,
  PartitionRingView,
  partitionReplicationSets,
} from '../src/partitions/partition-ring-view.ts'
import { partitionTokens } from '../src/tokens/tokens.ts'

const { Active, Pending, Inactive, Deleted } = PartitionState
const at = (id: number, state: number = Active, stateTimestamp = 0): PartitionDesc =>
  partition({ id, state, stateTimestamp, tokens: partitionTokens(id) })
const viewOf = (partitions: readonly PartitionDesc[], owners: Record<string, OwnerDesc> = {}): PartitionRingView =>
  new PartitionRingView(PartitionRingDesc.empty.with(partitions, Object.entries(owners)))
const ids = (view: PartitionRingView): number[] => view.partitions.map(({ id }) => id)
const ten = Array.from({ length: 10 }, (_, id) => at(id))

describe('PartitionRingView', () => {
  it.each([
    [0, 4],
    [1, 4],
    [8388608, 4],
    [123456789, 5],
    [4294967295, 0],
  ])('key %i lies in partition %i', (key, expected) => {
    expect(viewOf(ten).activePartition({ token: key })).toBe(expected)
  })

  it('computes the same shards as dskit', () => {
    const view = viewOf(ten)
    expect(ids(view.shard('tenant-1', 3))).toEqual([1, 4, 5])
    expect(ids(view.shard('tenant-2', 5))).toEqual([1, 2, 3, 4, 6])
    expect(ids(viewOf(ten.with(4, at(4, Inactive))).shard('tenant-1', 3))).toEqual([1, 3, 5])
  })

  it('hides deleted partitions and removed owners', () => {
    const view = viewOf([at(1), at(2, Deleted), at(0, Pending, 5)], {
      b: owner({ ownedPartition: 1, state: 1, updatedTimestamp: 5 }),
      a: owner({ ownedPartition: 1, state: 1, updatedTimestamp: 5 }),
      gone: owner({ ownedPartition: 1, state: 2, updatedTimestamp: 5 }),
    })
    expect(view.partitions).toMatchObject([
      { id: 0, state: 'Pending', stateChangedAtMs: 5000, isActive: false, owners: [] },
      { id: 1, state: 'Active', isActive: true, owners: ['a', 'b'] },
    ])
    expect([view.partition(1)?.id, view.partition(2), view.partition(9)]).toEqual([1, undefined, undefined])
    expect([view.activeCount, view.shardSize(0), view.shardSize(5)]).toEqual([1, 1, 1])
  })

  it('throws when no partition is Active', () => {
    for (const view of [viewOf([]), viewOf([at(1, Inactive)])]) {
      const none = expect.objectContaining({ code: 'NO_ACTIVE_PARTITION' })
      expect(() => view.activePartition('x')).toThrowError(none)
      expect(() => view.groupByActivePartition([])).toThrowError(none)
    }
    expect(() => viewOf([]).tokenRanges(3)).toThrowError(expect.objectContaining({ code: 'PARTITION_UNKNOWN' }))
    expect(ids(viewOf([]).shard('x', 3))).toEqual([])
  })
})

const NOW_S = 1_000_000
const anyPartitions = fc
  .uniqueArray(fc.tuple(fc.nat(12), fc.constantFrom(Active, Active, Pending, Inactive, 0, 9), fc.nat(9)), {
    selector: ([id]) => id,
    maxLength: 9,
  })
  .map((list) => list.map(([id, state, ago]) => at(id, state, NOW_S - ago)))
const anyKey = fc.oneof(
  fc.integer({ min: 0, max: 2 ** 32 - 1 }),
  fc.tuple(fc.nat(12), fc.nat(511)).map(([id, which]) => partitionTokens(id)[which]!),
  fc.constantFrom(0, 2 ** 32 - 1),
)

describe('PartitionRingView with random rings', () => {
  it('maps each key to the next Active partition, singly and in batches', async () => {
    await fc.assert(
      fc.property(anyPartitions, fc.array(anyKey), (partitions, keys) => {
        const view = viewOf(partitions)
        fc.pre(view.activeCount > 0)
        const tokens = partitions.filter(({ state }) => state === Active).flatMap(tokensWithOwner)
        const naive = keys.map((key) => nextAfter(tokens, key).id)
        expect(keys.map((key) => view.activePartition({ token: key }))).toEqual(naive)
        const groups = view.groupByActivePartition(keys.map((token) => ({ token })))
        const used = [...new Set(naive)].sort((a, b) => a - b)
        expect(groups.map(({ partition, indexes }) => [partition, [...indexes]])).toEqual(
          used.map((id) => [id, naive.flatMap((each, index) => (each === id ? [index] : []))]),
        )
      }),
    )
  })

  it('computes the same shards as a naive implementation, with and without lookback', async () => {
    const question = fc.tuple(fc.constantFrom('a', 'b'), fc.integer({ min: -1, max: 10 }), fc.option(fc.nat(10)))
    await fc.assert(
      fc.property(anyPartitions, fc.array(question, { maxLength: 12 }), (partitions, questions) => {
        const view = viewOf(partitions)
        for (const [identifier, size, ago] of questions) {
          const since = ago === null ? undefined : NOW_S - ago
          const shard = view.shard(identifier, size, {
            since: since === undefined ? since : asUnixMs(since * 1000 + 999),
          })
          expect(ids(shard)).toEqual(naiveShard(partitions, identifier, size, since))
        }
      }),
    )
  })

  it('changes a shard by at most one partition when one is added or removed', async () => {
    await fc.assert(
      fc.property(anyPartitions, fc.nat(8), fc.integer({ min: 1, max: 8 }), (partitions, at, size) => {
        fc.pre(at < partitions.length)
        const [all, fewer] = [viewOf(partitions), viewOf(partitions.filter((_, index) => index !== at))]
        for (let tenant = 0; tenant < 20; tenant++) {
          const before = ids(all.shard(`tenant-${tenant}`, size))
          const after = ids(fewer.shard(`tenant-${tenant}`, size))
          expect(before.filter((id) => !after.includes(id)).length).toBeLessThanOrEqual(1)
          expect(after.filter((id) => !before.includes(id)).length).toBeLessThanOrEqual(1)
        }
      }),
    )
  })

  it("divides the key space into ranges that match each key's partition", async () => {
    await fc.assert(
      fc.property(anyPartitions, anyKey, (partitions, key) => {
        fc.pre(partitions.length > 0)
        const view = viewOf(partitions)
        const { id } = nextAfter(partitions.flatMap(tokensWithOwner), key)
        const holders = partitions.filter((each) => rangesInclude(view.tokenRanges(each.id), key))
        expect(holders.map((each) => each.id)).toEqual([id])
      }),
    )
  })
})

interface OwnedToken {
  readonly token: number
  readonly id: number
}

const tokensWithOwner = ({ id, tokens }: PartitionDesc): OwnedToken[] => Array.from(tokens, (token) => ({ token, id }))

function nextAfter(tokens: readonly OwnedToken[], key: number): OwnedToken {
  const distance = ({ token }: OwnedToken): number => (token > key ? token - key : token - key + 2 ** 32)
  return tokens.reduce((best, each) => (distance(each) < distance(best) ? each : best))
}

/** A naive implementation of dskit's shard selection. */
function naiveShard(all: readonly PartitionDesc[], identifier: string, asked: number, until?: number): number[] {
  const ring = all.flatMap(tokensWithOwner).sort((a, b) => a.token - b.token)
  const random = new GoRandom(shardSeed(identifier))
  let size = asked <= 0 || asked >= all.length ? all.length : asked
  const included = new Set<number>()
  const excluded = new Set<number>()
  for (let isStopped = true; included.size < size && isStopped;) {
    const draw = random.uint32()
    const start = Math.max(
      0,
      ring.findIndex(({ token }) => token > draw),
    )
    isStopped = false
    for (const { id } of [...ring.slice(start), ...ring.slice(0, start)]) {
      if (isStopped) break
      if (included.has(id) || excluded.has(id)) continue
      const { state, stateTimestamp } = all.find((each) => each.id === id)!
      const isRecent = state !== Pending && until !== undefined && stateTimestamp >= until
      if (state === Active || isRecent) included.add(id)
      else excluded.add(id)
      if (isRecent) size++
      isStopped = state === Active && !isRecent
    }
  }
  return [...included].sort((a, b) => a - b)
}

describe('partition replication sets', () => {
  const NOW = asUnixMs(NOW_S * 1000)
  const instance = (id: string, zone: string, more: object = {}) =>
    [id, new InstanceDesc({ id, zone, addr: `${id}:1`, timestamp: NOW_S, tokens: [1], ...more })] as const
  const instances = (...entries: (readonly [string, InstanceDesc])[]) => new RingView(RingDesc.of(entries), NOW)
  const owns = (ownedPartition: number): OwnerDesc => owner({ ownedPartition, state: 1, updatedTimestamp: 5 })
  const names = (set: { readonly instances: readonly { readonly id: string }[] }): string[] =>
    set.instances.map(({ id }) => id)

  it('contain the healthy owners, and require a response from one zone', () => {
    const view = viewOf([at(1), at(2, Inactive)], { a1: owns(1), b1: owns(1), c1: owns(1), a2: owns(2), lost: owns(2) })
    const ring = instances(
      instance('a1', 'a'),
      instance('a2', 'a'),
      instance('b1', 'b'),
      instance('c1', 'c', { state: 3 }),
    )
    const sets = partitionReplicationSets(view, ring, operations.read)
    expect(sets.map((set) => [set.partition, names(set), set.maxUnavailableZones])).toEqual([
      [1, ['a1', 'b1'], 1],
      [2, ['a2'], 0],
    ])
    expect(() => partitionReplicationSets(view, instances(instance('a1', 'a')), operations.read)).toThrowError(
      expect.objectContaining({ code: 'NOT_ENOUGH_REPLICAS', message: expect.stringContaining('partition 2') }),
    )
    expect(() => partitionReplicationSets(viewOf([]), ring, operations.read)).toThrowError(
      expect.objectContaining({ code: 'EMPTY_RING' }),
    )
  })

  it('contain one instance per zone for multi-partition owners, preferring writable ones, then the highest number', () => {
    const view = viewOf(
      [at(7)],
      Object.fromEntries(['a-1/7', 'a-10/7', 'a-11/7', 'b/x-2/7', 'b/x/7'].map((n) => [n, owns(7)])),
    )
    const ring = instances(
      instance('a-1', 'a'),
      instance('a-10', 'a'),
      instance('a-11', 'a', { readOnly: true }),
      instance('b/x-2', 'b'),
      instance('b/x', 'b'),
    )
    const set = multiPartitionReplicationSet(view, ring, 7, operations.read)
    expect([names(set), set.maxUnavailableZones]).toEqual([['a-10', 'b/x'], 1])
    const asked =
      (id: number, of = ring) =>
      () =>
        multiPartitionReplicationSet(view, of, id, operations.read)
    expect(asked(8)).toThrowError(expect.objectContaining({ code: 'EMPTY_RING' }))
    expect(asked(7, instances())).toThrowError(expect.objectContaining({ code: 'NOT_ENOUGH_REPLICAS' }))
  })
})
