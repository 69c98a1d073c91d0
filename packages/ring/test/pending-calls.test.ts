// Goal: a call that waits on a timer keeps the process running, and releases what it holds when it ends.
import { getEventListeners } from 'node:events'
import { describe, expect, it } from 'vitest'
import { Ring } from '../src/api/ring.ts'
import { MAX_EDIT_ATTEMPTS } from '../src/lifecycler/lifecycler.ts'
import { whenInState, whenStable } from '../src/lookup/ring-changes.ts'
import { partitionRingDesc } from '../src/partitions/merge-and-tombstones.ts'
import { PartitionOwner } from '../src/partitions/partition-ring.ts'
import { doForReplicas, doUntilQuorum } from '../src/requests/quorum.ts'
import { VirtualStore, VirtualSystem } from './virtual-store.ts'

const ringOn = (system: VirtualSystem, store = new VirtualStore(system)) =>
  new Ring({ key: 'r', store, system, instance: { id: 'a', address: 'a:1' } })
const unanswered = {
  replicas: { instances: ['a', 'b', 'c'].map((id) => ({ id, zone: '' })), maxErrors: 1 },
  call: () => new Promise<never>(() => {}),
}

it.each<[string, (options: { system: VirtualSystem; signal: AbortSignal }) => Promise<unknown>]>([
  ['whenInState', (options) => whenInState(ringOn(options.system), 'a', 'ACTIVE', options)],
  ['whenStable', (options) => whenStable(ringOn(options.system), { ...options, minStableMs: 5000 })],
  ['doForReplicas', (options) => doForReplicas({ ...options, ...unanswered, spareForMs: 5000 })],
  [
    'doUntilQuorum',
    (options) => doUntilQuorum({ ...options, ...unanswered, minimizeRequests: true, hedgeAfterMs: 5000 }),
  ],
  ['join', ({ system, signal }) => ringOn(system).join({ signal, observePeriodMs: 5000 })],
])('%s keeps the process running until it is cancelled', async (_, call) => {
  const [system, cancel] = [new VirtualSystem(), new AbortController()]
  const pending = call({ system, signal: cancel.signal })
  await system.advance(1000)
  expect(system.isHeld).toBe(true)
  cancel.abort()
  await expect(pending).rejects.toThrow()
  await system.advance(0)
  expect([system.armed, getEventListeners(cancel.signal, 'abort')]).toEqual([0, []])
})

describe('a join and the following leave each have every attempt, and keep the process running meanwhile', () => {
  async function succeedsAtLast(store: Pick<VirtualStore, 'system' | 'failure'>, call: () => Promise<void>) {
    const { system } = store
    store.failure = new Error('unavailable')
    const done = call()
    await system.advance((MAX_EDIT_ATTEMPTS - 1) * 1000 - 1)
    expect(system.isHeld).toBe(true)
    store.failure = undefined
    await system.advance(2000)
    await done
    expect(system.isHeld).toBe(false)
  }

  it('for an instance', async () => {
    const store = new VirtualStore(new VirtualSystem())
    const ring = ringOn(store.system, store)
    await succeedsAtLast(store, () => ring.join())
    await succeedsAtLast(store, () => ring.leave())
  })

  it("for a partition's owner", async () => {
    const system = new VirtualSystem()
    const store = new VirtualStore(system, partitionRingDesc)
    let owner: PartitionOwner
    await succeedsAtLast(store, () => {
      owner = new PartitionOwner({ key: 'p', store, system, instanceId: 'a', partition: 0, removeOwnerOnLeave: true })
      return owner.joined
    })
    await succeedsAtLast(store, () => owner.leave())
  })
})
