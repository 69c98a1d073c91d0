// Checks that edits of partition rings follow dskit's rules, and survive a merge with the versions of peers.
import { asUnixMs, KvStore } from '@hearsay/kv'
import { describe, expect, it } from 'vitest'
import { RingError } from '../src/errors.ts'
import { partitionRingDesc } from '../src/partitions/merge-and-tombstones.ts'
import { PartitionRing, PartitionRingEditor } from '../src/partitions/partition-ring.ts'
import {
  addOwner,
  addPartition,
  changePartitionState,
  lockPartition,
  ownerInstanceId,
  ownerName,
  PartitionRingDesc,
  PartitionState,
  removeOwner,
  removePartition,
} from '../src/partitions/partition-ring-desc.ts'
import { partitionTokens } from '../src/tokens/tokens.ts'

const NOW_S = 1_700_000_000
const NOW = asUnixMs(NOW_S * 1000)
const { Active, Pending, Inactive, Deleted } = PartitionState
const withOne = addPartition(PartitionRingDesc.empty, 7, NOW)
const stateOf = (ring: PartitionRingDesc, id = 7) => ring.partitions.get(id)!

const codeOf = (run: () => unknown): string => {
  try {
    run()
  } catch (error) {
    if (error instanceof RingError) return error.code
    throw error
  }
  return 'none'
}

describe('edits of a partition ring', () => {
  it('create a partition as Pending, with the tokens of its id', () => {
    expect(stateOf(withOne)).toMatchObject({ id: 7, state: Pending, stateTimestamp: NOW_S, tokens: partitionTokens(7) })
    expect(addPartition(withOne, 7, asUnixMs(NOW + 5000))).toBe(withOne)
  })

  it('allow only valid state transitions', () => {
    const allowed = new Set([
      `${Pending}${Active}`,
      `${Pending}${Inactive}`,
      `${Active}${Inactive}`,
      `${Inactive}${Active}`,
    ])
    for (const from of [Pending, Active, Inactive])
      for (const to of [Pending, Active, Inactive, Deleted]) {
        const ring = withOne.with([{ ...stateOf(withOne), state: from }], [])
        if (from === to) expect(changePartitionState(ring, 7, to, NOW)).toBe(ring)
        else if (allowed.has(`${from}${to}`)) expect(stateOf(changePartitionState(ring, 7, to, NOW)).state).toBe(to)
        else expect(codeOf(() => changePartitionState(ring, 7, to, NOW))).toBe('PARTITION_STATE_REFUSED')
      }
    expect(codeOf(() => changePartitionState(withOne, 8, Active, NOW))).toBe('PARTITION_UNKNOWN')
    expect(codeOf(() => lockPartition(withOne, 8, true, NOW))).toBe('PARTITION_UNKNOWN')
  })

  it('reject every change of a locked state', () => {
    const locked = lockPartition(withOne, 7, true, NOW)
    expect(stateOf(locked)).toMatchObject({ stateChangeLocked: true, stateChangeLockedTimestamp: NOW_S })
    expect(lockPartition(locked, 7, true, NOW)).toBe(locked)
    expect(codeOf(() => changePartitionState(locked, 7, Active, NOW))).toBe('PARTITION_LOCKED')
    expect(codeOf(() => changePartitionState(locked, 7, Deleted, NOW))).toBe('PARTITION_STATE_REFUSED')
    expect(stateOf(changePartitionState(lockPartition(locked, 7, false, NOW), 7, Active, NOW)).state).toBe(Active)
  })

  it('win a merge with the previous version even within the same second, and reset far-future timestamps', () => {
    const active = changePartitionState(withOne, 7, Active, NOW)
    const inactive = changePartitionState(active, 7, Inactive, NOW)
    expect(stateOf(partitionRingDesc.merge(active, inactive, NOW).state).state).toBe(Inactive)
    const far = withOne.with([{ ...stateOf(withOne), stateTimestamp: NOW_S + 3601 }], [])
    expect(stateOf(changePartitionState(far, 7, Active, NOW)).stateTimestamp).toBe(NOW_S)
  })

  it('add owners, and write removals even for owners that are not known yet', () => {
    const owned = addOwner(withOne, 'a', 7, NOW)
    expect(owned.owners.get('a')).toMatchObject({ ownedPartition: 7, state: 1, updatedTimestamp: NOW_S })
    expect(addOwner(owned, 'a', 7, asUnixMs(NOW + 9000))).toBe(owned)
    expect(addOwner(owned, 'a', 8, asUnixMs(NOW + 9000)).owners.get('a')).toMatchObject({
      ownedPartition: 8,
      updatedTimestamp: NOW_S + 9,
    })
    const removedUnseen = removeOwner(withOne, 'a', asUnixMs(NOW + 1000))
    expect(partitionRingDesc.merge(removedUnseen, owned, NOW).state.owners.get('a')!.state).toBe(2)
    expect(removeOwner(removedUnseen, 'a', NOW)).toBe(removedUnseen)
  })

  it('remove a partition but keep its owners', () => {
    const owned = addOwner(withOne, 'a', 7, NOW)
    expect(removePartition(owned, 7)).toMatchObject({ partitions: new Map(), owners: owned.owners })
    expect(removePartition(owned, 8)).toBe(owned)
  })

  it('use one owner name per partition for an instance that owns several', () => {
    expect(ownerName('ingester-1', 7)).toBe('ingester-1/7')
    expect(ownerInstanceId('a/b/7')).toBe('a/b')
    expect(ownerInstanceId('ingester-1')).toBe('ingester-1')
  })
})

describe('PartitionRingEditor', () => {
  it('edits the stored ring, or rejects with the reason', async () => {
    const store = new KvStore()
    const editor = new PartitionRingEditor({ key: 'partitions', store })
    await store.update('partitions', partitionRingDesc, (ring) =>
      addOwner(addPartition(ring, 7, asUnixMs(Date.now())), ownerName('a', 7), 7, asUnixMs(Date.now())),
    )
    const ring = (): PartitionRingDesc => store.get('partitions', partitionRingDesc)!
    const reader = new PartitionRing({ key: 'partitions', store })
    const changes = reader.changes({ initial: false })
    await editor.changeState(7, 'Active')
    await editor.setStateChangeLock(7, true)
    const { before, view } = (await changes.next()).value!
    expect([before.activeCount, view.activeCount]).toEqual([0, 1])
    expect(reader.view()).toBe(view)
    expect(stateOf(ring())).toMatchObject({ state: Active, stateChangeLocked: true })
    await expect(editor.changeState(7, 'Inactive')).rejects.toMatchObject({ code: 'PARTITION_LOCKED' })
    await expect(editor.changeState(8, 'Inactive')).rejects.toMatchObject({ code: 'PARTITION_UNKNOWN' })
    await editor.removeMultiPartitionOwner('a', 7)
    expect([...ring().owners]).toEqual([])
    await store.close()
    await expect(editor.changeState(7, 'Active')).rejects.toMatchObject({ code: 'STOPPED' })
    expect(await changes.next()).toMatchObject({ done: true })
  })
})
