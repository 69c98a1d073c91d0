// The lifecycler of a partition's owner, on virtual time, in a store with real merge rules.
import { describe, expect, it } from 'vitest'
import { partitionRingDesc } from '../src/partitions/merge-and-tombstones.ts'
import { PartitionOwner, type PartitionOwnerOptions } from '../src/partitions/partition-ring.ts'
import {
  addOwner,
  addPartition,
  changePartitionState,
  lockPartition,
  ownerInstanceId,
  PartitionRingDesc,
  PartitionState,
} from '../src/partitions/partition-ring-desc.ts'
import { partitionTokens } from '../src/tokens/tokens.ts'
import { settle, VirtualStore, VirtualSystem } from './virtual-store.ts'

const world = () => {
  const system = new VirtualSystem()
  const store = new VirtualStore(system, partitionRingDesc)
  const owner = (instanceId: string, partition: number, options: Partial<PartitionOwnerOptions> = {}) =>
    new PartitionOwner({ key: 'partitions', store, system, instanceId, partition, ...options })
  const ring = () => store.get('partitions', partitionRingDesc) ?? PartitionRingDesc.empty
  const edit = (fn: (ring: PartitionRingDesc) => PartitionRingDesc) => store.update('partitions', partitionRingDesc, fn)
  return { system, store, owner, ring, edit, state: (id: number) => ring().partitions.get(id)?.state }
}

describe('PartitionOwner', () => {
  it('creates its partition as Pending, and activates it once it has had enough owners for long enough', async () => {
    const { owner, system, ring, state } = world()
    await owner('a', 3, { minOwners: 2 }).joined
    expect(state(3)).toBe(PartitionState.Pending)
    expect(ring().partitions.get(3)!.tokens).toEqual(partitionTokens(3))
    await system.advance(60_000)
    expect(state(3)).toBe(PartitionState.Pending)
    await owner('b', 3, { minOwners: 2 }).joined
    await system.advance(9000)
    expect(state(3)).toBe(PartitionState.Pending)
    await system.advance(7000)
    expect(state(3)).toBe(PartitionState.Active)
  })

  it('removes other partitions that are Inactive for too long and have no owners, but never its own', async () => {
    const { owner, system, edit, state, system: clock } = world()
    const now = () => clock.wallNow()
    await edit((ring) => addPartition(addPartition(addPartition(ring, 1, now()), 2, now()), 3, now()))
    await edit((ring) => addOwner(ring, 'somebody', 2, now()))
    await system.advance(2000)
    for (const id of [1, 2, 3]) await edit((ring) => changePartitionState(ring, id, PartitionState.Inactive, now()))
    await owner('a', 3, { deleteInactiveAfterMs: 60_000 }).joined
    await system.advance(59_000)
    expect([state(1), state(2), state(3)]).toEqual([3, 3, 3])
    await system.advance(10_000)
    expect([state(1), state(2), state(3)]).toEqual([undefined, 3, 3])
  })

  it('does not activate a locked partition', async () => {
    const { owner, system, edit, state } = world()
    await owner('a', 3).joined
    await edit((ring) => lockPartition(ring, 3, true, system.wallNow()))
    await system.advance(60_000)
    expect(state(3)).toBe(PartitionState.Pending)
    await system.advance(1000)
    await edit((ring) => lockPartition(ring, 3, false, system.wallNow()))
    await system.advance(5000)
    expect(state(3)).toBe(PartitionState.Active)
  })

  it('has one entry per owned partition, and removes only the entry of the partition that it leaves', async () => {
    const { owner, ring } = world()
    const options = { ownsSeveral: true, removeOwnerOnLeave: true }
    const seven = owner('zone/ingester-1', 7, options)
    await Promise.all([seven.joined, owner('zone/ingester-1', 8, options).joined])
    expect([...ring().owners.keys()].sort()).toEqual(['zone/ingester-1/7', 'zone/ingester-1/8'])
    expect(ownerInstanceId('zone/ingester-1/7')).toBe('zone/ingester-1')
    await seven.leave()
    expect([...ring().owners.keys()]).toEqual(['zone/ingester-1/8'])
  })

  it('keeps its entry when it leaves, unless removeOwnerOnLeave is set', async () => {
    const { owner, ring, system } = world()
    const a = owner('a', 1)
    await a.joined
    await a.leave()
    expect(ring().owners.has('a')).toBe(true)
    expect(system.armed).toBe(0)
  })

  it('can rejoin within the same second as its removal', async () => {
    const { owner, ring, system } = world()
    const first = owner('a', 1, { removeOwnerOnLeave: true })
    await first.joined
    await first.leave()
    const second = owner('a', 1)
    await system.advance(5000)
    await second.joined
    expect(ring().owners.has('a')).toBe(true)
  })

  it('waits for its partition when createPartition is false', async () => {
    const { owner, ring, system, edit } = world()
    const a = owner('a', 1, { createPartition: false })
    await system.advance(20_000)
    expect(ring().isEmpty).toBe(true)
    await edit((desc) => addPartition(desc, 1, system.wallNow()))
    await system.advance(5000)
    await a.joined
    expect(ring().owners.get('a')).toMatchObject({ ownedPartition: 1 })
  })

  it('reports a missing partition and keeps running', async () => {
    const { owner, edit, system } = world()
    const warnings: unknown[] = []
    const a = owner('a', 1, { logger: { warn: (_message, fields) => warnings.push(fields) } })
    await a.joined
    await system.advance(1000)
    expect(a.metrics).toEqual({ reconciles: 1, ownedPartitionFailures: 0, otherPartitionsFailures: 0 })
    await edit(() => PartitionRingDesc.empty)
    await system.advance(5000)
    expect(a.metrics).toEqual({ reconciles: 2, ownedPartitionFailures: 1, otherPartitionsFailures: 0 })
    expect(warnings).toEqual([
      {
        ring: 'partitions',
        instance: 'a',
        partition: 1,
        error: 'Error: partition 1 does not exist',
        code: 'HEARSAY_PARTITION_UPDATE_FAILED',
      },
    ])
  })

  it('rejects the join when the store fails, when it leaves first, and when it is closed', async () => {
    const { owner, store, system } = world()
    store.failure = new Error('full')
    const [a, b, c] = [owner('a', 1), owner('b', 1), owner('c', 1)]
    const outcomes = Promise.allSettled([a.joined, b.joined, c.joined])
    await settle()
    c.close()
    void b.leave()
    await system.advance(20_000)
    expect((await outcomes).map((outcome) => outcome.status === 'rejected' && outcome.reason.code)).toEqual([
      'JOIN_FAILED',
      'NOT_JOINED',
      'CLOSED',
    ])
  })
})
