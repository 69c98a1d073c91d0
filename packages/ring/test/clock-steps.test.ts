// An instance that restarts after its clock was set back, in the store of @hearsay/kv, with a peer that merges as dskit
// does.
import { setImmediate } from 'node:timers/promises'
import { KvStore } from '@hearsay/kv'
import { describe, expect, it, onTestFinished } from 'vitest'
import { Ring } from '../src/api/ring.ts'
import { type InstanceDesc, InstanceState } from '../src/instances/instance-desc.ts'
import { ringDesc } from '../src/instances/merge-and-tombstones.ts'
import type { RingDesc } from '../src/instances/ring-desc.ts'
import type { RingStore } from '../src/options/ring-options.ts'
import { partitionRingDesc } from '../src/partitions/merge-and-tombstones.ts'
import { PartitionRing } from '../src/partitions/partition-ring.ts'
import {
  OwnerState,
  owner,
  PartitionRingDesc,
  PartitionState,
  partition,
} from '../src/partitions/partition-ring-desc.ts'
import { I, ring as ringOf } from './rings.ts'
import { VirtualSystem } from './virtual-store.ts'

function member(wrap: (store: KvStore) => RingStore = (store) => store) {
  const system = new VirtualSystem()
  // The store reads the real clock.
  system.epoch = Date.now()
  const store = new KvStore({ types: [ringDesc, partitionRingDesc] })
  const ring = new Ring({ key: 'workers', store: wrap(store), system, instance: { id: 'me', address: 'me:1' } })
  onTestFinished(async () => {
    await ring.close()
    await store.close()
  })
  return {
    /**
     * Advances virtual time. The store may defer a write to a later turn of the real event loop, so each step waits for
     * one.
     */
    async advance(ms: number) {
      for (let passed = 0; passed < ms; passed += 1000) {
        await system.advance(1000)
        await setImmediate()
      }
    },
    store,
    ring,
    partitions: new PartitionRing({ key: 'partitions', store, system }),
    now: Math.floor(system.epoch / 1000),
    receive: (entry: InstanceDesc) => store.mergeIn('workers', ringDesc, ringOf({ me: entry })),
    entry: () => (store.entry('workers')!.state as RingDesc).get('me')!,
  }
}

/** Whether dskit replaces `old` with `next`. */
const winsInDskit = (next: InstanceDesc, old: InstanceDesc): boolean =>
  next.timestamp > old.timestamp || (next.timestamp === old.timestamp && next.isTombstone && !old.isTombstone)

describe.each([30, 600, 3500])('an instance whose tombstone is %i s ahead of its clock', (ahead) => {
  it.each(['basic', 'classic'] as const)(
    'joins without a retry, and each later write supersedes the previous entry in dskit (%s lifecycler)',
    async (lifecycler) => {
      const { advance, ring, now, receive, entry } = member()
      let previous = I(now + ahead, 'LEFT')
      await receive(previous)
      const join = () => ring.join({ lifecycler, tokens: 4 })
      const steps = [join, () => advance(15_000), () => ring.setReadOnly(true), () => ring.leave(), join]
      for (const step of steps) {
        // Time advances only explicitly, so a step that waits for a retry would hang.
        await step()
        expect(winsInDskit(entry(), previous)).toBe(true)
        previous = entry()
      }
      expect(ring.owner('job')).toMatchObject({ isLocal: true })
      // Each write adds one second. A larger step would keep a crashed instance healthy for longer.
      expect(entry().timestamp).toBeLessThanOrEqual(now + ahead + 10)
    },
  )

  it('re-registers with its next heartbeat if the tombstone arrives after the join', async () => {
    const { advance, ring, now, receive, entry } = member()
    await ring.join({ tokens: 4 })
    const { tokens } = entry()
    await receive(I(now + ahead, 'LEFT'))
    expect(ring.instances()).toEqual([])
    await advance(15_000)
    expect(entry()).toMatchObject({ state: InstanceState.ACTIVE, tokens })
    expect(entry().timestamp).toBeGreaterThan(now + ahead)
  })
})

/** A custom store without `entry`, whose tombstones the ring cannot read. */
const hidingTombstones = (store: KvStore): RingStore => ({
  get: (key, type) => store.get(key, type),
  update: (key, type, fn) => store.update(key, type, fn),
  watch: (key, options) => store.watch(key, options),
})

it('a removed instance whose entry had a future timestamp re-registers, even if the store hides tombstones', async () => {
  const { advance, ring, now, receive, entry } = member(hidingTombstones)
  await receive(I(now + 600, 'ACTIVE', [5]))
  await ring.join({ tokens: 4 })
  await receive(I(now + 601, 'LEFT'))
  expect(ring.instances()).toEqual([])
  await advance(15_000)
  expect(entry().state).toBe(InstanceState.ACTIVE)
})

it('a join whose writes all lose to a tombstone that the store hides rejects with an error that mentions the clock', async () => {
  const { advance, ring, now, receive } = member(hidingTombstones)
  await receive(I(now + 600, 'LEFT'))
  let failure: unknown
  ring.join().catch((error: unknown) => (failure = error))
  await advance(60_000)
  expect(failure).toMatchObject({
    code: 'JOIN_FAILED',
    message: expect.stringMatching(/ahead of this host's clock.*Correct the clock/),
  })
})

describe('a partition owner whose tombstone is 600 s ahead of its clock', () => {
  const removed = (at: number) =>
    PartitionRingDesc.empty.with(
      [partition({ id: 1, state: PartitionState.Deleted, stateTimestamp: at })],
      [['me', owner({ ownedPartition: 1, state: OwnerState.Deleted, updatedTimestamp: at })]],
    )

  it('joins at once, recreates and activates its partition, and leaves', async () => {
    const { advance, store, partitions, now } = member()
    const stored = () => store.entry('partitions')!.state as PartitionRingDesc
    await store.mergeIn('partitions', partitionRingDesc, removed(now + 600))
    const me = partitions.own({ instanceId: 'me', partition: 1, removeOwnerOnLeave: true })
    await me.joined
    expect(stored().owners.get('me')).toMatchObject({ state: OwnerState.Active, updatedTimestamp: now + 601 })
    await advance(9000)
    expect(stored().partitions.get(1)!.state).toBe(PartitionState.Pending)
    await advance(7000)
    expect(stored().partitions.get(1)!.state).toBe(PartitionState.Active)
    await me.leave()
    expect(stored().owners.get('me')).toMatchObject({ state: OwnerState.Deleted, updatedTimestamp: now + 602 })
  })

  it('re-registers if the tombstone arrives after the join, but not after an operator removes it', async () => {
    const { advance, store, partitions, now } = member()
    const visible = () => store.get('partitions', partitionRingDesc)!
    const me = partitions.own({ instanceId: 'me', partition: 1, ownsSeveral: true })
    await me.joined
    const { partitions: deleted, owners } = removed(now + 600)
    const late = new PartitionRingDesc(deleted, new Map([['me/1', owners.get('me')!]]))
    await store.mergeIn('partitions', partitionRingDesc, late)
    await advance(5000)
    expect([...visible().owners.keys(), ...visible().partitions.keys()]).toEqual(['me/1', 1])
    await partitions.editor.removeMultiPartitionOwner('me', 1)
    await advance(20_000)
    expect(visible().owners.size).toBe(0)
    me.close()
  })
})
